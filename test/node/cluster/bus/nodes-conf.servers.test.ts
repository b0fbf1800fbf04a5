import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ConfFile } from '../../../../src/node/cluster/bus/conf-file.ts';
import { needs } from '../../../helpers/servers/engines.ts';
import { type ClusterMember, MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

describe('nodes.conf shared with redis-server', needs('redis-server'), () => {
  it('is compatible in both directions', async () => {
    await using mixed = await MixedCluster.start(
      ['bundled', 'redis-server', 'bundled'],
      ['--cluster-node-timeout', '2000', '--cluster-announce-hostname', 'same.example'],
    );
    const [first, second, third] = mixed.members as [ClusterMember, ClusterMember, ClusterMember];
    await mixed.shareSlots(0, 1);
    await first.meet(second);
    await first.meet(third);
    await mixed.untilJoined();
    await mixed.untilAgreed();
    await first.text('CLUSTER', 'SETSLOT', 5, 'MIGRATING', await second.id());
    await second.text('CLUSTER', 'SETSLOT', 5, 'IMPORTING', await first.id());
    await third.text('CLUSTER', 'REPLICATE', await second.id());
    await until(async () => (await first.text('CLUSTER', 'NODES')).includes(' slave '), 'the replica known');
    const ids = await Promise.all(mixed.members.map((member) => member.id()));
    for (const member of mixed.members) {
      await member.text('CLUSTER', 'SAVECONFIG');
      await member.stop();
      member.engine = member.engine === 'bundled' ? 'redis-server' : 'bundled';
    }
    for (const member of mixed.members) await member.start();
    expect(await Promise.all(mixed.members.map((member) => member.id()))).toEqual(ids);
    await mixed.untilJoined();
    await mixed.untilAgreed();
    expect(await first.text('CLUSTER', 'NODES')).toContain(`[5->-${ids[1]}]`);
    expect(await second.text('CLUSTER', 'NODES')).toContain(`[5-<-${ids[0]}]`);
    expect(await first.text('CLUSTER', 'NODES')).toMatch(
      new RegExp(`${ids[2]} \\S+,same\\.example slave ${ids[1]} `),
    );
  });

  it('is rejected while redis-server uses it', async () => {
    await using mixed = await MixedCluster.start(['redis-server']);
    const path = join(mixed.member(0).dir, 'nodes.conf');
    expect(() => new ConfFile(path, 'one')).toThrow(/already used by a different Redis Cluster node/);
  });
});
