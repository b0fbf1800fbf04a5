/**
 * Decides how many slots are open at a time. While a slot is open, a command with several keys gets TRYAGAIN if one of
 * them is missing, and every miss is redirected. So only idle masters get a stream of open slots. Beside other clients,
 * slots move in short rounds, and trib rests mostly between them, when none is open.
 */

import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { countSlots } from '../../cluster/model/topology.ts';
import type { StepContext } from '../../context/context.ts';
import { within } from '../../core/clock.ts';
import { sumOf } from '../../core/collections.ts';
import { parseInfo } from '../../protocol/text/info.ts';
import { hasServedReads, type Traffic } from '../../throttle/client-load.ts';
import type { Ends } from '../ends.ts';

interface Size {
  readonly slots: number;
  readonly keys: number;
}

type Counted = readonly { readonly keys: number }[];

/** A node writes nodes.conf for each batch, which takes longer than a small MIGRATE. */
export const slotsInBatch = 32;
const emptySlotsInBatch = 512;
/** Slots between "importing" and "released": enough to go on while the first ones wait for replicas. */
export const maxUnreleased = 128;
/** The same in MIGRATE batches of the current size: an interruption must finish all open slots. */
const maxOpenBatches = 80;
/** Factor for both limits while the target may not take slots yet. */
const moreAtFirst = 3;

const rounds: Readonly<Record<Exclude<Traffic, 'none'>, Size>> = {
  'single keys': { slots: 128, keys: 500 },
  'several keys': { slots: 32, keys: 150 },
};
/** Fewer rounds save time, but their sizes and batches follow each other so closely that busier clients would fall behind. */
const roundBesideLightLoad: Size = { slots: 128, keys: 4000 };
/** Where commands fail on open slots, at most one in this many slots of a move is open at a time. */
const slotsForEachOpen = 250;
/**
 * A target has at least this many slots for each that is open towards it. Clients then learn of a new master by a MOVED before
 * an ASK names it, which some libraries, such as redis-py, cannot follow.
 */
const ownedForEachOpen = 64;
/** They have had the time to meet one by then. */
const untilKnownMs = 3000;
const distantMs = 5;
/** A replica that hangs must not delay the move. */
const replicasWithinMs = 200;

function trafficOn({ source, target }: Ends, { pace }: StepContext): Traffic {
  return pace?.throttle.trafficOn([source, target]) ?? 'none';
}

/** Clients may come during a pause, so that must not leave slots open either. */
export function isIdle(ends: Ends, context: StepContext): boolean {
  return trafficOn(ends, context) === 'none' && context.pace?.limits.paused !== true;
}

/** How many of the `waiting` slots join those that are `underWay` on idle masters. Empty ones have a higher limit. */
export function nextOfStream(
  waiting: Counted,
  underWay: Counted,
  batchKeys: number,
  mayTake: boolean,
): number {
  const factor = mayTake ? 1 : moreAtFirst;
  const isFull = ({ keys }: Counted[number]): boolean => keys > 0;
  // Empty slots would only wait for the target to take them.
  if (waiting[0]?.keys === 0 && !mayTake) return 0;
  const room = Math.min(emptySlotsInBatch, 2 * emptySlotsInBatch - underWay.length);
  const keys = factor * maxOpenBatches * batchKeys - sumOf(underWay, (slot) => slot.keys);
  let full = Math.min(slotsInBatch, factor * maxUnreleased - underWay.filter(isFull).length);
  const next = waiting.slice(0, fitting(waiting, { slots: room, keys }));
  const beyond = next.findIndex((slot) => isFull(slot) && full-- <= 0);
  return Math.max(underWay.length === 0 ? 1 : 0, beyond < 0 ? next.length : beyond);
}

/** How many slots of a move are open at a time beside commands with several keys. */
export function harmlessSlots(slots: number): number {
  return Math.min(rounds['several keys'].slots, Math.max(1, Math.floor(slots / slotsForEachOpen)));
}

/** How many of the `waiting` slots form the next round: at least one, whatever its size. */
export function nextRound(waiting: Counted, ends: Ends, context: StepContext): number {
  const traffic = trafficOn(ends, context);
  const isLight = traffic !== 'several keys' && context.pace?.throttle.hasLightLoad(ends.source) !== false;
  const { slots, keys } = isLight
    ? roundBesideLightLoad
    : rounds[traffic === 'none' ? 'single keys' : traffic];
  const harmless = traffic === 'several keys' ? harmlessSlots(countSlots(ends.step.slots)) : slots;
  const isKnown = context.guards.of(ends.target).ageMs > untilKnownMs;
  const limit = {
    slots: Math.min(slots, harmless, isKnown ? slots : Math.floor(ends.targetSlots.size / ownedForEachOpen)),
    keys: Math.min(keys, context.pace?.keysPerRequest ?? keys),
  };
  return Math.max(1, fitting(waiting, limit));
}

/**
 * True if a round may open while the last one closes. Its MIGRATE can delay that closing, which matters only where commands
 * fail on open slots, and only if it is not small beside the round trips.
 */
export function roundsOverlap(ends: Ends, context: StepContext): boolean {
  return trafficOn(ends, context) !== 'several keys' || ends.source.occupancy.roundTripMs > distantMs;
}

/** How many of the first slots are within the limit. */
export function fitting(waiting: Counted, limit: Size): number {
  let keys = 0;
  const beyond = waiting.findIndex((slot, index) => {
    keys += slot.keys;
    return index >= limit.slots || keys > limit.keys;
  });
  return beyond < 0 ? waiting.length : beyond;
}

/** Resolves when the traffic is known. A replica of Redis replies nil for a key that has left an open slot. */
export async function lookAtTraffic(
  { source, target, sourceReplicas }: Ends,
  { pace, clock }: StepContext,
): Promise<void> {
  const questions = ['commandstats', 'stats'].map((section) => ['INFO', section]);
  const ask = async (replica: NodeClient): Promise<void> => {
    const replies = await replica.pipeline(questions, { repeatable: true }).catch(ifFailed([]));
    if (hasServedReads(parseInfo(replies.join('\n')))) pace?.throttle.noteReaders(source);
  };
  const asking = Promise.all(sourceReplicas.map(ask));
  await Promise.all([pace?.throttle.lookAt([source, target]), within(clock, replicasWithinMs, asking)]);
}
