import { expect, it } from 'vitest';
import { KeyEntry } from '../../../src/node/keyspace/entry.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';

const change = fc.oneof(
  fc.record({ savedBy: fc.maxSafeNat().map((number) => number % 2 ** 40) }),
  fc.record({ encodingHint: fc.constantFrom('auto', 'text', 'raw') }),
  fc.record({ expireAtMs: fc.constantFrom(-1, 0, 5_000_000_000_000) }),
);

it('an entry keeps its time to live, encoding hint and last snapshot apart', async () => {
  await forAll([fc.array(change, { maxLength: 20 })], (changes) => {
    const entry = new KeyEntry('key', 'value', 0);
    const expected = { savedBy: 0, encodingHint: 'auto', expireAtMs: -1 };
    for (const one of changes) {
      if (!('expireAtMs' in one)) Object.assign(entry, one);
      else if (one.expireAtMs < 0) entry.timeToLive = undefined;
      else entry.timeToLive = { entry, atMs: one.expireAtMs, place: 0, marks: 0 };
      const { savedBy, encodingHint, expireAtMs } = entry;
      expect({ savedBy, encodingHint, expireAtMs }).toEqual(Object.assign(expected, one));
    }
  });
});
