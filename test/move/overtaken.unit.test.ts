/** A target that has had the slot before restarts, and shows no history. */
import { expect, it } from 'vitest';
import { judgeKeys, type Sighting, Survivors, withDoubts } from '../../src/move/verdict/judge.ts';

const keys = ['a', 'b', 'c'].map((name) => ({ name: Buffer.from(name) }));
const sighting: Sighting = {
  batch: { legId: 'leg', slot: 0, database: 0, position: 0, keys, isSent: true },
  fate: 'unknown',
  found: ['absent', 'same', 'absent'],
  activity: { mayHaveRemoved: true, hasWrites: false, sinceFailure: 'nothing' },
  isServed: true,
  isOfFailedRun: true,
  isReloaded: true,
  mayHaveOldCopies: true,
};

it('A missing key before one that exists is in doubt, and is not among the absent ones that are put back', () => {
  const evident = { proven: new Survivors(), apparent: new Survivors() };
  evident.proven.add(sighting);
  evident.apparent.add({ ...sighting, mayHaveOldCopies: false });
  const marked = withDoubts(sighting, evident);
  expect(marked.found).toEqual(['overtaken', 'same', 'absent']);
  expect(judgeKeys(marked, evident.proven)).toEqual(['unknown', 'kept', 'unknown']);
});
