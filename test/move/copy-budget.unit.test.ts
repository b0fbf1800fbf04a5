import { describe, expect, it } from 'vitest';
import type { MoveAttempt } from '../../src/losses/evidence/records.ts';
import type { MoveContext } from '../../src/move/context.ts';
import { CopyBudget, diskBudgetBytes } from '../../src/move/migrate/copy-budget.ts';
import { SlotSet } from '../../src/protocol/slots/slot-set.ts';

const [mib, gib] = [2 ** 20, 2 ** 30];

it.each([
  ['1 GiB for small targets', 10 * mib, 100 * gib, gib],
  ['a quarter of the data of large ones', 40 * gib, 100 * gib, 10 * gib],
  ['at most half of the free space', 40 * gib, 100 * mib, 50 * mib],
  ['nothing on a full disk', 10 * mib, 1000, undefined],
])('The budget on disk is %s', (_, targetBytes, freeBytes, budget) => {
  expect(diskBudgetBytes(targetBytes, freeBytes)).toBe(budget);
});

describe('One budget serves the whole run', () => {
  /** Returns a budget of 1000 bytes, with attempts whose copies have these sizes. */
  function budgetWith(sizes: readonly number[], isOnDisk = true) {
    const attempts = sizes.map(
      (_, index) => ({ id: String(index), target: { id: 'target' } }) as MoveAttempt,
    );
    const journal = {
      copyingAttempts: attempts,
      isOnDisk: () => isOnDisk,
      batchBytesOf: (some: MoveAttempt[]) => some.reduce((sum, { id }) => sum + (sizes[Number(id)] ?? 0), 0),
    };
    const budget = new CopyBudget({ slots: new SlotSet(), diskBytes: 1000 });
    const recordings = attempts.map((attempt) => ({ attempt, slots: new Map() }));
    for (const recording of recordings) budget.begin(recording);
    const [last, context] = [
      attempts.at(-1) as MoveAttempt,
      { journal, options: {} } as unknown as MoveContext,
    ];
    return { budget, recordings, last, context };
  }

  it('so moves that run together share it', () => {
    const { budget, last, context } = budgetWith([10, 10, 10, 10]);
    expect(budget.shareOf(last, context)).toBe(250);
  });

  it('so the copies of a finished move leave less to the next', () => {
    const { budget, recordings, last, context } = budgetWith([300, 10]);
    for (const finished of recordings.slice(0, 1)) budget.end(finished, true);
    expect([budget.shareOf(last, context), budget.finishedOn('target').length]).toEqual([700, 1]);
  });

  it('but those of a failed move are not released, and never take more than half', () => {
    const { budget, recordings, last, context } = budgetWith([990, 10]);
    for (const failed of recordings.slice(0, 1)) budget.end(failed, false);
    expect([budget.shareOf(last, context), budget.finishedOn('target')]).toEqual([500, []]);
  });

  it.each([
    [400, false],
    [500, true],
  ])('so a move that ends with %i bytes releases them: %s', (bytes, releases) => {
    const { budget, last, context } = budgetWith([bytes]);
    expect(budget.crowdsOutOthers(last, context)).toBe(releases);
  });

  it('and is small in memory', () => {
    const { budget, last, context } = budgetWith([0], false);
    expect(budget.shareOf(last, context)).toBe(32 * mib);
    expect([30 * mib, 40 * mib].map((bytes) => budget.canHold(bytes, last, context))).toEqual([true, false]);
  });
});
