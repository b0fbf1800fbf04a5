/** The target of an atomic migration, or its replica, has keys in the slots already. */

import { expect, it } from 'vitest';
import { infoCalls, parseInfo } from '../../../src/protocol/text/info.ts';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { world } from './faults.ts';
import { keyOf, startWithoutCopies } from './four-slots.ts';
import { atStep, strike } from './strikes.ts';

simulated();

async function startValkey() {
  const scene = await startWithoutCopies({ version: 'valkey-9.1' });
  const { cluster, target, run } = scene;
  const reshard = (...flags: string[]) =>
    run('reshard', '--range=0-3', '--to', target.address, '--yes', ...flags);
  const leave = (node: Server): void => node.parts.databases[0]?.set(keyOf(2, 999), 'left');
  const callsOf = async (command: string): Promise<number> =>
    infoCalls(parseInfo(String(await scene.source.call('INFO', 'commandstats')))).get(command) ?? 0;
  return { ...scene, reshard, leave, callsOf, replica: cluster.replicasOf(target)[0] as Server };
}

it('Only the slot with such keys moves with MIGRATE, as the dry run says', async () => {
  const { target, replica, reshard, leave, callsOf } = await startValkey();
  leave(replica);
  const note = /has 1 key in slot 2 already.* That slot moves with MIGRATE/;
  expect((await reshard('--dry-run')).text).toMatch(note);
  const { code, text } = await reshard();
  expect([code, await target.call('DBSIZE')], text).toEqual([0, 80]);
  expect([await callsOf('cluster|migrateslots'), (await callsOf('migrate')) > 0]).toEqual([1, true]);
});

it.each([
  ['master', /trib fix \S+ --search-multiple-owners/],
  ['replica', /--engine migrate/],
])('--engine atomic is refused before any change for the keys of a %s', async (role, remedy) => {
  const { source, target, replica, reshard, leave } = await startValkey();
  leave(role === 'master' ? target : replica);
  const { code, text } = await reshard('--engine=atomic');
  expect([code, text.includes('in slot 2 already'), await source.call('DBSIZE')], text).toEqual([
    5,
    true,
    80,
  ]);
  expect(text).toMatch(remedy);
});

it('Keys that appear after the preflight are found under the lock', async () => {
  const { target, reshard, leave, callsOf } = await startValkey();
  const struck = strike(atStep('move-slots'), () => leave(target));
  const { code, text } = await reshard().finally(struck);
  expect([code, await callsOf('cluster|migrateslots'), await target.call('DBSIZE')], text).toEqual([
    0, 0, 81,
  ]);
});

it('A replica that has yet to delete the keys of a move is no reason to refuse the way back', async () => {
  const { source, target, run, reshard } = await startValkey();
  source.stallReplication();
  expect((await reshard()).code).toBe(0);
  world().scheduler.after(4000, () => source.dropStalled());
  const { code, text } = await run(
    'reshard',
    '--range=0-3',
    '--to',
    source.address,
    '--engine=atomic',
    '--yes',
  );
  expect([code, await source.call('DBSIZE'), await target.call('DBSIZE')], text).toEqual([0, 80, 0]);
});

it('A target that denies the count is named, and the slots still move atomically', async () => {
  const { target, reshard, callsOf } = await startValkey();
  await target.call('SET', keyOf(6000, 0), 1);
  await target.call('ACL', 'SETUSER', 'default', '-cluster|countkeysinslot');
  const { text } = await reshard('--dry-run');
  expect(text).toContain(`It is unknown whether ${target.address} has keys in these slots already`);
  expect(await callsOf('migrate')).toBe(0);
});
