/** A target that has had the slot before restarts, and shows no history. */
import { expect, it } from 'vitest';
import { Gaps, withDoubts } from '../../src/move/verdict/doubts.ts';
import { judgeKeys, type Sighting, Survivors } from '../../src/move/verdict/judge-batches.ts';

const keys = ['a', 'b', 'c'].map((name) => ({ name: Buffer.from(name) }));
const sighting: Sighting = {
  batch: { attemptId: 'leg', slot: 0, database: 0, position: 0, keys, isSent: true },
  fate: 'unknown',
  found: ['absent', 'same', 'absent'],
  activity: { mayHaveRemoved: true, hasWrites: false, sinceFailure: 'nothing' },
  isServed: true,
  isOfFailedRun: true,
  isReloaded: true,
  mayHaveOldCopies: true,
};

it('A missing key before one that exists is in doubt, and is not among the absent ones that are put back', () => {
  const evident = { proven: new Survivors(), apparent: new Survivors(), gaps: new Gaps() };
  evident.proven.add(sighting);
  evident.apparent.add({ ...sighting, mayHaveOldCopies: false });
  const marked = withDoubts(sighting, evident);
  expect(marked.found).toEqual(['overtaken', 'same', 'absent']);
  expect(judgeKeys(marked, evident.proven)).toEqual(['unknown', 'kept', 'unknown']);
});

// Each word is a batch. "o": an unchanged key. "-": an absent one that is put back. "x": one that is not.
it.each(['oxxoxoox', 'x o x o -', 'oo-------- --', 'oo-- ------', '--------o--------', 'oooo ---'])(
  'Of the batches %s, short gaps are not put back',
  (picture) => {
    const evident = { proven: new Survivors(), apparent: new Survivors(), gaps: new Gaps() };
    const sightings = picture.split(' ').map(
      (word, at): Sighting => ({
        ...sighting,
        mayHaveOldCopies: false,
        batch: { ...sighting.batch, position: 100 * at },
        found: [...word].map((letter) => (letter === 'o' ? 'same' : 'absent')),
      }),
    );
    for (const one of sightings) evident.gaps.add(one);
    const letters: Record<string, string> = { same: 'o', absent: '-', overtaken: 'x' };
    const words = sightings.map((one) =>
      withDoubts(one, evident)
        .found.map((place) => letters[place])
        .join(''),
    );
    expect(words.join(' ')).toBe(picture);
  },
);

it.each([
  { isSent: true, isSourceUnchanged: false, place: 'absent' },
  { isSent: false, isSourceUnchanged: true, place: 'absent' },
  // A client can delete the key on the source right after the failure, so that it seems to have moved.
  { isSent: false, isSourceUnchanged: false, place: 'unconfirmed' },
])(
  'Beside writes, a key is put back only if its MIGRATE has succeeded: %o',
  ({ isSent, isSourceUnchanged, place }) => {
    const evident = { proven: new Survivors(), apparent: new Survivors(), gaps: new Gaps() };
    const batch = { ...sighting.batch, keys: keys.slice(0, 1), isSent };
    const activity = { ...sighting.activity, isSourceUnchanged };
    expect(withDoubts({ ...sighting, batch, activity, found: ['absent'] }, evident).found).toEqual([place]);
  },
);
