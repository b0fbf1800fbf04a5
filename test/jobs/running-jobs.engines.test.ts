import { hostname } from 'node:os';
import { expect, it } from 'vitest';
import type { ClientPool } from '../../src/client/pool.ts';
import { systemClock } from '../../src/core/clock.ts';
import { defaultMoveOptions } from '../../src/index.ts';
import { runningJobs } from '../../src/jobs/running-jobs.ts';
import type { RunningJob } from '../../src/plan/job-reports.ts';
import { Pace } from '../../src/throttle/pace.ts';
import { testPool } from '../helpers/fakes/step-context.ts';
import { startCluster } from '../helpers/servers/clusters.ts';
import { allEngines, describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fill, keysOfSlot, slots, startReshard } from './running-jobs.shared.ts';

simulated();

describeOn(allEngines, (engine) => {
  it('A job is found with its progress and limits while it runs, but not before or after', async () => {
    await using live = await startCluster(3, { engine });
    await fill(live);
    const pool = testPool();
    const nodes = (await live.topology()).nodes;
    const ask = (): Promise<readonly RunningJob[]> => runningJobs(pool as ClientPool, nodes);
    expect(await ask()).toEqual([]);

    const pace = new Pace(undefined, systemClock);
    pace.change({ paused: true });
    const { events, ended } = startReshard(live, pace);
    let found: readonly RunningJob[] = [];
    await until(async () => {
      found = await ask();
      return found[0]?.keys.total === slots * keysOfSlot;
    }, 'the job to be found');
    expect(found).toEqual([
      {
        id: expect.stringMatching(/^\w{16}$/),
        operation: 'reshard',
        startedAt: expect.stringMatching(/^\d{4}-\d\d-\d\dT/),
        ...{ host: hostname(), pid: process.pid },
        slots: { done: 0, total: slots },
        keys: { done: 0, total: slots * keysOfSlot },
        keysPerSecond: 0,
        limits: {
          paused: true,
          keysPerSecond: null,
          maxPauseMs: defaultMoveOptions.maxPauseMs,
          maxLoadPercent: 15,
        },
        givesWayOn: [],
      },
    ]);
    pace.change({ paused: false });
    expect(await ended).toBeUndefined();
    expect(events.at(-1)).toMatchObject({ type: 'finished', ok: true, slots, keys: slots * keysOfSlot });
    expect(events).toContainEqual({
      type: 'paced',
      ...{
        paused: false,
        keysPerSecond: null,
        maxPauseMs: defaultMoveOptions.maxPauseMs,
        maxLoadPercent: 15,
      },
    });
    await until(async () => (await ask()).length === 0, 'the job to be gone');
  });
});
