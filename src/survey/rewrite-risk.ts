/**
 * Decides what CONFIG REWRITE would do to the file of a server. No command shows where a line came from, so trib knows
 * more only if it can read that file. Source: redis#14404, redis#11736.
 */

import { ifFailed } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { advice } from '../core/advice.ts';
import { shortList } from '../core/short-list.ts';
import { say, type Text } from '../core/text.ts';
import { addedModules } from '../protocol/modules/loaded.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import { infoLoadedModules, parseInfo } from '../protocol/text/info.ts';
import { canRewrite } from '../protocol/text/server-bugs.ts';
import { isOwnFile, readConfigFile, valuesIn } from './config-file.ts';

export interface RewriteRisk {
  /** Modules usually come from another file or the command line, and users seldom do. */
  readonly outcome: 'warning' | 'note';
  readonly message: Text;
  readonly remedy?: Text;
}

/** About a server that has a configuration file, and can rewrite it. */
export interface Rewrite {
  readonly name: string;
  /** trib can reach the file, and so can undo the side effects of the rewrite. */
  readonly isReachable: boolean;
  /** Set if the rewritten file may not load. */
  readonly risk: RewriteRisk | undefined;
}

/** Undefined for a server that cannot rewrite a file, or does not answer. */
export async function askRewrite(client: NodeClient): Promise<Rewrite | undefined> {
  const questions = [['INFO'], ['ACL', 'LIST'], ['CONFIG', 'GET', 'aclfile']];
  const [text, acl, aclFile] = await client.pipeline(questions, { repeatable: true }).catch(ifFailed([]));
  const info = parseInfo(String(text));
  if (!canRewrite(info)) return undefined;
  const [name, path] = [formatAddress(client.address), info.get('config_file') ?? ''];
  const file = readConfigFile(path);
  const linesOf = (directive: string): string[] => valuesIn(file, (found) => found === directive);
  const hasAclFile = Array.isArray(aclFile) && String(aclFile[1]) !== '';
  const users = Array.isArray(acl) && !hasAclFile ? acl.map((line) => String(line).split(' ')[1] ?? '') : [];
  const hasModules = addedModules(infoLoadedModules(String(text))).length > linesOf('loadmodule').length;
  // A user that has a line in the main file has none elsewhere, or the server would not have started.
  const mayRepeat = (user: string): boolean => user !== 'default' && !linesOf('user').includes(user);
  const directives = [...(hasModules ? ['loadmodule'] : []), ...(users.some(mayRepeat) ? ['user'] : [])];
  const search = advice`grep -oE ${`^(include|${directives.join('|')}) [^ ]+`} ${path}`;
  const risk: RewriteRisk = {
    outcome: hasModules ? 'warning' : 'note',
    message: `If a node has ${directives.join(' or ')} lines in an included file or on its command line, CONFIG REWRITE repeats them in the main file, and the node does not start again.`,
    remedy: say`Before a restart, remove the repeated lines, and no others, from the main file of each node. To list the candidates on ${mention(name)}: ${search}`,
  };
  return { name, isReachable: isOwnFile(file), risk: directives.length > 0 ? risk : undefined };
}

/** Says in one line what the rewrite does to the files that trib cannot reach. Empty if there are none. */
export function sideEffectsOf(rewrites: readonly (Rewrite | undefined)[]): RewriteRisk[] {
  const names = rewrites.flatMap((rewrite) => (rewrite?.isReachable === false ? rewrite.name : []));
  if (names.length === 0) return [];
  const message = say`CONFIG REWRITE on ${shortList(names.sort().map(mention))} can make the configuration file readable for all, and adds a "user default" line that overrides a later requirepass.`;
  return [{ outcome: 'note', message }];
}
