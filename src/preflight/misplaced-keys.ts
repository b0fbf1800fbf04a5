/**
 * Protects the keys that a master has of slots which it does not own. They may be the only copy, and the master deletes
 * them if it follows its last slot as a replica.
 */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { type ClusterNode, nameOfNode, nodeById } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { answeringMasters } from '../cluster/slots/slot-facts.ts';
import { advice, orWithFlag } from '../core/advice.ts';
import { sumOf } from '../core/collections.ts';
import { counted } from '../core/counted.ts';
import { say } from '../core/text.ts';
import { emptiedShards, indexBeforeMoves } from '../plan/hold-followers.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { Plan } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { hasTrait } from '../protocol/text/releases.ts';
import { versionFrom } from '../protocol/text/server-replies.ts';
import { askHiddenTotal } from '../survey/hidden-keys.ts';
import { countKeys } from '../survey/slot-keys.ts';
import type { Facts, MisplacedKeys } from './facts.ts';
import { type Rule, refusedUnless, unknown, warning } from './rule.ts';

/** Searches the masters that give away all their slots, or leave the cluster. Only reads. */
export async function askMisplacedKeys(facts: Facts, pool: ClientPool): Promise<MisplacedKeys[]> {
  const { steps } = facts.plan;
  const emptiedIds = [
    ...emptiedShards(steps, facts.topology).map(({ emptiedId }) => emptiedId),
    ...stepsOf(steps, 'reset').flatMap(({ node }) =>
      nodeById(facts.topology, node.id)?.slotCount === 0 ? node.id : [],
    ),
  ];
  const counting = answeringMasters(facts.topology)
    .filter((master) => master.view?.keyCount !== 0 && emptiedIds.includes(master.id))
    .map(async (master) => ({
      master,
      keys: await countMisplaced(master, facts.plan, pool).catch(ifFailed(undefined)),
    }));
  return (await Promise.all(counting)).filter(({ keys }) => keys === undefined || keys > 0);
}

async function countMisplaced(master: ClusterNode, { steps }: Plan, pool: ClientPool): Promise<number> {
  if (master.view !== undefined && hasTrait(versionFrom(master.view), 'hides-unowned-keys'))
    return askHiddenTotal(pool.at(master));
  // A resumed move deals with what its source still has of the moved slots, and a repair may gather keys first.
  const carrying = [
    ...stepsOf(steps, 'move-slots'),
    ...stepsOf(steps.slice(0, indexBeforeMoves(steps)), 'gather-keys'),
  ];
  const moving = carrying.flatMap(({ source, slots }) => (source.id === master.id ? slots : []));
  const old = stepsOf(steps, 'delete-old-copies').flatMap(({ slots }) => slots);
  const others = SlotSet.fromRanges([...master.slots, ...moving, ...old]).complement();
  return sumOf(await countKeys(pool.at(master), [...others]));
}

function followsLastSlot(master: ClusterNode, { outlook }: Facts): boolean {
  return outlook.fullSyncs.some(
    ({ cause, replica }) => cause === 'last slot' && replica === nameOfNode(master),
  );
}

export const misplacedKeysRule: Rule = {
  name: 'misplaced-keys',
  reason: 'data-at-risk',
  judge: (facts) =>
    facts.misplaced?.map(({ master, keys }) => {
      const name = mention(master);
      if (keys === undefined)
        return unknown(
          'keys',
          say`It is unknown whether ${name} has keys of slots that it does not own. As a replica, it would delete them.`,
        );
      const found = say`${name} has ${counted(keys, 'key')} of slots that it does not own`;
      const remedy = say`To move them to the owners of their slots: ${advice`trib fix ${seedsOf(facts.topology)} --search-multiple-owners`}.`;
      if (
        stepsOf(facts.plan.steps, 'reset').some(({ node }) => node.id === master.id) &&
        !followsLastSlot(master, facts)
      )
        return warning(
          say`${found}. Unless you move them first, it leaves the cluster with them, and is not reset.`,
          remedy,
        );
      if (!followsLastSlot(master, facts))
        return warning(say`${found}. To keep them, it stays a master without slots.`, remedy);
      return refusedUnless(
        // The remedy must not be refused itself.
        facts.options.allowDataLoss === true || operationTraits[facts.plan.operation].isUrgent,
        say`${found}. It deletes them if it becomes a replica after its last slot, which trib cannot prevent.`,
        orWithFlag(say`${remedy} To discard them, add --allow-data-loss.`, '--allow-data-loss'),
      );
    }),
};
