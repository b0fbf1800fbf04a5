/** SHUTDOWN FAILOVER: a replica takes over from a master that stops, long before the node timeout. */
import { expect, it, onTestFinished } from 'vitest';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';
import {
  type ClusterEngine,
  type ClusterMember,
  MixedCluster,
} from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

/** Starts three masters, and a replica of the first one. */
async function start(master: ClusterEngine, replica: ClusterEngine): Promise<readonly ClusterMember[]> {
  const mixed = await MixedCluster.start(
    [master, 'bundled', 'bundled', replica],
    ['--cluster-node-timeout', '60000'],
  );
  onTestFinished(() => mixed.stop());
  await mixed.join(0, 1, 2);
  await mixed.member(3).text('CLUSTER', 'REPLICATE', await mixed.member(0).id());
  await until(async () => (await mixed.member(3).infoLine('master_link_status')) === 'up', 'the link');
  await until(async () => (await mixed.member(0).infoLine('slave0')).includes('state=online'), 'the replica');
  return mixed.members;
}

async function expectHandover(master: ClusterEngine, replica: ClusterEngine): Promise<void> {
  const key = `{${slotTags()[0]}}key`;
  const [old, , , successor] = await start(master, replica);
  if (old === undefined || successor === undefined) throw new Error('not started');
  await until(async () => String(await old.call('SET', key, 'value')) === 'OK', 'the slot to be served');
  // The connection closes without a reply.
  await old.call('SHUTDOWN', 'NOSAVE', 'FAILOVER').catch(() => undefined);
  await until(async () => (await successor.infoLine('role')) === 'master', 'the promotion');
  expect(String(await successor.call('GET', key))).toBe('value');
}

describeOn(['bundled'], () => {
  it('from a bundled node to a bundled node', () => expectHandover('bundled-process', 'bundled'));

  it('SHUTDOWN SAFE stops no master with slots', async () => {
    const [master] = await start('bundled', 'bundled');
    expect(String(await master?.call('SHUTDOWN', 'SAFE'))).toContain('Errors trying to SHUTDOWN');
    expect(String(await master?.call('PING'))).toBe('PONG');
  });
});

describeOn(['valkey-9'], (server) => {
  it('from a bundled node', () => expectHandover('bundled-process', server));
  it('to a bundled node', () => expectHandover(server, 'bundled'));
});
