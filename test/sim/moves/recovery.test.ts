/** Who may change keys because of a journal, and what the verdict says of each target. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { sumOf } from '../../../src/core/collections.ts';
import { defaultMoveOptions, reshard } from '../../../src/index.ts';
import { runToEnd } from '../../engine/scene.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { type Child, currentWorld, type World } from '../world/world.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';
import { restoreAsPrinted } from './set-aside.ts';
import { atRequest, inOrder, strike, when } from './strikes.ts';

simulated();

const world = (): World => currentWorld() as World;
const restart = (node: Server): Promise<void> => node.crash().then(() => node.boot());
const kill = async (child: Child): Promise<void> => child.kill('SIGKILL');
const keysOn = async (node: Server): Promise<string[]> => ((await node.call('KEYS', '*')) as string[]).sort();
const asking = async (node: Server, ...command: (string | number)[]) =>
  (await node.send([['ASKING'], command]))[1];

/** trib dies in its fifth batch, and the target returns without the first four or five. */
async function crashWithCopies(
  settings: Parameters<typeof start>[0] = {},
  prepare = async (_: Server): Promise<unknown> => 0,
) {
  const started = await start(settings);
  await started.barReplica();
  await prepare(started.source);
  await started.move(['--durable'], 5, kill);
  await world().sleep(100);
  const moved = await keysOn(started.target);
  await restart(started.target);
  await started.cluster.untilQuiet();
  return { ...started, moved };
}

describe('The copies of a run that has died', () => {
  it('are shown in the plan of resume, which needs approval', async () => {
    const { run, target, moved } = await crashWithCopies();
    await world().sleep(600_000);
    const { text } = await run('resume', '--dry-run');
    expect(text).toContain(
      `1. put back ${moved.length} keys that ${target.address} lacks, from copies that are 10 min old`,
    );
    expect(await target.call('DBSIZE')).toBe(0);
  });

  it('are left to resume by fix, which reports the loss', async () => {
    const { run, target, moved } = await crashWithCopies();
    const { code, text } = await run('fix', '--yes');
    expect([code, text]).toEqual([
      1,
      expect.stringMatching(/keys were lost.*To put them back.*trib resume/s),
    ]);
    expect((await keysOn(target)).filter((key) => moved.includes(key))).toEqual([]);
    expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
    expect(await target.call('DBSIZE')).toBe(80);
  });

  it('are not used by the same move again, which stops and names resume', async () => {
    const { run, target, stateDir } = await crashWithCopies();
    const { code, text } = await run('reshard', '--range', '0-3', '--to', target.address, '--yes');
    expect([code, text]).toEqual([5, expect.stringMatching(/unfinished move.*lacks.*trib resume/s)]);
    expect(await target.call('DBSIZE')).toBe(0);
    expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
    expect([await target.call('DBSIZE'), readdirSync(stateDir)]).toEqual([80, []]);
  });

  it('are put back only once, also if resume dies', async () => {
    const { third, run, target } = await crashWithCopies();
    const child = startTrib(world(), ['resume', third.address, '--yes']);
    let [requests, first] = [0, [] as string[]];
    const unwatch = world().network.watch((to, packet) => {
      if (to.localPort !== target.port || !packet.includes('RESTORE-ASKING') || ++requests !== 3) return;
      first = Array.from(target.parts.databases[0]?.entries() ?? [], ({ key }) => key);
      child.kill('SIGKILL');
    });
    await child.exited.finally(unwatch);
    for (const key of first) await asking(target, 'DEL', key);
    // After these deletions the other copies are set aside, without those that were put back before.
    await restoreAsPrinted((await run('resume', '--yes')).text);
    expect([first.length, await target.call('DBSIZE')]).toEqual([20, 60]);
  });

  it('return to their database with their expiry', async () => {
    const { run, target, source } = await crashWithCopies(
      { version: 'valkey-9.1', databases: 2 },
      async (node) => {
        await node.call('FLUSHALL');
        for (let index = 0; index < 80; index++)
          await node.send([
            ['SELECT', 1],
            ['SET', keyOf(1, 20 + index), index, 'EX', 1000],
            ['SELECT', 0],
          ]);
      },
    );
    await world().sleep(100_000);
    const { code, text } = await run('resume', '--yes');
    expect([code, text]).toEqual([0, expect.stringMatching(/Put back \d0 keys/)]);
    const names = Array.from({ length: 80 }, (_, index) => keyOf(1, 20 + index));
    const [, ...times] = await target.send([
      ['SELECT', 1],
      ...names.map((name) => ['TTL', name]),
      ['SELECT', 0],
    ]);
    expect(times.slice(0, -1).filter((time) => Number(time) < 880 || Number(time) > 900)).toEqual([]);
    expect([await target.call('DBSIZE'), await source.call('DBSIZE')]).toEqual([0, 0]);
  });

  it('are set aside by resume --forget if the target lacks their keys', async () => {
    const { run, stateDir } = await crashWithCopies();
    const { code, text } = await run('resume', '--forget');
    expect([code, text, readdirSync(stateDir, { recursive: true })]).toEqual([
      1,
      expect.stringContaining('absent keys were not put back'),
      ['moves', expect.stringMatching(/not-put-back-\w+\.rdb$/)],
    ]);
  });
});

it('A restart without history puts back only what follows the last surviving key', async () => {
  const { barReplica, move, run, target } = await start({ hasAof: true });
  await barReplica();
  let deleted = '';
  await move(['--durable'], 5, async (child) => {
    [deleted = ''] = await keysOn(target);
    await asking(target, 'DEL', deleted);
    await world().sleep(30);
    await kill(child);
  });
  await restart(target);
  expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
  expect([await target.call('DBSIZE'), await target.call('EXISTS', deleted)]).toEqual([79, 0]);
});

describe('Ctrl-C', () => {
  const interrupt = async (child: Child): Promise<void> => child.kill('SIGINT');

  it('leaves no journal, and says that the target has not saved', async () => {
    const { move, stateDir, target } = await startWithoutCopies({ range: '0-5000' });
    const { code, text } = await move([], 1, interrupt);
    expect([code, existsSync(join(stateDir, 'moves'))]).toEqual([130, false]);
    expect(text).toContain(`${target.address} has not saved the moved keys`);
  });

  it('with --durable deletes the copies once the target has saved', async () => {
    const { move, stateDir, target } = await start({ range: '0-5000' });
    const { code } = await move(['--durable'], 1, interrupt);
    const keys = await keysOn(target);
    await restart(target);
    expect([code, existsSync(join(stateDir, 'moves')), await keysOn(target)]).toEqual([130, false, keys]);
    expect(keys.length).toBeGreaterThan(0);
  });

  it('is followed by a resume that has the target save, although no key is left to move', async () => {
    const { disturb, run, source, target, third } = await start();
    await disturb(['del-node', source.address, '--drain'], 1, interrupt);
    const keys = await keysOn(target).then(async (some) => [...some, ...(await keysOn(third))]);
    expect([keys.length > 0, (await run('resume', '--yes')).code]).toEqual([true, 0]);
    await Promise.all([target, third].map(restart));
    expect(sumOf(await Promise.all([target, third].map(keysOn)), ({ length }) => length)).toBe(80);
  });
});

describe('The old copies of a source that has restarted', () => {
  /** The source returns with all 80 keys, of which a client has deleted one since. */
  async function moveAndRestart() {
    const started = await start();
    const { source, target, move, cluster } = started;
    let deleted = '';
    const moved = await move([], 8, async () => {
      deleted = keyOf(1, 1);
      await target.call('DEL', deleted);
      await restart(source);
    });
    await cluster.untilQuiet();
    return { ...started, ...moved, deleted };
  }

  it.each(['resume', 'fix'])('stay until a step of %s deletes them', async (command) => {
    const { code, text, run, source, target, deleted, stateDir } = await moveAndRestart();
    expect([code, text]).toEqual([
      1,
      expect.stringMatching(/has old copies of \d+ moved keys.*trib resume/s),
    ]);
    const copies = await source.call('DBSIZE');
    expect((await run(command, '--dry-run')).text).toContain(
      `delete the old copies that ${source.address} has of ${copies} keys`,
    );
    expect([copies !== 0, (await run(command, '--yes')).code]).toEqual([true, 0]);
    const sizes = [
      await source.call('DBSIZE'),
      await target.call('DBSIZE'),
      await target.call('EXISTS', deleted),
    ];
    expect([...sizes, readdirSync(join(stateDir, 'moves'))]).toEqual([
      0,
      79,
      0,
      [expect.stringMatching(/\.rdb$/)],
    ]);
  });

  it('stay in a slot that has just been opened', async () => {
    const { run, source, target } = await moveAndRestart();
    await target.call('CLUSTER', 'SETSLOT', 1, 'MIGRATING', source.id);
    await run('resume', '--yes');
    const counts = [1, 2].map((slot) => source.call('CLUSTER', 'COUNTKEYSINSLOT', slot));
    expect(await Promise.all(counts)).toEqual([20, 0]);
  });

  it('stay in a slot that is on its way back', async () => {
    const { run, source, target } = await moveAndRestart();
    await target.call('CLUSTER', 'SETSLOT', 1, 'MIGRATING', source.id);
    const live = keyOf(1, 5);
    await target.call('MIGRATE', source.host, source.port, live, 0, 5000, 'REPLACE');
    await run('resume', '--yes');
    expect(String(await asking(source, 'GET', live))).toBe('5');
  });
});

it('del-node empties no node after a loss', async () => {
  const { cluster, disturb, source, target, third } = await startWithoutCopies();
  for (const replica of cluster.replicas)
    await replica.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  // The loss comes after the last slot has moved, while the targets save.
  let striking: Promise<unknown> | undefined;
  const unwatch = world().network.watch((_, packet) => {
    if (packet.includes('\nBGSAVE\r')) striking ??= Promise.all([target, third].map(restart));
  });
  const { code, text } = await disturb(['del-node', source.address, '--drain']).finally(unwatch);
  await striking;
  expect([code, text]).toEqual([1, expect.stringMatching(/No further node is removed.*keys were lost/s)]);
  expect(cluster.knowersOf(source.id).length).toBeGreaterThan(1);
});

it('A slot waits for the slowest replica that can be elected', async () => {
  const { cluster, target, third, move } = await start();
  const slow = cluster.replicasOf(third)[0] as Server;
  await slow.call('CLUSTER', 'REPLICATE', target.id);
  await world().sleep(10_000);
  const { code, text } = await move(['--replica-timeout=2000'], 1, async () => slow.pause());
  slow.resume();
  expect([code, text, target.slots[0]?.first]).toEqual([
    6,
    expect.stringContaining('Not every replica'),
    5461,
  ]);
});

it('A planned failover of one target does not hide the loss of another', async () => {
  const { cluster, source, target, third, disturb } = await start();
  for (let index = 0; index < 20; index++) await source.call('SET', keyOf(5460, index), index);
  let [handedOver, dropping]: (Server | undefined)[] = [];
  const unwatch = world().network.watch((to, packet) => {
    const node = [target, third].find(({ port }) => port === to.localPort);
    if (node === undefined || !packet.includes('RESTORE-ASKING')) return;
    if (handedOver === undefined) void cluster.replicasOf(node)[0]?.failover();
    handedOver ??= node;
    if (node !== handedOver) dropping = node;
  });
  // A key that leaves without a command is in no statistics.
  const timer = world().scheduler.every(20, () => {
    const [database] = dropping?.parts.databases ?? [];
    const [entry] = database?.entries() ?? [];
    if (entry === undefined) return;
    database?.delete(entry.key);
    timer.cancel();
  });
  const { code, text } = await disturb(['drain', source.address]).finally(unwatch);
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/failed over.*(are not on their target|cannot tell)/s),
  ]);
});

it('A loss is counted when the journal has dropped the names of confirmed keys', async () => {
  const { barReplica, cluster, source, target } = await startWithoutCopies();
  await barReplica();
  const long = 'x'.repeat(20_000);
  await source.send(Array.from({ length: 300 }, (_, index) => ['SET', keyOf(1, index) + long, index]));
  const mostHaveLeft = when(() => source.core.host.countKeysInSlot(1) <= 50);
  const struck = strike(inOrder(mostHaveLeft, atRequest(source, 'MIGRATE')), () => restart(target));
  const options = { ...defaultMoveOptions, pipeline: 10, keysPerSecond: 100, durable: false };
  const request = () => ({ ranges: [{ first: 1, last: 1 }], targetId: target.id, options });
  const { code, account } = await runToEnd(reshard({ seeds: [source], request }));
  await struck();
  await cluster.untilQuiet();
  expect([code, account?.lost]).toEqual([1, 320 - Number(await target.call('DBSIZE'))]);
  expect(account?.missing.length).toBeLessThan(100);
});
