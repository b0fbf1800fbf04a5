/**
 * Makes a node the master of slots whose keys it has.
 *
 * A server that starts without its nodes.conf claims the slots of its keys, with epoch 0. If it met the cluster like that,
 * it would lose the slots and delete the keys. So it drops its claims, joins, and takes the slots with a new epoch.
 * Source: Redis cluster.c verifyClusterConfigWithData, clusterUpdateSlotsConfigWith.
 */

import { isAlone } from '../cluster/model/node-state.ts';
import { type StepContext, type StepOutcome, waitFor } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import type { Adopt } from '../plan/steps/adopt.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { ownLineOf } from '../protocol/text/nodes.ts';
import { askNode } from '../survey/ask-node.ts';
import { announceSlots } from './claims/announce.ts';
import { takeSlots } from './claims/run.ts';
import { join } from './join.ts';

export async function adopt(step: Adopt, context: StepContext): Promise<StepOutcome> {
  const { node, slots, members } = step;
  const client = context.pool.at(node);
  const view = await askNode(context.pool, node);
  const own = ownLineOf(view.lines);
  if (own?.id !== node.id)
    throw new TribError('unsafe', say`Another node answers at ${mention(node)} now.`, {
      reason: 'plan-outdated',
    });
  // Unlike CLUSTER RESET, this keeps the data of a replica.
  if (own.masterId !== undefined) await client.callOrFail(['CLUSTER', 'FAILOVER', 'TAKEOVER']);
  else if (isAlone({ view }) && own.slots.length > 0)
    await client.callOrFail(['CLUSTER', 'DELSLOTS', ...SlotSet.fromRanges(own.slots)]);
  await join({ kind: 'join', node, members }, context);
  await untilEpochIsKnown(step, context);
  const outcome = await takeSlots({ kind: 'take-slots', node, slots, target: undefined }, context);
  await announceSlots({ kind: 'announce-slots', owner: node, slots, nodes: members }, context);
  return outcome;
}

/** The new epoch must exceed that of the former master, which the node may never hear of. */
async function untilEpochIsKnown({ node, members }: Adopt, context: StepContext): Promise<void> {
  const views = await Promise.all(members.map((member) => askNode(context.pool, member)));
  const epoch = Math.max(0, ...views.map(({ currentEpoch }) => currentEpoch));
  const giveUp = () =>
    new TribError('timeout', say`${mention(node)} has not learned the current epoch of the cluster.`);
  await waitFor(context, giveUp, async () =>
    (await askNode(context.pool, node)).currentEpoch >= epoch ? undefined : epoch,
  );
}
