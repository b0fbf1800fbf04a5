/**
 * Balances masters by weight: decides which master gives which slots to which other. Pure.
 *
 * By slots it does what redis-cli does: every master gets its rounded share, computed in single precision. By keys or
 * memory it moves no more than necessary to be within the threshold, and starts with the heavy slots if that brings more
 * masters within it. By processor time or traffic it moves hot slots first. No master both gives and takes.
 * Source: redis-cli.c clusterManagerCommandRebalance.
 */

import type { ClusterNode } from '../cluster/model/topology.ts';
import { openBetween } from '../cluster/slots/open-slots.ts';
import { minBy, sumOf } from '../core/collections.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { moveHotSlots } from './hot-slots.ts';
import { loadOf, pickSlots, type SlotLoads, tolerance } from './pick-slots.ts';
import type { PlannedShare } from './plan.ts';
import type { Transfer } from './steps/move-slots.ts';

export interface Weighted {
  readonly node: ClusterNode;
  /** 0: give up all slots. */
  readonly weight: number;
}

/** Load of one master before and after, in slots, keys or bytes. */
interface Share extends Omit<PlannedShare, 'node'> {
  readonly node: ClusterNode;
}

export interface Balance {
  /**
   * In redis-cli's order: the master that lacks most takes from the one with the largest surplus. Empty if balanced.
   */
  readonly transfers: readonly Transfer[];
  readonly shares: readonly Share[];
}

/** A master while slots are being distributed. */
interface Holder extends Weighted {
  readonly own: SlotSet;
  /** Its share, to which the threshold applies; `exact` is the value before rounding. */
  readonly expected: number;
  readonly exact: number;
  /** Set if it keeps slots that exceed its share by weight: that share. */
  readonly evenShare?: number;
  readonly before: number;
  load: number;
  /** Load still to give (positive) or take (negative). */
  due: number;
  /** Fixed by the initial `due`: no master both gives and takes. */
  role: 'gives' | 'takes' | 'rests';
}

const allEqual: SlotLoads = new Uint8Array(SLOT_COUNT).fill(1);

/**
 * `loads`: load of each slot in any unit; undefined: count slots. Slots already open between a giving and a taking
 * master move first. `hotFirst`: move a few hot slots instead of long ranges.
 */
export function balance(
  weighted: readonly Weighted[],
  thresholdPercent: number,
  loads: SlotLoads | undefined,
  hotFirst = false,
): Balance {
  if (hotFirst) return balanceBy('hot slots', weighted, thresholdPercent, loads);
  const byRanges = balanceBy('ranges', weighted, thresholdPercent, loads);
  const countOff = ({ shares }: Balance): number => shares.filter(({ isOff }) => isOff).length;
  if (loads === undefined || countOff(byRanges) === 0) return byRanges;
  // Ranges of light slots can fill the only master that had room for a heavy one.
  const heavyFirst = balanceBy('heavy slots', weighted, thresholdPercent, loads);
  return countOff(heavyFirst) < countOff(byRanges) ? heavyFirst : byRanges;
}

/** What is handed out first. Ranges of slots follow in any case. */
type First = 'ranges' | 'hot slots' | 'heavy slots';

function balanceBy(
  first: First,
  weighted: readonly Weighted[],
  thresholdPercent: number,
  loads: SlotLoads | undefined,
): Balance {
  // Without any load, only the number of slots can be balanced.
  const byLoad = loads !== undefined && Array.from(loads).some((load) => load > 0) ? loads : undefined;
  const holders =
    byLoad === undefined ? holdersBySlots(weighted) : holdersByLoad(weighted, byLoad, first !== 'hot slots');
  assignRoles(holders);
  const drains = holders.some(({ weight, own }) => weight === 0 && own.size > 0);
  const isNeeded =
    loads !== undefined && byLoad === undefined
      ? drains
      : holders.some((holder) => isOver(holder, thresholdPercent));
  const transfers = !isNeeded
    ? []
    : byLoad === undefined
      ? transferSlots(holders)
      : transferLoad(holders, byLoad, thresholdPercent, first);
  const shares = holders.map((holder) => ({
    node: holder.node,
    weight: holder.weight,
    before: holder.before,
    after: holder.load,
    isOff:
      isOver(holder, thresholdPercent) ||
      (holder.evenShare !== undefined &&
        isOver({ ...holder, expected: holder.evenShare, exact: holder.evenShare }, thresholdPercent)),
  }));
  return { transfers, shares };
}

/** Number of slots for each weight, rounded down; the remaining slots are assigned one by one. */
function holdersBySlots(weighted: readonly Weighted[]): Holder[] {
  const total = weighted.reduce((sum, { weight }) => Math.fround(sum + Math.fround(weight)), 0);
  const all = weighted.reduce((sum, { node }) => sum + node.slotCount, 0);
  const each = Math.fround(all / total);
  const holders = weighted.map(({ node, weight }): Holder => {
    const exact = Math.fround(each * Math.fround(weight));
    const expected = Math.trunc(exact);
    const own = SlotSet.fromRanges(node.slots);
    const [before, load, due] = [own.size, own.size, own.size - expected];
    return { node, weight, own, expected, exact, before, load, due, role: 'rests' };
  });
  let over = holders.reduce((sum, { due }) => sum + due, 0);
  // Masters with the largest surplus keep the remaining slots, so that the fewest slots move.
  const byNeed = holders.filter(({ weight }) => weight > 0).sort((a, b) => b.due - a.due);
  while (over > 0 && byNeed.length > 0) {
    for (const holder of byNeed.slice(0, over)) {
      holder.due--;
      over--;
    }
  }
  // Single precision may also yield a slot too many.
  while (over < 0 && byNeed.length > 0) {
    for (const holder of byNeed.slice(over)) {
      holder.due++;
      over++;
    }
  }
  return holders;
}

/** `sparesLarge`: a master whose indivisible slots exceed its share keeps these, and the others share the rest. */
function holdersByLoad(weighted: readonly Weighted[], loads: SlotLoads, sparesLarge: boolean): Holder[] {
  const holders = weighted.map(({ node, weight }) => {
    const own = SlotSet.fromRanges(node.slots);
    return { node, weight, own, load: sumOf(own, (slot) => loadOf(loads, slot)) };
  });
  const kept = new Map<(typeof holders)[number], number>();
  const loadPerWeight = (): number =>
    (sumOf(holders, ({ load }) => load) - sumOf(kept.values())) /
    sumOf(holders, (holder) => (kept.has(holder) ? 0 : holder.weight));
  const even = loadPerWeight();
  // Each master that keeps a slot lowers the shares of the others, so further slots can exceed them.
  for (let before = -1; sparesLarge && kept.size > before;) {
    before = kept.size;
    const free = holders.filter((holder) => holder.weight > 0 && !kept.has(holder));
    const largestShare = loadPerWeight() * Math.max(...free.map(({ weight }) => weight));
    const largeOn = ({ own }: (typeof free)[number]): number =>
      sumOf(own, (slot) => (loadOf(loads, slot) > largestShare ? loadOf(loads, slot) : 0));
    const holder = free.length > 1 ? free.find((one) => largeOn(one) > 0) : undefined;
    if (holder !== undefined) kept.set(holder, largeOn(holder));
  }
  const each = loadPerWeight();
  return holders.map((holder): Holder => {
    const expected = kept.get(holder) ?? each * holder.weight;
    const due = holder.load - expected;
    const ofLarge = kept.has(holder) && { evenShare: even * holder.weight };
    return { ...holder, ...ofLarge, before: holder.load, expected, exact: expected, due, role: 'rests' };
  });
}

function assignRoles(holders: readonly Holder[]): void {
  for (const holder of holders) {
    if (holder.weight === 0) holder.role = 'gives';
    else if (Math.abs(holder.due) > tolerance) holder.role = holder.due > 0 ? 'gives' : 'takes';
  }
}

/** True if a master is outside the threshold by more than rounding explains. */
function isOver({ load, expected, exact, weight, own }: Holder, thresholdPercent: number): boolean {
  if (weight === 0) return own.size > 0;
  if (Math.abs(load - exact) < 1) return false;
  return load === 0 || Math.abs(100 - (100 * expected) / load) > thresholdPercent;
}

function transferSlots(holders: readonly Holder[]): Transfer[] {
  const transfers = new Transfers(allEqual);
  moveOpenSlots(holders, transfers);
  for (const [source, target] of pairsOf(holders)) {
    const most = Math.min(source.due, -target.due);
    if (most > 0)
      transfers.move(source, target, pickSlots(source.own, target.own, allEqual, { load: most, most }));
  }
  return transfers.all();
}

/**
 * Drains masters of weight 0, then moves the minimum that brings the others within the threshold, as far as slots
 * allow.
 */
function transferLoad(
  all: readonly Holder[],
  loads: SlotLoads,
  thresholdPercent: number,
  first: First,
): Transfer[] {
  const hotFirst = first === 'hot slots';
  const transfers = new Transfers(loads);
  const share = thresholdPercent / 100;
  const bounds: Bounds = (holder) => ({
    low: Math.min(holder.expected / (1 + share), holder.expected - 1 + tolerance),
    high:
      share >= 1
        ? Number.POSITIVE_INFINITY
        : Math.max(holder.expected / (1 - share), holder.expected + 1 - tolerance),
  });
  const settle = (): void => {
    for (const holder of holders) holder.due = holder.weight === 0 ? 0 : holder.load - holder.expected;
  };
  moveOpenSlots(all, transfers);
  for (const holder of all) if (holder.weight === 0) drain(holder, all, transfers, loads);
  if (first === 'heavy slots') moveHeavySlots(all, transfers, loads, bounds);
  if (hotFirst) {
    moveHotSlots(
      all.filter(({ role, weight }) => role === 'gives' && weight > 0),
      all.filter(({ role }) => role === 'takes'),
      loads,
      (holder) => isOver(holder, thresholdPercent),
      (source, target, slot) => transfers.move(source, target, [slot]),
    );
  }
  // Moving thousands of cold slots cannot compensate for one slot that is hotter than the whole share.
  const holders = !hotFirst
    ? all
    : all.filter((holder) => [...holder.own].every((slot) => loadOf(loads, slot) <= bounds(holder).high));
  // First bring all within the threshold; where heavy slots prevented that, get as close to the share as possible.
  for (const far of [true, false]) {
    settle();
    if (far) limitToNeed(holders, bounds);
    for (const [source, target] of pairsOf(holders)) {
      if (!far && !isOver(source, thresholdPercent) && !isOver(target, thresholdPercent)) continue;
      const load = Math.min(source.due, -target.due);
      const most = Math.min(source.load - bounds(source).low, bounds(target).high - target.load);
      if (load <= tolerance || most <= 0) continue;
      const slots = pickSlots(source.own, target.own, loads, { load, most: Math.max(load, most) });
      transfers.move(source, target, slots);
    }
  }
  return transfers.all();
}

/** The least and the most load that a master may have within the threshold. */
type Bounds = (holder: Holder) => { readonly low: number; readonly high: number };

/** A slot is heavy if it has at least this part of its master's share. */
const heavyPart = 1 / 50;

/** Gives each heavy slot, the heaviest first, to the master that lacks most, if neither then passes its bound. */
function moveHeavySlots(
  holders: readonly Holder[],
  transfers: Transfers,
  loads: SlotLoads,
  bounds: Bounds,
): void {
  const heavy = givers(holders)
    .flatMap((source) => [...source.own].map((slot) => ({ source, slot, load: loadOf(loads, slot) })))
    .filter(({ source, load }) => load >= source.expected * heavyPart)
    .sort((a, b) => b.load - a.load);
  for (const { source, slot, load } of heavy) {
    const [target] = takers(holders);
    if (target === undefined) return;
    if (source.load - load >= bounds(source).low && target.load + load <= bounds(target).high)
      transfers.move(source, target, [slot]);
  }
}

/** Reduces `due` to what brings every master within the bounds. */
function limitToNeed(holders: readonly Holder[], bounds: Bounds): void {
  const need = (holder: Holder): number =>
    holder.due > 0
      ? Math.max(0, holder.load - bounds(holder).high)
      : Math.max(0, bounds(holder).low - holder.load);
  const [give, take] = [givers(holders), takers(holders)];
  const sum = (group: readonly Holder[]): number => group.reduce((total, holder) => total + need(holder), 0);
  const wanted = Math.max(sum(give), sum(take));
  for (const group of [give, take]) {
    let rest = wanted - sum(group);
    for (const holder of group) {
      const must = need(holder);
      const more = Math.min(rest, Math.abs(holder.due) - must);
      rest -= more;
      holder.due = Math.sign(holder.due) * (must + more);
    }
  }
}

/** Gives away all slots of a master in runs, each as long as the next taker has room for. */
function drain(source: Holder, holders: readonly Holder[], transfers: Transfers, loads: SlotLoads): void {
  const lacking = holders.filter(({ role }) => role === 'takes');
  const others = lacking.length > 0 ? lacking : holders.filter(({ weight }) => weight > 0);
  const roomiest = (): Holder | undefined => minBy(others, ({ due }) => due);
  let target = roomiest();
  let run: number[] = [];
  let sum = 0;
  for (const slot of source.own) {
    const load = loadOf(loads, slot);
    if (target !== undefined && run.length > 0 && load > 0 && sum + load / 2 > -target.due) {
      transfers.move(source, target, run);
      target = roomiest();
      [run, sum] = [[], 0];
    }
    run.push(slot);
    sum += load;
  }
  if (target !== undefined && run.length > 0) transfers.move(source, target, run);
}

/** Completes interrupted moves first, if they lead from a giving to a taking master. */
function moveOpenSlots(holders: readonly Holder[], transfers: Transfers): void {
  for (const source of holders.filter(({ role }) => role === 'gives')) {
    for (const target of holders.filter(({ role }) => role === 'takes')) {
      for (const slot of openBetween(source.node, target.node)) {
        const isDue = (source.due > 0 || source.weight === 0) && target.due < 0;
        if (isDue && source.own.has(slot)) transfers.move(source, target, [slot]);
      }
    }
  }
}

/** Each giver with each taker, in the order in which they exchange slots. */
function pairsOf(holders: readonly Holder[]): (readonly [source: Holder, target: Holder])[] {
  const lacking = takers(holders);
  return givers(holders).flatMap((source) => lacking.map((target) => [source, target] as const));
}

/** Largest surplus first. */
function givers(holders: readonly Holder[]): Holder[] {
  return holders.filter(({ due, role }) => role === 'gives' && due > 0).sort((a, b) => b.due - a.due);
}

/** Largest deficit first. */
function takers(holders: readonly Holder[]): Holder[] {
  return holders.filter(({ due, role }) => role === 'takes' && due < 0).sort((a, b) => a.due - b.due);
}

/** The transfers so far, by pair of masters, in order of appearance. */
class Transfers {
  readonly #loads: SlotLoads;
  readonly #pairs = new Map<string, Transfer & { readonly slots: number[] }>();

  constructor(loads: SlotLoads) {
    this.#loads = loads;
  }

  move(source: Holder, target: Holder, slots: readonly number[]): void {
    if (slots.length === 0) return;
    const key = `${source.node.id} ${target.node.id}`;
    const pair = this.#pairs.getOrInsertComputed(key, () => ({
      source: source.node,
      target: target.node,
      slots: [],
    }));
    for (const slot of slots) {
      source.own.delete(slot);
      target.own.add(slot);
      pair.slots.push(slot);
      const load = loadOf(this.#loads, slot);
      source.load -= load;
      target.load += load;
      source.due -= load;
      target.due += load;
    }
  }

  all(): Transfer[] {
    return [...this.#pairs.values()].map((pair) => ({ ...pair, slots: pair.slots.sort((a, b) => a - b) }));
  }
}
