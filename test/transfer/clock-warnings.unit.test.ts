import { expect, it } from 'vitest';
import { type ClockOffset, clocksBetween, clockWarnings } from '../../src/transfer/clock-warnings.ts';
import { plain } from '../helpers/programs/plain.ts';

const masters = (...offsets: (number | undefined)[]): ClockOffset[] =>
  offsets.map((aheadMs, index) => ({ address: { host: 'h', port: index + 1 }, aheadMs }));

it('says nothing of clocks that are near or unknown', () => {
  expect(clockWarnings(masters(0, 900, undefined), 'the target')).toEqual([]);
  expect(clocksBetween(masters(undefined), masters(300_000))).toEqual([]);
});

it('names the one master whose clock is off', () => {
  expect(plain(clockWarnings(masters(0, 0, -300_000), 'the target'))).toEqual([
    expect.stringContaining('keys expire 5 min earlier on h:2 than on h:3'),
    expect.stringContaining('h:3 is 5 min behind that of this machine'),
  ]);
  expect(clocksBetween(masters(0), masters(0, 300_000))).toEqual([
    'The clocks differ: keys expire 5 min earlier on the target.',
  ]);
});
