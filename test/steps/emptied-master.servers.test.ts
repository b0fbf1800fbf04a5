import { describe, expect, it, onTestFinished } from 'vitest';
import { reshard } from '../../src/operations/reshard/run.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { replicaFailover } from '../../src/steps/replica-failover.ts';
import type { TestNode } from '../../src/testing/index.ts';
import * as testing from '../../src/testing/index.ts';
import { loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';
import { trib } from '../helpers/programs/run.ts';
import { startCluster, textsOf } from '../helpers/servers/clusters.ts';
import { describeOn, needs, on, type TestEngine } from '../helpers/servers/engines.ts';
import { MixedCluster } from '../helpers/servers/mixed-cluster.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { infoOf } from '../sync/scene.ts';

// A master with a long history gives up its only slot and follows the master that took it, together with its replica.
// If that master fails, one of them may have the highest replication offset without any data.
const setting = 'cluster-replica-no-failover';
const keyCount = 100;

type Node = testing.TestNode;

async function prepare(engine: TestEngine, options: testing.ClusterOptions = {}) {
  const config = { 'cluster-node-timeout': '2000', 'cluster-replica-validity-factor': '10' };
  const cluster = await testing.startCluster({ ...on(engine), ...options, masters: 0, spares: 6, config });
  onTestFinished(() => cluster.stop());
  const [taker, second, third, giver, ofTaker, ofGiver] = cluster.spares as [
    Node,
    Node,
    Node,
    Node,
    Node,
    Node,
  ];
  const ranges = [
    [taker, 1, 5500],
    [second, 5501, 11_000],
    [third, 11_001, 16_383],
    [giver, 0, 0],
  ] as const;
  for (const [index, [node, first, last]] of ranges.entries()) {
    await node.call('CLUSTER', 'ADDSLOTSRANGE', first, last);
    await node.call('CLUSTER', 'SET-CONFIG-EPOCH', index + 1);
  }
  for (const [index, node] of cluster.spares.entries())
    for (const { host, port } of cluster.spares.slice(0, index))
      await node.call('CLUSTER', 'MEET', host, port);
  const untilAllSee = async (text: RegExp, count: number): Promise<void> => {
    for (const node of cluster.spares)
      await until(
        async () => String(await node.call('CLUSTER', 'NODES')).match(text)?.length === count,
        `${text}`,
      );
  };
  await untilAllSee(/master/g, 6);
  await ofTaker.call('CLUSTER', 'REPLICATE', taker.id);
  await ofGiver.call('CLUSTER', 'REPLICATE', giver.id);
  await untilAllSee(/slave/g, 2);
  for (const replica of [ofTaker, ofGiver])
    await until(async () => (await infoOf(replica, 'master_link_status')) === 'up', 'the link of a replica');
  for (const node of cluster.spares)
    await until(async () => String(await node.call('CLUSTER', 'INFO')).includes('state:ok'), 'the cluster');
  // {key_991803} is in slot 1, key_977613 in slot 0.
  await taker.send(Array.from({ length: keyCount }, (_, key) => ['SET', `{key_991803}${key}`, 'value']));
  await giver.send(Array.from({ length: 20_000 }, () => ['INCR', 'key_977613']));
  for (const master of [taker, giver]) expect(await master.call('WAIT', 1, 10_000)).toBe(1);
  return { taker, giver, ofTaker, ofGiver };
}

describeOn(['redis-server', 'redis-8', 'bundled'], (engine) => {
  if (engine === 'bundled') simulated();

  it('A master without slots cannot be elected before it has the data', async () => {
    const { taker, giver, ofTaker, ofGiver } = await prepare(engine);
    const settings = () =>
      Promise.all(
        [giver, ofGiver].map(async (node) => String(await node.call('CONFIG', 'GET', setting)).split(',')[1]),
      );
    // Simulates a large data set: the first synchronization takes two seconds.
    await taker.call('CONFIG', 'SET', 'rdb-key-save-delay', 20_000);
    const request = () => ({
      slots: 1,
      targetId: taker.id,
      sourceIds: [giver.id],
      options: defaultMoveOptions,
    });
    const whileMoving: unknown[] = [];
    for await (const event of reshard({ seeds: [taker], request }))
      if (event.type === 'slot-moved') whileMoving.push(...(await settings()));
    expect(whileMoving).toEqual(['yes', 'yes']);
    expect(await settings()).toEqual(['no', 'no']);

    await taker.kill();
    let elected: Node | undefined;
    await until(async () => {
      for (const node of [ofTaker, ofGiver, giver])
        if ((await infoOf(node, 'role')) === 'master') elected = node;
      return elected !== undefined;
    }, 'the election of a replica');
    expect(await elected?.call('DBSIZE')).toBe(keyCount + 1);
  });
});

for (const engine of ['redis-6', 'redis-6.2'] as const)
  it(`A replica of ${engine} does not stay behind its emptied master`, needs(engine), async () => {
    await using cluster = await MixedCluster.start([engine, engine, engine]);
    await cluster.join(0);
    const [taker, giver, replica] = [cluster.member(0), cluster.member(1), cluster.member(2)];
    await replica.text('CLUSTER', 'REPLICATE', await giver.id());
    await giver.text('CLUSTER', 'REPLICATE', await taker.id());
    const nodes = [
      {
        id: await replica.id(),
        address: { host: '127.0.0.1', port: replica.port },
        busPort: replica.busPort,
      },
    ];
    await replicaFailover(
      { kind: 'replica-failover', nodes, allow: true },
      stepContext(testPool(), { joinTimeoutMs: 30_000 }),
    );
    expect(await replica.text('INFO', 'replication')).toContain(
      `master_port:${taker.port}\r\nmaster_link_status:up`,
    );
  });

describe('With a simulated cluster', () => {
  simulated();

  async function loadSlowly(node: TestNode): Promise<void> {
    await node.call('CONFIG', 'SET', 'key-load-delay', 200_000);
    await node.call('CONFIG', 'SET', 'loading-process-events-interval-bytes', 1024);
  }

  async function expectMoveToOutlastTimeout(taker: TestNode): Promise<void> {
    // Small keys would arrive in one piece, after which INFO shows no progress.
    await taker.call('CONFIG', 'SET', 'rdbcompression', 'no');
    for (const key of (await taker.call('KEYS', '*')) as string[])
      await taker.call('SET', key, 'x'.repeat(10_000));
    const move = ['reshard', taker.address, '--range', '0', '--to', taker.id, '--join-timeout', '15s'];
    const { code, stdout } = await trib([...move, '--yes', '--json']);
    expect([code, JSON.parse(stdout).tookMs > 20_000]).toEqual([0, true]);
  }

  it('A copy may outlast the join timeout as long as it advances', async () => {
    const { taker, giver, ofGiver } = await prepare('bundled', { version: 'redis-7.0' });
    for (const node of [giver, ofGiver]) await loadSlowly(node);
    await expectMoveToOutlastTimeout(taker);
  });

  it('A follower may wait for its turn as long as the copy of another advances', async () => {
    const { taker, giver, ofGiver } = await prepare('bundled', { version: 'redis-7.0' });
    await loadSlowly(giver);
    await ofGiver.call('CONFIG', 'SET', 'masterauth', 'wrong');
    setTimeout(() => void ofGiver.call('CONFIG', 'SET', 'masterauth', ''), 18_000);
    await expectMoveToOutlastTimeout(taker);
  });

  it('Replicas stay barred while their copy does not advance, until the plan is resumed', async () => {
    const { taker, giver, ofGiver } = await prepare('bundled', { version: 'redis-7.0' });
    const settings = () => Promise.all([giver, ofGiver].map((node) => node.call('CONFIG', 'GET', setting)));
    await taker.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 80);
    const stopped = await trib(['reshard', taker.address, '--range', '0', '--to', taker.id, '--yes']);
    expect([stopped.code, stopped.stdout]).toEqual([6, expect.stringContaining(`keeps ${setting} yes`)]);
    expect(String(await settings())).toBe(`${setting},yes,${setting},yes`);
    const again = await trib(['check', taker.address]);
    expect(again.stdout).toContain(`has left ${setting} yes on`);
    expect(await trib(['resume', taker.address, '--yes'])).toMatchObject({ code: 0 });
    expect(String(await settings())).toBe(`${setting},no,${setting},no`);
  });

  it.each(['redis-7.0', 'valkey-9.1'] as const)(
    'On %s, no empty follower replaces a receiver whose own replica is barred, even after resume',
    async (version) => {
      const { taker, giver, ofTaker, ofGiver } = await prepare('bundled', { version });
      await ofTaker.call('CONFIG', 'SET', setting, 'yes');
      await until(async () => String(await giver.call('CLUSTER', 'NODES')).includes('nofailover'), 'gossip');
      await taker.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 1000);
      const stopped = await trib(['reshard', taker.address, '--range', '0', '--to', taker.id, '--yes']);
      await taker.kill();
      const resumed = await trib(['resume', giver.address, '--yes']);
      expect([stopped.code, resumed.code, giver.role, ofGiver.role]).toEqual([6, 6, 'replica', 'replica']);
      const { stdout, stderr } = await trib(['resume', giver.address, '--forget']);
      expect(stdout + stderr).toContain(`has left ${setting} yes on`);
    },
  );

  it('An interrupted operation restores cluster-replica-no-failover', async () => {
    await using live = await startCluster(6, { engine: 'bundled', version: 'redis-7.0', replicas: 1 });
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
  });
});

describeOn(['redis-server'], (engine) => {
  it('The first replica of a master is barred until it has the keys, if its validity factor is 0', async () => {
    const config = { 'cluster-replica-validity-factor': '0', 'repl-diskless-sync-delay': '60' };
    await using cluster = await testing.startCluster({ ...on(engine), masters: 3, spares: 1, config });
    const [master, spare] = [cluster.masters[0], cluster.spares[0]] as [Node, Node];
    const args = ['add-node', spare.address, master.address, '--replica', '--master-id', master.id];
    expect((await trib([...args, '--dry-run'])).stdout).not.toContain(setting);
    await master.call('SET', 'b', 1);
    const adding = trib(args);
    await until(async () => (await infoOf(master, 'connected_slaves')) === '1', 'the new replica');
    expect(await spare.call('CONFIG', 'GET', setting)).toEqual([setting, 'yes']);
    await master.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 0);
    expect(await adding).toMatchObject({ code: 0 });
    expect([await spare.call('CONFIG', 'GET', setting), await spare.call('DBSIZE')]).toEqual([
      [setting, 'no'],
      1,
    ]);
  });
});
