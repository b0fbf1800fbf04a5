/** A journal says what was true when its run ended. Keys change only if the servers show that it still is. */

import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { expectDone } from '../../helpers/programs/run.ts';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { type Child, currentWorld, type World } from '../world/world.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';
import { restoreAsPrinted } from './set-aside.ts';

simulated();

const world = (): World => currentWorld() as World;
const kill = async (child: Child): Promise<void> => child.kill('SIGKILL');
const restart = (node: Server): Promise<void> => node.crash().then(() => node.boot());
const keysIn = async (node: Server, slot: number) =>
  (await node.call('CLUSTER', 'GETKEYSINSLOT', slot, 100)) as string[];

/** As redis-cli does it. */
async function sendKeys(from: Server, to: Server, slot: number): Promise<void> {
  await to.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', from.id);
  await from.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', to.id);
  await from.call('MIGRATE', '127.0.0.1', to.port, '', 0, 1000, 'KEYS', ...(await keysIn(from, slot)));
}

/** The source restarts from its snapshot in the last batch. */
async function leaveOldCopies() {
  const started = await startWithoutCopies();
  await started.source.call('EXPIRE', keyOf(1, 1), 1000);
  await started.cluster.save();
  const { text } = await started.move(['--no-save'], 8, () => restart(started.source));
  expect(text).toContain('has old copies');
  await started.cluster.untilQuiet();
  return started;
}

describe('Old copies', () => {
  it('are deleted by fix in a script only with --yes', async () => {
    const { source, run } = await leaveOldCopies();
    expect(await run('fix')).toEqual({ code: 2, text: expect.stringContaining('Missing --yes') });
    expect(await source.call('DBSIZE')).not.toBe(0);
    expect([(await run('fix', '--yes')).code, await source.call('DBSIZE')]).toEqual([0, 0]);
  });

  it('go to a file if the target lacks their keys', async () => {
    const { source, target, run } = await leaveOldCopies();
    await target.call('DEL', keyOf(1, 1));
    const { code, text } = await run('resume', '--yes');
    expect([code, await source.call('DBSIZE'), await target.call('DBSIZE')]).toEqual([0, 0, 79]);
    const file = /lacks 1 key of these copies.* (\S+\.rdb)/.exec(text)?.[1] ?? text;
    await expectDone('restore', file, source.address, '--yes');
    expect(await target.call('GET', keyOf(1, 1))).toBe('1');
    expect(await target.call('TTL', keyOf(1, 1))).toBeGreaterThan(900);
  });

  it('stay if the target has lost the keys since', async () => {
    const { barReplica, cluster, source, target, run } = await leaveOldCopies();
    const before = await source.call('DBSIZE');
    await barReplica();
    await restart(target);
    await cluster.untilQuiet();
    const { code, text } = await run('resume', '--yes');
    expect([code, text]).toEqual([1, expect.stringContaining(`the target ${target.address} has restarted`)]);
    expect(await source.call('DBSIZE')).toBe(before);
  });

  it('keep their slots from moving back', async () => {
    const { source, target, run } = await leaveOldCopies();
    await target.call('DEL', keyOf(1, 1));
    const { code, text } = await run('reshard', '--range', '0-3', '--to', source.address, '--yes');
    expect([code, text]).toEqual([5, expect.stringContaining('would show these copies to clients again')]);
  });

  it.each([false, true])(
    'are not confused with keys that another tool has sent back (failovers: %s)',
    async (failsOver) => {
      const { cluster, source, target, move, run } = await start();
      await move([], 8, kill);
      await source.call('SAVE');
      await restart(source);
      await cluster.untilQuiet();
      await sendKeys(target, source, 1);
      for (const node of [source, target]) await node.call('CLUSTER', 'SETSLOT', 1, 'STABLE');
      for (const master of failsOver ? [source, target] : []) await cluster.replicasOf(master)[0]?.failover();
      await cluster.untilQuiet();
      expect((await run('fix', '--yes')).text).not.toMatch(/old copies .*slots? 1\b/);
      await run('fix', '--search-multiple-owners', '--yes');
      expect(await keysIn(cluster.masterOf(target), 1)).toHaveLength(20);
    },
  );
});

it.each([
  ['with slots left', '0-3', 4],
  ['although fix has finished all slots', '0', 2],
])('After fix has reported a loss, resume repeats that, %s', async (_, range, batch) => {
  const { barReplica, cluster, target, move, run, stateDir } = await startWithoutCopies({ range });
  await barReplica();
  await move([], batch, (child) => kill(child).then(() => restart(target)));
  await cluster.untilQuiet();
  expect(await run('fix', '--yes')).toMatchObject({ code: 1 });
  const { text } = await run('resume', '--yes');
  expect([text, existsSync(join(stateDir, 'moves'))]).toEqual([
    expect.stringContaining('An earlier run has reported this'),
    false,
  ]);
  expect(text).not.toContain('No sign of a loss');
});

it('A move in the other direction replaces the journal, also if it is killed', async () => {
  const { cluster, source, target, disturb, move, run, stateDir } = await start();
  await move([], 8, kill);
  await world().sleep(100);
  await disturb(['reshard', '--range', '1-2', '--to', source.address], 3, kill);
  expect(readdirSync(join(stateDir, 'moves')).filter((name) => name.endsWith('.evidence'))).toHaveLength(1);
  for (const master of [source, target]) await cluster.replicasOf(master)[0]?.failover();
  await cluster.untilQuiet();
  const { code } = await run('resume', '--yes');
  const sizes = await Promise.all(cluster.masters.map((master) => master.call('DBSIZE')));
  expect([code, sizes.reduce((sum: number, size) => sum + Number(size), 0)]).toEqual([0, 80]);
});

it('No key is put back into a slot that another tool has moved back', async () => {
  const { barReplica, cluster, source, target, move, run } = await start({ hasAof: true });
  await barReplica();
  await move(['--durable'], 8, kill);
  await sendKeys(target, source, 1);
  for (const node of [source, target]) await node.call('CLUSTER', 'SETSLOT', 1, 'NODE', source.id);
  await source.call('DEL', ...(await keysIn(source, 1)));
  await restart(target);
  await cluster.untilQuiet();
  await run('resume', '--yes');
  expect([await keysIn(source, 1), await keysIn(target, 1)]).toEqual([[], []]);
});

it('The copy of a lost key that a client has created anew on the source is left in a file', async () => {
  const { cluster, source, target, move, run } = await start({ range: '1' });
  await move(['--durable'], 1, async (child) => {
    target.stallReplication();
    await world().sleep(50);
    child.kill('SIGKILL');
  });
  const [key = ''] = await keysIn(target, 1);
  await target.crash();
  await world().sleep(3 * cluster.nodeTimeoutMs);
  await run('fix', '--yes');
  await source.call('SET', key, 'anew');
  const { code, text } = await run('resume', '--yes');
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/1 moved key was not put back.*not-put-back-\w+\.rdb/),
  ]);
});

it('A roll-back returns the keys after a failover of the target', async () => {
  const { cluster, source, target, move, run } = await startWithoutCopies({ range: '1' });
  await move([], 2, async (child) => {
    child.kill('SIGKILL');
    await world().sleep(100);
    await target.crash();
  });
  await world().sleep(3 * cluster.nodeTimeoutMs);
  await run('fix', '--roll-back', '--yes');
  expect([cluster.ownersOf(1), await source.call('DBSIZE'), cluster.whyNotWhole]).toEqual([
    [source],
    80,
    undefined,
  ]);
});

it('del-node removes a master that has restarted from a complete snapshot during its drain', async () => {
  const { source, disturb } = await start();
  const { code, text } = await disturb(['del-node', source.address, '--drain'], 1, () => restart(source));
  expect([code, text]).toEqual([0, expect.not.stringContaining('cannot tell')]);
});

it('Deletions on the target are not blamed on a restart of the source', async () => {
  const { cluster, source, target, move, run } = await start();
  await move([], 8, kill);
  // After the second restart, the source no longer shows what it has kept.
  for (let count = 0; count < 2; count++) {
    await source.call('SAVE');
    await restart(source);
    await cluster.untilQuiet();
  }
  await target.call('DEL', ...(await keysIn(target, 1)));
  expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
});

it('resume sets the copies aside if the target has restarted without any key', async () => {
  const { barReplica, cluster, target, move, run } = await start();
  await barReplica();
  await move(['--durable'], 8, kill);
  await target.crash().then(() => target.boot({ without: 'data' }));
  await cluster.untilQuiet();
  const { code, text } = await run('resume', '--yes');
  expect([code, await target.call('DBSIZE')], text).toEqual([1, 10]);
  expect(await restoreAsPrinted(text)).toMatchObject({ code: 0 });
  expect(await target.call('DBSIZE')).toBe(80);
});

it('resume fails if slots are open whose plan is only in a file, as 0.7 has left it', async () => {
  const { move, run, stateDir } = await start();
  await move(['--plan', join(world().dir, 'plan.json')], 2, kill);
  for (const name of readdirSync(stateDir)) if (name.endsWith('.json')) rmSync(join(stateDir, name));
  const { code, text } = await run('resume', '--yes');
  expect([code, text]).toEqual([1, expect.stringContaining('apply that file')]);
  expect(text).not.toMatch(/Next:.*trib resume/s);
});

it('resume puts no copy back while a replica still has the keys', async () => {
  const { cluster, target, move, run } = await start({ config: { 'repl-diskless-sync-delay': '20' } });
  await move(['--durable'], 6, (child) => kill(child).then(() => restart(target)));
  const { code, text } = await run('resume', '--yes');
  expect([code, text, await target.call('DBSIZE')]).toEqual([5, expect.stringContaining('has lost data'), 0]);
  expect(await cluster.replicasOf(target)[0]?.call('DBSIZE')).not.toBe(0);
});
