/** Waits for a packet on the cluster bus that a change of slots relies on. */

import type { Peer } from '../../client/peer.ts';
import { TribError } from '../../core/errors.ts';
import { type Attempt, poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { introduce, type Means } from '../../routines/meets.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';

/** A packet follows within a tenth of a second after CLUSTER MEET; repeat the command in case one was lost. */
export const askAgainMs = 250;
const pauseMs = 5;
const packetTimeoutMs = 20_000;

/** Has the senders send packets until the view of the receiver shows their effect. Throws a TribError ("unsafe") if none arrives. */
export async function untilHeard(
  senders: readonly Peer[],
  receiver: Peer,
  isHeard: (lines: readonly NodeLine[]) => boolean,
  { clock, pool }: Means,
): Promise<void> {
  let nextRequestMs = 0;
  const look = async ({ elapsedMs }: Attempt): Promise<boolean> => {
    if (elapsedMs >= nextRequestMs) {
      nextRequestMs = elapsedMs + askAgainMs;
      await introduce(
        senders.map((sender) => [sender, receiver]),
        { clock, pool },
      );
    }
    return isHeard(await fetchNodes(pool.at(receiver)));
  };
  const [from, to] = [mention((senders.at(-1) as Peer).address), mention(receiver.address)];
  const giveUp = () =>
    new TribError('unsafe', say`${to} receives nothing from ${from} on the cluster bus.`, {
      hint: 'Slots cannot be moved safely. Open the bus ports between the two nodes.',
    });
  await poll(look, { clock, timeoutMs: packetTimeoutMs, pauseMs, giveUp });
}
