import { expect, it } from 'vitest';
import { canExplain } from '../../src/losses/judge/samples.ts';
import { unseen } from '../../src/survey/key-presence.ts';

/** Thirty keys in this many slots. */
const missingIn = (slots: number) =>
  unseen(
    Array.from({ length: 30 }, (_, index) => Buffer.from(`{${index % slots}}${index}`)),
    0,
  );

it.each([
  { calls: 3, command: 'DEL', slots: 3, rate: 1, explains: true },
  { calls: 2, command: 'DEL', slots: 3, rate: 1, explains: false },
  { calls: 3, command: 'DEL', slots: 3, rate: 0.001, explains: false },
  { calls: 30, command: 'LPOP', slots: 3, rate: 1, explains: true },
  { calls: 29, command: 'LPOP', slots: 3, rate: 1, explains: false },
  { calls: 30, command: 'LPOP', slots: 3, rate: 0.1, explains: false },
])(
  '$calls calls of $command explain thirty keys in $slots slots, sampled at $rate: $explains',
  ({ calls, command, slots, rate, explains }) => {
    const removals = { counted: calls, isBound: command !== 'DEL' };
    expect(canExplain(removals, missingIn(slots), rate)).toBe(explains);
  },
);
