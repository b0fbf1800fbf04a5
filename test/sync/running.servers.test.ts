/** What happens beside a sync that runs: signals, trib pace and trib verify. */

import { setTimeout } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { TestNode } from '../../src/testing/index.ts';
import { expectFailure, trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fromCluster, fromServer, handOver } from './scene.ts';

const bundled = ['bundled', 'bundled'] as const;

simulated();

it('obeys --rate and trib pace, and continues after kill -9 and Ctrl-C', async () => {
  await using scene = await fromCluster(bundled);
  await scene.fill(3000);
  const words = ['sync', ...scene.words, '--yes'];
  const [target = '', , source = ''] = scene.words;
  const running = startTrib([...words, '--rate', '10']);
  try {
    await until(() => running.stdout.includes('>>> Sync'), 'the start');
    const { jobs } = JSON.parse((await trib(['pace', target, '--json'])).stdout);
    expect(jobs).toMatchObject([{ operation: 'sync', limits: { keysPerSecond: 10, maxPauseMs: null } }]);
    expect(jobs[0].keys.done).toBeLessThan(1000);
    await trib(['pace', target, '--rate', '1000000']);
    await until(() => running.stdout.includes('Following, lag'), 'the end of the copy');
  } finally {
    running.signal('SIGKILL');
    await running.ended;
  }
  await scene.fill(5, 'second');
  const again = startTrib(words);
  await until(() => again.hasEnded || again.stdout.includes('Following'), 'the second run');
  again.signal('SIGINT');
  expectFailure(await again.ended, 130, 'run the same command again');
  expect(again.stdout).toContain('Keys: 5 sent, 3000 on the source, 3000 found');
  expect((await trib([...words, '--cutover'])).stdout).toContain(
    '[OK] The cutover is complete: 0 keys copied',
  );
  expect((await trib(['check', source])).stdout).toContain('the cutover of trib sync has locked it');
  expect(await scene.differences()).toEqual([]);
});

const jobs = Array.from({ length: 5000 }, (_, index) => `job number ${index}`);

it('knows after kill -9 and a failover whether others have edited a large key', async () => {
  await using scene = await fromServer(bundled, [], { masters: 1, replicas: 1 });
  await scene.from.call('HSET', 'large', ...jobs);
  const followAndKill = async (): Promise<void> => {
    const running = startTrib(['sync', ...scene.words, '--yes', '--state-dir', scene.dir]);
    try {
      await until(() => running.hasEnded || running.stdout.includes('Following'), 'the first copy');
      // The first of these writes has the key copied, and the others are repeated.
      for (let count = 0; count < 3; count++) {
        const value = await scene.from.call('HINCRBY', 'large', 'count', 1);
        await until(async () => Number(await scene.to.call('HGET', 'large', 'count')) === value, 'the write');
      }
    } finally {
      running.signal('SIGKILL');
      await running.ended;
    }
    await scene.from.call('HINCRBY', 'large', 'count', 1);
  };
  await followAndKill();
  await handOver(scene.target, scene.target.masters[0] as TestNode);
  expect(await scene.sync()).toMatchObject({ isContinued: true });
  await followAndKill();
  await scene.to.call('HSET', 'large', 'job number 0', 'own');
  await expect(scene.sync()).rejects.toThrow('- large');
});

it('tells keys that a sync is copying from keys that stay behind', async () => {
  await using scene = await fromServer(bundled);
  await scene.follow({ match: 'synced:*' });
  await scene.to.call('SET', 'behind', 0);
  let isWriting = true;
  const writing = (async () => {
    for (let index = 0; isWriting; index++, await setTimeout(1))
      await scene.from.run(`INCR synced:hot; INCR behind; SET synced:${index % 5000} x`);
  })();
  const { differences, changing } = await scene.verify({ maxLagMs: 2000 });
  isWriting = false;
  await writing;
  expect(differences).toEqual([{ name: 'behind', kind: 'value' }]);
  expect(changing.filter((name) => name !== 'synced:hot')).toEqual([]);
});
