import { describe, expect, it, onTestFinished } from 'vitest';
import { parseNodes } from '../../../src/protocol/text/nodes.ts';
import { startCluster, type TestNode } from '../../../src/testing/index.ts';
import { lostOf, startWriters } from '../../helpers/clients/confirmed-writes.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { MixedCluster } from '../../helpers/servers/mixed-cluster.ts';
import { until } from '../../helpers/servers/servers.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { currentWorld, type World } from '../../sim/world/world.ts';

const NODE_TIMEOUT_MS = 1500;
const FAILOVER_LIMIT_MS = 2 * NODE_TIMEOUT_MS + 2000;

/** Three masters with one replica each, all bundled nodes with an append-only file. */
async function startSix(): Promise<{ mixed: MixedCluster; seat: string }> {
  const directives = ['--cluster-node-timeout', String(NODE_TIMEOUT_MS), '--appendonly', 'yes'];
  // The default, everysec, holds writes back during an fsync, and kill -9 would lose them.
  directives.push('--appendfsync', 'always');
  const mixed = await MixedCluster.start(Array(6).fill('bundled-process'), directives);
  onTestFinished(() => mixed.stop());
  const addresses = mixed.members.map(({ port }) => `127.0.0.1:${port}`);
  const [seat = ''] = addresses;
  await expectDone('create', ...addresses, '--replicas', '1', '--yes');
  await untilWell(seat);
  return { mixed, seat };
}

async function untilWell(seat: string): Promise<void> {
  await expectDone('wait', seat, '--for', 'ok,converged,replicas');
}

const portsOf = ({ members }: MixedCluster): number[] => members.map(({ port }) => port);
/** Hash tags that cover the slot range. */
const someTags = slotTags().filter((_, slot) => slot % 100 === 0);

describe('Killed masters', () => {
  simulated();

  it('are replaced in time and lose no write that a replica confirmed, twice in each shard', async () => {
    // Clients write without rest, so their cost grows with the speed of the network.
    (currentWorld() as World).network.quality = { latencyMs: 2, late: 0, split: 0 };
    await using six = await startCluster({
      replicas: 1,
      config: { 'cluster-node-timeout': `${NODE_TIMEOUT_MS}` },
    });
    const ports = six.nodes.map(({ port }) => port);
    const writers = startWriters(ports, someTags, 4);
    for (let round = 0; round < 6; round++) {
      const before = writers.confirmed;
      await until(() => writers.confirmed > before + 200, 'confirmed writes');
      const victim = six.masterOf(`{${someTags[(round % 3) * 80]}}`);
      const killedMs = performance.now();
      await victim.kill();
      const isOver = async (node: TestNode) =>
        String(await node.call('CLUSTER', 'INFO')).includes('cluster_state:ok') &&
        parseNodes(String(await node.call('CLUSTER', 'NODES'))).every(
          ({ port, slots }) => port !== victim.port || slots.length === 0,
        );
      await until(() => isOver(six.masters[0] as TestNode), 'the takeover');
      expect(performance.now() - killedMs).toBeLessThan(FAILOVER_LIMIT_MS);
      await victim.restart();
      await until(() => victim.role === 'replica', 'the former master as a replica');
      await untilWell(victim.address);
    }
    const acknowledged = await writers.stop();
    expect(acknowledged.size).toBeGreaterThan(1200);
    expect(await lostOf(ports, acknowledged)).toEqual([]);
  });
});

describe('Processes of bundled nodes', () => {
  it('return to a healthy cluster with all data after all six were killed and restarted', async () => {
    const { mixed, seat } = await startSix();
    const writers = startWriters(portsOf(mixed), someTags, 4);
    await until(() => writers.confirmed > 1000, 'confirmed writes');
    await Promise.all(mixed.members.map((member) => member.stop()));
    await Promise.all(mixed.members.map((member) => member.start()));
    await untilWell(seat);
    const before = writers.confirmed;
    await until(() => writers.confirmed > before + 200, 'clients to go on');
    const acknowledged = await writers.stop();
    expect(await lostOf(portsOf(mixed), acknowledged)).toEqual([]);
    await expectDone('check', seat);
  });
});
