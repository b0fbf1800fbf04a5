/** A run stops before its target has saved, and leaves no journal. */
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { slowDescribe, slowIt } from '../../tiers/slow.ts';
import type { Settings } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { whenArrives, whenSent, world } from './faults.ts';
import { keyOf, startWithoutCopies } from './four-slots.ts';

simulated();

type Scene = Awaited<ReturnType<typeof startWithoutCopies>>;

async function reboot({ cluster }: Scene, node: Server): Promise<void> {
  await node.crash();
  await node.boot();
  await cluster.untilQuiet();
}

async function stopped(settings: Partial<Settings> = {}) {
  const scene = await startWithoutCopies({ range: '0-499', ...settings });
  await scene.source.send(Array.from({ length: 500 }, (_, slot) => ['SET', keyOf(slot, 0), 1]));
  await scene.cluster.save();
  expect(await scene.move([], 1, async (trib) => trib.kill('SIGINT'))).toMatchObject({ code: 130 });
  const remove = () => scene.run('del-node', scene.source.address, '--drain', '--yes', '--redirect-time=0');
  return { ...scene, remove };
}

const doubt = {
  code: 1,
  text: expect.stringMatching(/Copy the RDB file.*has restarted. \d+ keys are missing/s),
};

const refusal = { code: 5, text: expect.stringMatching(/lacks \d+ moved keys.*trib resume.*--forget/s) };

function afterCtrlC(version: Settings['version']): void {
  it('resume reports a reboot of the target', async () => {
    const scene = await stopped({ version });
    await reboot(scene, scene.target);
    expect(await scene.run('resume', '--yes')).toEqual(doubt);
    expect(existsSync(join(scene.stateDir, 'unsaved'))).toBe(false);
  });

  slowIt('resume only mentions it if the target had saved', async () => {
    const scene = await stopped({ version });
    await scene.target.call('SAVE');
    await reboot(scene, scene.target);
    expect(await scene.run('resume', '--yes')).toEqual({
      code: 0,
      text: expect.stringContaining('has restarted meanwhile'),
    });
  });

  slowIt('the same command judges that restart too, although it plans anew', async () => {
    const scene = await stopped({ version });
    await scene.target.call('SAVE');
    await reboot(scene, scene.target);
    expect(await scene.move([])).toEqual({
      code: 0,
      text: expect.stringContaining('has restarted meanwhile'),
    });
  });
}

slowDescribe('After Ctrl-C on redis-6.0', () => afterCtrlC('redis-6.0'));
describe('After Ctrl-C on redis-7.0', () => afterCtrlC('redis-7.0'));

slowDescribe('After Ctrl-C and a planned failover of the target', () => {
  async function failOver({ cluster, target }: Scene): Promise<Server> {
    const successor = cluster.replicasOf(target)[0] as Server;
    await successor.failover();
    while (successor.role !== 'master') await world().sleep(100);
    await cluster.untilQuiet();
    return successor;
  }

  it('resume has no doubt', async () => {
    const scene = await stopped();
    await failOver(scene);
    expect(await scene.run('resume', '--yes')).toMatchObject({ code: 0 });
  });

  it.each(['before', 'after'])('resume reports a reboot %s it', async (when) => {
    const scene = await stopped();
    if (when === 'before') await reboot(scene, scene.target);
    const successor = await failOver(scene);
    if (when === 'after') await reboot(scene, successor);
    expect(await scene.run('resume', '--yes')).toEqual({
      code: 1,
      text: expect.stringMatching(/has been replaced. \d+ keys are missing/),
    });
  });
});

slowDescribe('After Ctrl-C and two restarts of the target, a new reshard', () => {
  const moveMore = ({ run, target }: Scene) =>
    run('reshard', '--range=0-500', '--to', target.address, '--yes');

  async function restartTwice(scene: Scene): Promise<void> {
    await reboot(scene, scene.target);
    await scene.target.call('SAVE');
    await reboot(scene, scene.target);
  }

  it('is refused if the last moved keys are gone, also if new keys make up for them', async () => {
    const scene = await stopped();
    await restartTwice(scene);
    await scene.target.send(Array.from({ length: 600 }, (_, index) => ['SET', keyOf(6000, index), 1]));
    expect([await scene.move([]), await moveMore(scene)]).toEqual([refusal, refusal]);
  });

  it('says nothing of a few deletions', async () => {
    const scene = await stopped();
    await scene.target.call('DEL', keyOf(0, 0));
    await scene.target.call('SAVE');
    await restartTwice(scene);
    const { code, text } = await moveMore(scene);
    expect([code, text]).toEqual([0, expect.not.stringMatching(/fewer|missing|restarted/)]);
  });
});

slowIt('A move of other slots leaves the reboot of the target to resume', async () => {
  const scene = await stopped();
  await reboot(scene, scene.target);
  expect(await scene.run('reshard', '--range=5001', '--to', scene.third.address, '--yes')).toEqual({
    code: 0,
    text: expect.not.stringContaining('missing'),
  });
  const [plan = ''] = readdirSync(scene.stateDir).filter((name) => name.endsWith('.json'));
  const { code, stdout, stderr } = await startTrib(world(), ['apply', join(scene.stateDir, plan), '--yes'])
    .exited;
  expect({ code, text: stdout + stderr }).toEqual(doubt);
});

slowIt.each([
  ['finished', ['reshard', '--range=0-3', '--to']],
  ['undone', ['fix', '--roll-back']],
])('A killed move that a colleague has %s blocks no drain', async (_, [command = '', ...flags]) => {
  const scene = await startWithoutCopies({ version: 'redis-6.0' });
  const { source, target, stateDir, run } = scene;
  await scene.move([], 1, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(1000);
  renameSync(stateDir, `${stateDir}.mine`);
  expect((await run(command, ...flags, ...(command === 'fix' ? [] : [target.address]), '--yes')).code).toBe(
    0,
  );
  rmSync(stateDir, { recursive: true });
  renameSync(`${stateDir}.mine`, stateDir);
  for (const node of [source, target]) await node.send([['FLUSHALL'], ['SAVE']]);
  await reboot(scene, target);
  expect(await run('drain', source.address, '--dry-run')).toEqual({
    code: 0,
    text: expect.not.stringContaining('resume'),
  });
});

describe('The snapshot of the source keeps the lost keys', () => {
  const warning = /has not saved the moved keys: its RDB file may have the only copy/;
  async function expectSnapshot(scene: Scene, text: string, keys: number): Promise<void> {
    await reboot(scene, scene.source);
    expect([text, await scene.source.call('DBSIZE')]).toEqual([expect.stringMatching(warning), keys]);
  }

  it('when the next plan gives it keys', async () => {
    const scene = await stopped();
    await reboot(scene, scene.target);
    await scene.third.call('SET', keyOf(16_000, 0), 'moves');
    const { text } = await scene.run('reshard', '--range=16000', '--to', scene.source.address, '--yes');
    await expectSnapshot(scene, text, 579);
  });

  slowIt('when a killed move is rolled back', async () => {
    const scene = await startWithoutCopies();
    await scene.move([], 2, async (trib) => trib.kill('SIGKILL'));
    await world().sleep(100);
    await reboot(scene, scene.target);
    for (const slot of [0, 1, 2, 3]) {
      await scene.target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', scene.source.id);
      await scene.target.send([['ASKING'], ['SET', keyOf(slot, 100), 'new']]);
    }
    await expectSnapshot(scene, (await scene.run('fix', '--roll-back', '--yes')).text, 80);
  });
});

it('A roll-back needs --allow-data-loss while --durable has keys to put back', async () => {
  const scene = await startWithoutCopies({ range: '0' });
  const { source, target, move, run } = scene;
  await move(['--durable'], 1, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(100);
  await reboot(scene, target);
  await target.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', source.id);
  await target.send([['ASKING'], ['SET', keyOf(0, 100), 'new']]);
  expect(await run('fix', '--roll-back', '--yes')).toEqual({
    code: 5,
    text: expect.stringMatching(/may lack 10 keys of which this machine has copies.*trib resume/s),
  });
  expect((await run('fix', '--roll-back', '--allow-data-loss', '--dry-run')).code).toBe(0);
  await run('resume', '--yes');
  expect(await target.call('DBSIZE')).toBe(21);
});

slowIt('resume of a failover reports a reboot of the new master', async () => {
  const scene = await startWithoutCopies({ nodeTimeoutMs: 15_000 });
  const { cluster, source, third, run } = scene;
  const replica = cluster.replicasOf(source)[0] as Server;
  await source.call('SET', keyOf(0, 100), 'unsaved');
  const trib = startTrib(world(), ['failover', third.address, replica.address, '--yes']);
  await whenSent(replica, /\nFAILOVER\r/, () => trib.kill('SIGKILL'));
  while (replica.role !== 'master') await world().sleep(100);
  await cluster.untilQuiet();
  await reboot(scene, replica);
  expect(await run('resume', '--yes')).toEqual({
    code: 1,
    text: expect.stringContaining('has restarted. 1 key is missing'),
  });
});

slowIt('del-node of the source is refused until the move is forgotten, also without its plan', async () => {
  const scene = await stopped();
  await reboot(scene, scene.target);
  expect([await scene.remove(), scene.source.role]).toEqual([refusal, 'master']);
  for (const name of readdirSync(scene.stateDir))
    if (name.endsWith('.json')) rmSync(join(scene.stateDir, name));
  expect((await scene.run('resume', '--forget')).code).toBe(0);
  expect((await scene.remove()).code).toBe(0);
});

slowIt('A loss that was reported still blocks the removal of the source, also after fix', async () => {
  const { source, target, run, disturb, barReplica } = await startWithoutCopies();
  await barReplica();
  await disturb(['reshard', '--range=0-3', '--to', target.address], 5, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(100);
  await target.crash().then(() => target.boot());
  await world().sleep(10_000);
  const remove = () => run('del-node', source.address, '--drain', '--dry-run');
  expect([(await run('fix', '--yes')).code, await remove()]).toEqual([1, refusal]);
  await run('resume', '--yes');
  expect((await remove()).code).toBe(0);
});

slowIt('Another command that takes the slots of the source has the first target save too', async () => {
  const scene = await stopped();
  const keys = await scene.target.call('DBSIZE');
  const { text } = await scene.run('reshard', '--range=5001-5002', '--to', scene.third.address, '--yes');
  expect(text).toContain(`before ${scene.target.address} had saved its keys`);
  await reboot(scene, scene.target);
  expect([keys !== 0, await scene.target.call('DBSIZE')]).toEqual([true, keys]);
});

slowIt('A fix that has ended the journal without a save leaves the reboot to resume', async () => {
  const scene = await startWithoutCopies({ version: 'valkey-9.1' });
  const { source, third, run } = scene;
  const trib = startTrib(world(), [
    'del-node',
    third.address,
    source.address,
    '--drain',
    '--yes',
    '--no-durable',
  ]);
  await whenSent(third, /\nSYNCSLOTS\r/, () => trib.kill('SIGKILL'));
  await world().sleep(10_000);
  expect(await run('fix', '--yes')).toMatchObject({ code: 0 });
  await reboot(scene, third);
  expect(await run('resume', '--yes')).toEqual(doubt);
});

slowDescribe('After trib was killed right before the save of a move of other slots', () => {
  async function killed() {
    const scene = await startWithoutCopies();
    const { source, target, third, run } = scene;
    const trib = startTrib(world(), [
      'reshard',
      third.address,
      '--range=0-3',
      '--to',
      target.address,
      '--yes',
    ]);
    const isMoved = (): boolean =>
      [0, 1, 2, 3].every((slot) => !scene.cluster.ownersOf(slot).includes(source));
    // If that packet is for trib, the test must not go on as a part of the killed process, whose timers never fire.
    void whenArrives(isMoved, () => trib.kill('SIGKILL'));
    await trib.exited;
    await scene.cluster.untilQuiet();
    return { ...scene, drain: () => run('drain', source.address, '--yes') };
  }

  it('a drain of its source has its target save', async () => {
    const scene = await killed();
    expect(await scene.drain()).toMatchObject({ code: 0 });
    await reboot(scene, scene.target);
    expect(await scene.target.call('DBSIZE')).toBe(80);
  });

  it('that drain is refused if the target has lost the keys', async () => {
    const scene = await killed();
    await reboot(scene, scene.target);
    expect(await scene.drain()).toEqual({ code: 5, text: expect.stringContaining('lacks 80 moved keys') });
  });
});

slowIt('A reshard that is repeated after a kill is no success if the target has lost its keys', async () => {
  const scene = await startWithoutCopies({ nodeTimeoutMs: 15_000 });
  const { target, move } = scene;
  await move([], 1, (trib) =>
    whenSent(target, /\nBGSAVE\r/, () => {
      trib.kill('SIGKILL');
      target.pause();
    }),
  );
  await reboot(scene, target);
  expect(await move([])).toEqual({ code: 5, text: expect.stringContaining('lacks 80 moved keys') });
});

slowIt('resume of replace-node reports a reboot of the new master', async () => {
  const scene = await startWithoutCopies({ spares: 1, nodeTimeoutMs: 15_000 });
  const { cluster, source, third, run } = scene;
  const spare = cluster.spares[0] as Server;
  const trib = startTrib(world(), ['replace-node', third.address, source.address, spare.address, '--yes']);
  await whenSent(third, /\nFORGET\r/, () => trib.kill('SIGKILL'));
  await spare.call('SET', keyOf(0, 0), 'new');
  await reboot(scene, spare);
  expect((await run('resume', '--yes')).text).toMatch(new RegExp(`${spare.address}.* has restarted`));
});

slowIt('resume of replace-node repeats that the old master has lost keys before Ctrl-C', async () => {
  const scene = await startWithoutCopies({
    spares: 1,
    nodeTimeoutMs: 15_000,
    config: { 'repl-diskless-sync-delay': '20' },
  });
  const { cluster, source, third, run } = scene;
  const spare = cluster.spares[0] as Server;
  await source.call('SET', keyOf(0, 100), 'unsaved');
  const trib = startTrib(world(), ['replace-node', third.address, source.address, spare.address, '--yes']);
  await whenSent(spare, /\nREPLICATE\r/, () => world().sleep(0));
  await source.crash().then(() => source.boot());
  await world().sleep(3000);
  trib.kill('SIGINT');
  expect((await trib.exited).code).toBe(1);
  const { text } = await run('resume', '--yes', '--allow-data-loss');
  expect(text).toContain('An earlier run has reported this');
  expect(text).not.toContain('No sign of a loss');
});

slowIt('resume --forget drops what is known of the target', async () => {
  const { run, stateDir } = await stopped();
  const folder = join(stateDir, 'unsaved');
  expect([existsSync(folder), (await run('resume', '--forget')).code, existsSync(folder)]).toEqual([
    true,
    0,
    false,
  ]);
});
