import { describe, expect, it } from 'vitest';
import type { ClientPool } from '../../src/client/pool.ts';
import { Learned } from '../../src/context/learned.ts';
import type { HandOver, MasterInventory, MoveAttempt } from '../../src/losses/evidence/records.ts';
import { assess } from '../../src/losses/judge/assess.ts';
import { KeyFates } from '../../src/losses/judge/key-fates.ts';
import type { Observation, OfMaster } from '../../src/losses/judge/observation.ts';
import { Journal } from '../../src/move/journal/journal.ts';
import { observeMigration } from '../../src/move/observe/migration.ts';
import type { ShardChange } from '../../src/protocol/text/history.ts';

const slots = [{ first: 0, last: 9 }];
const node = (letter: string) => ({
  id: letter.repeat(40),
  address: { host: '127.0.0.1', port: 7000 },
  busPort: 17_000,
});
const [source, replica, target] = [node('a'), node('b'), node('c')];
const reading = { runId: 'run', replicationId: 'stream', offset: 100 };

function rulingOn(seen: Observation): string {
  const { verdicts, next } = assess(new Journal(), seen);
  return [...verdicts.map(({ is, cause, keys }) => `${is} ${cause} ${keys}`), next].join(', ');
}

it.each<[string, Partial<OfMaster>, string]>([
  ['has all its keys', { found: 10 }, 'go on'],
  ['lacks some', {}, 'unknown master-restarted 4, go on'],
  ['has a snapshot from after the plan began', { change: { is: 'restarted', cut: reading } }, 'go on'],
  ['has an append only file', { hasAppendOnlyFile: true }, 'go on'],
  ['has lost that file', { hasAppendOnlyFile: true, found: 0 }, 'unknown master-restarted 10, go on'],
  ['is empty', { change: { is: 'restarted empty' }, found: 0 }, 'lost master-restarted 10, go on'],
  [
    'had not saved what the plan gave it',
    { isUnsaved: true, found: 12 },
    'unknown master-restarted 0, go on',
  ],
])('assesses a restarted master that %s', (_, given, ruling) => {
  const before: MasterInventory = { ...source, ...reading, keys: 10, slots, replicas: [] };
  const usual = { before, slots, found: 6, hasAppendOnlyFile: false, isUnsaved: false };
  expect(rulingOn({ of: 'master', change: { is: 'restarted without history' }, ...usual, ...given })).toBe(
    ruling,
  );
});

describe('After a failover of the source, an import of Redis', () => {
  const handOver: HandOver = {
    ...{ id: 'task', brand: 'redis', slots, target },
    ...{ source: { ...source, ...reading, counters: {} }, sourceReplicas: [replica] },
  };
  const view = [
    `${source.id} 127.0.0.1:7000@17000 slave ${replica.id} 0 0 4 connected`,
    `${replica.id} 127.0.0.1:7001@17001 master - 0 0 4 connected 10-99`,
    `${target.id} 127.0.0.1:7002@17002 myself,master - 0 0 5 connected 0-9`,
  ];

  it.each([
    ['that was repeated from the promoted replica is harmless', replica, 'completed', 'go on'],
    ['from the former master can undo writes', source, 'completed', 'unknown late-import 0, go on'],
    ['that is still running is not judged', source, 'accumulate-buffer', 'look again'],
  ])('%s', async (_, from, state, ruling) => {
    const task = { id: 'task', operation: 'import', slots: '0-9', source: from.id, dest: target.id, state };
    const replies = [
      [
        Object.entries(task)
          .flat()
          .map((word) => Buffer.from(word)),
      ],
      Buffer.from(`${view.join('\n')}\n`),
    ];
    const client = { pipeline: async () => replies, callAllOrFail: async () => ['run_id:other'] };
    const pool = { at: () => client } as unknown as ClientPool;
    const learned = new Learned();
    learned.replaced.add(source.id);
    expect(rulingOn(await observeMigration(handOver, false, { pool, learned }))).toBe(ruling);
  });
});

it.each<[string, ShardChange['is'], Partial<KeyFates>, string]>([
  ['has restarted', 'restarted without history', {}, 'go on'],
  ['has had a rolling restart', 'changed more than once', {}, 'go on'],
  ['was replaced after a crash', 'promoted', {}, 'unknown target-failed 0, go on'],
  ['had got only one key', 'restarted without history', { examined: 1 }, 'unknown target-failed 0, go on'],
  ['shows an older offset', 'restarted', { hasSignOfLoss: true }, 'unknown target-failed 0, go on'],
  [
    'may have old copies',
    'restarted without history',
    { mayHaveOldCopies: true },
    'unknown target-failed 0, go on',
  ],
])('Beside writing clients, all keys are on a target that %s', (_, is, given, ruling) => {
  const fates = Object.assign(new KeyFates(), { examined: 100 }, given);
  fates.add('unknown', 7, 0);
  const attempt = { engine: 'migrate', target: { ...target, ...reading } } as MoveAttempt;
  const usual = {
    attempt,
    master: target,
    oldCopies: 0,
    files: [],
    mayReturnWithKeys: false,
    holder: undefined,
  };
  expect(rulingOn({ of: 'target', change: { is }, fates, ...usual })).toBe(ruling);
});
