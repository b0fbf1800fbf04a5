/** Clusters of bundled nodes and a newer server: shards, Pub/Sub, forgotten nodes and failovers in both directions. */
import { expect, it } from 'vitest';
import { Subscriber } from '../../../helpers/clients/subscriber.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { type ClusterMember, startJoined } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

const shardOf = (member: ClusterMember): Promise<string> => member.text('CLUSTER', 'MYSHARDID');

async function failOver(from: ClusterMember, to: ClusterMember): Promise<void> {
  await to.untilInfo('master_link_status', 'up');
  await until(async () => {
    if ((await to.infoLine('role')) === 'master') return true;
    await to.call('CLUSTER', 'FAILOVER');
    return false;
  }, 'the promotion');
  await from.untilInfo('role', 'slave');
}

describeOn(['redis-8', 'valkey-8', 'valkey-9'], (server) => {
  it('share shard ids, PUBLISH and forgotten nodes, and fail over both ways', async () => {
    const directives = ['--cluster-node-timeout', '1500', '--cluster-announce-human-nodename', 'named'];
    const mixed = await startJoined(['bundled', server, 'bundled', server, 'bundled'], ...directives);
    const [first, second, third, spare] = mixed.pick(0, 1, 3, 4);

    await third.text('CLUSTER', 'REPLICATE', await first.id());
    await until(async () => (await shardOf(third)) === (await shardOf(first)), 'the shard id on the replica');
    const seen = await Promise.all([first, second].map((member) => member.text('CLUSTER', 'MYSHARDID')));
    expect(new Set(seen).size).toBe(2);

    for (const [reader, sender] of [
      [first, second],
      [second, first],
    ] as const) {
      using subscriber = await Subscriber.open(reader.port);
      await subscriber.take(':1\r\n', 'SUBSCRIBE news');
      await sender.text('PUBLISH', 'news', `from ${sender.port}`);
      await subscriber.untilEnd(`from ${sender.port}`);
    }

    await failOver(first, third);
    await failOver(third, first);
    await second.text('CLUSTER', 'FORGET', await spare.id());
    await until(async () => {
      const views = await Promise.all([first, third].map((member) => member.text('CLUSTER', 'NODES')));
      const id = await spare.id();
      return views.every((view) => !view.includes(id));
    }, 'all nodes to forget the node');
  });
});
