/**
 * Tells whether CONFIG REWRITE may write a file that does not load. No command shows where a line came from, so trib
 * cannot know more. Source: redis#14404, redis#11736.
 */

import { ifFailed } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { advice, say, type Text } from '../core/advice.ts';
import { addedModules } from '../protocol/modules/loaded.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { infoLoadedModules, parseInfo } from '../protocol/text/info.ts';
import { canRewrite } from '../protocol/text/server-bugs.ts';

export interface RewriteRisk {
  /** Modules usually come from another file or the command line, and users seldom do. */
  readonly outcome: 'warning' | 'note';
  readonly message: string;
  readonly remedy: Text;
}

/** Undefined also for a server that has no file or does not answer. */
export async function askRewriteRisk(client: NodeClient): Promise<RewriteRisk | undefined> {
  const questions = [['INFO'], ['ACL', 'LIST'], ['CONFIG', 'GET', 'aclfile']];
  const [text, users, aclFile] = await client.pipeline(questions, { repeatable: true }).catch(ifFailed([]));
  const info = parseInfo(String(text));
  if (!canRewrite(info)) return undefined;
  const hasModules = addedModules(infoLoadedModules(String(text))).length > 0;
  const hasUsers =
    Array.isArray(users) && users.length > 1 && !(Array.isArray(aclFile) && String(aclFile[1]));
  const directives = [...(hasModules ? ['loadmodule'] : []), ...(hasUsers ? ['user'] : [])];
  if (directives.length === 0) return undefined;
  const search = advice`grep -oE ${`^(include|${directives.join('|')}) [^ ]+`} ${info.get('config_file') ?? ''}`;
  return {
    outcome: hasModules ? 'warning' : 'note',
    message: `If a node has ${directives.join(' or ')} lines in an included file or on its command line, CONFIG REWRITE repeats them in the main file, and the node does not start again.`,
    remedy: say`Before a restart, remove the repeated lines, and no others, from the main file of each node. To list the candidates on ${formatAddress(client.address)}: ${search}`,
  };
}
