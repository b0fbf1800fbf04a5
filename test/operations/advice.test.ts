import { expect, it } from 'vitest';
import { startSentinel } from '../../src/testing/index.ts';
import { trib } from '../helpers/programs/run.ts';
import { startCluster } from '../helpers/servers/clusters.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

it.each([
  ['a right', ['>secret', '+ping'], 'grant the user for replication'],
  ['its password', ['>other', '+@all'], 'Correct them'],
])('does not advise setting primaryauth if the replication user lacks %s', async (_, rules, remedy) => {
  await using live = await startCluster(3, { engine: 'bundled' });
  await live.call(1, 'ACL', 'SETUSER', 'copier', 'on', ...rules);
  await live.call(0, 'CONFIG', 'SET', 'masteruser', 'copier', 'masterauth', 'secret');
  const line = `reshard ${live.seed} --from ${live.seed} --to ${live.addresses[1]} --slots 1 --engine atomic --yes`;
  expect((await trib(line.split(' '))).stderr).toContain(remedy);
});

it('does not send a backup to a Sentinel, which it would refuse', async () => {
  await using group = await startSentinel({ replicas: 1 });
  const { stderr } = await trib(['backup', group.master.address, 'never-made']);
  expect(stderr).toContain('trib saves only clusters');
});

it('does not offer --force for a replica that has no copy', async () => {
  await using live = await startCluster(3, { engine: 'bundled', spares: 1 });
  const replica = `${live.addresses[3]}`;
  await live.call(3, 'CONFIG', 'SET', 'masteruser', 'unknown', 'masterauth', 'wrong');
  await trib(['add-node', replica, live.seed, '--replica']);
  expect((await trib(['failover', live.seed, replica, '--yes'])).stderr).toContain('It has no copy yet.');
  expect((await trib(['check', live.seed])).stdout).toContain(
    `[WARNING] Replica ${replica} is not connected`,
  );
});
