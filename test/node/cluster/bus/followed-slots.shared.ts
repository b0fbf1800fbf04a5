/** What the tests of followed-slots.*test.ts share. */
import { expect, onTestFinished } from 'vitest';
import type { TestEngine } from '../../../helpers/servers/engines.ts';
import { MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

export async function followsAsNewReplica(ofMaster: TestEngine, ofReplica: TestEngine): Promise<void> {
  const mixed = await MixedCluster.start([ofMaster, 'bundled', 'bundled', ofReplica]);
  onTestFinished(() => mixed.stop());
  await mixed.join(0, 1, 2);
  const [master, replica] = [mixed.member(0), mixed.member(3)];
  const id = await mixed.member(1).id();
  await master.text('CLUSTER', 'SETSLOT', 7, 'MIGRATING', id);
  await master.text('CLUSTER', 'SETSLOT', 6000, 'IMPORTING', id);
  await replica.text('CLUSTER', 'REPLICATE', await master.id());
  await until(async () => (await replica.infoLine('master_link_status')) === 'up', 'the link');
  expect(await replica.text('CLUSTER', 'NODES')).toContain(`[7->-${id}] [6000-<-${id}]`);
}
