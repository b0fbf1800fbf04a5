/** Makes the lock of a cutover outlast a restart, on the nodes whose configuration file can be rewritten safely. */

import { asFailure } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { type Context, uninterruptible } from '../context/context.ts';
import { shortList } from '../core/short-list.ts';
import { say } from '../core/text.ts';
import { note, type TribEvent, warning } from '../events/events.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import { whyNoRewrite } from '../protocol/text/server-bugs.ts';
import { untilAppendOnlyFile } from '../routines/append-only-file.ts';
import { eventOfRisk, tryRewrite } from '../routines/rewrite-config.ts';
import { askRewrite, type Rewrite, sideEffectsOf } from '../survey/rewrite-risk.ts';
import { mayAddPassword, wouldAddPassword } from './file-password.ts';
import { lockOptions } from './lock-node.ts';

const noFile = 'There is no configuration file to save the lock in.';
const unsaved = 'The lock could not be saved:';
const byHand = 'To save it, add min-replicas-to-write 1000000 to the configuration file.';

/** Says before the cutover which nodes will save the lock, and which will forget it. */
export async function foreseeLock(clients: readonly NodeClient[]): Promise<TribEvent[]> {
  const decisions = await Promise.all(clients.map(decide));
  const saving = decisions.filter((one) => typeof one !== 'string');
  const reasons = decisions.map((one) => (typeof one === 'string' ? one : undefined));
  return [
    ...(saving.length > 0 ? [note('The cutover saves its lock on the source with CONFIG REWRITE.')] : []),
    ...sideEffectsOf(saving).map(eventOfRisk),
    ...forgetting(clients, reasons),
  ];
}

/** Saves the lock, and names the nodes whose files need it by hand. */
export async function saveLock(clients: readonly NodeClient[], context: Context): Promise<void> {
  const save = async (client: NodeClient): Promise<string | undefined> => {
    const decision = await decide(client);
    if (typeof decision === 'string') return decision === noFile ? undefined : decision;
    const reason = await tryRewrite(client, () => untilAppendOnlyFile(client, uninterruptible(context)));
    return reason && `${unsaved} ${reason}`;
  };
  for (const event of forgetting(clients, await Promise.all(clients.map(save)))) context.emit(event);
}

function forgetting(clients: readonly NodeClient[], reasons: readonly (string | undefined)[]): TribEvent[] {
  return Array.from(new Set(reasons.filter((one) => one !== undefined)), (reason) => {
    const names = clients.flatMap(({ address }, at) =>
      reasons[at] === reason ? formatAddress(address) : [],
    );
    const eventOf = reason === noFile ? note : warning;
    return eventOf(
      say`${shortList(names.sort().map(mention))} will accept writes again after a restart. ${reason}`,
    );
  });
}

/** Returns the rewrite that saves the lock of the node, or why there is none. */
async function decide(client: NodeClient): Promise<Rewrite | string> {
  try {
    const info = await client.info('server', lockOptions);
    const file = info.get('config_file');
    if (!file) return noFile;
    const rewrite = await askRewrite(client);
    const refusal = (why: string): string => `trib does not save the lock, because ${why} ${byHand}`;
    if (rewrite === undefined) return refusal(`${whyNoRewrite(info) ?? 'the node does not answer'}.`);
    if (rewrite.risk !== undefined) return refusal('CONFIG REWRITE can repeat loadmodule and user lines.');
    return (await mayAddPassword(client, file)) ? refusal(wouldAddPassword) : rewrite;
  } catch (error) {
    return `${unsaved} ${asFailure(error).message}`;
  }
}
