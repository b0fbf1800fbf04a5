import { hostname } from 'node:os';
import { afterEach, expect, it } from 'vitest';
import { defaultClientOptions } from '../../../src/client/node-client.ts';
import { ClientPool } from '../../../src/client/pool.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { defaultMoveOptions, reshard } from '../../../src/index.ts';
import type { Credentials } from '../../../src/protocol/text/addresses.ts';
import type { TribEvent } from '../../../src/runtime/events.ts';
import type { RunningJob } from '../../../src/runtime/jobs/messages.ts';
import { runningJobs } from '../../../src/runtime/jobs/running-jobs.ts';
import { Pace } from '../../../src/runtime/pace.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { type LiveCluster, startCluster, textsOf } from '../../helpers/servers/clusters.ts';
import { allEngines, describeOn } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';

let live: LiveCluster | undefined;
let pool: ClientPool | undefined;
afterEach(async () => {
  pool?.close();
  await live?.stop();
  [live, pool] = [undefined, undefined];
});

const slots = 20;
const keysOfSlot = 5;

/** Keys in the first slots of the first master. */
async function fill({ ports }: LiveCluster): Promise<void> {
  const connection = await RawConnection.open(ports[0] ?? 0);
  const tags = slotTags();
  for (let slot = 0; slot < slots; slot++)
    for (let key = 0; key < keysOfSlot; key++) await connection.text('SET', `{${tags[slot]}}${key}`, 'value');
  connection.close();
}

interface Run {
  readonly events: TribEvent[];
  readonly ended: Promise<unknown>;
}

/** Moves the slots with keys from the first master to the second at the given pace. */
function startReshard(cluster: LiveCluster, pace: Pace, credentials?: Credentials): Run {
  const seeds = [{ host: '127.0.0.1', port: cluster.ports[0] ?? 0 }];
  const request = {
    ...{ slots, targetId: cluster.idOf(1), sourceIds: [cluster.idOf(0)] },
    options: { ...defaultMoveOptions, engine: 'migrate' as const },
  };
  const events: TribEvent[] = [];
  const run = async (): Promise<void> => {
    for await (const event of reshard({ seeds, request: () => request, pace, credentials }))
      events.push(event);
  };
  return { events, ended: run().catch((error: unknown) => error) };
}

describeOn(allEngines, (engine) => {
  it('A job is found with its progress and limits while it runs, but not before or after', async () => {
    live = await startCluster(3, { engine });
    await fill(live);
    pool = new ClientPool(defaultClientOptions, systemClock);
    const nodes = (await live.topology()).nodes;
    const ask = (): Promise<readonly RunningJob[]> => runningJobs(pool as ClientPool, nodes, systemClock);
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

describeOn(['redis-server', 'valkey-9'], (engine) => {
  it('A job of a user without access to channels is not found, but moves its slots', async () => {
    live = await startCluster(3, { engine });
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
      pool = new ClientPool({ ...defaultClientOptions, credentials: asking }, systemClock);
      expect(await runningJobs(pool, nodes, systemClock)).toEqual([]);
      pool.close();
    }
    pace.change({ paused: false });
    expect(await ended).toBeUndefined();
    expect(events.at(-1)).toMatchObject({ type: 'finished', ok: true, slots });
    expect(events.filter(({ type }) => type === 'note' || type === 'retrying')).toEqual([]);
  });
});
