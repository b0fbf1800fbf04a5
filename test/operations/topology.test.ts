import { expect, it } from 'vitest';
import { loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { expectDone, trib } from '../helpers/programs/run.ts';
import { startAlone, startCluster, textsOf } from '../helpers/servers/clusters.ts';
import { countCopies } from '../helpers/servers/copies.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fileOf } from './topology.shared.ts';

simulated();

it('swaps the roles of bundled nodes', async () => {
  await using live = await startAlone(2, { engine: 'bundled', nodeTimeoutMs: 1000 });
  const before = await fileOf(live, 'before.yaml', 'nodes:\n  - n1\n  - { address: n2, replica-of: n1 }\n');
  const after = await fileOf(live, 'after.yaml', 'nodes:\n  - n2\n  - { address: n1, replica-of: n2 }\n');
  expect((await trib(['apply', before, '--yes', '--allow-few-masters'])).code).toBe(0);
  await expectDone('apply', after, '--yes', '--allow-few-masters');
  expect((await trib(['diff', after])).code).toBe(0);
});

it('removes the replica of a master before that becomes a replica, so that only one of them copies', async () => {
  await using live = await startCluster(4, { engine: 'bundled', replicas: 1 });
  await loadDataset(live.ports[0] ?? 0, makeDataset(100, 20_261_227, Date.now()));
  const nodes = ['n1', '{ address: n2, replica-of: n1 }', '{ address: n3, replica-of: n1 }'];
  const file = await fileOf(live, 'one-shard.yaml', `nodes: [${nodes.join(', ')}]`);
  const copies = await countCopies(live);
  const applied = await expectDone('apply', file, '--prune', '--yes', '--allow-few-masters');
  await copies.expect(1, applied);
  for (const text of await textsOf(live, 'CONFIG', 'GET', 'cluster-allow-replica-migration'))
    expect(text).toMatch(/yes$/);
  for (const text of await textsOf(live, 'CONFIG', 'GET', 'cluster-replica-no-failover'))
    expect(text).toMatch(/no$/);
});

it('shows the shares that the masters get with the slots of pruned nodes', async () => {
  await using live = await startCluster(4, { engine: 'bundled' });
  const file = await fileOf(live, 'three.yaml', 'nodes: [{ address: n1, weight: 2 }, n2, n3]');
  const shares = async (...flags: string[]) =>
    (await expectDone('apply', file, '--dry-run', ...flags)).match(/(?<=its weight requires )\d+/g);
  expect(await shares()).toEqual(['6144', '3072', '3072']);
  expect(await shares('--prune')).toEqual(['8192']);
});
