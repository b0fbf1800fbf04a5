import { afterEach, expect, it } from 'vitest';
import { nodeById, replicasOf } from '../../../src/cluster/topology.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { startTraffic } from '../../helpers/clients/traffic.ts';
import { loadDataset, makeDataset } from '../../helpers/data/dataset.ts';
import { expectNothingLost, expectUndisturbed } from '../../helpers/data/intact.ts';
import { trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../../helpers/servers/clusters.ts';
import { allEngines, describeOn, describeOnRedis7, needs } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';

let live: LiveCluster;
afterEach(() => live?.stop());

/** Several node timeouts, in which a removed node must not return. */
const quietMs = 2500;

async function knows(index: number, id: string): Promise<boolean> {
  return (await live.linesOf(index)).some((line) => line.includes(id));
}

async function expectToStayAway(id: string, ...others: number[]): Promise<void> {
  const endMs = performance.now() + quietMs;
  while (performance.now() < endMs) {
    expect(await Promise.all(others.map((index) => knows(index, id)))).toEqual(others.map(() => false));
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

async function expectToStay(port: number, ...others: number[]): Promise<void> {
  const endMs = performance.now() + quietMs;
  while (performance.now() < endMs) {
    const views = await Promise.all(others.map(async (index) => (await live.linesOf(index)).join('\n')));
    for (const view of views) expect(view).toContain(`127.0.0.1:${port}@`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

describeOnRedis7('trib del-node', (redis7) => {
  it('assigns the replicas of a removed master to other masters and prints the lines of redis-cli', async () => {
    // Masters 0, 1 and 2 have replicas 3, 4 and 5. Node 6 becomes an empty master with replica 7.
    live = await startCluster(6, {
      ...redis7,
      spares: 2,
      replicas: 1,
      directives: [['cluster-migration-barrier', '100']],
    });
    const seed = live.addresses[0] ?? '';
    expect((await trib(['add-node', live.addresses[6] ?? '', seed])).code).toBe(0);
    const follow = ['add-node', live.addresses[7] ?? '', seed, '--replica', '--master-id', live.idOf(6)];
    expect((await trib(follow)).code).toBe(0);
    const client = await RawConnection.open(live.ports[6] ?? 0);
    // The plan depends on whether node 7 has a replication offset, which a ping would give it at any time.
    await client.text('FLUSHALL');
    expect(await client.call('WAIT', 1, 30_000)).toBe(1);
    // Without its replica, node 6 has the fewest replicas itself, but must not be chosen.
    const removed = await trib(['del-node', seed, live.idOf(6)], { input: 'yes\n' });
    expect([removed.code, removed.stderr]).toEqual([0, '']);
    await expect(live.normalise(removed.stdout)).toMatchFileSnapshot('../../transcripts/del-node.txt');
    const topology = await live.topology();
    expect(nodeById(topology, live.idOf(6))).toBeUndefined();
    expect([0, 1, 2].map((index) => live.idOf(index))).toContain(nodeById(topology, live.idOf(7))?.masterId);
    expect(await live.linesOf(6)).toHaveLength(1);
    // The removed node closes the connections of its clients.
    await expect(client.call('PING')).rejects.toThrow('closed');
    await expectToStayAway(live.idOf(6), 0, 1, 2, 3, 4, 5, 7);
  });

  it(
    '--drain moves all slots under traffic without losing a write, and reassigns the replica',
    needs('time'),
    async () => {
      live = await startCluster(6, {
        ...redis7,
        replicas: 1,
        directives: [['cluster-migration-barrier', '100']],
      });
      const [seed = ''] = live.addresses;
      const dataset = makeDataset(5000, 20_261_120, Date.now());
      await loadDataset(live.ports[1] ?? 0, dataset);
      const traffic = startTraffic(live.ports[1] ?? 0, 4, 50);
      await until(() => traffic.writes > 100, 'traffic');
      const before = await live.topology();
      const [replica] = replicasOf(before, live.idOf(0));
      // HOST:PORT is the node to remove.
      const removed = await trib(['del-node', seed, live.idOf(0), '--drain', '--yes', '--json']);
      expect([removed.code, removed.stderr], removed.stdout.slice(0, 2000)).toEqual([0, '']);
      expect(JSON.parse(removed.stdout)).toMatchObject({ ok: true, operation: 'del-node', slots: 5461 });
      await expectUndisturbed(traffic);
      await expectNothingLost(live.ports[1] ?? 0, dataset);
      const topology = await live.topology(1);
      expect(topology.nodes).toHaveLength(5);
      expect([live.idOf(1), live.idOf(2)]).toContain(nodeById(topology, replica?.id ?? '')?.masterId);
      expect([1, 2].map((index) => nodeById(topology, live.idOf(index))?.slotCount)).toEqual([8192, 8192]);
      expect((await trib(['check', live.addresses[1] ?? ''])).code).toBe(0);
      // The reset has emptied the node, so it can be added again.
      expect(await live.call(0, 'DBSIZE')).toBe(0);
    },
  );

  it('removes a node that is down, but not one that still owns slots', async () => {
    live = await startCluster(4, {
      ...redis7,
      replicas: 0,
      directives: [['cluster-require-full-coverage', 'no']],
    });
    const [seed = ''] = live.addresses;
    expect((await trib(['drain', seed, live.idOf(3), '--yes'])).code).toBe(0);
    await live.kill(3);
    const removed = await trib(['del-node', seed, live.idOf(3), '--yes']);
    expect([removed.code, removed.stderr]).toEqual([0, '']);
    expect(removed.stdout).not.toContain('CLUSTER RESET');
    expect(await Promise.all([0, 1, 2].map((index) => knows(index, live.idOf(3))))).toEqual([
      false,
      false,
      false,
    ]);
    await live.kill(2);
    // Until they flag it, its peers list each attempt to reconnect as a connection.
    for (const peer of [0, 1])
      await until(async () => /master,fail/.test(String(await live.linesOf(peer))), 'a failing master');
    const before = await live.fingerprint(0);
    const refused = await trib(['del-node', seed, live.idOf(2), '--drain', '--yes']);
    expect([refused.code, live.normalise(refused.stderr)]).toEqual([
      5,
      expect.stringContaining('[ERR] Node 127.0.0.1:7003 does not answer and still owns'),
    ]);
    expect(refused.stderr).toContain('trib fix');
    expect((await live.fingerprint(0)).split('\n')).toHaveLength(before.split('\n').length);
  });

  it('refuses data loss and invalid input, and changes nothing', async () => {
    live = await startCluster(3, { ...redis7, spares: 1 });
    const [seed = ''] = live.addresses;
    const refusal = async (...words: string[]): Promise<[number | null, string]> => {
      const before = await live.fingerprint(0, 1, 2, 3);
      const refused = await trib(words);
      expect(await live.fingerprint(0, 1, 2, 3)).toBe(before);
      return [refused.code, live.normalise(refused.stderr).split('\n')[0] ?? ''];
    };
    expect(await refusal('del-node', seed, live.idOf(1), '--yes')).toEqual([
      5,
      '[ERR] Node 127.0.0.1:7002 is not empty! Reshard data away and try again.',
    ]);
    expect(await refusal('del-node', seed, 'ffff', '--yes')).toEqual([
      2,
      'No node of the cluster matches "ffff".',
    ]);
    expect(await refusal('del-node', seed)).toEqual([2, 'Missing NODE, the node to remove.']);
    expect(await refusal('del-node')).toEqual([2, 'Missing HOST:PORT, a node of the cluster.']);
    expect(await refusal('del-node', seed, live.idOf(1), 'more')).toEqual([
      2,
      expect.stringContaining('too many.'),
    ]);
    expect(await refusal('del-node', '127.0.0.1:1', live.idOf(1))).toEqual([
      3,
      expect.stringContaining('Cannot connect to 127.0.0.1:1'),
    ]);
    expect(await refusal('del-node', seed, live.idOf(3), '--yes')).toEqual([
      2,
      expect.stringContaining('No node'),
    ]);
    expect(await refusal('del-node', seed, live.idOf(1), '--drain', '--dry-run')).toEqual([0, '']);
    expect(await refusal('del-node', seed, live.idOf(1), '--drain')).toEqual([
      2,
      expect.stringContaining('Missing --yes.'),
    ]);
    // An empty master with an open slot.
    expect((await trib(['add-node', live.addresses[3] ?? '', seed])).code).toBe(0);
    await live.call(3, 'CLUSTER', 'SETSLOT', 7, 'IMPORTING', live.idOf(0));
    expect(await refusal('del-node', seed, live.idOf(3), '--yes')).toEqual([
      5,
      'Slots are still moving between 127.0.0.1:7004 and another node, and either may have keys of them.',
    ]);
  });
});

/** The tests above run on Redis 7.0. */
describeOn(allEngines, (engine) => {
  it('trib del-node drains and removes a master', needs('time'), async () => {
    live = await startCluster(4, { engine });
    const [, seed = ''] = live.addresses;
    const dataset = makeDataset(500, 20_261_121, Date.now());
    await loadDataset(live.ports[1] ?? 0, dataset);
    const removed = await trib(['del-node', seed, live.idOf(0), '--drain', '--yes']);
    expect([removed.code, removed.stderr]).toEqual([0, '']);
    await expectNothingLost(live.ports[1] ?? 0, dataset);
    expect((await live.topology(1)).nodes).toHaveLength(3);
    expect(await live.linesOf(0)).toHaveLength(1);
    await expectToStayAway(live.idOf(0), 1, 2, 3);
    // It can be added again at once, and stays.
    const added = await trib(['add-node', live.addresses[0] ?? '', seed]);
    expect([added.code, added.stderr]).toEqual([0, '']);
    await expectToStay(live.ports[0] ?? 0, 1, 2, 3);
  });
});
