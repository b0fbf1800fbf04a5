/** Declares the tests that `npm test` leaves to `.ci/run`, in the files that table.ts lists as `sampled`. */
import { describe, inject, it } from 'vitest';

const leaveOut = (): void => {};

function unlessQuick<Declare>(declare: Declare): Declare {
  return inject('mode') === 'quick'
    ? (Object.assign(leaveOut, { each: () => leaveOut }) as Declare)
    : declare;
}

export const slowIt = unlessQuick(it);
export const slowDescribe = unlessQuick(describe);

/** Returns the number of random cases to try: all, but a tenth in `npm test`. */
export const sampleOf = (runs: number): number => (inject('mode') === 'quick' ? Math.ceil(runs / 10) : runs);
