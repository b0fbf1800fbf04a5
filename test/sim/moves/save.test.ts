/** The save of the targets at the end of a move, also if it is denied, slow or failing. */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { deny, whenSent, world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

describe('The save at the end', () => {
  const breakSnapshots = (node: Server): void => {
    const file = join(world().dir, String(node.port), 'dump.rdb');
    rmSync(file);
    mkdirSync(join(file, 'in the way'), { recursive: true });
  };
  const unsaved = async (node: Server) =>
    /rdb_changes_since_last_save:(\d+)/.exec(String(await node.call('INFO', 'persistence')))?.[1] !== '0';

  it.each([
    [[], false],
    [['--no-save'], true],
  ])('with the flags %j leaves unsaved keys: %s', async (flags, isUnsaved) => {
    const { target, move } = await start();
    const { code, text } = await move(flags);
    expect([code, await unsaved(target), text.includes('BGSAVE')]).toEqual([0, isUnsaved, !isUnsaved]);
  });

  it.each(['config|get', 'bgsave'])('is left to the operator if %s is denied', async (command) => {
    const { target, move } = await start();
    await deny(target, command);
    const { code, text } = await move([]);
    expect([code, text]).toEqual([0, expect.stringContaining('has not saved the moved keys')]);
  });

  it.each([
    ['yes', 1, 'refuses all writes now (MISCONF)'],
    ['no', 1, 'has not saved the moved keys: BGSAVE failed'],
  ])('fails with stop-writes-on-bgsave-error %s', async (value, exitCode, said) => {
    const { target, move } = await start();
    await target.call('CONFIG', 'SET', 'stop-writes-on-bgsave-error', value);
    breakSnapshots(target);
    expect(await move([])).toEqual({ code: exitCode, text: expect.stringContaining(said) });
  });

  it.each([
    [[], true],
    [['--no-save'], false],
  ])('with the flags %j waits for the fsync of an append only file: %s', async (flags, isSynced) => {
    const { target, move } = await start({ hasAof: true });
    expect(await move(flags)).toMatchObject({ code: 0 });
    target.cutPower();
    await target.boot();
    expect((await target.call('DBSIZE')) === 80).toBe(isSynced);
  });

  it('gives up on a disk that does not sync', async () => {
    const { target, move } = await start({ hasAof: true });
    const { diskMs } = world();
    // A call to the disk takes at least 1% of that time.
    const stall = async () => {
      await whenSent(target, /\nappendfsync\r/, () => (world().diskMs = 1_200_000));
      await world().sleep(2000);
      world().diskMs = diskMs;
    };
    expect(await move([], 8, stall)).toEqual({
      code: 0,
      text: expect.stringContaining('its disk is too slow'),
    });
  });

  it('waits for the first append only file', async () => {
    const { target, move } = await start();
    await target.call('CONFIG', 'SET', 'rdb-key-save-delay', 500_000);
    const said = await move([], 4, () => target.call('CONFIG', 'SET', 'appendonly', 'yes'));
    expect([said, String(await target.call('INFO', 'persistence'))]).toEqual([
      { code: 0, text: expect.stringContaining('is writing its append only file') },
      expect.stringContaining('aof_rewrite_in_progress:0'),
    ]);
  });

  it('with --durable rewrites an append only file whose fsync a snapshot holds back', async () => {
    const config = { 'no-appendfsync-on-rewrite': 'yes', 'rdb-key-save-delay': '200000' };
    const { target, move } = await start({ hasAof: true });
    await target.call('CONFIG', 'SET', ...Object.entries(config).flat());
    expect(await move(['--durable'], 4, () => target.call('BGSAVE'))).toMatchObject({ code: 0 });
    target.cutPower();
    await target.boot();
    expect(await target.call('DBSIZE')).toBe(80);
  });

  it('with --durable announces that rewrite, and needs its right before any key moves', async () => {
    const { target, move } = await start({ hasAof: true, config: { appendfsync: 'no' } });
    expect((await move(['--durable', '--dry-run'])).text).toContain(`runs BGREWRITEAOF on ${target.address}`);
    await target.call('ACL', 'SETUSER', 'default', '-bgrewriteaof');
    expect([await move(['--durable']), await target.call('DBSIZE')]).toEqual([
      { code: 4, text: expect.stringMatching(/\+bgrewriteaof/) },
      0,
    ]);
  });

  it('is repeated on the successor of a target that goes silent', async () => {
    const { cluster, target, move } = await start();
    const [replica] = cluster.replicasOf(target) as [Server];
    await target.call('CONFIG', 'SET', 'rdb-key-save-delay', 100_000);
    const { code } = await move([], 8, async () => {
      await whenSent(target, /\nBGSAVE\r/, () => world().sleep(100));
      target.cutPower();
    });
    expect([code, replica.role, await unsaved(replica)]).toEqual([0, 'master', false]);
  });

  it('stops the writes of only one target on a host', async () => {
    const { source, target, third, run } = await start();
    for (let index = 0; index < 4; index++) await source.call('SET', keyOf(5460, index), index);
    for (const node of [target, third]) breakSnapshots(node);
    const { code, text } = await run('drain', source.address, '--yes');
    const pongs = await Promise.allSettled([target, third].map((node) => node.call('PING')));
    expect([code, text, pongs.filter(({ status }) => status === 'rejected').length]).toEqual([
      1,
      expect.stringContaining('refuses all writes now'),
      1,
    ]);
  });

  it('must succeed before del-node empties a file', async () => {
    const { cluster, source, target, third, run } = await start();
    for (const node of [target, third]) {
      await node.call('CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'no');
      breakSnapshots(node);
    }
    const { code, text } = await run('del-node', source.address, '--drain', '--yes');
    expect([code, text, cluster.members.includes(source)]).toEqual([
      1,
      expect.stringContaining('BGSAVE failed'),
      true,
    ]);
  });

  it('cannot be left out with --durable', async () => {
    const { move } = await start();
    expect(await move(['--durable', '--no-save'])).toMatchObject({ code: 2 });
  });
});
