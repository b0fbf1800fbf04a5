import { expect, it, vi } from 'vitest';
import { Copier } from '../../src/sync/copier.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { KeySender } from '../../src/transfer/write/key-sender.ts';
import { describeOn, hasTurn, runsSlowTests } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';
import { type Engines, fromServer, handOver, moveSlots } from './scene.ts';

const jobs = Array.from({ length: 5000 }, (_, index) => `job number ${index}`);

simulated();

describeOn(['bundled', 'valkey-9', 'redis-8.8'], (engine) => {
  const engines: Engines = [engine, engine];

  if (runsSlowTests(engine))
    it('continues through failovers and reshards of an untouched target, and then finds one write', async () => {
      await using scene = await fromServer(engines, [], { masters: 2, replicas: 1 });
      const change = async (value: string): Promise<void> => {
        await scene.fill(50, value);
        for (const line of ['RPUSH list', 'SADD set', 'HSET hash field', 'ZADD zset 1', 'XADD stream * a'])
          await scene.from.call(...line.split(' '), value);
        await scene.from.call('SET', 'session', value, 'EX', 9000);
        await scene.from.call('PFADD', 'visitors', value);
      };
      await scene.from.call('RPUSH', 'list', ...jobs);
      await scene.from.call('SADD', 'set', ...jobs);
      await change('first');
      await scene.follow();
      for (const value of ['second', 'third']) {
        await change(value);
        await scene.caughtUp();
      }
      await scene.stopFollowing();
      await change('fourth');
      const [first, second] = scene.target.masters as [TestNode, TestNode];
      await moveSlots(first, second, 3000, 'migrate');
      await moveSlots(second, first, 9000, 'auto');
      await handOver(scene.target, first);
      for (const line of ['PFCOUNT visitors', 'DEL nothing', 'SETNX key:1 x'])
        await scene.to.call(...line.split(' '));
      expect(await scene.sync()).toMatchObject({ isContinued: true });
      expect(await scene.differences()).toEqual([]);

      await change('fifth');
      await scene.to.call('HSET', 'hash', 'field', 'own');
      await expect(scene.sync()).rejects.toThrow(/would overwrite 1 key:\n {4}- hash$/);
    });

  it('stops following when another client writes to a copy, but not to another key', async () => {
    await using scene = await fromServer(engines);
    const options = { match: 'key:*' };
    await scene.fill(20);
    await scene.follow(options);
    await scene.to.call('SET', 'other', 'x');
    await scene.to.call('DEL', 'key:none');
    await scene.caughtUp();
    await scene.to.call('SET', 'key:1', 'own');
    await scene.fill(20, 'second');
    await expect(scene.caughtUp()).rejects.toThrow(/Another client has written.*- key:1/s);
    await expect(scene.sync({ ...options, until: 'cutover' })).rejects.toThrow('- key:1');
    expect(String(await scene.to.call('GET', 'key:1'))).toBe('own');
    expect(await scene.from.call('INCR', 'a')).toBe(1);
  });

  const raced = [['key:0'], ['key:0', 'other']];
  it.each(raced.filter((_, turn) => hasTurn(engine, turn, ['valkey-9', 'redis-8.8'])))(
    'names a key that it has overwritten before the report of a write arrived (%#)',
    async (...keys) => {
      await using scene = await fromServer(engines, [], { masters: 1 });
      await scene.fill(1);
      await scene.follow();
      const { deliver } = KeySender.prototype;
      using _ = vi.spyOn(KeySender.prototype, 'deliver').mockImplementationOnce(async function (
        this: KeySender,
        entries,
      ) {
        for (const key of keys) await scene.to.call('SET', key, 'own');
        return deliver.call(this, entries);
      });
      await scene.fill(1, 'second');
      await expect(scene.caughtUp().then(() => scene.caughtUp())).rejects.toThrow(
        /may have overwritten.*- key:0$/s,
      );
    },
  );

  if (engine === 'bundled')
    it('notices a consumer that reads after a round has checked the target', async () => {
      await using scene = await fromServer(engines);
      await scene.from.call('XADD', 'jobs', '*', 'a', 1);
      await scene.from.send('jobs', [['XGROUP', 'CREATE', 'jobs', 'workers', 0]]);
      await scene.follow();
      using update = vi.spyOn(Copier.prototype, 'update');
      update.mockImplementationOnce(async function (this: Copier, ...args) {
        await scene.to.send('jobs', [['XREADGROUP', 'GROUP', 'workers', 'one', 'STREAMS', 'jobs', '>']]);
        return this.update(...args);
      });
      await scene.from.call('XADD', 'jobs', '*', 'a', 2);
      await expect(scene.caughtUp()).rejects.toThrow('- jobs');
    });

  it('notices a consumer on the target, which servers do not report', async () => {
    await using scene = await fromServer(engines);
    await scene.from.call('XADD', 'jobs', '*', 'a', 1);
    await scene.from.send('jobs', [['XGROUP', 'CREATE', 'jobs', 'workers', 0]]);
    await scene.follow();
    await scene.to.send('jobs', [['XREADGROUP', 'GROUP', 'workers', 'one', 'STREAMS', 'jobs', '>']]);
    await scene.from.call('XADD', 'jobs', '*', 'a', 2);
    await expect(scene.caughtUp()).rejects.toThrow('- jobs');
  });
});
