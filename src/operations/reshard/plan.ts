/**
 * Plans how a number of slots moves from some masters to one. Pure. As in redis-cli, each source gives in
 * proportion to its slots, the lowest first. Source: redis-cli.c clusterManagerComputeReshardTable.
 */

import { adviceAbout } from '../../cluster/findings/health.ts';
import {
  type ClusterNode,
  mastersOf,
  nameOfNode,
  nodeById,
  type Topology,
} from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { openBetween } from '../../cluster/slots/open-slots.ts';
import { advice, asAlternative } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { inProportion } from '../../core/in-proportion.ts';
import { say } from '../../core/text.ts';
import { refuseMoves } from '../../plan/obstacles.ts';
import { type MoveOptions, PLAN_VERSION, type ReshardPlan, refTo, type Step } from '../../plan/plan.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';
import { moveStep, type Transfer } from '../../plan/steps/move-slots.ts';
import { agreementOf } from '../../plan/steps/waits.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';

export interface ReshardRequest {
  /** How many slots to move. */
  readonly slots: number;
  /** The ID or address of the master that receives the slots. */
  readonly targetId: string;
  /** The IDs or addresses of the masters that give slots, or "all" for all other masters with slots. */
  readonly sourceIds: readonly string[] | 'all';
  /** How keys move, such as `defaultMoveOptions`. */
  readonly options: MoveOptions;
  /** Round the shares of the sources as redis-cli does, which can move fewer slots. Default: false. */
  readonly roundsLikeRedisCli?: boolean | undefined;
}

/** Throws a TribError: "usage" if the request is invalid for this cluster, "unsafe" if the cluster has a problem. */
export function planReshard(topology: Topology, request: ReshardRequest): ReshardPlan {
  const { target, sources } = endsOf(topology, request);
  if (!Number.isInteger(request.slots) || request.slots < 1 || request.slots > SLOT_COUNT) {
    throw new TribError(
      'usage',
      `The number of slots to move must be from 1 to ${SLOT_COUNT}, got ${request.slots}.`,
    );
  }
  const moves = sources.map((source) => ({ source, target }));
  refuseMoves(topology, moves, 'resharding');
  if (request.roundsLikeRedisCli !== true) refuseTooMany(request.slots, sources, topology);
  const transfers = divideAmong(sources, target, request).filter(({ slots }) => slots.length > 0);
  const from =
    request.sourceIds === 'all'
      ? 'all'
      : [...new Set(request.sourceIds)].map((id) => refTo(masterWith(topology, id)));
  return { ...reshardPlan(topology, request, transfers), from };
}

function refuseTooMany(wanted: number, sources: readonly ClusterNode[], topology: Topology): void {
  const owned = sumOf(sources, ({ slotCount }) => slotCount);
  if (wanted <= owned) return;
  const [only] = sources.length === 1 ? sources : [];
  const drain = advice`trib drain ${seedsOf(topology)} ${only ? nameOfNode(only) : 'NODE'}`;
  throw new TribError(
    'unsafe',
    say`${only ? say`${mention(only)} has` : 'The sources have'} only ${counted(owned, 'slot')}, not ${wanted}.`,
    {
      unchanged: true,
      hint: [
        `Ask for at most ${owned}.`,
        asAlternative(say`To give all slots of a master to the others: ${drain}`),
      ],
    },
  );
}

export function reshardPlan(
  topology: Topology,
  { slots, options }: Pick<ReshardRequest, 'slots' | 'options'>,
  transfers: readonly Transfer[],
): ReshardPlan {
  const steps = stepsToMove(topology, transfers);
  return { version: PLAN_VERSION, operation: 'reshard', seed: topology.seed, slots, options, steps };
}

/** The moves, and a wait until all nodes know their result. */
export function stepsToMove(topology: Topology, transfers: readonly Transfer[]): Step[] {
  return transfers.length === 0 ? [] : [...transfers.map(moveStep), agreementOf(topology, { roles: false })];
}

function endsOf(
  topology: Topology,
  request: ReshardRequest,
): { readonly target: ClusterNode; readonly sources: readonly ClusterNode[] } {
  const target = masterWith(topology, request.targetId);
  const sources =
    request.sourceIds === 'all'
      ? mastersOf(topology).filter(({ id }) => id !== target.id)
      : [...new Set(request.sourceIds)].map((id) => masterWith(topology, id));
  if (sources.some(({ id }) => id === target.id)) {
    throw new TribError('usage', '*** It is not possible to use the target node as source node.', {
      reason: 'source-is-target',
      node: nameOfNode(target),
    });
  }
  const giving = sources.filter(({ slotCount }) => slotCount > 0);
  if (giving.length === 0)
    throw new TribError('usage', '*** No source nodes given, or none of them has slots.', {
      hint: adviceAbout(topology, ...sources),
    });
  return { target, sources: giving };
}

export function masterWith(topology: Topology, id: string): ClusterNode {
  const node = nodeById(topology, id);
  if (node === undefined || node.role !== 'master') {
    throw new TribError(
      'usage',
      `*** The specified node (${id}) is not known or not a master, please retry.`,
      { reason: node === undefined ? 'unknown-node' : 'not-a-master', node: id },
    );
  }
  return node;
}

/** The slots of a source, in the order in which it gives them. The first `open` are open already. */
interface Offer {
  readonly source: ClusterNode;
  readonly slots: readonly number[];
  readonly open: number;
}

/** Chooses the slots of each source, the largest first. Slots open towards the target always move. */
function divideAmong(
  sources: readonly ClusterNode[],
  target: ClusterNode,
  request: ReshardRequest,
): Transfer[] {
  const offers = [...sources]
    .sort((a, b) => b.slotCount - a.slotCount)
    .map((source): Offer => {
      const open = openBetween(source, target);
      const closed = [...SlotSet.fromRanges(source.slots)].filter((slot) => !open.has(slot));
      return { source, slots: [...open, ...closed], open: open.size };
    });
  const shares = (request.roundsLikeRedisCli ? sharesOfRedisCli : exactShares)(offers, request.slots);
  return offers.map(({ source, slots }, at) => ({
    source,
    target,
    slots: slots.slice(0, shares[at]).sort((a, b) => a - b),
  }));
}

/** Returns shares that add up to `count`. Open slots beyond a source's share reduce the other shares. */
function exactShares(offers: readonly Offer[], count: number): number[] {
  const weights = offers.map(({ slots }) => slots.length);
  const shares = inProportion(weights, Math.max(0, count));
  const at = offers.findIndex(({ open }, index) => open > (shares[index] ?? 0));
  const fixed = offers[at];
  if (fixed === undefined) return shares;
  const others = exactShares(
    offers.filter((offer) => offer !== fixed),
    count - fixed.open,
  );
  return [...others.slice(0, at), fixed.open, ...others.slice(at)];
}

/** Rounds the first share up and the others down, in single precision. */
function sharesOfRedisCli(offers: readonly Offer[], count: number): number[] {
  const total = sumOf(offers, ({ source }) => source.slotCount);
  let left = count;
  return offers.map(({ source, open }, index) => {
    const exact = Math.fround(Math.fround(count / total) * source.slotCount);
    const share = Math.max(open, Math.min(index === 0 ? Math.ceil(exact) : Math.floor(exact), left));
    left = Math.max(0, left - Math.min(share, source.slotCount));
    return share;
  });
}

/** Reads the words that name the sources. */
export function sourcesOf(words: readonly string[]): string[] | 'all' {
  const named = words.map((word) => word.trim()).filter((word) => word !== '');
  return named.includes('all') ? 'all' : named;
}

/** Returns a warning if the plan moves fewer slots than were asked for. */
export function fewerSlots(plan: ReshardPlan): string | undefined {
  const count = countMovedSlots(plan);
  if (count >= plan.slots) return undefined;
  return `The sources can give only ${counted(count, 'slot')} in proportion, not ${plan.slots}.`;
}
