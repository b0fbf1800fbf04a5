/** The ways in which tools that replay a replication stream lose data or stop. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../src/core/random.ts';
import { needs } from '../helpers/servers/engines.ts';
import { fromServer } from './scene.ts';

const random = seededRandom(1);

it('copies what a script changes if an old server sends EVALSHA', needs('redis-6.2'), async () => {
  await using scene = await fromServer(['redis-6.2', 'bundled'], ['--lua-replicate-commands', 'no']);
  await scene.fill(20);
  await scene.follow();
  const sha = await scene.from.call(
    'SCRIPT',
    'LOAD',
    "redis.call('DEL', 'key:' .. redis.call('INCR', 'undeclared'))",
  );
  for (let calls = 0; calls < 3; calls++) await scene.from.call('EVALSHA', String(sha), 0);
  expect(await scene.differences()).toEqual([]);
  expect(scene.notes.join()).toMatch(/EVALSHA.*lua-replicate-commands yes/);
});

it(
  'copies the effects of commands that the target lacks, and names values that it lacks',
  needs('redis-8.8', 'valkey-9'),
  async () => {
    await using scene = await fromServer(['redis-8.8', 'valkey-9']);
    const run = async (...lines: string[]): Promise<void> => {
      for (const line of lines) await scene.from.call(...line.split(' '));
    };
    await scene.fill(1000);
    await run('XADD log 1 a b', `XADD log 2 a ${random.hex(50_000)}`, 'XGROUP CREATE log readers 0');
    await scene.follow();
    await run('XDELEX log IDS 1 1', 'BITOP DIFF bits key:1 key:2', 'SET key:3 x IFNE y');
    expect(await scene.differences()).toEqual([]);
    await run('XADD log KEEPREF 3 a b');
    expect(await scene.differences()).toEqual([]);
    await scene.stopFollowing();

    await run('ARSET array 0 x', 'VADD vectors VALUES 2 1 0 first');
    for (const end of ['caught-up', 'cutover'] as const)
      await expect(scene.sync({ until: end })).rejects.toThrow(
        /cannot hold 2 keys.*arrays.*- array.*- vectors/s,
      );
    await run('DEL array vectors');
    await scene.sync({ until: 'cutover' });
    expect(await scene.differences()).toEqual([]);
  },
);
