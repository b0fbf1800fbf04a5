import { afterAll, beforeAll, expect, it } from 'vitest';
import { check } from '../../src/operations/check/run.ts';
import { reshard } from '../../src/operations/reshard/run.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';
import { type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import { describeOnRedis7 } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

describeOnRedis7('movingSlots', (redis7) => {
  let live: LiveCluster;
  beforeAll(async () => {
    live = await startCluster(3, redis7);
    await loadDataset(live.ports[0] ?? 0, makeDataset(2000, 1, Date.now()));
  });
  afterAll(() => live?.stop());

  const seeds = () => live.ports.map((port) => ({ host: '127.0.0.1', port }));
  const moves = async () => {
    const events = await eventsOf(check({ seeds: seeds() }));
    return events.flatMap((event) => (event.type === 'slots-moving' ? event.moves : []));
  };

  it('finds the trib process that moves open slots', async () => {
    const abort = new AbortController();
    const request = () => ({
      slots: 500,
      targetId: live.idOf(1),
      sourceIds: [live.idOf(0)],
      options: { ...defaultMoveOptions, keysPerSecond: 20 },
    });
    let seen: Awaited<ReturnType<typeof moves>> = [];
    for await (const event of reshard({ seeds: seeds(), request, signal: abort.signal })) {
      if (event.type !== 'keys-moved' || seen.length > 0) continue;
      seen = await moves();
      if (seen.length > 0) abort.abort();
    }
    expect(seen[0]).toMatchObject({
      source: { port: live.ports[0] },
      target: { port: live.ports[1] },
      job: { operation: 'reshard', pid: process.pid },
    });
  });

  it('ignores open slots that are not moving', async () => {
    const connections = await Promise.all([0, 2].map((index) => RawConnection.open(live.ports[index] ?? 0)));
    const [source, target] = connections;
    await target?.text('CLUSTER', 'SETSLOT', 5000, 'IMPORTING', live.idOf(0));
    await source?.text('CLUSTER', 'SETSLOT', 5000, 'MIGRATING', live.idOf(2));
    expect(await moves()).toEqual([]);
    for (const connection of connections) connection.close();
    // After a crash of the target, the check must still report everything else.
    await live.kill(2);
    expect(await moves()).toEqual([]);
  });
});
