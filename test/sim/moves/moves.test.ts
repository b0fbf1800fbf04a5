import { expect, it } from 'vitest';
import { caseNamed } from './cases.ts';
import { knownAs, knownFailures } from './known-failures.ts';
import { tryCase } from './small-move.ts';

it.each([
  'redis-7.0, migrate, trib, stays dead, NODE 2, writes',
  'redis-7.0, migrate, target, restarts late, IMPORTING 1',
  'valkey-8.1, migrate, replica of target, restarts late, MIGRATE 2, writes',
  'valkey-9.1, migrate, trib, stays dead, MIGRATE 2, writes, two databases, no journal',
])('A move survives: %s', async (name) => {
  expect(await tryCase(caseNamed(name)), `npm run test:long -- moves '${name}'`).toEqual([]);
});

it.each(Object.entries(knownFailures))('A known failure still occurs: %s', async (title, { example }) => {
  const problems = await tryCase(caseNamed(example));
  expect(problems?.map((problem) => knownAs(example, problem) ?? problem)).toContain(title);
});
