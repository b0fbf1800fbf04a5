import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { world } from './faults.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';

simulated();

const kill = async (trib: Child): Promise<void> => trib.kill('SIGKILL');

function onTerminal(settings: Parameters<typeof start>[0] = {}) {
  return start({ ...settings, columns: 80 });
}

/** The last 24 rows, without what varies from run to run. */
async function expectScreen(
  name: string,
  { code, text }: { code: number | null; text: string },
): Promise<void> {
  const lines = `${stripVTControlCharacters(text)}$ # exit code ${code}`
    .replaceAll(world().dir, '/tmp')
    .replace(/lists.\w{8}/g, 'lists/01234567')
    .replace(/\(about [\d.]+ \w+\)/g, '(about N kB)')
    .replace(/Node \w{8}/g, 'Node 01234567')
    .replace(/\d{4}-\d\d-\d\d \d\d:\d\d/g, 'YYYY-MM-DD HH:MM')
    .replace(/\d+(\.\d)? s\b/g, 'N s')
    .split('\n')
    // With the variable CI, the spinner prints lines.
    .filter((line) => !line.startsWith('- '));
  await expect(`${lines.slice(-24).join('\n')}\n`).toMatchFileSnapshot(
    `../../fixtures/screens/80/${name}.txt`,
  );
}

/** Runs the fault when trib starts an atomic migration. */
function duringMigration(fault: () => void): void {
  const unwatch = world().network.watch((_, packet) => {
    if (!packet.includes('MIGRATESLOTS')) return;
    unwatch();
    fault();
  });
}

it('A target fails over, and the terminal says that the keys are there', async () => {
  const { target, move } = await onTerminal();
  await expectScreen('target-fails-over', await move([], 5, () => target.crash()));
});

it('A loss in scattered slots fits the screen, and its command reads them from a file', async () => {
  const { source, target, third, move, barReplica } = await onTerminal({ range: '0-99', keepsCopies: false });
  for (let slot = 10; slot < 100; slot += 2) await source.call('SET', keyOf(slot, 0), 1);
  const backup = join(world().dir, 'backup');
  await startTrib(world(), ['backup', third.address, backup]).exited;
  await barReplica();
  const unwatch = world().network.watch((_, packet) => {
    if (!packet.includes('MIGRATE') || !packet.includes(keyOf(60, 0))) return;
    unwatch();
    void target.crash().then(() => target.boot());
  });
  const ended = await move(['--no-promote']);
  expect(ended.text).toMatch(/in slots [\d,-]+\s+and\s+\d+\s+more.* and \d+ more\n.*\nData: \d+ keys lost/s);
  const [, file = '', command = ''] = /Full text:\s+(\S+).*\n +trib (restore [^\n]*)/s.exec(ended.text) ?? [];
  expect(readFileSync(file, 'utf8')).toContain(keyOf(40, 0));
  const restored = await startTrib(world(), [...command.replace('FILE', backup).split(' '), '--yes']).exited;
  expect([restored.code, await target.call('DBSIZE')]).toEqual([0, 125]);
});

it('A target that stays down is not called safe', async () => {
  const { target, move, run, barReplica } = await onTerminal();
  await barReplica();
  await expectScreen('target-stays-down', await move(['--join-timeout=5000'], 5, () => target.crash()));
  await expectScreen('resume-while-target-is-down', await run('resume', '--yes', '--join-timeout=5000'));
});

it('resume says that the servers have finished an atomic move', async () => {
  const { target, third, run } = await onTerminal({ version: 'valkey-9.0' });
  const trib = startTrib(world(), [
    'reshard',
    third.address,
    '--range=0-3',
    '--to',
    target.address,
    '--yes',
    '--no-durable',
  ]);
  duringMigration(
    () =>
      void world()
        .sleep(5)
        .then(() => trib.kill()),
  );
  await trib.exited;
  await world().sleep(3000);
  await expectScreen('resume-after-atomic-move', await run('resume', '--yes'));
});

it('A repeated reshard continues its plan, also a second time, and the next one moves further slots', async () => {
  const { source, target, disturb } = await onTerminal();
  await source.call('SET', keyOf(4, 0), 1);
  const line = ['reshard', '--from', source.address, '--to', target.address, '--slots=4'];
  await disturb(line, 4, kill);
  // The slots whose keys have moved change their owner before the next batch.
  await disturb(line, 3, async (trib) => {
    while (target.core.state.myself.slots.size < 5464) await world().sleep(1);
    await kill(trib);
  });
  await expectScreen('repeated-reshard', await disturb(line));
  expect(await source.call('DBSIZE')).toBe(1);
  await disturb(line);
  expect(await source.call('DBSIZE')).toBe(0);
});

it('A repeated reshard continues its plan after a master has restarted', async () => {
  const { source, target, disturb, barReplica } = await start();
  const line = ['reshard', '--from', source.address, '--to', target.address, '--slots=4'];
  await barReplica();
  await disturb(line, 4, kill);
  await world().sleep(5000);
  await target.call('SAVE');
  await target.crash().then(() => target.boot());
  await world().sleep(3000);
  expect(await disturb(line)).toEqual({
    code: 0,
    text: expect.stringContaining('Continuing the unfinished'),
  });
  expect([target.core.state.myself.slots.size, await target.call('DBSIZE')]).toEqual([5466, 80]);
});

it('A continued move succeeds if its target fails over, and the successor saves', async () => {
  const { source, target, move, run } = await start({ range: '0-499' });
  for (let slot = 4; slot < 500; slot++) await source.call('SET', keyOf(slot, 0), 1);
  await move([], 1, async (trib) => trib.kill('SIGINT'));
  const { code, text } = await move([], 1, () => target.crash());
  expect([code, text]).toEqual([0, expect.stringMatching(/Continuing the unfinished.*failed over/s)]);
  expect((await run('resume', '--yes')).text).toContain('nothing to resume');
});

it('A cancelled atomic move does not warn of unsaved keys', async () => {
  const { source, target, third } = await startWithoutCopies({ version: 'valkey-9.0' });
  await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 100_000);
  const trib = startTrib(world(), [
    'reshard',
    third.address,
    '--range=0-3',
    '--to',
    target.address,
    '--yes',
    '--no-durable',
  ]);
  duringMigration(() => trib.kill('SIGINT'));
  const { stdout, stderr } = await trib.exited;
  expect(stderr).toContain('Data: Safe. This run has sent no key.');
  expect(stdout).not.toContain('has not saved');
});

it('A restore that was repeated with --replace leaves no plan to resume', async () => {
  const { source, third, run } = await start();
  const backup = join(world().dir, 'backup');
  await run('backup', backup);
  await source.call('SET', keyOf(0, 0), 'changed');
  const restore = async (...flags: string[]) =>
    (await startTrib(world(), ['restore', backup, third.address, '--yes', ...flags]).exited).code;
  expect([await restore(), await restore('--replace')]).toEqual([5, 0]);
  expect((await run('resume', '--yes')).text).toContain('nothing to resume');
});

it('A target without a replica is to be started again', async () => {
  const { cluster, target, move, run } = await start();
  await run('del-node', cluster.replicasOf(target)[0]?.address ?? '');
  const { text } = await move(['--join-timeout=5000'], 5, () => target.crash());
  expect(text).toMatch(/\nNext: \S+ has no replica, .* Start it again/);
  const { stderr } = await startTrib(world(), ['config', 'set', cluster.all[0]?.address ?? '', 'hz', '20'])
    .exited;
  expect(stderr).toMatch(/\nNext: These nodes must answer.*\nStart \S+ again, with its data/);
});

it('The terminal gets the ending although --verbose writes to a file', async () => {
  const trib = startTrib(world(), ['fix', '127.0.0.1:7999', '--verbose']);
  const { stderr } = trib.owner.process;
  trib.owner.useTerminal(80);
  Object.assign(trib.owner.process, { stderr });
  const ending = expect.stringContaining('Nothing was changed');
  expect(await trib.exited).toMatchObject({ stdout: ending, stderr: ending });
});
