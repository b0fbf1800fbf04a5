import { describe, expect, it } from 'vitest';
import { globMatches } from '../../../src/protocol/text/glob.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';

const cases: readonly (readonly [pattern: string, text: string, matches: boolean])[] = [
  ['*', 'anything', true],
  ['*', '', false],
  ['', '', true],
  ['', 'a', false],
  ['a*', 'a', true],
  ['a**', 'a', true],
  ['*a', 'bca', true],
  ['*a*b*', 'xxaxxbxx', true],
  ['*a*b*', 'xxbxxaxx', false],
  ['h?llo', 'hello', true],
  ['h?llo', 'hllo', false],
  ['h[ae]llo', 'hallo', true],
  ['h[^e]llo', 'hello', false],
  ['h[^e]llo', 'hallo', true],
  ['h[a-c]llo', 'hbllo', true],
  ['h[c-a]llo', 'hbllo', true],
  ['h[a-]llo', 'hllo', false],
  ['a\\*b', 'a*b', true],
  ['a\\*b', 'axb', false],
  ['a\\', 'a\\', true],
  ['[\\]]', ']', true],
  ['[\\-x]', '-', true],
  ['[abc', 'b', true],
  ['[', 'x', false],
  ['[^', 'x', true],
  ['[]', 'x', false],
  ['[^]', 'x', true],
  ['[\xe0-\xef]', '\xe5', true],
  ['[\x7f-\x80]', 'q', true],
  ['\x00*\xff', '\x00a\xff', true],
  ['a*a*a*a*a*a*b', 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa', false],
  ['*a'.repeat(1000), 'a'.repeat(2000), true],
  ['*a'.repeat(1001), 'a'.repeat(2000), false],
];

describe('globMatches', () => {
  it.each(cases)('%j on %j: %s', (pattern, text, matches) => {
    expect(globMatches(pattern, text)).toBe(matches);
  });

  it('ignores the case of ASCII letters if requested', () => {
    expect(globMatches('MAX*[A-C]', 'maxmemory-b', true)).toBe(true);
    expect(globMatches('MAX*', 'maxmemory')).toBe(false);
    expect(globMatches('\xc0', '\xe0', true)).toBe(false);
  });

  it('matches like the equivalent regular expression', async () => {
    const pattern = fc.array(fc.constantFrom('*', '?', 'a', 'b', '[ab]', '[^a]', '\\*', '\\?'), {
      maxLength: 8,
    });
    const text = fc.string({ unit: fc.constantFrom('a', 'b', 'c', '*', '?'), minLength: 1, maxLength: 10 });
    await forAll([pattern, text], { numRuns: 500 }, (parts, subject) => {
      const regex = parts.map((part) => (part === '*' ? '.*' : part === '?' ? '.' : part)).join('');
      expect(globMatches(parts.join(''), subject)).toBe(new RegExp(`^${regex}$`, 's').test(subject));
    });
  });

  it('takes at most pattern length times text length steps', () => {
    const text = 'a'.repeat(3000);
    expect(globMatches(`${'*a'.repeat(1000)}*b`, text)).toBe(false);
  });
});
