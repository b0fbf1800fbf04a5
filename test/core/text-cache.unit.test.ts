import { expect, it } from 'vitest';
import { TextCache } from '../../src/core/text-cache.ts';
import { fc, forAll } from '../helpers/data/for-all.ts';

it('returns the text of the bytes, also after other texts took its place', async () => {
  // Few different characters, so that many texts share an entry.
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '\xff', '\0'), maxLength: 18 });
  const cache = new TextCache();
  await forAll([fc.array(text, { maxLength: 30 })], { numRuns: 500 }, (texts) => {
    const bytes = Buffer.from(texts.join(''), 'latin1');
    let start = 0;
    for (const wanted of texts) {
      const end = start + wanted.length;
      expect(cache.text(bytes, start, end)).toBe(wanted);
      start = end;
    }
  });
});
