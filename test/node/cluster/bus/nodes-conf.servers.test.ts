import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ConfFile } from '../../../../src/node/cluster/bus/conf-file.ts';
import { needs } from '../../../helpers/servers/engines.ts';
import { MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';

describe('nodes.conf shared with redis-server', needs('redis-server'), () => {
  it('is compatible in both directions', async () => {
    await using mixed = await MixedCluster.start(
      ['bundled', 'redis-server', 'bundled'],
      ['--cluster-node-timeout', '2000', '--cluster-announce-hostname', 'same.example'],
    );
    const [first, second, third] = mixed.pick(0, 1, 2);
    await mixed.join(0, 1);
    await first.text('CLUSTER', 'SETSLOT', 5, 'MIGRATING', await second.id());
    await second.text('CLUSTER', 'SETSLOT', 5, 'IMPORTING', await first.id());
    await third.text('CLUSTER', 'REPLICATE', await second.id());
    await first.untilLists(' slave ');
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
