import { expect, it } from 'vitest';
import { formatDuration, parseDuration } from '../../src/core/duration.ts';

it.each([
  ['500ms', 500],
  ['5s', 5000],
  ['1.1s', 1100],
  ['.5m', 30_000],
  ['1h30m', 5_400_000],
])('reads %s whatever the unit of bare numbers', (text, ms) => {
  expect([parseDuration(text, 'ms'), parseDuration(text, 's')]).toEqual([ms, ms]);
});

it('reads bare numbers in the given unit', () => {
  expect([parseDuration(' 15 ', 'ms'), parseDuration('1.5', 's')]).toEqual([15, 1500]);
});

it.each(['', 's', '-5s', '5x', '5 s', '1e3', '1m30', '1.2.3', '5sec'])('refuses "%s"', (text) => {
  expect(parseDuration(text, 's')).toBeUndefined();
});

it('writes the largest unit without decimals', () => {
  expect([0, 1500, 90_000, 120_000].map(formatDuration)).toEqual(['0', '1500ms', '90s', '2m']);
});
