import { afterEach, describe, expect, it } from 'vitest';
import { reshard } from '../../src/operations/reshard/run.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { SlotSet } from '../../src/protocol/slots/slot-set.ts';
import type { NodeLine } from '../../src/protocol/text/nodes.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { inspectDataset, loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { sendPing } from '../helpers/fakes/bus-packets.ts';
import { linesAt } from '../helpers/faults/plans-under-failover.ts';
import { type LiveCluster, startAlone, startCluster } from '../helpers/servers/clusters.ts';
import { needs } from '../helpers/servers/engines.ts';
import { until, untilShown } from '../helpers/servers/servers.ts';

/**
 * Redis 7.0 sets a bit for slots that their owner did not claim in its last packet. Other tools leave such bits
 * behind. With one, a late packet of the source takes a slot back after the target took it, and deletes its keys.
 */
describe('Late packets of the source', needs('redis-server'), () => {
  let live: LiveCluster | undefined;
  afterEach(() => live?.stop());
  const dataset = makeDataset(3000, 20_251_120, Date.now());

  async function start(masters: number): Promise<LiveCluster> {
    // The long node timeout prevents nearly all packets but those of the test.
    live =
      masters > 2
        ? await startCluster(masters, { engine: 'redis-server', nodeTimeoutMs: 30_000 })
        : await startTwo();
    await loadDataset(live.ports[0] ?? 0, dataset);
    return live;
  }

  /** Creates a cluster of two masters with plain commands, since trib refuses to. */
  async function startTwo(): Promise<LiveCluster> {
    const cluster = await startAlone(2, { engine: 'redis-server', nodeTimeoutMs: 30_000 });
    for (const [index, [first, last]] of [
      [0, 8191],
      [8192, 16383],
    ].entries()) {
      using connection = await RawConnection.open(cluster.ports[index] ?? 0);
      await connection.text('CLUSTER', 'ADDSLOTSRANGE', first ?? 0, last ?? 0);
      await connection.text('CLUSTER', 'SET-CONFIG-EPOCH', index + 1);
      await connection.text('CLUSTER', 'MEET', '127.0.0.1', cluster.ports[0] ?? 0);
    }
    for (const port of cluster.ports) {
      using connection = await RawConnection.open(port);
      await untilShown(() => connection.text('CLUSTER', 'INFO'), 'cluster_state:ok');
    }
    await untilAgreed(cluster);
    return cluster;
  }

  async function untilAgreed(cluster: LiveCluster): Promise<void> {
    await until(async () => {
      const views = await Promise.all(cluster.ports.map(linesAt));
      const owners = views.map((lines) =>
        lines.map(({ id, slots, flags }) => `${id} ${flags.at(-1)} ${JSON.stringify(slots)}`).sort(),
      );
      return new Set(owners.map((view) => view.join())).size === 1;
    }, 'all masters to agree');
  }

  interface Scene {
    readonly giver: NodeLine;
    readonly claimed: SlotSet;
    readonly takerBusPort: number;
  }

  /** Makes the target set the bit for slots that the source does not claim. */
  async function leaveNotes(cluster: LiveCluster, source: number, target: number): Promise<Scene> {
    const lines = await linesAt(cluster.ports[target] ?? 0);
    const giver = lines.find(({ id }) => id === cluster.idOf(source)) as NodeLine;
    const takerBusPort = lines.find(({ flags }) => flags.includes('myself'))?.busPort ?? 0;
    await sendPing(giver, [], takerBusPort);
    return { giver, claimed: SlotSet.fromRanges(giver.slots), takerBusPort };
  }

  it('take back slots that redis-cli moves, which proves that the test works', async () => {
    const cluster = await start(3);
    const { giver, claimed, takerBusPort } = await leaveNotes(cluster, 0, 1);
    using source = await RawConnection.open(cluster.ports[0] ?? 0);
    using target = await RawConnection.open(cluster.ports[1] ?? 0);
    const slot = dataset.find((key) => claimed.has(key.slot))?.slot ?? 0;
    await target.text('CLUSTER', 'SETSLOT', slot, 'IMPORTING', cluster.idOf(0));
    await source.text('CLUSTER', 'SETSLOT', slot, 'MIGRATING', cluster.idOf(1));
    const keys = (await source.call('CLUSTER', 'GETKEYSINSLOT', slot, 1000)) as Buffer[];
    await source.text('MIGRATE', '127.0.0.1', cluster.ports[1] ?? 0, '', 0, 5000, 'KEYS', ...keys);
    await target.text('CLUSTER', 'SETSLOT', slot, 'NODE', cluster.idOf(1));
    expect(await target.text('CLUSTER', 'COUNTKEYSINSLOT', slot)).toBe(String(keys.length));
    await sendPing(giver, claimed, takerBusPort);
    expect(await target.text('CLUSTER', 'COUNTKEYSINSLOT', slot)).toBe('0');
  });

  it.each([
    ['of the lowest epoch', 3, 0, 1, 300],
    ['of the highest epoch', 3, 2, 0, 300],
    ['that gives all that it has', 3, 1, 2, 5462],
    ['of two, of the lower epoch', 2, 0, 1, 300],
    ['of two, of the higher epoch', 2, 1, 0, 300],
  ])('take back no slot that trib moved from a source %s', async (_, masters, from, to, slots) => {
    const cluster = await start(masters);
    const { giver, claimed, takerBusPort } = await leaveNotes(cluster, from, to);
    const operation = reshard({
      seeds: [{ host: '127.0.0.1', port: cluster.ports[0] ?? 0 }],
      request: () => ({
        slots,
        targetId: cluster.idOf(to),
        sourceIds: [cluster.idOf(from)],
        options: defaultMoveOptions,
      }),
    });
    const moved = new SlotSet();
    let late = 0;
    for await (const event of operation) {
      if (event.type !== 'slot-moved') continue;
      moved.add(event.slot);
      // Sent before the source knew that it lost slots with keys.
      if (event.keys > 0 && late++ % 20 === 0) await sendPing(giver, claimed, takerBusPort);
    }
    expect(moved.size).toBe(slots);
    await sendPing(giver, claimed, takerBusPort);
    const own = (await linesAt(cluster.ports[to] ?? 0)).find(({ flags }) => flags.includes('myself'));
    const owned = SlotSet.fromRanges(own?.slots ?? []);
    expect([...moved].filter((slot) => !owned.has(slot))).toEqual([]);
    // The decoy owner is gone from the target's view.
    await untilAgreed(cluster);
    const { ttlDriftMs: _drift, ...found } = await inspectDataset(cluster.ports[0] ?? 0, dataset);
    expect(found).toEqual({ lost: 0, wrong: 0, ttlChanged: 0 });
  });
});
