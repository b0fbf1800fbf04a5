/** Plans the failovers that free a host or zone of its masters, or spread the masters again. Pure. */

import { type ClusterNode, inOrder, nameOfNode, type Topology } from '../../cluster/model/topology.ts';
import {
  type Choice,
  choosePromotions,
  fitReplicas,
  isElectable,
  type Promotion,
  spreadingPromotions,
} from '../../cluster/placement/master-spread.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, asAlternative } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { joinText, say } from '../../core/text.ts';
import { refuseNewMembers } from '../../plan/obstacles.ts';
import { type PlainPlan, plainPlan } from '../../plan/plan.ts';
import { agreementOf } from '../../plan/steps/waits.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { failoverStep } from './plan.ts';

/** Asks `failover` to choose the replicas to promote by where they run. */
export type PlacementRequest =
  | {
      /** The host or zone whose masters hand over to replicas elsewhere. */
      readonly awayFrom: string;
    }
  | {
      /** Promote replicas so that the masters are spread evenly. */
      readonly spread: true;
    };

/** Throws a TribError ("unsafe") if the cluster has a problem. */
export function planSpread(topology: Topology): PlainPlan {
  refuseNewMembers(topology, 'spreading the masters');
  return planOf(topology, spreadingPromotions(topology));
}

/** `there`: the nodes of the place. Throws a TribError ("unsafe") unless all masters among them can hand over. */
export function planAwayFrom(topology: Topology, place: string, there: readonly ClusterNode[]): PlainPlan {
  refuseNewMembers(topology, `moving masters away from ${place}`);
  const choices = inOrder(topology)
    .filter(({ slotCount }) => slotCount > 0)
    .map((master): Choice => {
      if (!there.includes(master)) return { master, candidates: [master] };
      const outside = fitReplicas(topology, master).filter((node) => !there.includes(node));
      return { master, candidates: outside.some(isElectable) ? outside.filter(isElectable) : outside };
    });
  const stuck = choices
    .filter(({ candidates }) => candidates.length === 0)
    .map(({ master }) => nameOfNode(master));
  if (stuck.length === 0) return planOf(topology, choosePromotions(choices));
  const seeds = seedsOf(topology);
  throw new TribError(
    'unsafe',
    joinText(stuck.map((name) => say`${mention(name)} has no replica outside ${place} that is in sync.`)),
    {
      reason: 'too-few-nodes',
      unchanged: true,
      hint: [
        say`See ${advice`trib check ${seeds}`}.`,
        asAlternative(
          say`Or add one: ${advice`trib add-node NEW_HOST:PORT ${seeds} --replica --master-id ${stuck[0] ?? 'NODE'}`}.`,
        ),
      ],
    },
  );
}

/** One failover at a time: a master votes only once in each epoch. */
function planOf(topology: Topology, promotions: readonly Promotion[]): PlainPlan {
  const wait = agreementOf(topology, { roles: true });
  const steps = promotions.flatMap(({ master, replica }) => [failoverStep(replica, master, 'manual'), wait]);
  return plainPlan('failover', topology.seed, steps);
}
