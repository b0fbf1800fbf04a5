import { expect, it } from 'vitest';
import { durabilityRule } from '../../src/preflight/durability.ts';
import type { Facts } from '../../src/preflight/facts.ts';

it.each([
  [false, 1],
  [true, 0],
])('An import with copy: %s has %i notes on its BGSAVE', (copy, notes) => {
  const target = { name: 'a:1', info: new Map(), settings: new Map([['save', '3600 1']]) };
  const facts = { plan: { options: {} }, flows: [{ step: { kind: 'import-keys', copy }, target, keys: 1 }] };
  expect(durabilityRule.judge(facts as unknown as Facts)).toHaveLength(notes);
});
