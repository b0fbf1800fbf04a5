/**
 * Plans how each master gets its share of slots, keys, memory or load by weight. Pure: loads are measured before.
 * redis-cli's rules decide which masters take part and when nothing needs to move. Source: redis-cli.c
 * clusterManagerCommandRebalance.
 */

import { inOrder, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { balance, type Weighted } from '../../plan/balance.ts';
import { refuseTransfers } from '../../plan/obstacles.ts';
import type { SlotLoads } from '../../plan/pick-slots.ts';
import {
  type BalanceUnit,
  isLoadUnit,
  type MoveOptions,
  PLAN_VERSION,
  type RebalancePlan,
  refTo,
} from '../../plan/plan.ts';
import { type Room, weightedByLimits } from '../../plan/room.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { stepsToMove } from '../reshard/plan.ts';

export interface RebalanceRequest {
  /** What to distribute evenly: slots, keys, memory, cpu or network. */
  readonly by: BalanceUnit;
  /** The weight of each master, by ID. Default: 1. A master of weight 0 gives all its slots away. */
  readonly weights: ReadonlyMap<string, number>;
  /** Largest deviation from its share, in percent, that a master may have before slots move. */
  readonly thresholdPercent: number;
  /** Include masters without slots. */
  readonly useEmptyMasters: boolean;
  /** How keys move, such as `defaultMoveOptions`. */
  readonly options: MoveOptions;
}

/** Load changes every second and would always exceed a threshold of 2%. */
export function defaultThresholdPercent(by: BalanceUnit): number {
  return isLoadUnit(by) ? 10 : 2;
}

/**
 * `loads`: load of each slot in the unit of the request; undefined if slots are counted. The plan has no steps if the
 * masters are balanced. Throws a TribError: "usage" if the weights are invalid for this cluster, "unsafe" if the
 * cluster has a problem.
 */
export function planRebalance(
  topology: Topology,
  request: RebalanceRequest,
  loads: SlotLoads | undefined,
  memory: Room['memory'] = new Map(),
): RebalancePlan {
  const weighted = weightedByLimits(participants(topology, request), memory);
  const { transfers, shares } = balance(weighted, request.thresholdPercent, loads, isLoadUnit(request.by));
  refuseTransfers(
    topology,
    transfers,
    weighted.map(({ node }) => node),
    'rebalancing',
  );
  return {
    version: PLAN_VERSION,
    operation: 'rebalance',
    seed: topology.seed,
    by: request.by,
    thresholdPercent: request.thresholdPercent,
    shares: shares.map(({ node, ...share }) => ({ node: refTo(node), ...share })),
    options: request.options,
    steps: stepsToMove(topology, transfers),
  };
}

function participants(topology: Topology, request: RebalanceRequest): Weighted[] {
  for (const [id, weight] of request.weights) {
    if (nodeById(topology, id)?.role !== 'master')
      throw new TribError('usage', `*** No such master node ${id}`);
    if (!Number.isFinite(weight) || weight < 0) {
      throw new TribError('usage', `A weight must be a number of at least 0, got ${weight}.`);
    }
  }
  const weighted = inOrder(topology)
    .filter(({ role, slotCount }) => role === 'master' && (request.useEmptyMasters || slotCount > 0))
    .map((node) => ({ node, weight: request.weights.get(node.id) ?? 1 }));
  refuseUselessWeights(weighted);
  return weighted;
}

/** Refuses weights above 0 that are too small for a single slot: only weight 0 may empty a master. */
export function refuseUselessWeights(weighted: readonly Weighted[]): void {
  const total = weighted.reduce((sum, { weight }) => sum + weight, 0);
  if (total === 0 && weighted.length > 0) {
    throw new TribError('usage', 'All weights are 0, so no master would have any slots.', {
      hint: 'Give at least one master a weight above 0.',
    });
  }
  const tiny = weighted.find(({ weight }) => weight > 0 && (SLOT_COUNT * weight) / total < 1);
  if (tiny === undefined) return;
  throw new TribError(
    'usage',
    say`The weight ${tiny.weight} of ${mention(tiny.node)} is too small compared to the others: it would have no slots.`,
    { hint: 'Use a greater weight, or 0 to move all its slots away.' },
  );
}
