/**
 * Balances load by moving the hottest slots one at a time. This moves few slots, where whole ranges would include
 * thousands of cold ones. Pure.
 */
import { minBy } from '../core/collections.ts';
import type { SlotSet } from '../protocol/slots/slot-set.ts';
import { loadOf, type SlotLoads } from './pick-slots.ts';

export interface Loaded {
  readonly own: SlotSet;
  readonly load: number;
  /** Its share of the load. */
  readonly expected: number;
}

/** A slot is moved on its own only if it has at least 1/50 of the load that has to move between two masters. */
const maxToEven = 50;

/**
 * Moves slots from givers to takers until no master is above its share or no hot slot helps. `move` updates the loads
 * and slots of both.
 */
export function moveHotSlots<Master extends Loaded>(
  givers: readonly Master[],
  takers: readonly Master[],
  loads: SlotLoads,
  isOver: (master: Master) => boolean,
  move: (source: Master, target: Master, slot: number) => void,
): void {
  const stuck = new Set<Master>();
  for (;;) {
    const able = givers.filter((master) => !stuck.has(master));
    const source = minBy(able, (master) => -ratio(master));
    const target = minBy(takers, ratio);
    if (source === undefined || target === undefined || !(isOver(source) || isOver(target))) return;
    const slot = bestSlot(source, target, loads);
    if (slot === undefined) stuck.add(source);
    else move(source, target, slot);
  }
}

/** Load relative to the share; infinite for a master without a share. */
function ratio({ load, expected }: Loaded): number {
  return expected > 0 ? load / expected : Number.POSITIVE_INFINITY;
}

/** The slot whose move lowers the higher of both ratios most; undefined if no hot slot is worth moving. */
function bestSlot(source: Loaded, target: Loaded, loads: SlotLoads): number | undefined {
  // Moving a slot of this load would give both the same ratio.
  const ideal =
    (source.load * target.expected - target.load * source.expected) / (source.expected + target.expected);
  const before = ratio(source);
  let best: { readonly slot: number; readonly gain: number } | undefined;
  for (const slot of source.own) {
    const load = loadOf(loads, slot);
    if (load * maxToEven < ideal || load <= 0) continue;
    const after = Math.max((source.load - load) / source.expected, (target.load + load) / target.expected);
    const gain = before - after;
    // A slot hotter than a whole share would only move the problem.
    if (gain * source.expected * 2 < load) continue;
    if (best === undefined || gain > best.gain) best = { slot, gain };
  }
  return best?.slot;
}

/** Slots with more load than any master's share, hottest first. A master with such a slot stays above its share. */
export function slotsAboveShare(
  shares: readonly { readonly weight: number; readonly before: number }[],
  loads: SlotLoads,
): { readonly slot: number; readonly percent: number }[] {
  const all = shares.reduce((sum, { before }) => sum + before, 0);
  const weights = shares.reduce((sum, { weight }) => sum + weight, 0);
  const largest = (all * Math.max(0, ...shares.map(({ weight }) => weight))) / weights;
  return Array.from(loads, (load, slot) => ({ slot, load }))
    .filter(({ load }) => load > largest)
    .sort((a, b) => b.load - a.load)
    .map(({ slot, load }) => ({ slot, percent: (100 * load) / all }));
}
