import { describe, expect, it } from 'vitest';
import { needs } from '../../../helpers/servers/engines.ts';
import { MixedCluster, slotsText } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

describe('failures of nodes among redis-servers', needs('redis-server'), () => {
  it('the bundled node votes for a redis-server replica and accepts its promotion', async () => {
    await using mixed = await MixedCluster.start(
      ['bundled', 'bundled', 'redis-server', 'redis-server', 'redis-server'],
      ['--cluster-node-timeout', '1000', '--repl-ping-replica-period', '1'],
    );
    const [first, second, third, successor, otherSuccessor] = mixed.pick(0, 1, 2, 3, 4);
    await mixed.join(0, 1, 2);
    await successor.text('CLUSTER', 'REPLICATE', await third.id());
    await otherSuccessor.text('CLUSTER', 'REPLICATE', await second.id());
    await until(async () => {
      const slots = await slotsText(first);
      return slots.includes(String(successor.port)) && slots.includes(String(otherSuccessor.port));
    }, 'both replicas in CLUSTER SLOTS');
    for (const [dead, replica] of [
      [third, successor],
      [second, otherSuccessor],
    ] as const) {
      await dead.stop();
      await first.untilLists(new RegExp(`:${replica.port}@\\S+ master .* connected \\d`));
      await mixed.untilAgreed([first, replica]);
      await dead.start();
      // The replaced master comes back as a replica, whichever server it is.
      await first.untilLists(new RegExp(`:${dead.port}@\\S+ slave `));
      await mixed.untilAgreed();
    }
    expect(first.log.filter((line) => line.includes('Failover auth granted')).length).toBe(2);
    expect(await second.text('CLUSTER', 'NODES')).toMatch(/myself,slave/);
  });

  it('the bundled node and redis-server detect failure and recovery of each other', async () => {
    await using mixed = await MixedCluster.start(
      ['bundled', 'redis-server', 'bundled', 'redis-server'],
      ['--cluster-node-timeout', '1000'],
    );
    const [ours, theirs, oursToo] = [mixed.member(0), mixed.member(1), mixed.member(2)];
    await mixed.join(0, 1, 2, 3);
    for (const dead of [theirs, oursToo]) {
      const id = await dead.id();
      const others = mixed.members.filter((member) => member !== dead);
      await dead.stop();
      await until(async () => {
        const texts = await Promise.all(others.map((member) => member.text('CLUSTER', 'NODES')));
        const states = await Promise.all(others.map((member) => member.info('cluster_state')));
        const seen = new RegExp(`${id} \\S+ master,fail `);
        return texts.every((text) => seen.test(text)) && states.every((state) => state === 'fail');
      }, 'FAIL everywhere');
      const refusal = await ours.call('SET', 'b', '1');
      expect(String(refusal)).toContain('CLUSTERDOWN The cluster is down');
      await dead.start();
      await mixed.untilAgreed();
    }
  });
});
