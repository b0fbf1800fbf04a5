import { describe, expect, it } from 'vitest';
import { freePorts } from '../../../../src/core/ports.ts';
import { systemRandom } from '../../../../src/core/random.ts';
import { expectOutput, redisCli } from '../../../helpers/programs/run.ts';
import { needs } from '../../../helpers/servers/engines.ts';
import { MixedCluster, slotsText } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

const soonTimeout = ['--cluster-node-timeout', '2000'];

describe('the cluster bus with redis-server', needs('redis-server'), () => {
  it('forms a cluster that passes redis-cli --cluster check', async () => {
    await using mixed = await MixedCluster.start(
      ['bundled', 'redis-server', 'bundled', 'redis-server'],
      soonTimeout,
    );
    const [ours, theirs, oursToo, theirsToo] = mixed.pick(0, 1, 2, 3);
    await mixed.shareSlots(0, 1, 2);
    await ours.meet(theirs);
    await theirs.meet(oursToo);
    await theirsToo.meet(ours);
    await mixed.untilJoined();
    await mixed.untilAgreed();
    await until(async () => {
      const epochs = await Promise.all(mixed.members.map((member) => member.info('cluster_my_epoch')));
      return new Set(epochs).size === epochs.length;
    }, 'distinct epochs');
    const check = await redisCli(['--cluster', 'check', `127.0.0.1:${ours.port}`]);
    expect(check.stdout).toContain('[OK] All nodes agree about slots configuration.');
    expectOutput(check, 0, '[OK] All 16384 slots covered.');
  });

  it('moves slots to and from redis-server', async () => {
    await using mixed = await MixedCluster.start(['bundled', 'redis-server', 'redis-server'], soonTimeout);
    const [ours, theirs] = [mixed.member(0), mixed.member(1)];
    await mixed.join(0, 1);
    for (const [source, target, slot] of [
      [ours, theirs, 0],
      [theirs, ours, 16383],
      [ours, theirs, 1],
    ] as const) {
      const [sourceId, targetId] = [await source.id(), await target.id()];
      // Wait for the source's epoch: a late claim with a newer epoch than the target's would take the slot back.
      const epoch = await source.info('cluster_my_epoch');
      await target.untilLists(new RegExp(`${sourceId} .* ${epoch} connected`));
      await target.text('CLUSTER', 'SETSLOT', slot, 'IMPORTING', sourceId);
      await source.text('CLUSTER', 'SETSLOT', slot, 'MIGRATING', targetId);
      await target.text('CLUSTER', 'SETSLOT', slot, 'NODE', targetId);
      await source.text('CLUSTER', 'SETSLOT', slot, 'NODE', targetId);
      await mixed.untilAgreed();
    }
    const slots = await slotsText(mixed.member(2));
    expect(slots).toContain(`[0,1,["127.0.0.1",${theirs.port}`);
    expect(slots).toContain(`[16383,16383,["127.0.0.1",${ours.port}`);
    expect(await ours.info('cluster_state')).toBe('ok');
  });

  it('replicates in both directions', async () => {
    // Replicas are listed once their offset is not 0, that is, after the master's first PING.
    await using mixed = await MixedCluster.start(
      ['bundled', 'redis-server', 'bundled', 'redis-server'],
      [...soonTimeout, '--repl-ping-replica-period', '1'],
    );
    const [ours, theirs, ourReplica, theirReplica] = mixed.pick(0, 1, 2, 3);
    await mixed.join(0, 1);
    await ourReplica.text('CLUSTER', 'REPLICATE', await theirs.id());
    await theirReplica.text('CLUSTER', 'REPLICATE', await ours.id());
    await until(async () => {
      const slots = await slotsText(ours);
      return slots.includes(String(ourReplica.port)) && slots.includes(String(theirReplica.port));
    }, 'both replicas in CLUSTER SLOTS');
    await mixed.untilAgreed();
    await ours.text('SET', 'b', 'to redis-server');
    await theirs.text('SET', 'a', 'from redis-server');
    await ourReplica.text('READONLY');
    await theirReplica.text('READONLY');
    await until(async () => String(await ourReplica.call('GET', 'a')) === 'from redis-server', 'a');
    await until(async () => String(await theirReplica.call('GET', 'b')) === 'to redis-server', 'b');
    const refusal = await ourReplica.call('SET', 'a', 'x');
    expect(String(refusal)).toContain(`MOVED 15495 127.0.0.1:${theirs.port}`);
    // Either engine redirects a script without the no-writes flag to the master.
    const script = (flags: string): string => `#!lua${flags}\nreturn redis.call('GET', KEYS[1])`;
    for (const [replica, key] of [
      [ourReplica, 'a'],
      [theirReplica, 'b'],
    ] as const) {
      expect(String(await replica.call('EVAL', script(''), 1, key))).toContain('MOVED');
      expect(String(await replica.call('EVAL', script(' flags=no-writes'), 1, key))).toContain(
        'redis-server',
      );
    }
  });

  it('exchanges hostnames', async () => {
    await using mixed = await MixedCluster.start(['bundled', 'redis-server', 'bundled'], (index) => [
      ...soonTimeout,
      ...(index < 2 ? ['--cluster-announce-hostname', `host-${index}.example`] : []),
    ]);
    await mixed.join(0, 1, 2);
    await until(async () => {
      const texts = await Promise.all(mixed.members.map((member) => member.text('CLUSTER', 'NODES')));
      return texts.every((text) => text.includes(',host-0.example ') && text.includes(',host-1.example '));
    }, 'hostnames everywhere');
    await mixed.member(1).text('CONFIG', 'SET', 'cluster-announce-hostname', '');
    await mixed.member(0).text('CONFIG', 'SET', 'cluster-announce-hostname', 'other.example');
    await until(async () => {
      const texts = await Promise.all(mixed.members.map((member) => member.text('CLUSTER', 'NODES')));
      return texts.every((text) => text.includes(',other.example ') && !text.includes('host-'));
    }, 'changed hostnames everywhere');
  });

  it('supports cluster-announce-port and cluster-port', async () => {
    const [announced = 0, bus = 0] = await freePorts(2, systemRandom);
    await using mixed = await MixedCluster.start(['bundled', 'redis-server'], (index) =>
      index === 0 ? ['--cluster-announce-port', String(announced), '--cluster-port', String(bus)] : [],
    );
    const [ours, theirs] = [mixed.member(0), mixed.member(1)];
    await theirs.text('CLUSTER', 'MEET', '127.0.0.1', announced, bus);
    await mixed.untilJoined();
    expect(await theirs.text('CLUSTER', 'NODES')).toContain(`127.0.0.1:${announced}@${bus} master`);
    await ours.text('CONFIG', 'SET', 'cluster-announce-port', String(announced + 1));
    await theirs.untilLists(`127.0.0.1:${announced + 1}@${bus} master`);
  });
});
