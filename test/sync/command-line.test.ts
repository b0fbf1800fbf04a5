import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startServer } from '../../src/testing/index.ts';
import { trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { clusterOn, fromCluster, Scene } from './scene.ts';

it('cuts over from a source with its own password and TLS, and prints a command that releases it', async () => {
  const server = await startServer({ password: 'source-secret', tls: true });
  await using scene = new Scene(server, [server], await clusterOn('bundled', { password: 'target-secret' }));
  await server.call('MSET', 'a', 1, 'b', 2);
  const ends = [
    ...scene.words,
    '--from-tls',
    '--from-cacert',
    server.tls?.caFile ?? '',
    '--pass',
    'target-secret',
  ];
  const words = ['sync', ...ends, '--cutover', '--yes', '--state-dir', scene.dir];
  expect(await trib(words)).toMatchObject({
    code: 4,
    stderr: expect.stringContaining('TRIB_FROM_AUTH or --from-pass'),
  });

  const env = { TRIB_FROM_AUTH: 'source-secret' };
  const { code, stdout } = await trib([...words, '--json'], { env });
  const result = JSON.parse(stdout);
  expect({ code, ...result }).toMatchObject({
    code: 0,
    ok: true,
    written: 2,
    account: { sent: 2, onSource: 2, found: 2 },
  });
  const files = readdirSync(scene.dir).map((name) => readFileSync(join(scene.dir, name)));
  expect(stdout + files).not.toContain('secret');

  await expect(server.call('INCR', 'a')).rejects.toThrow('NOREPLICAS');
  expect(await trib(result.cutover.release.split(' ').slice(1), { env })).toMatchObject({ code: 0 });
  await server.call('INCR', 'a');
  expect(await trib(['verify', ...ends, '--max-lag', '0'], { env })).toEqual({
    code: 1,
    stdout: '[ERR] 1 difference in 2 keys:\n    - a: another value\n',
    stderr: '',
  });
});

it('obeys --rate and trib pace, and continues after kill -9 and Ctrl-C', needs('time'), async () => {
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
