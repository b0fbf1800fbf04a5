/** Kills `trib config set`, and finishes it. A sample of the points; `npm run test:long -- settings` has all. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startCluster, type TestCluster, type TestNode } from '../../../src/testing/index.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { run, trib, tribScript } from '../../helpers/programs/run.ts';
import { onAll, valuesOf } from './settings.shared.ts';

const dir = tempDir();
const env = { XDG_STATE_HOME: dir, REDISCLI_AUTH: 'old sesame' };
const crash = join(import.meta.dirname, '../../helpers/faults/crash-after.mjs');
let cluster: TestCluster;
let fourth: TestNode;
beforeAll(async () => {
  cluster = await startCluster({
    masters: 3,
    replicas: 1,
    password: env.REDISCLI_AUTH,
    config: { 'cluster-node-timeout': '5000' },
  });
  fourth = cluster.nodes.slice(0, 3).sort((a, b) => a.port - b.port)[0] as TestNode;
  await onAll(cluster.nodes, 'PING');
});
afterAll(() => cluster.stop());

const points = (count: number, ...sample: number[]): number[] =>
  process.env['TRIB_CRASH_POINTS'] === 'all' ? Array.from({ length: count }, (_, at) => at + 1) : sample;
const journal = (): string =>
  readdirSync(join(dir, 'trib'))
    .map((name) => readFileSync(join(dir, 'trib', name)))
    .join();
const words = (...rest: string[]): string[] => ['config', 'set', fourth.address, ...rest, '--yes'];

async function kill(after: number, args: readonly string[], input = ''): Promise<string> {
  const crashing = { ...env, CRASH_FROM: '\nSET\r', CRASH_AFTER: `${after}` };
  const { code, stdout, stderr } = await run(process.execPath, ['--import', crash, tribScript, ...args], {
    input,
    env: crashing,
  });
  expect(code, stderr).toBe(null);
  return stdout + stderr;
}

it.each(points(7, 2, 5))(
  'leaves all as they were if the fourth refuses, after a kill at command %i',
  async (after) => {
    const before = await valuesOf(cluster.nodes, 'client-output-buffer-limit');
    fourth.failNext('CONFIG SET', 'ERR refused', after < 4 ? 1 : 2);
    await kill(after, words('client-output-buffer-limit', 'pubsub 1gb 0 0'));
    const { code, stdout } = await trib(['resume', fourth.address, '--yes'], { env });
    expect([code, stdout, journal()]).toEqual([1, expect.stringContaining('undone'), '']);
    expect(await valuesOf(cluster.nodes, 'client-output-buffer-limit')).toEqual(before);
  },
);

it.each([
  ...points(12, 7).map((after) => ['the same command', after] as const),
  ...points(12, 8).map((after) => ['resume', after] as const),
])('finishes a password with %s, after a kill at command %i', async (way, after) => {
  const input = 'new sesame\n';
  const earlier = (await kill(after, words('requirepass', '--events'), input)) + journal();
  const again = way === 'resume' ? ['resume', fourth.address, '--yes'] : words('requirepass', '--json');
  const { code, stdout, stderr } = await trib(again, { env, input });
  const values = [await valuesOf(cluster.nodes, 'requirepass'), await valuesOf(cluster.nodes, 'masterauth')];
  await onAll(
    cluster.nodes,
    'CONFIG',
    'SET',
    'requirepass',
    env.REDISCLI_AUTH,
    'masterauth',
    env.REDISCLI_AUTH,
  );
  expect([code, values.flat(), journal()], stderr).toEqual([0, ['new sesame', 'new sesame'], '']);
  expect(earlier + stdout + stderr).not.toContain('sesame');
});
