/** Shares out data among masters with unequal memory limits. Pure. */

import type { ClusterNode } from '../cluster/model/topology.ts';
import type { Memory } from '../cluster/settings/memory.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import type { Weighted } from './balance.ts';
import { loadOf, pickSlots, type SlotLoads } from './pick-slots.ts';
import type { Transfer } from './steps/move-slots.ts';

export interface Room {
  /** By ID of the master. */
  readonly memory: ReadonlyMap<string, Memory>;
  /** Bytes of each slot that is to move. */
  readonly loads: SlotLoads;
}

/** MEMORY USAGE leaves out the tables of keys, and clients need room too. */
const usableShare = 0.7;
/** The buffers of connections, trib's own too, can take this much at any moment, so it is no room for keys. */
const reserveBytes = 2 ** 20;

/**
 * Scales the weights so that all masters fill the same share of their limits. A master without a limit counts as
 * large enough for all data.
 */
export function weightedByLimits(masters: readonly Weighted[], memory: Room['memory']): readonly Weighted[] {
  const known = masters.flatMap(({ node }) => memory.get(node.id) ?? []);
  if (known.length < masters.length || new Set(known.map(({ limitBytes }) => limitBytes)).size < 2)
    return masters;
  const capacities = known.map(({ limitBytes, usedBytes, dataBytes }) => limitBytes - usedBytes + dataBytes);
  const allData = known.reduce((sum, { dataBytes }) => sum + dataBytes, 0);
  const largest = Math.max(allData, ...capacities.filter(Number.isFinite));
  return masters.map(({ node, weight }, index) => {
    const share = Math.min(1, (capacities[index] ?? 0) / largest);
    return { node, weight: weight * Math.max(0.01, Math.round(share * 100) / 100) };
  });
}

/**
 * The transfers of one source if they fit. Otherwise shares out their slots by the free memory of the takers, unless
 * all of them together have too little: then they are full caches, or the preflight refuses.
 */
export function withinRoom(
  transfers: readonly Transfer[],
  takers: readonly ClusterNode[],
  { memory, loads }: Room,
): readonly Transfer[] {
  const bytesOf = (slots: Iterable<number>): number =>
    [...slots].reduce((sum, slot) => sum + loadOf(loads, slot), 0);
  const left = new SlotSet(transfers.flatMap(({ slots }) => slots));
  const total = bytesOf(left);
  const freeBeside = (reserve: number, { id }: ClusterNode): number => {
    const { limitBytes = 0, usedBytes = 0 } = memory.get(id) ?? {};
    return Math.max(0, Math.min(limitBytes - usedBytes - reserve, 2 * total));
  };
  const keepsReserve = takers.reduce((sum, node) => sum + freeBeside(reserveBytes, node), 0) >= total;
  const freeOf = (node: ClusterNode): number => freeBeside(keepsReserve ? reserveBytes : 0, node);
  const allFree = takers.reduce((sum, node) => sum + freeOf(node), 0);
  const source = transfers[0]?.source;
  const fits = transfers.every(({ target, slots }) => bytesOf(slots) <= freeOf(target) * usableShare);
  if (source === undefined || fits || allFree < total) return transfers;
  // The taker with the most room comes last, and gets the slots that are empty or too large for the others.
  return takers
    .toSorted((a, b) => freeOf(a) - freeOf(b))
    .map((target, index) => {
      const load = (total * freeOf(target)) / allFree;
      const most = Math.max(load, freeOf(target) * usableShare);
      const isLast = index === takers.length - 1;
      return {
        source,
        target,
        slots: isLast ? [...left] : pickSlots(left, SlotSet.fromRanges(target.slots), loads, { load, most }),
      };
    })
    .filter(({ slots }) => slots.length > 0);
}
