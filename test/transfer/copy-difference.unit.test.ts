import { expect, it } from 'vitest';
import { type Copy, differenceBetween, type Terms } from '../../src/transfer/copy-difference.ts';

const nowMs = 1_000_000;
const at = (expireAtMs: number, text = 'v'): Copy => ({
  object: { type: 0, body: Buffer.from(`\x01${text}`) },
  expireAtMs,
});
const none: Copy = { object: undefined, expireAtMs: -1 };

it.each<[string, Copy, Copy, Partial<Terms>, string | undefined]>([
  ['the same expiry', at(2_000_000), at(2_000_000), {}, undefined],
  ['another value', at(-1), at(-1, 'w'), {}, 'value'],
  ['an expiry on one side', at(-1), at(2_000_000), { toleranceMs: 9_000_000 }, 'ttl'],
  ['expiries within the tolerance', at(2_000_000), at(2_000_010), { toleranceMs: 10 }, undefined],
  ['expiries beyond it', at(2_000_000), at(2_000_011), { toleranceMs: 10 }, 'ttl'],
  ['the same remaining time on another clock', at(2_000_000), at(2_005_000), { aheadMs: 5000 }, undefined],
  ['the same expiry on another clock', at(2_000_000), at(2_000_000), { aheadMs: 5000 }, undefined],
  ['neither of these', at(2_000_000), at(2_002_500), { aheadMs: 5000 }, 'ttl'],
  ['a key that has expired', at(nowMs), none, {}, undefined],
  ['a key that has not', at(nowMs + 1), none, {}, 'missing'],
  ['a key that only the target has', none, at(-1), {}, 'extra'],
])('Two copies: %s', (_, source, target, terms, expected) => {
  expect(differenceBetween(source, target, { nowMs, toleranceMs: 0, ...terms })).toBe(expected);
});
