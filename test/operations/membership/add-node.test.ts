import { describe, expect, it } from 'vitest';
import { nodeById } from '../../../src/cluster/topology.ts';
import { trib } from '../../helpers/programs/run.ts';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

describe('trib add-node with bundled nodes', () => {
  it('adds masters and replicas to a cluster of bundled nodes', async () => {
    const live = await startCluster(3, { spares: 2, engine: 'bundled' });
    try {
      const [seed = '', , , master = '', replica = ''] = live.addresses;
      const added = await trib(['add-node', master, seed]);
      expect([added.code, added.stderr]).toEqual([0, '']);
      expect(added.stdout).toContain('[OK] New node added correctly.');
      const followed = await trib(['add-node', replica, seed, '--replica', '--events']);
      expect([followed.code, followed.stderr]).toEqual([0, '']);
      const topology = await live.topology(1);
      expect(topology.nodes).toHaveLength(5);
      expect(nodeById(topology, live.idOf(4))?.masterId).toBe(live.idOf(0));
    } finally {
      await live.stop();
    }
  });
});
