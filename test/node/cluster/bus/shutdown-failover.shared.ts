/** What the tests of shutdown-failover.*test.ts share. */
import { afterEach, expect } from 'vitest';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import {
  type ClusterEngine,
  type ClusterMember,
  MixedCluster,
} from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

let cluster: MixedCluster | undefined;

/** Starts three masters, and a replica of the first one. */
export async function start(
  master: ClusterEngine,
  replica: ClusterEngine,
): Promise<readonly ClusterMember[]> {
  const mixed = await MixedCluster.start(
    [master, 'bundled', 'bundled', replica],
    ['--cluster-node-timeout', '60000'],
  );
  cluster = mixed;
  await mixed.join(0, 1, 2);
  await mixed.member(3).text('CLUSTER', 'REPLICATE', await mixed.member(0).id());
  await until(async () => (await mixed.member(3).infoLine('master_link_status')) === 'up', 'the link');
  await until(async () => (await mixed.member(0).infoLine('slave0')).includes('state=online'), 'the replica');
  return mixed.members;
}

export async function expectHandover(master: ClusterEngine, replica: ClusterEngine): Promise<void> {
  const key = `{${slotTags()[0]}}key`;
  const [old, , , successor] = await start(master, replica);
  if (old === undefined || successor === undefined) throw new Error('not started');
  await until(async () => String(await old.call('SET', key, 'value')) === 'OK', 'the slot to be served');
  // The connection closes without a reply.
  await old.call('SHUTDOWN', 'NOSAVE', 'FAILOVER').catch(() => undefined);
  await until(async () => (await successor.infoLine('role')) === 'master', 'the promotion');
  expect(String(await successor.call('GET', key))).toBe('value');
}

export function useSetUp(): void {
  afterEach(async () => {
    await cluster?.stop();
    cluster = undefined;
  });
}
