import { expect, it } from 'vitest';
import { systemClock } from '../../src/core/clock.ts';
import { runningJobs } from '../../src/jobs/running-jobs.ts';
import { Pace } from '../../src/throttle/pace.ts';
import { testPool } from '../helpers/fakes/step-context.ts';
import { startCluster, textsOf } from '../helpers/servers/clusters.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { fill, slots, startReshard } from './running-jobs.shared.ts';

describeOn(['redis-server', 'valkey-9'], (engine) => {
  it('A job of a user without access to channels is not found, but moves its slots', async () => {
    await using live = await startCluster(3, { engine });
    await fill(live);
    const credentials = { username: 'operator', password: 'hunter2-is-secret' };
    await textsOf(
      live,
      'ACL',
      'SETUSER',
      'operator',
      'on',
      '>hunter2-is-secret',
      '~*',
      '+@all',
      'resetchannels',
    );
    const nodes = (await live.topology()).nodes;
    const pace = new Pace(undefined, systemClock);
    pace.change({ paused: true });
    const { events, ended } = startReshard(live, pace, credentials);
    await until(() => events.some(({ type }) => type === 'slots-counted'), 'the move to begin');
    for (const asking of [undefined, credentials]) {
      const pool = testPool({ credentials: asking });
      expect(await runningJobs(pool, nodes)).toEqual([]);
      pool.close();
    }
    pace.change({ paused: false });
    expect(await ended).toBeUndefined();
    expect(events.at(-1)).toMatchObject({ type: 'finished', ok: true, slots });
    expect(events.filter(({ type }) => type === 'note' || type === 'retrying')).toEqual([]);
  });
});
