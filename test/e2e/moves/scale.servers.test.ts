import { expect, it, onTestFinished } from 'vitest';
import { replicasOf, slotHolders, slotOwners } from '../../../src/cluster/model/topology.ts';
import { startTraffic } from '../../helpers/clients/traffic.ts';
import { loadNewDataset } from '../../helpers/data/dataset.ts';
import { expectNothingLost, expectUndisturbed } from '../../helpers/data/intact.ts';
import { signalled, trib } from '../../helpers/programs/run.ts';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { describeOn, runsSlowTests } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';

describeOn((['bundled', 'redis-6.2', 'redis-8.8', 'valkey-9'] as const).filter(runsSlowTests), (engine) => {
  // With copies, Redis 8.8 would use MIGRATE as Redis 6.2 does.
  const flags = engine === 'redis-8.8' ? ['--no-durable', '--yes'] : ['--yes'];

  it('scale goes from three shards to six and back beside a client, although it is killed', {
    timeout: 600_000,
  }, async () => {
    const live = await startCluster(6, { engine, replicas: 1, spares: 6, nodeTimeoutMs: 15_000 });
    onTestFinished(live.stop);
    const [port = 0] = live.ports;
    const dataset = await loadNewDataset(port, 5000, 1);
    const traffic = startTraffic(port);
    await until(() => traffic.writes > 200, 'traffic');

    for (const [flag, shards] of [
      ['--add', 6],
      ['--remove', 3],
    ] as const) {
      const before = slotOwners(await live.topology());
      const words = ['scale', live.seed, flag, live.addresses.slice(6).join(','), ...flags];
      const hasMoved = async (stdout: string): Promise<boolean> =>
        stdout.includes('>>> Move slots') &&
        slotOwners(await live.topology()).some((owner, slot) => owner?.id !== before[slot]?.id);
      expect((await signalled(words, 'SIGKILL', hasMoved)).code).toBeNull();
      // With MIGRATE, 8192 slots take two minutes on a busy machine.
      const { code, stdout, stderr } = await trib(words, { timeoutMs: 240_000 });
      expect([code, stderr], stdout.slice(-2000)).toEqual([0, '']);
      expect(stdout).toContain('Continuing the unfinished scale');

      const after = await live.topology();
      expect(slotOwners(after).filter((owner, slot) => owner?.id !== before[slot]?.id)).toHaveLength(8192);
      expect(after.nodes).toHaveLength(2 * shards);
      for (const { id, slotCount } of slotHolders(after)) {
        expect(Math.abs(slotCount - 16_384 / shards)).toBeLessThan(1);
        expect(replicasOf(after, id)).toHaveLength(1);
      }
    }
    await expectUndisturbed(traffic);
    await expectNothingLost(port, dataset);
  });
});
