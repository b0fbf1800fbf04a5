/** Cases of the enumeration that need a rare order of events. `npm test` runs only those of moves.test.ts. */
import { expect, it } from 'vitest';
import { caseNamed } from './cases.ts';
import { tryCase } from './small-move.ts';

it.each([
  [
    'a target fails while its keys are counted',
    'redis-6.0, migrate, target, loses power, 222, new target, aof, slow loading',
  ],
  [
    'a new target fails while it announces its first slot',
    'redis-6.0, migrate, target, loses power, 115, new target, writes, aof, durable',
  ],
  [
    'a target is replaced before its first key, and clients delete keys on its successor',
    'valkey-9.1, migrate, trib and target, restarts at once, 82, new target, lag, writes, durable, slow loading',
  ],
  [
    'a client deletes a key right after its MIGRATE has failed',
    'redis-6.0, migrate, target, reboots, 185, new target, writes, durable, slow loading',
  ],
  [
    'a source fails in the middle of a MIGRATE, and the journal is gone',
    'redis-6.0, migrate, trib and source, restarts and is failed over, 81, early, aof, no journal, durable',
  ],
  [
    'a new target returns just before its replica is elected',
    'valkey-9.1, atomic, target, returns during the election, 74, new target, writes, slow loading',
  ],
  [
    'an atomic import looks like writes of clients',
    'valkey-9.1, atomic, trib then target, restarts and is failed over, 86, new target, aof',
  ],
  [
    'a source that is cut off closes its links',
    'redis-7.0, migrate, source, is cut off, 141, new target, writes, slow loading',
  ],
  [
    'the target returns with slots that nobody knows',
    'redis-6.0, migrate, trib and target, restarts late, 167, new target, early, writes',
  ],
  [
    'a new target returns with keys that its successor lacks',
    'valkey-9.1, migrate, target, restarts late, 80, new target, lag, writes, aof, two databases',
  ],
  [
    'the target reboots before it has saved its last slots',
    'redis-6.0, migrate, target, reboots, 210, new target, writes, aof, durable, slow loading',
  ],
  [
    'a target becomes a replica just before the hand-over',
    'valkey-9.1, atomic, replica of target, is failed over, 110, new target, early, writes, aof, slow loading',
  ],
])('A move ends truthfully if %s', async (_, name) => {
  expect(await tryCase(caseNamed(name)), `npm run test:long -- moves '${name}'`).toEqual([]);
});
