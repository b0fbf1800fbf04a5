import { expect, it } from 'vitest';
import { itOnPosix } from '../../helpers/programs/posix.ts';
import { slowIt } from '../../tiers/slow.ts';
import { trySeed } from '../world/seeds.ts';
import { abandoned } from './abandoned.ts';
import { caseNamed } from './cases.ts';
import { tryCase } from './small-move.ts';

async function endsTruthfully(_: string, name: string): Promise<void> {
  expect(await tryCase(caseNamed(name)), `npm run test:long -- moves '${name}'`).toEqual([]);
}

it.each([
  ['trib is killed', 'redis-7.0, migrate, trib, stays dead, NODE 2, writes'],
  ['the target fails over', 'redis-7.0, migrate, target, restarts late, IMPORTING 1'],

  [
    'the source returns during the election',
    'redis-7.0, migrate, source, returns during the election, 97, early, writes, aof',
  ],
  [
    'the target restarts before an atomic migration',
    'valkey-9.1, atomic, target, restarts at once, 69, early',
  ],
])('A move ends truthfully if %s', endsTruthfully);

slowIt.each([
  ['a replica fails', 'valkey-8.1, migrate, replica of target, restarts late, MIGRATE 2, writes'],
  ['a source reboots with an old mark', 'redis-7.0, migrate, source, reboots, 135, lag, aof'],
  [
    'a replica is the master for a moment',
    'redis-6.0, migrate, replica of target, is failed over, 28, lag, early, aof, durable',
  ],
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
  [
    'its replica has not heard of its first slot',
    'redis-6.0, migrate, trib then target, stays dead, 94, new target, writes',
  ],
  ['a target without slots restarts', 'redis-7.0, migrate, target, restarts at once, MIGRATE 1, new target'],
  [
    'keys are lost at an atomic hand-over',
    'valkey-9.1, atomic, trib and target, stays dead, MIGRATESLOTS 1, lag',
  ],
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
  [
    'the target does not know of its successor',
    'valkey-9.1, atomic, target, is cut off, 101, new target, lag',
  ],
  ['old copies block an atomic migration', 'valkey-9.1, atomic, source, reboots, 91, new target, writes'],
  [
    'the source reboots with a slot that it has given away',
    'redis-7.0, migrate, source, reboots, 123, new target, early',
  ],
  [
    'the target reboots before its append only file is synced',
    'redis-7.0, migrate, target, reboots, 138, writes, aof',
  ],
  [
    'a Valkey target restarts before it has a slot',
    'valkey-9.1, migrate, target, restarts at once, 83, new target, two databases',
  ],
  ['the target loads while its keys are counted', 'valkey-9.1, migrate, target, reboots, 188, new target'],
  [
    'the target loads during the verdict',
    'valkey-8.1, migrate, target, reboots, 172, new target, early, aof',
  ],
  [
    'the target is back before the verdict, and is replaced',
    'valkey-9.1, atomic, target, restarts at once, 92',
  ],
  [
    'the target returns with an epoch that nobody knows',
    'redis-6.0, migrate, trib and target, restarts late, 95',
  ],
  [
    'fix has brought keys back from the replica',
    'redis-6.0, migrate, trib and target, restarts late, 175, new target',
  ],
  [
    'the successor has replicated only a PING',
    'valkey-9.1, atomic, trib and target, loses power, 90, new target',
  ],
  [
    'the replica has not heard of the first slot',
    'redis-6.0, migrate, trib then target, stays dead, 98, new target',
  ],
  [
    'a new target thaws beside its successor',
    'redis-6.0, migrate, target, freezes, 79, new target, slow loading',
  ],
  [
    'an idle target restarts and is failed over',
    'redis-7.0, migrate, trib then target, restarts and is failed over, 88, early, aof',
  ],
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
