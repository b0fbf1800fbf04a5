/**
 * Redis 7.0.13 to 7.2.3 mark a slot when its owner stops claiming it, and keep that mark when they take the slot themselves. The
 * next claim of any master then wins, whatever its epoch, and deletes the keys. That happens to the successor of a target whose last
 * claim it has missed, when that target returns.
 *
 * Only the claim of another master clears a mark (stale-claims.ts). So the master that has given the slots up claims them
 * once more, as migrating. That is a state of move/protocol.ts, from which any later run can go on.
 */

import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { type Peer, peerOfLine } from '../../client/peer.ts';
import { isFailing } from '../../cluster/model/merge.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isMaster, ownLineOf } from '../../protocol/text/nodes.ts';
import { hasBug } from '../../protocol/text/releases.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import type { Means } from '../../routines/meets.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import { setSlots, setStable } from '../protocol.ts';
import { sendAll, sendAtomically } from '../slot-commands.ts';
import { untilHeard } from './until-heard.ts';

/** Lets `take` give slots to a master, which keeps no such mark for them. Throws a TribError. */
export async function takeGivenUp(
  taker: Peer,
  slots: readonly number[],
  take: () => Promise<void>,
  context: Means,
): Promise<void> {
  const client = context.pool.at(taker);
  const sources = (await fetchNodes(client))
    .filter((line) => isMaster(line) && line.id !== taker.id && !isFailing(line))
    .map((line) => ({ source: peerOfLine(line), seen: new SlotSet(slots).within(line.slots) }))
    .filter(({ seen }) => seen.size > 0);
  if (sources.length === 0 || !hasBug(versionOf(await client.info('server')), 'doubts-slot-owners'))
    return take();
  const claims: [NodeClient, readonly number[]][] = [];
  for (const { source, seen } of sources) {
    const node = context.pool.at(source);
    // One that is down has given up nothing.
    const marked = await givenToOthers(node, taker, seen).catch(ifFailed([]));
    if (marked.length === 0) continue;
    await claimAgain(source, taker, marked, context);
    claims.push([node, marked]);
  }
  await take();
  for (const [node, marked] of claims) await sendAll(node, setSlots(marked, 'NODE', taker.id));
}

/** Without the slots of which it still has keys: clients would see these, and the loss of its claim would delete them. */
async function givenToOthers(source: NodeClient, taker: Peer, slots: SlotSet): Promise<number[]> {
  const lines = await fetchNodes(source, { timeoutMs: 1000, waitMs: 0 });
  const own = ownLineOf(lines);
  const others = lines.filter((line) => line !== own && line.id !== taker.id);
  const given = [...slots.within(others.flatMap((line) => line.slots))];
  if (!isMaster(own) || given.length === 0) return [];
  const filled = await countKeysBySlot(source, given);
  return given.filter((slot) => !filled.has(slot));
}

async function claimAgain(
  source: Peer,
  taker: Peer,
  slots: readonly number[],
  context: Means,
): Promise<void> {
  const [giving, taking] = [context.pool.at(source), context.pool.at(taker)];
  // Otherwise it would refuse MIGRATING, and serve the slots without their keys.
  const knowsTaker = (lines: readonly NodeLine[]) => isMaster(lines.find(({ id }) => id === taker.id));
  await untilHeard([taker], source, knowsTaker, context);
  await sendAtomically(giving, [
    ...setSlots(slots, 'NODE', source.id),
    ...setSlots(slots, 'MIGRATING', taker.id),
  ]);
  // A node reads claims only if they differ from its view, and ignores those of importing slots.
  await sendAll(taking, [...setStable(slots), ['CLUSTER', 'DELSLOTS', ...slots]]);
  const areClaimed = (lines: readonly NodeLine[]) =>
    new SlotSet(slots).within(lines.flatMap((line) => line.slots)).size === slots.length;
  await untilHeard([source], taker, areClaimed, context);
}
