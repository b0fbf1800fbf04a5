/** Valkey refuses SETSLOT until its replicas acknowledge it, and keeps the connection of a silent one for a minute. */
import { expect, it } from 'vitest';
import type { TestNode } from '../../src/testing/index.ts';
import { expectDone } from '../helpers/programs/run.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { clusterOn } from '../sync/scene.ts';

describeOn(['valkey-8'], (engine) => {
  it('A replica that the cluster has marked as failed does not stop a move', async () => {
    await using cluster = await clusterOn(engine, {
      masters: 3,
      replicas: 1,
      config: { 'cluster-node-timeout': '1500' },
    });
    const [source, target] = cluster.masters as [TestNode, TestNode];
    const replica = cluster.replicasOf(target)[0] as TestNode;
    replica.pause();
    await until(async () => /slave,fail /.test(String(await target.call('CLUSTER', 'NODES'))), 'the mark');
    await expectDone('reshard', source.address, '--range', '0-3', '--to', target.address, '--yes');
    expect(String(await target.call('INFO', 'commandstats'))).toContain('cmdstat_client|kill');
    replica.resume();
  });
});
