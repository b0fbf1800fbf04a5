import { expect, it } from 'vitest';
import { itOnPosix } from '../../helpers/programs/posix.ts';
import { slowIt } from '../../tiers/slow.ts';
import { trySeed } from '../world/seeds.ts';
import { abandoned } from './abandoned.ts';
import { caseNamed } from './cases.ts';
import { tryCase } from './small-move.ts';

async function endsTruthfully(_: string, name: string): Promise<void> {
  const given = caseNamed(name);
  expect(given.moment, 'Name a command: request numbers change with trib.').toMatch(/^[A-Z]/);
  const mistakes = (await tryCase(given)) ?? [`the move has ended before ${given.moment}`];
  expect(mistakes, `npm run test:long -- moves '${name}'`).toEqual([]);
}

it.each([
  ['trib is killed', 'redis-7.0, migrate, trib, stays dead, NODE 2, writes'],
  ['the target fails over', 'redis-7.0, migrate, target, restarts late, IMPORTING 1'],
  ['the source fails over', 'redis-7.0, migrate, source, restarts late, MIGRATE 2, writes, aof'],
  [
    'the target of an atomic migration restarts',
    'valkey-9.1, atomic, target, restarts at once, MIGRATESLOTS 1, early',
  ],
])('A move ends truthfully if %s', endsTruthfully);

slowIt.each([
  ['a replica fails', 'valkey-8.1, migrate, replica of target, restarts late, MIGRATE 2, writes'],
  ['the target restarts before an election', 'redis-7.0, migrate, target, restarts at once, NODE 2'],
  [
    'a Valkey target returns with open slots',
    'valkey-8.1, migrate, target, loses power, MIGRATE 2, early, writes',
  ],
  [
    'Valkey 9 promotes while slots close',
    'valkey-9.1, migrate, trib and target, stays dead, ADDSLOTS 1, aof',
  ],
  ['a target without slots dies', 'redis-7.0, migrate, trib and target, stays dead, MIGRATE 1, new target'],
  ['a target without slots restarts', 'redis-7.0, migrate, target, restarts at once, MIGRATE 1, new target'],
  [
    'keys are lost at an atomic hand-over',
    'valkey-9.1, atomic, trib and target, stays dead, MIGRATESLOTS 1, lag',
  ],
  ['the target is cut off with the only copy', 'valkey-9.1, atomic, target, is cut off, MIGRATESLOTS 1, lag'],
  ['the target freezes', 'redis-7.0, migrate, target, freezes, MIGRATE 2, early, writes'],
  [
    'the target restarts before it has announced its epoch',
    'redis-6.0, migrate, target, restarts at once, MEET 1, early',
  ],
  [
    'the target freezes before it has announced its epoch',
    'redis-6.0, migrate, target, freezes, MEET 1, early',
  ],
  [
    'a frozen Valkey target begins to import late',
    'valkey-8.1, migrate, target, freezes, IMPORTING 1, lag, early, aof',
  ],
  ['the target reboots with an append only file', 'redis-7.0, migrate, target, reboots, NODE 1, writes, aof'],
  ['the shard splits', 'redis-6.0, migrate, trib and target, restarts late, EXEC 1'],
  [
    'only copies have the keys',
    'redis-7.0, migrate, trib and target, stays dead, MIGRATE 1, lag, writes, durable',
  ],
  [
    'the target returns with an old snapshot',
    'valkey-8.1, migrate, trib and target, restarts at once, NODE 1, durable',
  ],
])('A move ends truthfully if %s', endsTruthfully);

itOnPosix('A move ends truthfully if the journal is lost', async () => {
  const name = 'valkey-9.1, migrate, trib, stays dead, MIGRATE 2, writes, two databases, no journal';
  expect(await tryCase(caseNamed(name)), `npm run test:long -- moves '${name}'`).toEqual([]);
});

slowIt.each([1, 2])('The abandoned move of seed %i changes no key later', async (seed) => {
  await trySeed(abandoned, seed);
});
