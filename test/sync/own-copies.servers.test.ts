/** What a sync still knows as its copies, and when it must not follow its source although it knows them. */
import { describe, expect, it, vi } from 'vitest';
import { releaseSource } from '../../src/operations/sync/run.ts';
import { Syncer } from '../../src/sync/syncer.ts';
import { startServer, type TestNode } from '../../src/testing/index.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { clusterOn, fromCluster, infoOf, moveSlots, Scene } from './scene.ts';

simulated();

async function filled() {
  const scene = await fromCluster(['bundled', 'bundled'], { masters: 1 }, { masters: 1 });
  await scene.fill(20);
  const release = async (): Promise<void> => {
    for await (const _ of releaseSource({ source: scene.source.addresses, stateDir: scene.dir }));
  };
  return Object.assign(scene, { release });
}

const many = Array.from({ length: 4000 }, (_, index) => `element number ${index}`);

it('knows its copies under other patterns, and still finds the writes of others', async () => {
  await using scene = await filled();
  await scene.to.call('SET', 'probe', 1);
  for (const choice of [{ match: 'key:1*' }, { exclude: 'probe' }, { match: 'key:1*' }]) {
    await scene.fill(20, JSON.stringify(choice));
    await scene.sync(choice);
  }
  await scene.to.call('DEL', 'key:2');
  await expect(scene.sync()).rejects.toThrow(/delete 1 key:\n.*probe\n.*bring back 1 key.*\n.*key:2$/);
});

it('keeps keys that were cut over and then deleted on the source', async () => {
  await using scene = await filled();
  await scene.sync({ match: 'key:1', until: 'cutover' });
  await scene.release();
  await scene.from.call('DEL', 'key:1');
  await expect(scene.sync()).rejects.toThrow('cut over to this target, and 1 key');
});

it('knows its copies although a new start was killed before its first write', async () => {
  await using scene = await filled();
  await scene.sync();
  await scene.from.call('SET', 'key:1', 'newer');
  using killed = vi
    .spyOn(Syncer.prototype, 'begin')
    .mockImplementationOnce(() => expect.unreachable('killed'));
  await expect(scene.sync({ startOver: true })).rejects.toThrow('killed');
  await scene.sync({ startOver: true });
  expect([killed.mock.calls.length, String(await scene.to.call('GET', 'key:1'))]).toEqual([2, 'newer']);
});

it('goes back after a cutover, but not before one, and not over a write to the old side', async () => {
  await using scene = await filled();
  const back = { seeds: scene.source.addresses, source: scene.target.addresses };
  await scene.sync();
  await expect(scene.sync(back)).rejects.toMatchObject({
    message: expect.stringContaining('cannot show that they are its copies'),
    hint: expect.stringContaining('Check the direction'),
  });
  await scene.sync({ until: 'cutover' });
  await scene.release();
  await scene.to.call('SET', 'key:1', 'newer');
  await scene.from.call('SET', 'key:2', 'stray');
  await expect(scene.sync(back)).rejects.toThrow(/overwrite 1 key:\n.*key:2$/);
  await scene.sync({ ...back, exclude: 'key:2' });
  expect(String(await scene.from.call('GET', 'key:1'))).toBe('newer');
});

it('knows a large key after a stop, unless the other client has written to it', async () => {
  await using scene = await filled();
  await scene.follow();
  for (const elements of [many, ['a'], ['b']]) {
    for (const key of ['one', 'two']) await scene.from.call('RPUSH', key, ...elements);
    await scene.caughtUp();
  }
  await scene.to.call('RPUSH', 'two', 'own');
  await expect(scene.caughtUp()).rejects.toThrow('- two');
  await scene.from.call('RPUSH', 'one', 'c');
  await expect(scene.sync()).rejects.toThrow(/overwrite 1 key.*\n.*two$/);
});

it.each([
  ['whole', 0],
  ['in parts', 600],
])('tells an expired field from a write in a hash that it copies %s', async (_, bytes) => {
  await using scene = await filled();
  await scene.source.masters[0]?.call('CONFIG', 'SET', 'rdbcompression', 'no');
  await scene.target.masters[0]?.call('CONFIG', 'SET', 'proto-max-bulk-len', '1mb');
  await scene.follow();
  await scene.from.call('HSET', 'hash', 'brief', 1, ...many.map((text, at) => text.padEnd((at % 2) * bytes)));
  await scene.from.call('HPEXPIRE', 'hash', 1500, 'FIELDS', 1, 'brief');
  for (const endMs = Date.now() + 2500; Date.now() < endMs; await scene.caughtUp())
    await scene.from.call('HSET', 'hash', 'time', Date.now());
  await scene.to.call('HSET', 'hash', 'own', 1);
  await expect(scene.caughtUp()).rejects.toThrow('- hash');
});

it('takes a freed backlog for no restart', async () => {
  await using scene = await filled();
  const [master] = scene.source.masters as [TestNode];
  await scene.sync();
  await master.call('CONFIG', 'SET', 'repl-backlog-ttl', 1);
  await until(async () => (await infoOf(master, 'repl_backlog_active')) === '0', 'a freed backlog');
  for (let index = 0; index < 15; index++) await scene.from.call('DEL', `key:${index}`);
  expect(await scene.sync()).toMatchObject({ deleted: 15 });
  expect(scene.notes.join()).toContain('repl-backlog-ttl');
});

describe.each(['server', 'cluster'])('a %s that has restarted', (kind) => {
  async function restarted(appendonly: string, data: boolean, follows = false) {
    const config = { appendonly };
    const source =
      kind === 'server' ? await startServer({ config }) : await clusterOn('bundled', { masters: 1, config });
    const node = 'masters' in source ? (source.masters[0] as TestNode) : source;
    const scene = new Scene(source, [node], await clusterOn('bundled', { masters: 1 }));
    await scene.fill(20);
    await (follows ? scene.follow() : scene.sync());
    await node.restart({ data });
    await until(async () => (await scene.from.send('a', [['GET', 'a']])) === null, 'the source');
    return scene;
  }

  it.each([
    ['yes', true],
    ['yes', false],
    ['no', false],
  ])('with its data is followed (appendonly %s, running: %s)', async (appendonly, follows) => {
    await using scene = await restarted(appendonly, true, follows);
    await scene.from.run('SET key:1 second; DEL key:2');
    if (!follows) await scene.sync();
    expect(await scene.differences()).toEqual([]);
  });

  it.each(['yes', 'no'])(
    'empty is not followed after clients have filled it again (appendonly %s)',
    async (appendonly) => {
      await using scene = await restarted(appendonly, false);
      for (const dryRun of [true, false, false]) {
        await scene.fill(15);
        await expect(scene.sync({ dryRun })).rejects.toThrow(/has restarted.*delete 5 keys/s);
      }
      // Not even a deletion excuses what trib has seen missing.
      await scene.from.run('SET a 1; DEL a');
      await scene.to.call('SET', 'probe', 1);
      await expect(scene.sync()).rejects.toThrow(/delete 5 keys.*Another client.*probe/s);
      await scene.to.call('DEL', 'probe');
      expect(await scene.sync({ allowDataLoss: true })).toMatchObject({ deleted: 5 });
    },
  );
});

it('goes back after a cutover in phases', async () => {
  await using scene = await filled();
  for (const choice of [{ match: 'key:1*' }, { exclude: 'key:1*' }]) {
    await scene.sync({ ...choice, until: 'cutover' });
    await scene.release();
  }
  await scene.to.call('DEL', 'key:1');
  const back = { seeds: scene.source.addresses, source: scene.target.addresses };
  expect(await scene.sync(back)).toMatchObject({ deleted: 1 });
});

it.each([true, false])('migrates again after the way back (replaceTarget: %s)', async (replaceTarget) => {
  await using scene = await filled();
  await scene.sync({ until: 'cutover' });
  await scene.release();
  await scene.sync({ seeds: scene.source.addresses, source: scene.target.addresses, until: 'cutover' });
  for await (const _ of releaseSource({ source: scene.target.addresses, stateDir: scene.dir }));
  for (let index = 0; index < 15; index++) await scene.from.run(`DEL key:${index}; SET new:${index} 1`);
  expect(await scene.sync({ replaceTarget, until: 'cutover' })).toMatchObject({ deleted: 15 });
});

it('does not take a flush of the new side back to the old one', async () => {
  await using scene = await filled();
  await scene.sync({ until: 'cutover' });
  await scene.release();
  await scene.target.flush();
  await scene.to.run('SET a 1; SET b 1; SET c 1');
  const back = { seeds: scene.source.addresses, source: scene.target.addresses };
  await expect(scene.sync(back)).rejects.toThrow(/flushed.* 20 keys/);
});

it.each([
  ['migrate', 'forward'],
  ['auto', 'back'],
] as const)('does not follow a new shard that has restarted empty (%s, %s)', async (engine, way) => {
  await using scene = await fromCluster(
    ['bundled', 'bundled'],
    { masters: 1, spares: 1 },
    { masters: 1, spares: 1 },
  );
  await scene.fill(20);
  const isBack = way === 'back';
  await scene.sync(isBack ? { until: 'cutover' } : {});
  if (isBack) for await (const _ of releaseSource({ source: scene.source.addresses, stateDir: scene.dir }));
  const [cluster, client] = isBack ? [scene.target, scene.to] : [scene.source, scene.from];
  const choice = isBack ? { seeds: scene.source.addresses, source: scene.target.addresses } : {};
  const [old, added] = [cluster.masters[0], cluster.spares[0]] as [TestNode, TestNode];
  const [, busPort = ''] = /@(\d+)/.exec(String(await added.call('CLUSTER', 'NODES'))) ?? [];
  await old.call('CLUSTER', 'MEET', added.host, added.port, busPort);
  await until(async () => String(await added.call('CLUSTER', 'INFO')).includes('state:ok'), 'the new node');
  await moveSlots(old, added, 3000, engine);
  for (let index = 0; index < 20; index++) await client.call('SET', `key:${index}`, 'newer');
  await scene.sync({ ...choice, dryRun: true });
  const count = await added.call('DBSIZE');
  await added.restart({ data: false });
  await expect(scene.sync(choice)).rejects.toThrow(`delete ${count} keys`);
});

it('names the losses of all masters, and takes expired keys for none', async () => {
  await using scene = await fromCluster(['bundled', 'bundled'], { masters: 2 }, { masters: 1 });
  const restart = async (): Promise<void> => {
    for (const master of scene.source.masters) await master.restart({ data: false });
    await scene.source.ready();
  };
  for (const key of ['a', 'b']) await scene.from.call('SET', key, 1, 'PX', 3000);
  await scene.sync();
  await until(async () => (await scene.to.call('GET', 'b')) === null, 'the expiry');
  await restart();
  await scene.sync();
  for (const key of ['a', 'b']) await scene.source.masterOf(key).call('SET', key, 1);
  await scene.sync();
  await restart();
  await expect(scene.sync()).rejects.toThrow(/- b\n.*- a$|- a\n.*- b$/s);
});
