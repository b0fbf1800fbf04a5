/** A former source restarts from a snapshot of the time when it had the slots, long after the journal has ended. */
import { expect, it } from 'vitest';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

const restart = (node: Server): Promise<void> => node.crash().then(() => node.boot());
const deleted = keyOf(3, 3);

async function moved() {
  const started = await start();
  const { cluster, source, target, move, disturb } = started;
  expect((await move([])).code).toBe(0);
  await cluster.replicasOf(source)[0]?.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  expect(await target.call('DEL', deleted)).toBe(1);
  const moveBack = (flags: string[] = [], batch = 0) =>
    disturb(['reshard', '--range', '0-3', '--to', source.address, ...flags], batch, () => restart(source));
  return { ...started, moveBack };
}

async function restarted() {
  const started = await moved();
  await restart(started.source);
  await started.cluster.untilQuiet();
  return started;
}

it('A move back does not show its keys to clients', async () => {
  const { target, moveBack } = await restarted();
  const { code, text } = await moveBack();
  expect([code, await target.call('EXISTS', deleted)], text).toEqual([5, 0]);
  expect(text).toMatch(/has restarted with keys of slots 0-3.*--delete-old-copies/s);
});

it.each([[[]], [['--durable']]])('A restart during the move back is no success (%j)', async (flags) => {
  const { moveBack } = await moved();
  const { code, text } = await moveBack(flags, 3);
  expect(code, text).not.toBe(0);
  expect(text).toContain('keys that were deleted since');
});

it.each([[[]], [['--roll-back']]])('fix leaves the slot in which a key would be back (%j)', async (flags) => {
  const { source, target, run } = await restarted();
  const { code, text } = await run('fix', '--yes', ...flags);
  expect([code, await target.call('DBSIZE'), await source.call('DBSIZE')], text).toEqual([1, 79, 20]);
  expect(text).toContain('has restarted with keys of slot 3,');
});

it('fix --delete-old-copies needs approval, and keeps in a file what the owner lacks', async () => {
  const { cluster, source, target, run, moveBack } = await restarted();
  expect([(await run('fix', '--delete-old-copies')).code, await source.call('DBSIZE')]).toEqual([2, 80]);
  const { code, text } = await run('fix', '--delete-old-copies', '--yes');
  expect([code, await target.call('DBSIZE'), await source.call('DBSIZE')], text).toEqual([0, 79, 0]);
  expect(text).toMatch(/lacks 1 key of these copies.*kept in \S+\.rdb/);
  expect([(await moveBack()).code, await source.call('DBSIZE'), cluster.whyNotWhole]).toEqual([
    0,
    79,
    undefined,
  ]);
});

it('fix --search-multiple-owners gives them to the owner', async () => {
  const { target, run } = await restarted();
  const { code, text } = await run('fix', '--search-multiple-owners');
  expect([code, await target.call('DBSIZE')], text).toEqual([0, 80]);
  expect((await run('fix', '--search-multiple-owners', '--delete-old-copies')).code).toBe(2);
});
