import { expect, it } from 'vitest';
import type { TribEvent } from '../../src/context/events.ts';
import { reshard } from '../../src/operations/reshard/run.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { startCluster, textsOf } from '../helpers/servers/clusters.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { type ClusterMember, MixedCluster } from '../helpers/servers/mixed-cluster.ts';
import { until } from '../helpers/servers/servers.ts';

// A master with a long history gives up its only slot and follows the master that took it, together with its replica.
// If that master fails, one of them may have the highest replication offset without any data.
const setting = 'cluster-replica-no-failover';
const keyCount = 100;

interface Scene {
  readonly cluster: MixedCluster;
  readonly taker: ClusterMember;
  readonly giver: ClusterMember;
  readonly replicas: readonly [ofTaker: ClusterMember, ofGiver: ClusterMember];
}

async function prepare(engine: 'redis-server' | 'redis-8' | 'bundled-process'): Promise<Scene> {
  const cluster = await MixedCluster.start(Array(6).fill(engine), ['--cluster-node-timeout', '2000']);
  const [taker, second, third, giver, ofTaker, ofGiver] = cluster.members as [
    ClusterMember,
    ClusterMember,
    ClusterMember,
    ClusterMember,
    ClusterMember,
    ClusterMember,
  ];
  const ranges = [
    [taker, 1, 5500],
    [second, 5501, 11_000],
    [third, 11_001, 16_383],
    [giver, 0, 0],
  ] as const;
  for (const [index, [member, first, last]] of ranges.entries()) {
    await member.text('CLUSTER', 'ADDSLOTSRANGE', first, last);
    await member.text('CLUSTER', 'SET-CONFIG-EPOCH', index + 1);
  }
  for (const member of cluster.members.slice(1)) await taker.meet(member);
  await cluster.untilJoined();
  await ofTaker.text('CLUSTER', 'REPLICATE', await taker.id());
  await ofGiver.text('CLUSTER', 'REPLICATE', await giver.id());
  for (const replica of [ofTaker, ofGiver])
    await until(async () => (await replica.infoLine('master_link_status')) === 'up', 'the link of a replica');
  await cluster.untilAgreed();
  // {key_991803} is in slot 1, key_977613 in slot 0.
  for (let key = 0; key < keyCount; key++) await taker.text('SET', `{key_991803}${key}`, 'value');
  await giver.client.pipeline(Array.from({ length: 20_000 }, () => ['INCR', 'key_977613']));
  for (const [replica, keys] of [
    [ofTaker, keyCount],
    [ofGiver, 1],
  ] as const)
    await until(async () => (await replica.text('DBSIZE')) === String(keys), 'the keys on a replica');
  return { cluster, taker, giver, replicas: [ofTaker, ofGiver] };
}

async function* moveLastSlot({ taker, giver }: Scene): AsyncGenerator<TribEvent, void> {
  const ids = [await taker.id(), await giver.id()];
  yield* reshard({
    seeds: [{ host: '127.0.0.1', port: taker.port }],
    request: () => ({
      slots: 1,
      targetId: ids[0] ?? '',
      sourceIds: [ids[1] ?? ''],
      options: defaultMoveOptions,
    }),
  });
}

async function settingOf(member: ClusterMember): Promise<string> {
  const reply = await member.call('CONFIG', 'GET', setting);
  return Array.isArray(reply) ? String(reply[1]) : String(reply);
}

describeOn(['redis-server', 'redis-8', 'bundled'], (engine) => {
  it('A master without slots cannot be elected before it has the data', async () => {
    const scene = await prepare(engine === 'bundled' ? 'bundled-process' : engine);
    const { cluster, taker, giver, replicas } = scene;
    try {
      // Simulates a large data set: the first synchronization takes two seconds.
      await taker.text('CONFIG', 'SET', 'rdb-key-save-delay', 20_000);
      const whileMoving: string[] = [];
      for await (const event of moveLastSlot(scene))
        if (event.type === 'slot-moved')
          whileMoving.push(await settingOf(giver), await settingOf(replicas[1]));
      expect(whileMoving).toEqual(['yes', 'yes']);
      expect([await settingOf(giver), await settingOf(replicas[1])]).toEqual(['no', 'no']);

      await taker.stop();
      const candidates = [...replicas, giver];
      const isMaster = async (member: ClusterMember): Promise<boolean> =>
        /^role:master/m.test(await member.text('INFO', 'replication'));
      let elected: ClusterMember | undefined;
      await until(async () => {
        for (const member of candidates) if (await isMaster(member)) elected = member;
        return elected !== undefined;
      }, 'the election of a replica');
      expect(await elected?.text('DBSIZE')).toBe(String(keyCount + 1));
    } finally {
      await cluster.stop();
    }
  });
});

describeOn(['redis-server'], () => {
  it('An interrupted operation restores cluster-replica-no-failover', async () => {
    const live = await startCluster(6, { engine: 'redis-server', replicas: 1 });
    try {
      await loadDataset(live.ports[0] ?? 0, makeDataset(3000, 20_261_220, Date.now()));
      const settings = (): Promise<string[]> => textsOf(live, 'CONFIG', 'GET', setting);
      const interruption = new AbortController();
      const seen: string[] = [];
      const operation = reshard({
        seeds: [{ host: '127.0.0.1', port: live.ports[0] ?? 0 }],
        signal: interruption.signal,
        request: ({ nodes }) => {
          const [target, source] = nodes.filter(({ role }) => role === 'master');
          return {
            slots: source?.slotCount ?? 0,
            targetId: target?.id ?? '',
            sourceIds: [source?.id ?? ''],
            options: { ...defaultMoveOptions, keysPerSecond: 5000 },
          };
        },
      });
      for await (const event of operation) {
        if (event.type === 'step-finished' && event.step.kind === 'replica-failover' && seen.length === 0) {
          seen.push(...(await settings()));
          interruption.abort();
        }
        if (event.type === 'finished') expect(event.outcome).toBe('interrupted');
      }
      expect(seen.filter((text) => text.endsWith('yes'))).toHaveLength(2);
      expect((await settings()).filter((text) => text.endsWith('yes'))).toEqual([]);
    } finally {
      await live.stop();
    }
  });
});
