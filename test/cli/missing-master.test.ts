/** Commands must not report on a cluster as if a master that is down had answered. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { trib } from '../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

let live: LiveCluster;
const run = (name: string, ...words: string[]) => trib([name, live.addresses[0] ?? '', ...words]);

beforeAll(async () => {
  live = await startCluster(3, { engine: 'bundled' });
  await live.kill(2);
});
afterAll(() => live.stop());

it.each(['info', 'slots'])('%s says which master does not answer', async (name) => {
  expect((await run(name)).stderr).toContain(`Master ${live.addresses[2]} does not answer`);
});

it('set-timeout --quiet does not claim all nodes', async () => {
  const { code, stdout } = await run('set-timeout', '3000', '--quiet');
  expect([code, stdout]).toEqual([
    1,
    expect.stringContaining('Could not set the node timeout of some of 3 nodes'),
  ]);
});

it('call warns of a flag that follows the command', async () => {
  expect((await run('call', 'echo', '--quiet')).stderr).toContain('--quiet follows the command');
});

it('call does not print a password that follows the command', async () => {
  expect((await run('call', 'echo', 'hi', '-a', 'geheim')).stdout).toContain('>>> Calling echo hi -a ***\n');
});
