import { expect, it } from 'vitest';
import { duration } from '../../../src/cli/views/terminal/text.ts';

it.each([
  [0, '0.1 s', '0 ms'],
  [2.5, '0.1 s', '2.5 ms'],
  [850, '0.8 s', '850 ms'],
  [3000, '3.0 s', '3.0 s'],
  [59_999, '59 s', '59 s'],
  [120_000, '2 min', '2 min'],
  [125_000, '2 min 5 s', '2 min 5 s'],
  [3_605_000, '1 h', '1 h'],
  [98_400_000, '27 h 20 min', '27 h 20 min'],
])('%d ms are shown as %s, or as %s', (ms, usual, withMs) => {
  expect([duration(ms), duration(ms, true)]).toEqual([usual, withMs]);
});
