/** A MIGRATE times out while its target fails, so the source keeps the keys, and clients delete some of them there. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { expectDone } from '../../helpers/programs/run.ts';
import type { Server } from '../servers/server.ts';
import type { SimSocket } from '../world/socket.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

const world = (): World => currentWorld() as World;

interface Way {
  /** Only the reply of the target is lost. */
  readonly hasArrived?: boolean;
  readonly killsTrib?: 'at once' | 'after the timeout';
  readonly deletes?: number;
  /** Clients give the other keys of the batch an expiry. */
  readonly expires?: boolean;
}

/** Slot 0 moves in two batches, and the second breaks off. */
async function breakBatch(
  flags: string[],
  { hasArrived = false, killsTrib, deletes = 1, expires }: Way = {},
) {
  const scene = await start({ range: '0' });
  const { cluster, source, target, move } = scene;
  const successor = cluster.replicasOf(target)[0] as Server;
  let link: SimSocket | undefined;
  const unwatch = world().network.watch((to, packet) => {
    if (to.localPort === target.port && packet.includes('RESTORE-ASKING')) link ??= to;
  });
  onTestFinished(unwatch);
  let deleted: string[] = [];
  const moved = await move(flags, 2, async (trib) => {
    if (killsTrib === 'at once') trib.kill('SIGKILL');
    if (hasArrived) {
      link?.holdUntil(Number.POSITIVE_INFINITY);
      await world().sleep(200);
    }
    target.cutPower();
    await world().sleep(3500);
    deleted = (await source.call('CLUSTER', 'GETKEYSINSLOT', 0, deletes)) as string[];
    for (const key of deleted) expect(await source.call('DEL', key)).toBe(1);
    for (const key of expires ? ((await source.call('CLUSTER', 'GETKEYSINSLOT', 0, 10)) as string[]) : [])
      await source.call('EXPIRE', key, 1000);
    if (killsTrib === 'after the timeout') trib.kill('SIGKILL');
  });
  if (killsTrib !== undefined) await world().sleep(3 * cluster.nodeTimeoutMs);
  return { ...scene, ...moved, successor, deleted };
}

describe('A key that has never reached the target', () => {
  it.each([[[]], [['--durable']]])('stays deleted, without an alarm, with the flags %j', async (flags) => {
    const { code, text, successor } = await breakBatch(flags);
    expect([code, await successor.call('DBSIZE')]).toEqual([0, 19]);
    expect(text).not.toMatch(/Put back|be back|is back|cannot tell/);
  });

  it('is not put back by resume', async () => {
    const { run, successor } = await breakBatch(['--durable'], { killsTrib: 'after the timeout' });
    expect([(await run('resume', '--yes')).code, await successor.call('DBSIZE')]).toEqual([0, 19]);
  });

  it.each([
    [3, ['resume']],
    [10, ['resume']],
    [3, ['fix', 'resume']],
  ])(
    'stays deleted if trib has died before the reply, clients delete %i, and %j follows',
    async (deletes, commands) => {
      const { run, successor } = await breakBatch(['--durable'], { killsTrib: 'at once', deletes });
      const exits = [];
      for (const command of commands) exits.push(await run(command, '--yes'));
      expect([exits[0], await successor.call('DBSIZE')]).toEqual([
        { code: 1, text: expect.stringContaining(`${deletes} absent keys were not put back`) },
        20 - deletes,
      ]);
    },
  );
});

it('Lost keys of a MIGRATE without a reply are left in a file beside writes, with their expiry', async () => {
  const { barReplica, cluster, source, target, move, run } = await start({ range: '0' });
  const keys = (await source.call('CLUSTER', 'GETKEYSINSLOT', 0, 20)) as string[];
  await source.send(keys.map((key) => ['EXPIRE', key, 1000]));
  await barReplica();
  await move(['--durable'], 2, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(100);
  await source.call('DEL', keyOf(1, 1));
  await target.crash().then(() => target.boot());
  await cluster.untilQuiet();
  const { code, text } = await run('resume', '--yes');
  expect([code, await target.call('DBSIZE')], text).toEqual([1, 10]);
  const [, file = ''] = /trib restore "?(\S+\.rdb)/.exec(text) ?? [];
  await expectDone('restore', file, target.address, '--yes');
  const times = await target.send(keys.map((key) => ['TTL', key]));
  expect(times.filter((time) => Number(time) < 900 || Number(time) > 1000)).toEqual([]);
});

describe('A key that the successor of the target has too', () => {
  const repairs = ['resume', 'fix', 'fix --roll-back'];
  const naming = (keys: readonly string[]) =>
    new RegExp(
      `${keys.length} keys? on both masters. If a client has deleted such a key, it can be back:.*${keys[0]?.replace('{', '\\{')}`,
      's',
    );

  it.each([1, 10])('is named by the move, if clients delete %i', async (deletes) => {
    const { text, deleted } = await breakBatch([], { hasArrived: true, deletes });
    expect(text).toMatch(naming(deleted));
  });

  it.each(repairs)('is named by %s', async (line) => {
    const [command = '', ...flags] = line.split(' ');
    const { run, deleted } = await breakBatch([], { hasArrived: true, killsTrib: 'after the timeout' });
    expect((await run(command, ...flags, '--yes')).text).toMatch(naming(deleted));
  });

  it.each(repairs)('has its slot named by %s, if trib has died before the reply', async (line) => {
    const [command = '', ...flags] = line.split(' ');
    const { run } = await breakBatch(['--no-durable'], { hasArrived: true, killsTrib: 'at once' });
    expect((await run(command, ...flags, '--yes')).text).toContain('Both masters had some keys of slot 0');
  });

  it.each(repairs)('has its slot named by %s also if clients then delete the whole batch', async (line) => {
    const [command = '', ...flags] = line.split(' ');
    const { run } = await breakBatch(['--no-durable'], {
      hasArrived: true,
      killsTrib: 'at once',
      deletes: 10,
    });
    expect((await run(command, ...flags, '--yes')).text).toMatch(
      /no reply to a MIGRATE of slot 0.*can be back/,
    );
  });

  it('has its slot named without a journal, if all other keys have two values', async () => {
    const { run, source } = await breakBatch([], { hasArrived: true, killsTrib: 'at once' });
    const keys = (await source.call('CLUSTER', 'GETKEYSINSLOT', 0, 10)) as string[];
    await source.send(keys.map((key) => ['SET', key, 'new']));
    await run('resume', '--forget');
    expect((await run('fix', '--search-multiple-owners', '--yes')).text).toContain(
      'Both masters had some keys of slot 0',
    );
  });

  it('is no conflict for the run that has sent it, if the source has served it ever since', async () => {
    const { code, text, successor } = await breakBatch([], { hasArrived: true, deletes: 0, expires: true });
    const keys = (await successor.call('KEYS', '*')) as string[];
    const times = await successor.send(keys.map((key) => ['TTL', key]));
    expect([code, times.filter((time) => Number(time) > 0).length], text).toEqual([0, 10]);
  });

  it('is not named if nobody has deleted it', async () => {
    const { code, text, successor } = await breakBatch([], { hasArrived: true, deletes: 0 });
    expect([code, await successor.call('GET', keyOf(0, 76))]).toEqual([0, '76']);
    expect(text).not.toMatch(/be back|is back/);
  });
});

it('resume warns of slots that an operator has closed with keys on both masters', async () => {
  const { source, target, move, run } = await start({ range: '0' });
  await move([], 2, async (trib) => trib.kill('SIGKILL'));
  await source.call('CLUSTER', 'SETSLOT', 0, 'STABLE');
  await target.call('CLUSTER', 'SETSLOT', 0, 'STABLE');
  expect((await run('resume', '--yes')).text).toContain('has served slot 0 without the keys that had moved');
});

it('A source that denies MIGRATE during a move is not mistaken for its target', async () => {
  const { source, move } = await start();
  const { code, text } = await move([], 2, () => source.call('ACL', 'SETUSER', 'default', '-migrate'));
  expect([code, text]).toEqual([4, expect.stringMatching(new RegExp(`${source.address}.*NOPERM`))]);
  expect(text).not.toContain('RESTORE');
});

it('A key is named that clients delete while trib waits to send it again', async () => {
  const { source, target, move } = await start({ range: '0' });
  let link: SimSocket | undefined;
  const unwatch = world().network.watch((to, packet) => {
    if (to.localPort === target.port && packet.includes('RESTORE-ASKING')) link ??= to.peer;
  });
  onTestFinished(unwatch);
  const { text } = await move([], 2, async () => {
    link?.holdUntil(world().scheduler.timeMs + 8000);
    await world().sleep(5000);
    await source.call('DEL', ...((await source.call('CLUSTER', 'GETKEYSINSLOT', 0, 1)) as string[]));
  });
  expect(text).toContain('1 key on both masters. If a client has deleted such a key, it can be back');
});

it('resume puts back no deleted key after a planned failover of the target and back', async () => {
  const { cluster, target, move, run } = await start({ range: '0' });
  const replica = cluster.replicasOf(target)[0] as Server;
  await move(['--durable'], 2, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(100);
  await target.call('FLUSHALL');
  for (const node of [replica, target]) await node.failover().then(() => world().sleep(12_000));
  const { code, text } = await run('resume', '--yes');
  expect([code, await target.call('DBSIZE')], text).toEqual([1, 0]);
  expect(text).toMatch(/20 absent keys were not put back.*\.rdb/);
});
