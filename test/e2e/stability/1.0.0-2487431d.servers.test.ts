/** The files of commit 2487431d (1.0.0). */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import { at, documentsOf, output, released, useSetUp } from './data.shared.ts';
import {
  ask,
  clientOf,
  expectReplica,
  expectStrings,
  expectTenKeys,
  hideRestart,
  plansIn,
  resumeAndRestore,
  slotsOf,
  startStoppedMove,
  startWithState,
} from './moves.shared.ts';

useSetUp();

const release = '1.0.0-2487431d';

it('resume recovers the copies of a journal, at the rate that trib pace has set', async () => {
  // The target has lost the keys that it had received, and the source has saved without them.
  const { state, env } = await startStoppedMove(`${release}/copies`);
  const { plan } = JSON.parse(await output(['resume', at(0), '--dry-run', '--json'], env));
  expect(plan.options.keysPerSecond).toBe(10);
  // At that rate, the move would take 13 s.
  const file = join(state, plansIn(state)[0] ?? '');
  writeFileSync(file, readFileSync(file, 'utf8').replace('"value": 10,', '"value": 5000,'));
  await resumeAndRestore(env);
  expect(await slotsOf(1)).toBe('0-3999 5461-10922');
  await expectStrings();
});

it('a reshard is refused with the advice of a saved loss, until resume has confirmed it', async () => {
  const { state, env } = await startStoppedMove(`${release}/lost`);
  const reshard = [
    'reshard',
    at(0),
    '--range',
    '0-3999',
    '--to',
    at(1),
    '--engine=migrate',
    '--yes',
    '--json',
  ];
  const { code, stdout } = await trib(reshard, { env });
  const { error } = JSON.parse(stdout);
  expect([code, error?.reason], stdout).toEqual([5, 'keys-in-doubt']);
  expect(error.message).toContain('16 keys are missing');
  expect(error.hint).toContain(`trib restore FILE ${at(1)} --range 119,156,`);
  await output(['resume', at(0), '--yes'], env);
  expect(plansIn(state)).toEqual([]);
});

it('a plan adds its new node, and a backup is restored with its eviction policy known', async () => {
  const { copy, env } = await startWithState(`${release}/members`);
  await hideRestart(copy, 'plans');
  const { plan } = JSON.parse(
    await output(['apply', join(copy, 'plans/add-replica.json'), '--yes', '--json'], env),
  );
  expect(plan.newNodes).toMatchObject([{ node: { id: await ask(3, 'CLUSTER', 'MYID') } }]);
  await expectReplica(3, 0);

  for (const index of [0, 1, 2]) await ask(index, 'FLUSHALL');
  const restored = await output(
    ['restore', join(released, release, 'backup'), at(0), '--yes', '--json'],
    env,
  );
  expect(restored).toMatch(/"evictionPolicy": ?"allkeys-lru"/);
  await expectStrings();
});

it('a sync keeps to database 0 alone, as its state says', async () => {
  const { copy, env } = await startWithState(`${release}/sync`);
  await hideRestart(copy, 'state/trib/sync');
  const sync = [
    'sync',
    `redis://${at(1)}/0`,
    '--from',
    `redis://${at(0)}/0`,
    '--standalone',
    '--once',
    '--yes',
  ];
  const source = clientOf(0);
  await source.select(3);
  await source.set('later', 'value');
  const refused = await trib(sync, { env });
  expect([refused.code, refused.stderr]).toEqual([
    2,
    expect.stringContaining('which the earlier run has left out'),
  ]);
  await source.del('later');
  await expectTenKeys(1, 0, 'old');
  const { plan } = JSON.parse(await documentsOf(release)('sync.json', sync, 0, env));
  expect(plan.steps).toMatchObject([{ zeroMeans: 'alone' }]);
  await expectTenKeys(1, 0, 'new');
  expect(await ask(1, 'INFO', 'keyspace')).toContain('db2:keys=1,');
});
