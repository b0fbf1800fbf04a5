/** Takes a temporary state out of the configuration files that may have saved it. */

import { asFailure } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { say } from '../core/advice.ts';
import { whyNoRewrite } from '../protocol/text/server-bugs.ts';
import { hasNoConfigFile } from '../protocol/text/server-replies.ts';
import { askRewriteRisk } from '../survey/rewrite-risk.ts';
import type { Context } from './context.ts';
import { note, warning } from './events.ts';

/** Says once for all servers that their files may not load afterwards. */
export async function announceRewrites(clients: readonly NodeClient[], { emit }: Context): Promise<void> {
  const risks = await Promise.all(clients.map(askRewriteRisk));
  const risk = risks.find((one) => one?.outcome === 'warning') ?? risks.find(Boolean);
  if (risk !== undefined) emit({ note, warning }[risk.outcome](say`${risk.message} ${risk.remedy}`));
}

/** Returns the reason if the server has a file and does not write it. `prepare` runs first. */
export async function tryRewrite(
  client: NodeClient,
  prepare?: () => Promise<void>,
): Promise<string | undefined> {
  try {
    const harm = whyNoRewrite(await client.info('server'));
    if (harm !== undefined) return `${harm}.`;
    await prepare?.();
    await client.callUnless(['CONFIG', 'REWRITE'], hasNoConfigFile);
    return undefined;
  } catch (error) {
    return asFailure(error).message;
  }
}
