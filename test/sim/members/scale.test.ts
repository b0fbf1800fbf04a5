/** The same `trib scale` after a run that has ended early. */
import { readdirSync, renameSync, rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { whenSent, world } from '../moves/faults.ts';
import { keyOf, start } from '../moves/four-slots.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';

simulated();

const said = (code: number, text: string) => ({ code, text: expect.stringContaining(text) });

async function withSpares() {
  const scene = await start({ spares: 2 });
  const [master, replica] = scene.cluster.spares as [Server, Server];
  // A new master gets this slot.
  for (let index = 0; index < 80; index++) await scene.source.call('SET', keyOf(5460, index), index);
  const killAt = async (node: Server, request: RegExp, ...flags: string[]): Promise<void> => {
    const trib = startTrib(world(), ['scale', scene.third.address, ...flags]);
    await whenSent(node, request, () => trib.kill('SIGKILL'));
    await trib.exited;
  };
  return { ...scene, master, replica, killAt };
}

/** It has slots 0 to 3. */
async function withFourthShard() {
  const scene = await withSpares();
  const { master, replica, third, run, runAt } = scene;
  await runAt(master, 'add-node', third.address);
  await runAt(replica, 'add-node', third.address, '--replica', '--master-id', master.id);
  expect((await run('reshard', '--range', '0-3', '--to', master.address, '--yes')).code).toBe(0);
  return scene;
}

it('A removal continues although its nodes are forgotten', async () => {
  const { master, replica, killAt, run } = await withFourthShard();
  const flags = ['--remove', `${master.address},${replica.address}`, '--yes'];
  await killAt(master, /\nRESET\r/, ...flags);
  expect(await run('scale', ...flags)).toEqual(said(0, 'Continuing the unfinished scale'));
  expect(await run('scale', ...flags)).toEqual(said(2, '--if-exists'));
  expect(await run('scale', ...flags, '--if-exists')).toEqual(said(0, 'Nothing was changed'));
});

it('The name of a replica alone does not continue the removal of its shard', async () => {
  const { master, replica, killAt, run } = await withFourthShard();
  await killAt(master, /\nMIGRATE\r/, '--remove', master.address, '--yes');
  expect(await run('scale', '--remove', replica.address, '--yes')).toEqual(said(2, 'trib del-node'));
  const continued = await run('scale', '--remove', master.address, '--yes');
  expect(continued).toEqual({ code: 0, text: expect.not.stringContaining('Moving slot') });
});

it.each(['MEET', 'RESTORE-ASKING'])(
  'Without the plan, a shard gets its share after a kill at %s',
  async (word) => {
    const { master, replica, killAt, run, stateDir } = await withSpares();
    const flags = ['--add', `${master.address},${replica.address}`, '--yes'];
    await killAt(master, new RegExp(`\\n${word}\\r`), ...flags);
    rmSync(stateDir, { recursive: true });
    // A source that has given all its share can still have a slot open, which no new plan moves.
    if (word !== 'MEET') await run('fix', '--yes');
    expect(await run('scale', ...flags)).toEqual(said(0, 'The cluster is scaled'));
    expect((await run('info')).text.match(/4096 slots \| 1 /g)).toHaveLength(4);
    expect(await run('scale', ...flags)).toEqual(said(0, 'Nothing was changed'));
  },
);

it('A removal that another machine has finished is done, and its plan is deleted', async () => {
  const { master, target, killAt, run, stateDir } = await withFourthShard();
  const flags = ['--remove', master.address, '--if-exists', '--yes'];
  await killAt(master, /\nMIGRATE\r/, ...flags);
  renameSync(stateDir, `${stateDir}.first`);
  await run('fix', '--yes');
  await run('reshard', '--range=0-3', '--to', target.address, '--yes');
  await run('del-node', master.address, '--yes');
  rmSync(stateDir, { recursive: true });
  renameSync(`${stateDir}.first`, stateDir);
  const { code, text } = await run('scale', ...flags, '--events');
  expect([code, text]).toEqual([0, expect.stringMatching(/"type":"finished".*"changed":false/)]);
  expect(readdirSync(stateDir).filter((name) => name.endsWith('.scale.json'))).toEqual([]);
});

it('A new replica needs room for the keys that its master gets', async () => {
  const { source, master, replica, run } = await withSpares();
  await source.call('SET', keyOf(5460, 0), 'x'.repeat(100_000));
  const { text } = await run(
    'scale',
    '--add',
    `${master.address},${replica.address}`,
    '--dry-run',
    '--events',
  );
  const { memory } = JSON.parse(text.split('\n').find((line) => line.includes('estimatedBytes')) ?? '');
  const growths = memory.map(
    (one: { estimatedBytes: number; usedBytes: number }) => one.estimatedBytes - one.usedBytes,
  );
  expect(Math.min(...growths)).toBeGreaterThan(50_000);
});

it('An added node that has died can be left out', async () => {
  const { master, replica, run } = await withFourthShard();
  await replica.crash();
  expect(await run('scale', '--add', `${master.address},${replica.address}`)).toEqual(
    said(3, 'leave it out'),
  );
  expect(await run('scale', '--add', master.address, '--dry-run')).toEqual(said(0, 'move slots'));
});

it('A pipe is told that a dead node cannot be reset', async () => {
  const { master, replica, run } = await withFourthShard();
  await replica.crash();
  expect(await run('scale', '--remove', master.address, '--dry-run')).toEqual(said(0, 'cannot be reset'));
});

it('A retry does not turn a reported loss into a success', async () => {
  const { cluster, master, disturb } = await withSpares();
  const line = ['scale', '--add', master.address, '--replicas=0', '--no-durable'];
  expect(await disturb(line, 5, () => master.crash().then(() => master.boot()))).toEqual(said(1, 'lost'));
  await cluster.untilQuiet();
  expect(await disturb(line)).toEqual(said(5, 'lost'));
});

it('A node after a space is not taken for an address of the cluster', async () => {
  const { master, replica, run } = await withSpares();
  expect(await run('scale', '--add', master.address, replica.address)).toEqual(said(2, 'with commas'));
});
