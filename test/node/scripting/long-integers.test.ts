import { describe, expect, it } from 'vitest';
import { formatInteger, parseUnsigned } from '../../../src/node/scripting/lua/long-integers.ts';

describe('64-bit integers in scripts', () => {
  it.each([
    [1700000000000, 'd', '', '', undefined, '1700000000000'],
    [-3e9, 'd', '0', '15', undefined, '-00003000000000'],
    [2 ** 40, 'x', '#', '16', undefined, '   0x10000000000'],
    [2 ** 40, 'X', '#-', '16', '12', '0X010000000000  '],
    [-1, 'u', '', '', undefined, '18446744073709551615'],
    [Number.NaN, 'd', '', '', undefined, '-9223372036854775808'],
  ] as const)('%d as %%%s', (value, conversion, flags, width, precision, text) => {
    expect(formatInteger(value, conversion, flags, width, precision)).toBe(text);
  });

  it.each([
    ['ffffffffff', 16, 0xffffffffff],
    [' -1 ', 16, 2 ** 64],
    ['zz', 36, 1295],
    ['12', 2, undefined],
  ] as const)('%j in base %d', (text, base, value) => {
    expect(parseUnsigned(text, base)).toBe(value);
  });

  it('a million digits are parsed quickly', () => {
    expect(parseUnsigned('1'.repeat(1_000_000), 7)).toBe(2 ** 64);
  });
});
