import { expect, it } from 'vitest';
import type { StepContext } from '../../src/context/context.ts';
import type { Ends } from '../../src/move/ends.ts';
import { nextRound } from '../../src/move/migrate/open-limits.ts';
import { SlotSet } from '../../src/protocol/slots/slot-set.ts';

const guards = { of: () => ({ ageMs: 0 }) };

it.each([
  [4000, 'single keys', 'light'],
  [500, 'single keys', 'heavier'],
  [150, 'several keys', 'light'],
])('A round has %i keys beside commands with %s and a %s load', (keys, traffic, load) => {
  const slots = [{ first: 0, last: 8191 }];
  const ends = { step: { slots }, targetSlots: SlotSet.fromRanges(slots).complement() } as unknown as Ends;
  const throttle = { trafficOn: () => traffic, hasLightLoad: () => load === 'light' };
  const waiting = Array.from({ length: 200 }, () => ({ keys: 50 }));
  expect(50 * nextRound(waiting, ends, { pace: { throttle }, guards } as unknown as StepContext)).toBe(keys);
});

it.each([
  [1, 0],
  [80, 3001],
])('A round towards a new master has %i slots after %i ms', (count, ageMs) => {
  const ends = { step: { slots: [{ first: 0, last: 8191 }] }, targetSlots: new SlotSet([9000]) };
  const throttle = { trafficOn: () => 'single keys', hasLightLoad: () => true };
  const context = { pace: { throttle }, guards: { of: () => ({ ageMs }) } } as unknown as StepContext;
  const waiting = Array.from({ length: 200 }, () => ({ keys: 50 }));
  expect(nextRound(waiting, ends as unknown as Ends, context)).toBe(count);
});
