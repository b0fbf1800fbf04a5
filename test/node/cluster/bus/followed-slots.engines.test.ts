/** SETSLOT reaches the replicas, so that open slots survive a failover. */

import { expect, it } from 'vitest';
import { startCluster } from '../../../../src/testing/index.ts';
import { describeOn, type TestEngine } from '../../../helpers/servers/engines.ts';
import { startJoined } from '../../../helpers/servers/mixed-cluster.ts';
import { simulated } from '../../../sim/world/vitest.ts';

async function followsAsNewReplica(ofMaster: TestEngine, ofReplica: TestEngine): Promise<void> {
  const mixed = await startJoined([ofMaster, 'bundled', 'bundled', ofReplica]);
  const [master, replica] = [mixed.member(0), mixed.member(3)];
  const id = await mixed.member(1).id();
  await master.text('CLUSTER', 'SETSLOT', 7, 'MIGRATING', id);
  await master.text('CLUSTER', 'SETSLOT', 6000, 'IMPORTING', id);
  await replica.replicate(master);
  expect(await replica.text('CLUSTER', 'NODES')).toContain(`[7->-${id}] [6000-<-${id}]`);
}

simulated();

describeOn(['bundled'], () => {
  it('a promoted replica continues with the open slots of its master', async () => {
    const mixed = await startJoined(Array(4).fill('bundled'), '--cluster-node-timeout', '1500');
    const [master, other, replica] = mixed.pick(0, 1, 3);
    await replica.replicate(master);
    const id = await other.id();
    const open = `[7->-${id}] [6000-<-${id}]`;
    await master.untilLists(' slave ');
    await master.text('CLUSTER', 'SETSLOT', 7, 'MIGRATING', id);
    await master.text('CLUSTER', 'SETSLOT', 8, 'MIGRATING', id);
    await master.text('CLUSTER', 'SETSLOT', 6000, 'IMPORTING', id);
    await master.text('CLUSTER', 'SETSLOT', 8, 'STABLE');
    expect(await replica.text('CLUSTER', 'NODES')).toContain(open);
    await replica.text('CLUSTER', 'FAILOVER');
    await replica.untilInfo('role', 'master');
    expect(await replica.text('CLUSTER', 'NODES')).toContain(open);
  });

  it('a new replica gets the open slots of its master', () => followsAsNewReplica('bundled', 'bundled'));

  it('a slot stays as it is if the replicas cannot be reached in time', async () => {
    await using own = await startCluster({ masters: 2, replicas: 1 });
    const [master, other] = own.masters;
    const replica = own.replicas.find((node) => node.report?.masterId === master?.id);
    if (!master || !other || !replica) throw new Error('not started');
    const open = ['CLUSTER', 'SETSLOT', 0, 'MIGRATING', other.id] as const;
    replica.pause();
    await expect(master.call(...open, 'TIMEOUT', 50)).rejects.toThrow('NOREPLICAS');
    expect(await master.call('CLUSTER', 'NODES')).not.toContain('->-');
    const waiting = master.call(...open, 'TIMEOUT', 0);
    replica.resume();
    expect(await waiting).toBe('OK');
    for (const node of [master, replica]) expect(await node.call('CLUSTER', 'NODES')).toContain('[0->-');
    await replica.kill();
    expect(await master.call('CLUSTER', 'SETSLOT', 0, 'STABLE')).toBe('OK');
  });
});

describeOn(['valkey-9'], (server) => {
  it('as master gives a new replica its open slots', () => followsAsNewReplica(server, 'bundled'));
  it('as new replica gets the open slots of its master', () => followsAsNewReplica('bundled', server));
});
