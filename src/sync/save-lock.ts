/** Makes the lock of a cutover outlast a restart, on the nodes whose configuration file can be rewritten safely. */

import { asFailure } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { untilAppendOnlyFile } from '../context/append-only-file.ts';
import { type Context, uninterruptible } from '../context/context.ts';
import { note, warning } from '../context/events.ts';
import { tryRewrite } from '../context/rewrite-config.ts';
import { shortList } from '../core/short-list.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { askRewriteRisk } from '../survey/rewrite-risk.ts';
import { mayAddPassword, wouldAddPassword } from './file-password.ts';
import { lockOptions } from './lock-node.ts';

const noFile = 'There is no configuration file to save the lock in.';
const byHand = 'To save it, add min-replicas-to-write 1000000 to the configuration file.';

/** Names the nodes that will forget the lock. */
export async function saveLock(clients: readonly NodeClient[], context: Context): Promise<void> {
  const reasons = await Promise.all(
    clients.map((client) => whyUnsaved(client, context).catch((error: unknown) => asFailure(error).message)),
  );
  for (const reason of new Set(reasons.filter((one) => one !== undefined))) {
    const names = clients.flatMap(({ address }, at) =>
      reasons[at] === reason ? formatAddress(address) : [],
    );
    const eventOf = reason === noFile ? note : warning;
    context.emit(eventOf(`${shortList(names.sort())} will accept writes again after a restart. ${reason}`));
  }
}

/** Rewrites the file of the node, or returns why it has not. Throws a TribError. */
async function whyUnsaved(client: NodeClient, context: Context): Promise<string | undefined> {
  const file = (await client.info('server', lockOptions)).get('config_file');
  if (!file) return noFile;
  if ((await askRewriteRisk(client)) !== undefined)
    return `trib has not saved the lock, because CONFIG REWRITE can repeat loadmodule and user lines. ${byHand}`;
  if (await mayAddPassword(client, file))
    return `trib has not saved the lock, because ${wouldAddPassword} ${byHand}`;
  const reason = await tryRewrite(client, () => untilAppendOnlyFile(client, uninterruptible(context)));
  return reason && `The lock could not be saved: ${reason}`;
}
