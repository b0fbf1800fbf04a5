import { expect, it } from 'vitest';
import { trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { until } from '../helpers/servers/servers.ts';
import { fromCluster } from './scene.ts';

it('obeys --rate and trib pace, and continues after kill -9 and Ctrl-C', async () => {
  await using scene = await fromCluster(['bundled', 'bundled']);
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
  expect(await again.ended).toMatchObject({
    code: 130,
    stderr: expect.stringContaining('run the same command again'),
  });
  expect(again.stdout).toContain('Keys: 5 sent, 3000 on the source, 3000 found');
  expect((await trib([...words, '--cutover'])).stdout).toContain(
    '[OK] The cutover is complete: 0 keys copied',
  );
  expect((await trib(['check', source])).stdout).toContain('the cutover of trib sync has locked it');
  expect(await scene.differences()).toEqual([]);
});
