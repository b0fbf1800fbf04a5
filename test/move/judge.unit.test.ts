import { expect, it } from 'vitest';
import type { Leg } from '../../src/move/journal/records.ts';
import { isAtRisk, judgeCounts, judgeRestartedSource, keptOffset } from '../../src/move/verdict/judge.ts';

const leg = { target: { runId: 'run' }, replicationId: 'old' } as Leg;
const info = (fields: Record<string, string>) => new Map(Object.entries(fields));
const promoted = info({
  run_id: 'other',
  master_replid: 'new',
  master_replid2: 'old',
  second_repl_offset: '101',
});
const former = (role: string, offset: string) =>
  info({ run_id: 'run', role, master_replid: 'old', master_repl_offset: offset });
const all = Number.POSITIVE_INFINITY;

it.each([
  ['the same master', former('master', '500'), undefined, all],
  ['a promoted replica', promoted, undefined, 100],
  ['one whose master has handed over', promoted, former('slave', '100'), all],
  ['one whose master has written more', promoted, former('slave', '150'), 100],
  ['one whose master can still write', promoted, former('master', '100'), 100],
  ['a master that has restarted', info({ run_id: 'other', master_replid: 'new' }), undefined, undefined],
])('knows how much %s has kept', (_, master, before, kept) => {
  expect(keptOffset(leg, master, before)).toBe(kept);
});

const slot = { slot: 7, keys: 10, fromOffset: 50, toOffset: 100, onSource: 0, onTarget: 10, isAtRisk: true };

it('has no doubt about a slot that the offsets cover', () => {
  expect([100, 99, undefined].map((kept) => isAtRisk(slot, kept))).toEqual([false, true, true]);
});

it.each([
  ['all keys are there', {}, 0, undefined],
  ['keys are missing on an idle cluster', { onTarget: 6 }, 0, 'lost'],
  ['clients may have deleted the missing keys', { onTarget: 6 }, 5, 'missing'],
  ['the successor has never received them', { onTarget: 0, fromOffset: 90 }, 50, 'lost'],
  ['clients may have created them anew', {}, 5, 'doubt'],
  ['clients have deleted keys that were safe', { onTarget: 6, isAtRisk: false }, 5, undefined],
])('judges the counts if %s', (_, change, removals, verdict) => {
  expect(judgeCounts([{ ...slot, ...change }], 80, { removals, hasWrites: removals > 0 })?.is).toBe(verdict);
});

it('judges a source that has restarted', () => {
  const verdicts = [10, 9, 0].map(
    (onSource) => judgeRestartedSource([{ ...slot, onSource, onTarget: 0 }])?.is,
  );
  expect(verdicts).toEqual([undefined, 'doubt', 'lost']);
});
