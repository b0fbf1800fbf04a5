/** Waits until nodes know the owner of slots, and notifies those that the cluster bus does not reach. */

import { asFailure } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { StepContext, StepOutcome } from '../../context/context.ts';
import { type Attempt, poll } from '../../core/poll.ts';
import { setSlots } from '../../move/protocol.ts';
import { sendAll } from '../../move/slot-commands.ts';
import type { AnnounceSlots, NodeRef } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isMaster, ownLineOf } from '../../protocol/text/nodes.ts';
import { introduce } from '../../routines/meets.ts';
import { fetchNodes, fetchOwnNode } from '../../survey/cluster-nodes.ts';

/** How long to wait for the cluster bus before a MEET speeds it up, and before SETSLOT notifies the node. */
const nudgeAfterMs = 200;
const busTimeoutMs = 1000;
/**
 * How long to wait until a node knows the owner's epoch: slots cannot move between nodes with different epochs of
 * each other.
 */
const epochTimeoutMs = 10_000;
const pauseMs = 25;

/** A node that cannot be notified does not fail the step: a later step checks whether all agree. */
export async function announceSlots(step: AnnounceSlots, context: StepContext): Promise<StepOutcome> {
  const { owner, slots, nodes } = step;
  const own = await fetchOwnNode(context.pool.at(owner));
  const owned = SlotSet.fromRanges(own?.slots ?? []);
  const announced = [...SlotSet.fromRanges(slots)].filter((slot) => owned.has(slot));
  if (own === undefined || announced.length === 0) return 'already';
  const outcomes = await Promise.all(
    nodes.map(async (node): Promise<StepOutcome> => {
      try {
        return await announceTo(node, { owner, slots: announced, epoch: own.configEpoch }, context);
      } catch (error) {
        context.emit({ type: 'retrying', node: node.address, reason: asFailure(error).text });
        return 'done';
      }
    }),
  );
  return outcomes.includes('done') ? 'done' : 'already';
}

/** What the nodes are to learn. */
interface Claim {
  readonly owner: NodeRef;
  readonly slots: readonly number[];
  readonly epoch: number;
}

async function announceTo(node: NodeRef, claim: Claim, context: StepContext): Promise<StepOutcome> {
  const { pool, clock } = context;
  let nudged = false;
  const announce = async ({ count, elapsedMs }: Attempt): Promise<StepOutcome | undefined> => {
    const lines = await fetchNodes(pool.at(node));
    const seen = lines.find(({ id }) => id === claim.owner.id);
    const isKnown = await notify(pool.at(node), claim, lines, seen, elapsedMs > busTimeoutMs);
    const knowsEpoch = seen !== undefined && seen.configEpoch >= claim.epoch;
    if (isKnown && knowsEpoch) return count === 1 ? 'already' : 'done';
    if (!nudged && elapsedMs > nudgeAfterMs) {
      nudged = true;
      await introduce([[claim.owner, node]], context);
    }
    return undefined;
  };
  return (
    (await poll(announce, { clock, timeoutMs: epochTimeoutMs, triesAfterTimeout: true, pauseMs })) ?? 'done'
  );
}

/** Sends what the cluster bus does not deliver: a node ignores claims to slots that it imports. True if nothing is missing. */
async function notify(
  client: NodeClient,
  { owner, slots }: Claim,
  lines: readonly NodeLine[],
  seen: NodeLine | undefined,
  isLate: boolean,
): Promise<boolean> {
  const known = SlotSet.fromRanges(seen?.slots ?? []);
  const unknown = slots.filter((slot) => !known.has(slot));
  const own = ownLineOf(lines);
  if (unknown.length === 0 || !isMaster(own)) return true;
  const ignored = new Set(own.importing.map(({ slot }) => slot));
  const toNotify = isLate ? unknown : unknown.filter((slot) => ignored.has(slot));
  if (toNotify.length > 0) await sendAll(client, setSlots(toNotify, 'NODE', owner.id));
  return false;
}
