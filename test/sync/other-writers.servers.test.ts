import { expect, it } from 'vitest';
import type { TestNode } from '../../src/testing/index.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { until } from '../helpers/servers/servers.ts';
import { type Engines, fromServer, handOver } from './scene.ts';

const bundled: Engines = ['bundled', 'bundled'];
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
