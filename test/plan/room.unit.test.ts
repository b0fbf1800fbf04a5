import { expect, it } from 'vitest';
import type { ClusterNode } from '../../src/cluster/model/topology.ts';
import { memoryOf } from '../../src/cluster/settings/memory.ts';
import { withinRoom } from '../../src/plan/room.ts';

const limitBytes = 50 * 2 ** 20;
const slots = Array.from({ length: 5000 }, (_, slot) => slot);
const nodeOf = (id: string) => ({ id, slots: [] }) as unknown as ClusterNode;

/** The bytes that each of two takers gets, when an even share of the slots is planned for them. */
function shares(totalBytes: number, ...freeBytes: [number, number]): number[] {
  const takers = [nodeOf('a'), nodeOf('b')];
  const memory = new Map(
    takers.map(({ id }, at) => [
      id,
      { ...memoryOf(new Map()), limitBytes, usedBytes: limitBytes - (freeBytes[at] ?? 0) },
    ]),
  );
  const even = takers.map((target, at) => ({
    source: nodeOf('source'),
    target,
    slots: slots.slice(at * 2500, (at + 1) * 2500),
  }));
  const perSlot = totalBytes / slots.length;
  const planned = withinRoom(even, takers, { memory, loads: slots.map(() => perSlot) });
  return takers.map((node) => (planned.find(({ target }) => target === node)?.slots.length ?? 0) * perSlot);
}

it.each([-8000, 60_000, 150_000, 1_000_000])('gives no keys to a master with %i bytes to spare', (free) => {
  expect(shares(40e6, free, 49e6)).toEqual([0, 40e6]);
  expect(shares(50_000, free, 49e6)).toEqual([0, 50_000]);
});

it('shares evenly if both masters have room', () => {
  expect(shares(20e6, 30e6, 49e6)).toEqual([10e6, 10e6]);
});

it('uses the last megabyte of the masters if the keys need it', () => {
  const [first = 0, second = 0] = shares(40e6, 900_000, 39.6e6);
  expect([first <= 900_000, second <= 39.6e6, first + second]).toEqual([true, true, 40e6]);
});
