/**
 * Picks the slots that one master gives to another so that few ranges result: first slots adjacent to ranges of the
 * target, then whole ranges; at most one range is split. Pure. Loads may be in any unit: slots, keys, bytes.
 */
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { rangesOf, type SlotRange, type SlotSet } from '../protocol/slots/slot-set.ts';

/** Load of each slot, by number. */
export type SlotLoads = ArrayLike<number>;

export interface Wanted {
  /** Minimum total load, if possible. */
  readonly load: number;
  /** Maximum total load. */
  readonly most: number;
}

/** Largest difference at which sums of fractions count as equal. */
export const tolerance = 1e-6;

interface SlotRun {
  readonly slots: readonly number[];
  readonly load: number;
}

/** Moves the picked slots from `own` to `targetOwn`; returns them, ascending. */
export function pickSlots(own: SlotSet, targetOwn: SlotSet, loads: SlotLoads, wanted: Wanted): number[] {
  const picked: number[] = [];
  let left = wanted;
  const take = ({ slots, load }: SlotRun): void => {
    for (const slot of slots) {
      own.delete(slot);
      targetOwn.add(slot);
      picked.push(slot);
    }
    left = { load: left.load - load, most: left.most - load };
  };
  // A round ends early at a slot that is too heavy for the rest; the next round skips it.
  for (let before = -1; left.load > tolerance && picked.length > before;) {
    before = picked.length;
    for (const { range, end } of joining(own, targetOwn, loads, left.most))
      takeFrom(range, end, loads, left, take);
    const wholes = rangesOf(light(own, loads, left.most)).map((range) => whole(range, loads));
    wholes.sort((a, b) => b.load - a.load);
    for (const run of wholes) if (run.load > 0 && run.load <= left.load + tolerance) take(run);
    // Split the range with the greatest load: that leaves the longest pieces.
    const [heaviest] = rangesOf(light(own, loads, left.most)).sort(
      (a, b) => loadIn(b, loads) - loadIn(a, loads),
    );
    if (heaviest !== undefined) takeFrom(heaviest, 'low', loads, left, take);
  }
  return picked.sort((a, b) => a - b);
}

type End = 'low' | 'high';

/** Ranges adjacent to slots of the target. */
function joining(
  own: SlotSet,
  targetOwn: SlotSet,
  loads: SlotLoads,
  most: number,
): { readonly range: SlotRange; readonly end: End }[] {
  return rangesOf(light(own, loads, most)).flatMap((range) => {
    if (range.first > 0 && targetOwn.has(range.first - 1)) return { range, end: 'low' as const };
    if (range.last < SLOT_COUNT - 1 && targetOwn.has(range.last + 1)) return { range, end: 'high' as const };
    return [];
  });
}

function* light(own: SlotSet, loads: SlotLoads, most: number): Iterable<number> {
  for (const slot of own) if (loadOf(loads, slot) <= most + tolerance) yield slot;
}

/**
 * Takes slots from one end of a range until the load suffices or the next slot would exceed the maximum. Takes
 * nothing if they have no load.
 */
function takeFrom(
  { first, last }: SlotRange,
  end: End,
  loads: SlotLoads,
  wanted: Wanted,
  take: (run: SlotRun) => void,
): void {
  const slots: number[] = [];
  let sum = 0;
  /** Number of slots up to the last one with load; the empty ones after it stay. */
  let used = 0;
  for (let index = 0; index <= last - first && wanted.load - sum > tolerance; index++) {
    const slot = end === 'low' ? first + index : last - index;
    const load = loadOf(loads, slot);
    if (sum + load > wanted.most + tolerance) break;
    slots.push(slot);
    sum += load;
    if (load > 0) used = slots.length;
  }
  if (used > 0) take({ slots: slots.slice(0, used), load: sum });
}

function whole(range: SlotRange, loads: SlotLoads): SlotRun {
  const slots = Array.from({ length: range.last - range.first + 1 }, (_, index) => range.first + index);
  return { slots, load: loadIn(range, loads) };
}

function loadIn({ first, last }: SlotRange, loads: SlotLoads): number {
  let sum = 0;
  for (let slot = first; slot <= last; slot++) sum += loadOf(loads, slot);
  return sum;
}

export function loadOf(loads: SlotLoads, slot: number): number {
  return loads[slot] ?? 0;
}
