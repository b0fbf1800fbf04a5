import { describe, expect, it } from 'vitest';
import { formatDouble, formatScore, parseDouble } from '../../../src/protocol/text/double.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';

describe('floating-point numbers', () => {
  it.each([
    [0, '0'],
    [-0, '-0'],
    [1.5, '1.5'],
    [0.1, '0.10000000000000001'],
    [1e16, '10000000000000000'],
    [1e17, '1e+17'],
    [2 ** 53 + 2, '9007199254740994'],
    [72057594037927936, '72057594037927936'],
    [123456789012345680, '1.2345678901234568e+17'],
    [0.0001, '0.0001'],
    [0.00001, '1.0000000000000001e-05'],
    [5e-324, '4.9406564584124654e-324'],
    [1.7976931348623157e308, '1.7976931348623157e+308'],
    [4938271560493825 / 4, '1234567890123456.2'],
    [4938271560493827 / 4, '1234567890123456.8'],
    [-4938271560493829 / 4, '-1234567890123457.2'],
    [Infinity, 'inf'],
    [-Infinity, '-inf'],
    [Number.NaN, 'nan'],
  ])('%d is formatted as %s', (value, text) => {
    expect(formatDouble(value)).toBe(text);
  });

  it('are parsed back to the same number', async () => {
    await forAll([fc.double({ noNaN: true })], (value) => {
      expect(parseDouble(formatDouble(value))).toBe(value);
      expect(parseDouble(formatScore(value))).toBe(value);
    });
  });

  it('are formatted as scores with all integer digits up to 2^62', () => {
    expect([1e17, 2 ** 62, 2 ** 63, -(2 ** 62), 3.5, -0, Infinity].map(formatScore)).toEqual([
      '100000000000000000',
      '4611686018427387904',
      '9.2233720368547758e+18',
      '-4611686018427387904',
      '3.5',
      '-0',
      'inf',
    ]);
  });

  it.each(['', ' 1', '1 ', 'nan', 'x', '1e', '.', '--1', '0x10', '1,5'])('%j is not a number', (text) => {
    expect(parseDouble(text)).toBeUndefined();
  });
});
