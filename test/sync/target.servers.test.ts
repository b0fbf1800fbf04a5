import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { TestNode } from '../../src/testing/index.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { type Engines, fromCluster, fromServer, moveSlots } from './scene.ts';

const bundled: Engines = ['bundled', 'bundled'];

simulated();

describe('the target of a sync', () => {
  it('keeps its keys unless the user decides', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(20);
    await scene.to.call('SET', 'own', 'x');
    await expect(scene.sync()).rejects.toThrow(/already has keys.*- own/s);
    expect(await scene.sync({ match: 'key:1*' })).toMatchObject({ written: 11 });
    await scene.from.call('FLUSHALL');
    await scene.fill(5);
    expect(await scene.sync({ match: 'key:1*' })).toMatchObject({ written: 1, deleted: 10 });
    expect(await scene.to.call('EXISTS', 'own')).toBe(1);
    expect(await scene.sync({ replaceTarget: true })).toMatchObject({ written: 5, deleted: 1 });
    expect(await scene.differences()).toEqual([]);
  });

  it('is not its source', async () => {
    await using scene = await fromServer(bundled);
    const source = scene.target.addresses.slice(2);
    await expect(scene.sync({ source, replaceTarget: true })).rejects.toThrow('The source is the target');
  });

  it('keeps what clients have written between two runs', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(20);
    await scene.sync();
    await scene.to.call('SET', 'key:1', 'newer');
    await expect(scene.sync()).rejects.toThrow('Another client has written to the target');
    expect(String(await scene.to.call('GET', 'key:1'))).toBe('newer');
    await scene.target.flush();
    expect(await scene.sync()).toMatchObject({ written: 20, isContinued: false });
  });

  it('keeps what clients have deleted and added within a pattern', async () => {
    await using scene = await fromServer(bundled);
    const options = { match: 'key:*' };
    await scene.fill(20);
    await scene.sync(options);
    await scene.to.call('DEL', 'key:1');
    await expect(scene.sync(options)).rejects.toThrow(/would bring back 1 key.*- key:1$/s);
    await scene.to.call('SET', 'key:new', 'x');
    await expect(scene.sync(options)).rejects.toThrow(/Another client.*- key:new/s);
    expect(await scene.sync({ ...options, replaceTarget: true })).toMatchObject({ deleted: 1 });
    expect(await scene.differences()).toEqual([]);
  });

  it('counts as in use if the checkpoint is damaged', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(20);
    await scene.sync();
    for (const name of readdirSync(scene.dir)) writeFileSync(join(scene.dir, name), '{"version":1');
    await expect(scene.sync()).rejects.toThrow('already has keys');
  });

  it('has one sync at a time, and can be resharded meanwhile', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(200);
    await scene.follow();
    await expect(scene.sync()).rejects.toThrow('Another trib process (sync');
    await moveSlots(...(scene.target.masters.slice(0, 2) as [TestNode, TestNode]), 2000, 'auto');
    await scene.fill(200, 'second');
    expect(await scene.differences()).toEqual([]);
  });

  it('gets exact expiries again after MIGRATE has shifted them', async () => {
    await using scene = await fromServer(bundled);
    const [first, second] = scene.target.masters as [TestNode, TestNode];
    const moveSlowly = async (to: TestNode): Promise<void> => {
      const slot = await scene.target.openSlot('b', to, { moved: [] });
      await to.call('CLIENT', 'PAUSE', 300, 'WRITE');
      await slot.finish();
    };
    await scene.from.call('SET', 'b', 'x', 'EX', 9000);
    await scene.sync();
    await moveSlowly(second);
    expect(await scene.verify()).toMatchObject({ differences: [{ name: 'b', kind: 'ttl' }] });
    expect(await scene.verify({ ttlToleranceMs: 60_000 })).toMatchObject({ differences: [] });
    expect(await scene.sync()).toMatchObject({ written: 1, isContinued: true });
    expect(await scene.differences()).toEqual([]);

    await scene.follow();
    await moveSlowly(first);
    await until(() => scene.written === 3, 'the third copy');
    expect(await scene.differences()).toEqual([]);
  });

  it('gets its keys again after a master has restarted empty', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(200);
    await scene.follow();
    await scene.target.masterOf('key:1').restart({ data: false });
    expect(await scene.differences()).toEqual([]);
  });

  it('keeps the only copy after a master of the source has restarted empty', async () => {
    await using scene = await fromCluster(bundled);
    await scene.fill(200);
    await scene.follow();
    await scene.source.masterOf('key:1').restart({ data: false });
    await expect(scene.caughtUp()).rejects.toThrow('seems to have lost data');
    await expect(scene.sync()).rejects.toThrow('seems to have lost data');
    expect(await scene.to.call('EXISTS', 'key:1')).toBe(1);
    await scene.sync({ allowDataLoss: true });
    expect(await scene.to.call('EXISTS', 'key:1')).toBe(0);
  });

  it('gets the keys of half-moved slots, also into such a slot', async () => {
    await using scene = await fromCluster(bundled);
    await scene.from.call('MSET', '{a}1', 'x', '{a}2', 'y');
    const open = (side: 'source' | 'target', moved: string[]) =>
      scene[side].openSlot('a', scene[side].masterOf('b'), { moved });
    const held = [await open('source', ['{a}1']), await open('target', [])];
    expect(await scene.sync()).toMatchObject({ written: 2 });
    expect(await scene.verify()).toMatchObject({ keys: 2, differences: [] });
    for (const slot of held) await slot.finish();
    expect(await scene.differences()).toEqual([]);
  });

  it('must have the databases of the source', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(2);
    await scene.from.call('MOVE', 'key:0', 3);
    await expect(scene.sync()).rejects.toThrow('keys in database 3');
    await expect(scene.sync({ match: 'key:0' })).rejects.toThrow('- key:0 (database 3)');
    expect(await scene.sync({ onlyDb0: true })).toMatchObject({ written: 1 });
  });
});
