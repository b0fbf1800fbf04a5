import { expect, it } from 'vitest';
import { startSentinel } from '../../src/testing/index.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { clusterOn, fromServer, release, Scene } from './scene.ts';

it('follows a master under Sentinels through a failover', async () => {
  const group = await startSentinel();
  await using scene = new Scene(group, [group.master, ...group.replicas], await clusterOn('bundled'));
  await scene.fill(20);
  await group.ready();
  await scene.follow({ source: group.addresses });
  await group.master.kill();
  await group.ready();
  await group.master.call('DEL', 'key:1');
  expect(await scene.differences()).toEqual([]);
  await scene.stopFollowing();
  expect(await scene.sync({ source: group.addresses, until: 'cutover' })).toMatchObject({
    isContinued: true,
  });
  await expect(group.master.call('DEL', 'key:2')).rejects.toThrow('NOREPLICAS');
});

it('stops scripts on Redis 6.2, which ignore min-replicas-to-write', needs('redis-6.2'), async () => {
  await using scene = await fromServer(['redis-6.2', 'bundled']);
  await scene.sync({ until: 'cutover' });
  await expect(scene.from.call('SET', 'a', 1)).rejects.toThrow('NOREPLICAS');
  using connection = await RawConnection.open(scene.source.port);
  const script = connection.call('EVAL', "return redis.call('INCR', 'a')", 0);
  await until(async () => (await scene.source.info('blocked_clients')) === '1', 'the script to wait');
  await release(scene.source);
  expect(await script).toBe(1);
});
