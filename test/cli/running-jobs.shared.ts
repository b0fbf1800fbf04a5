/** What the tests of pace.servers.test.ts and running-jobs.servers.test.ts share. */
import { afterEach, beforeEach, expect } from 'vitest';
import type { PaceChange } from '../../src/context/jobs/messages.ts';
import { changePace, type PacedJob } from '../../src/operations/pace/run.ts';
import { countOpenSlots, fillSlots } from '../helpers/data/filled-slots.ts';
import { type RunningProgram, startTrib } from '../helpers/programs/running-program.ts';
import { countKeys, type LiveCluster, slotCountsOf, startCluster } from '../helpers/servers/clusters.ts';
import type { TestEngine } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';

export const slots = 100;
export const keysEach = 20;

/** Asks the running jobs as `trib pace` does. */
export const jobsOf = (live: LiveCluster, change?: PaceChange): Promise<readonly PacedJob[]> =>
  changePace({ seeds: live.ports.slice(0, 1).map((port) => ({ host: '127.0.0.1', port })), change });
export let live: LiveCluster;
export let seed: string;
let running: RunningProgram | undefined;

export const startReshard = async (...flags: string[]): Promise<RunningProgram> => {
  const ends = ['--from', live.idOf(0), '--to', live.idOf(1), '--slots', String(slots)];
  const program = startTrib(['reshard', seed, ...ends, '--engine', 'migrate', '--yes', ...flags]);
  running = program;
  await until(async () => ((await jobsOf(live))[0]?.slots.done ?? 0) > 0, 'slots to be moved');
  return program;
};

export const expectAllMoved = async (before: readonly number[], program: RunningProgram): Promise<void> => {
  const { code, stderr } = await program.ended;
  expect([code, stderr]).toEqual([0, '']);
  const [first = 0, second = 0, third = 0] = before;
  expect(await slotCountsOf(live)).toEqual([first - slots, second + slots, third]);
  expect([await countOpenSlots(live), await countKeys(live)]).toEqual([0, slots * keysEach]);
};

export function useSetUp(engine: TestEngine): void {
  beforeEach(async () => {
    live = await startCluster(3, { engine });
    seed = live.addresses[0] ?? '';
    await fillSlots(live, slots, keysEach);
  });
  afterEach(async () => {
    running?.signal('SIGKILL');
    await running?.ended;
    await live.stop();
    running = undefined;
  });
}
