/** The copies that a move keeps without a flag: which plans have them, and how they fare in ordinary set-ups. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { JournalFolder } from '../../../src/move/journal/folder.ts';
import { RecordFile } from '../../../src/move/journal/record-file.ts';
import { CopyBudget } from '../../../src/move/migrate/copy-budget.ts';
import { infoCalls, parseInfo } from '../../../src/protocol/text/info.ts';
import { slowDescribe, slowIt } from '../../tiers/slow.ts';
import type { Settings } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { deny, whenSent, world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

type Scene = Awaited<ReturnType<typeof start>>;

const keepsCopies = 'keeping copies here';
const cache = { maxmemory: '1gb', 'maxmemory-policy': 'allkeys-lru' };

async function callsOf(node: Server, command: string): Promise<number> {
  return infoCalls(parseInfo(String(await node.call('INFO', 'commandstats')))).get(command) ?? 0;
}

/** Restarts the target from its snapshot, which has none of the moved keys. */
async function loseKeys({ target, barReplica }: Scene): Promise<void> {
  await barReplica();
  await target.crash();
  await target.boot();
}

async function removeReplica({ cluster, run }: Scene, master: Server): Promise<void> {
  const [replica] = cluster.replicasOf(master) as [Server];
  expect(await run('del-node', replica.address, '--yes', '--redirect-time=0')).toMatchObject({ code: 0 });
}

describe('The engine of a move', () => {
  async function enginesOf(
    flags: readonly string[],
    settings: Partial<Settings> = {},
    prepare?: (scene: Scene) => Promise<unknown>,
  ) {
    const scene = await start({ version: 'valkey-9.1', ...settings });
    await prepare?.(scene);
    const { source, target, run } = scene;
    const { code, text } = await run('reshard', '--range=0-3', '--to', target.address, '--yes', ...flags);
    expect([code, await target.call('DBSIZE')], text).toEqual([0, 80]);
    const engine = (await callsOf(source, 'migrate')) > 0 ? 'MIGRATE' : 'atomic';
    return { text, engine, copies: (await callsOf(source, 'dump')) >= 80, stateDir: scene.stateDir };
  }

  it('is MIGRATE with copies, which a run that succeeds deletes', async () => {
    const { stateDir, ...seen } = await enginesOf([]);
    expect(seen).toEqual({ engine: 'MIGRATE', copies: true, text: expect.stringContaining(keepsCopies) });
    expect(existsSync(join(stateDir, 'moves'))).toBe(false);
  });

  it('is atomic between caches', async () => {
    expect(await enginesOf([], { config: cache })).toMatchObject({
      engine: 'atomic',
      copies: false,
      text: expect.stringContaining('Moves keys by atomic migration.'),
    });
  });

  slowIt.each([
    ['only the target is a cache', ({ source }: Scene) => source.call('CONFIG', 'SET', 'maxmemory', 0)],
    [
      'the caches evict only keys with an expiry',
      ({ cluster }: Scene) =>
        Promise.all(
          cluster.all.map((node) => node.call('CONFIG', 'SET', 'maxmemory-policy', 'volatile-lru')),
        ),
    ],
  ])('keeps copies if %s', async (_, prepare) => {
    expect(await enginesOf([], { config: cache }, prepare)).toMatchObject({
      engine: 'MIGRATE',
      copies: true,
    });
  });

  slowIt.each([
    ['source', 'atomic', false],
    ['target', 'MIGRATE', true],
  ] as const)('if the %s has neither a replica nor persistence is %s', async (end, engine, copies) => {
    const seen = await enginesOf([], { config: { save: '' } }, (scene) => removeReplica(scene, scene[end]));
    expect(seen).toMatchObject({ engine, copies });
  });

  slowIt('keeps copies if trib may not ask whether the source has save points', async () => {
    const seen = await enginesOf([], { config: { save: '' } }, async (scene) => {
      await removeReplica(scene, scene.source);
      await deny(scene.source, 'config|get');
    });
    expect(seen).toMatchObject({ engine: 'MIGRATE', copies: true });
  });

  slowIt.each([
    ['valkey-9.1', 'migrate', true],
    ['valkey-9.1', 'restore-asking', true],
    ['valkey-9.1', 'cluster|countkeysinslot', false],
    ['valkey-8.1', 'migrate', false],
  ] as const)('on %s without the right to %s, can be the atomic one: %s', async (version, command, can) => {
    const { cluster, target, run } = await start({ version });
    for (const node of cluster.all) await deny(node, command);
    const line = ['--range=0-3', '--to', target.address, '--yes'];
    const { code, text } = await run('reshard', ...line);
    expect([code, text.includes('--no-durable')], text).toEqual([4, can]);
    expect((await run('reshard', ...line, '--no-durable')).code).toBe(can ? 0 : 4);
  });

  slowIt('is offered as the atomic one after all missing rights', async () => {
    const { cluster, target, run } = await start({ version: 'valkey-9.1' });
    for (const node of cluster.all) for (const name of ['migrate', 'restore-asking']) await deny(node, name);
    const { text } = await run('reshard', '--range=0-3', '--to', target.address, '--yes');
    expect(text).toMatch(/\+migrate\n.*\+restore-asking\n.*add --no-durable\.\n$/);
  });

  slowIt('is atomic if the slots are empty', async () => {
    const { source, target, run } = await start({ version: 'valkey-9.1' });
    const { code, text } = await run('reshard', '--range=10-13', '--to', target.address, '--yes');
    expect([code, text.includes('copies'), await callsOf(source, 'cluster|migrateslots')]).toEqual([
      0,
      false,
      1,
    ]);
  });

  it('is atomic with --no-durable', async () => {
    expect(await enginesOf(['--no-durable', '--no-save'])).toMatchObject({ engine: 'atomic', copies: false });
  });

  it('is atomic with --engine atomic, and the plan says what that can cost', async () => {
    expect(await enginesOf(['--engine', 'atomic'])).toMatchObject({
      engine: 'atomic',
      text: expect.stringContaining('all can be lost'),
    });
  });

  slowIt('keeps copies for caches with --durable', async () => {
    expect(await enginesOf(['--durable'], { config: cache })).toMatchObject({
      engine: 'MIGRATE',
      copies: true,
    });
  });

  slowIt.each([
    ['source', 'dump'],
    ['source', 'pttl'],
    ['target', 'asking'],
  ] as const)(
    'needs --no-durable if the %s denies %s, and the refusal names that rule',
    async (end, command) => {
      const scene = await start({ version: 'valkey-9.1' });
      await deny(scene[end], command);
      const line = ['--range=0-3', '--to', scene.target.address, '--yes'];
      expect(await scene.run('reshard', ...line)).toEqual({
        code: 4,
        text: expect.stringMatching(new RegExp(`keeps no copies.*\\+${command}.*--no-durable`, 's')),
      });
      expect(await scene.run('reshard', ...line, '--no-durable')).toMatchObject({ code: 0 });
    },
  );

  slowIt.each([
    [[], true],
    [['--no-durable'], false],
    [['--engine', 'atomic'], false],
  ])('under --cluster with %j keeps copies: %s', async (flags, copies) => {
    const { source, target, third } = await start({ version: 'valkey-9.1' });
    const ends = ['--cluster-from', source.id, '--cluster-to', target.id, '--cluster-slots', '4'];
    const line = ['--cluster', 'reshard', third.address, ...ends, '--cluster-yes', ...flags];
    const { code } = await startTrib(world(), line).exited;
    expect([code, (await callsOf(source, 'dump')) >= 80]).toEqual([0, copies]);
  });

  slowIt.each([['--no-durable'], ['--engine=atomic']])('of a repetition follows %s', async (flag) => {
    const { source, target, run, move } = await start({ version: 'valkey-9.1', range: '0-499' });
    await source.send(Array.from({ length: 500 }, (_, slot) => ['SET', keyOf(slot, 0), 1]));
    expect(await move([], 1, async (trib) => trib.kill('SIGINT'))).toMatchObject({ code: 130 });
    const { code } = await run('reshard', '--range', '0-499', '--to', target.address, '--yes', flag);
    expect([code, await callsOf(source, 'cluster|migrateslots')]).toEqual([0, 1]);
  });
});

describe('A target that restarts from its snapshot', () => {
  it('gets its keys back', async () => {
    const scene = await start();
    const { code, text } = await scene.move([], 5, () => loseKeys(scene));
    expect([code, await scene.target.call('DBSIZE')], text).toEqual([0, 80]);
    expect(text).toMatch(/Put back \d+ keys/);
  });

  slowIt('gets them back from resume after Ctrl-C, which does not wait for a save', async () => {
    const scene = await start({ range: '0-499' });
    await scene.source.send(Array.from({ length: 500 }, (_, slot) => ['SET', keyOf(slot, 0), 1]));
    const keys = await scene.source.call('DBSIZE');
    const saves = await callsOf(scene.target, 'bgsave');
    expect(await scene.move([], 2, async (trib) => trib.kill('SIGINT'))).toMatchObject({ code: 130 });
    expect(await callsOf(scene.target, 'bgsave')).toBe(saves);
    await loseKeys(scene);
    await scene.cluster.untilQuiet();
    const { code, text } = await scene.run('resume', '--yes');
    expect([code, await scene.target.call('DBSIZE')], text).toEqual([0, keys]);
  });

  slowIt('gets them back from resume after Ctrl-C during its last save', async () => {
    const scene = await start();
    await scene.target.call('CONFIG', 'SET', 'rdb-key-save-delay', 1_000_000);
    const stopped = await scene.move([], 8, async (trib) => {
      await whenSent(scene.target, /\nBGSAVE\r/, () => trib.kill('SIGINT'));
    });
    expect(stopped).toEqual({ code: 130, text: expect.stringContaining('trib resume') });
    await loseKeys(scene);
    await scene.cluster.untilQuiet();
    const { code, text } = await scene.run('resume', '--yes');
    expect([code, await scene.target.call('DBSIZE')], text).toEqual([0, 80]);
    expect(existsSync(join(scene.stateDir, 'moves'))).toBe(false);
  });

  slowIt('gets them back from memory if the state folder cannot be written', async () => {
    const scene = await start();
    mkdirSync(join(scene.stateDir, '..'), { recursive: true });
    writeFileSync(scene.stateDir, 'in the way');
    const { code, text } = await scene.move([], 5, () => loseKeys(scene));
    expect([code, await scene.target.call('DBSIZE')], text).toEqual([0, 80]);
    expect(text).toContain('in memory, and these end with trib');
  });

  slowIt('gets them back if the disk has filled up during the move', async () => {
    const scene = await start();
    const { append } = RecordFile.prototype;
    let records = 0;
    const full = vi.spyOn(RecordFile.prototype, 'append').mockImplementation(function (
      this: RecordFile<object>,
      ...record
    ) {
      if (this.path.endsWith('.copies') && ++records > 6)
        throw Object.assign(new Error('no space left'), { code: 'ENOSPC', errno: -28, syscall: 'write' });
      append.call(this, ...record);
    });
    onTestFinished(() => full.mockRestore());
    const { code, text } = await scene.move([], 7, () => loseKeys(scene));
    expect([code, await scene.target.call('DBSIZE')], text).toEqual([0, 80]);
    expect([text, existsSync(join(scene.stateDir, 'moves'))]).toEqual([
      expect.stringContaining('Cannot write to'),
      false,
    ]);
  });
});

slowIt('A killed move with copies can be rolled back', async () => {
  const { source, move, run } = await start({ range: '0' });
  await move([], 2, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(100);
  expect([(await run('fix', '--roll-back', '--yes')).code, await source.call('DBSIZE')]).toEqual([0, 80]);
});

slowIt('A move does not rewrite an append only file', async () => {
  const { target, move } = await start({ hasAof: true, config: { appendfsync: 'no' } });
  expect([(await move([])).code, await callsOf(target, 'bgrewriteaof')]).toEqual([0, 0]);
});

slowDescribe('When the copies have used up their budget', () => {
  const dropping = 'trib drops the oldest';

  /** Gives the state folder this much free space, and lets every third batch find the budget used up. */
  async function withBudget(freeBytes: number, settings: Partial<Settings> = {}) {
    const spies = [
      vi.spyOn(JournalFolder.prototype, 'freeBytes').mockReturnValue(freeBytes),
      vi.spyOn(CopyBudget.prototype, 'shareOf').mockReturnValue(3000),
    ];
    onTestFinished(() => spies.forEach((spy) => void spy.mockRestore()));
    const scene = await start(settings);
    const before = await callsOf(scene.target, 'bgsave');
    return { ...scene, saves: async () => (await callsOf(scene.target, 'bgsave')) - before };
  }

  it('the target saves', async () => {
    const { move, saves } = await withBudget(100e9);
    expect(await move([])).toEqual({ code: 0, text: expect.not.stringContaining('WARNING') });
    expect(await saves()).toBeGreaterThan(1);
  });

  it.each([
    ['the budget is below 1 GiB', 100e6, [], 1],
    ['--no-save is given', 100e9, ['--no-save'], 0],
  ])('the replicas release them if %s', async (_, freeBytes, flags, count) => {
    const { move, saves } = await withBudget(freeBytes);
    expect(await move(flags)).toEqual({ code: 0, text: expect.not.stringContaining('WARNING') });
    expect(await saves()).toBe(count);
  });

  it.each(['config|get', 'bgsave'])('the replicas release them if %s is denied', async (command) => {
    const { target, move } = await withBudget(100e9);
    await deny(target, command);
    expect(await move([])).toEqual({ code: 0, text: expect.not.stringContaining(dropping) });
  });

  it('trib drops them, and says so once, if nothing can release them', async () => {
    const scene = await withBudget(100e6);
    await removeReplica(scene, scene.target);
    const { code, text } = await scene.move([]);
    expect([code, text.split(dropping).length - 1]).toEqual([0, 1]);
  });

  it('the fsync of an append only file stands in for a missing replica', async () => {
    const scene = await withBudget(100e6, { hasAof: true });
    await removeReplica(scene, scene.target);
    expect(await scene.move([])).toEqual({ code: 0, text: expect.not.stringContaining(dropping) });
  });

  it.each([
    ['the run', false],
    ['resume', true],
  ])('%s still reports the loss of keys whose copies the replicas had released', async (_, isKilled) => {
    const scene = await withBudget(100e6);
    const moved = await scene.move([], 7, async (trib) => {
      if (isKilled) trib.kill('SIGKILL');
      await loseKeys(scene);
    });
    if (isKilled) await scene.cluster.untilQuiet();
    const { code, text } = isKilled ? await scene.run('resume', '--yes') : moved;
    expect([code, text]).toEqual([1, expect.stringMatching(/keys were lost/)]);
    expect(await scene.target.call('DBSIZE')).toBeLessThan(80);
  });
});

slowIt('A small move needs only the room that its keys take', async () => {
  const small = vi.spyOn(JournalFolder.prototype, 'freeBytes').mockReturnValue(5e6);
  onTestFinished(() => small.mockRestore());
  const scene = await start();
  let files: string[] = [];
  const { code, text } = await scene.move([], 5, async () => {
    files = readdirSync(join(scene.stateDir, 'moves'));
    await loseKeys(scene);
  });
  expect([code, await scene.target.call('DBSIZE')], text).toEqual([0, 80]);
  expect(files).toContainEqual(expect.stringMatching(/\.copies$/));
});

slowDescribe('del-node --drain with targets that refuse BGSAVE', () => {
  async function remove(prepare?: (scene: Scene) => Promise<unknown>) {
    const scene = await start();
    for (const node of [scene.target, scene.third]) await deny(node, 'bgsave');
    await prepare?.(scene);
    const ran = await scene.run('del-node', scene.source.address, '--drain', '--yes', '--redirect-time=0');
    return { ...scene, ...ran };
  }

  it('keeps the file of the node, and fails', async () => {
    const { source, cluster, code, text } = await remove();
    expect([code, text]).toEqual([1, expect.stringMatching(/was not removed.*trib resume \S+ --no-save/s)]);
    expect(cluster.members).toContain(source);
    await source.crash();
    await source.boot();
    expect(await source.call('DBSIZE')).toBe(80);
  });

  it('is finished by the advised command', async () => {
    const { source, cluster, run } = await remove();
    expect(await run('resume', '--no-save', '--yes')).toMatchObject({ code: 0 });
    expect(cluster.members).not.toContain(source);
  });

  it('succeeds if the node that leaves keeps no files', async () => {
    const { code } = await remove(({ source, cluster }) =>
      Promise.all(
        [source, ...cluster.replicasOf(source)].map((node) => node.call('CONFIG', 'SET', 'save', '')),
      ),
    );
    expect(code).toBe(0);
  });
});

slowIt('One resume puts the keys back on both targets of a drain', async () => {
  const { cluster, source, target, third, disturb, runAt } = await start();
  for (let index = 0; index < 80; index++) await source.call('SET', keyOf(5457 + (index % 4), index), index);
  await cluster.save();
  for (const node of [target, third]) {
    await deny(node, 'bgsave');
    await cluster.replicasOf(node)[0]?.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  }
  const drained = await disturb(['del-node', source.address, '--drain', '--with-replicas']);
  expect(drained).toEqual({ code: 1, text: expect.stringContaining('was not removed') });
  for (const node of [target, third]) await node.crash();
  for (const node of [target, third]) await node.boot();
  const { text } = await runAt(third, 'resume', '--yes', '--no-save');
  expect([await target.call('DBSIZE'), await third.call('DBSIZE')], text).toEqual([80, 80]);
});

slowIt('A drain has targets save that deny CONFIG, if they have an RDB file', async () => {
  const { cluster, source, target, third, disturb } = await start();
  for (const node of cluster.all) await deny(node, 'config');
  const saves = async () => (await callsOf(target, 'bgsave')) + (await callsOf(third, 'bgsave'));
  const before = await saves();
  const { code, text } = await disturb(['del-node', source.address, '--drain']);
  expect([code, (await saves()) > before], text).toEqual([0, true]);
});
