import { expect, it } from 'vitest';
import { loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { trib } from '../helpers/programs/run.ts';
import { startAlone, startCluster, textsOf } from '../helpers/servers/clusters.ts';
import { countCopies } from '../helpers/servers/copies.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fileOf } from './topology.shared.ts';

simulated();

it('swaps the roles of bundled nodes', async () => {
  const live = await startAlone(2, { engine: 'bundled', nodeTimeoutMs: 1000 });
  try {
    const before = await fileOf(live, 'before.yaml', 'nodes:\n  - n1\n  - { address: n2, replica-of: n1 }\n');
    const after = await fileOf(live, 'after.yaml', 'nodes:\n  - n2\n  - { address: n1, replica-of: n2 }\n');
    expect((await trib(['apply', before, '--yes', '--allow-few-masters'])).code).toBe(0);
    const swapped = await trib(['apply', after, '--yes', '--allow-few-masters']);
    expect([swapped.code, swapped.stderr]).toEqual([0, '']);
    expect((await trib(['diff', after])).code).toBe(0);
  } finally {
    await live.stop();
  }
});

it('removes the replica of a master before that becomes a replica, so that only one of them copies', async () => {
  const live = await startCluster(4, { engine: 'bundled', replicas: 1 });
  try {
    await loadDataset(live.ports[0] ?? 0, makeDataset(100, 20_261_227, Date.now()));
    const nodes = ['n1', '{ address: n2, replica-of: n1 }', '{ address: n3, replica-of: n1 }'];
    const file = await fileOf(live, 'one-shard.yaml', `nodes: [${nodes.join(', ')}]`);
    const copies = await countCopies(live);
    const applied = await trib(['apply', file, '--prune', '--yes', '--allow-few-masters']);
    expect([applied.code, applied.stderr]).toEqual([0, '']);
    await copies.expect(1, applied.stdout);
    for (const text of await textsOf(live, 'CONFIG', 'GET', 'cluster-allow-replica-migration'))
      expect(text).toMatch(/yes$/);
    for (const text of await textsOf(live, 'CONFIG', 'GET', 'cluster-replica-no-failover'))
      expect(text).toMatch(/no$/);
  } finally {
    await live.stop();
  }
});
