/** Nodes keep real timers. test/e2e/stability/project has the same for jest. */
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { startCluster } from '../../src/testing/index.ts';
import { run } from '../helpers/programs/run.ts';

afterEach(() => void vi.useRealTimers());

it('nodes run under the fake timers of vitest, and add none to them', async () => {
  vi.useFakeTimers();
  await using cluster = await startCluster({ masters: 1, replicas: 1 });
  const node = cluster.masterOf('k');
  await node.call('SET', 'k', 'v', 'PX', 10);
  await node.call('BLPOP', 'list', 0.05);
  expect([await node.call('GET', 'k'), vi.getTimerCount()]).toEqual([null, 0]);
});

it.each(['the import', 'the start', 'the commands'])(
  'nodes run if node:test fakes timers before %s',
  async (moment) => {
    const ran = await run(process.execPath, [join(import.meta.dirname, 'fake-timers.mjs'), moment]);
    expect(ran).toMatchObject({ code: 0, stdout: 'null 1\n' });
  },
);
