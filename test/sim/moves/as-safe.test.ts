/** A key is as safe after its move as before, or the move is refused or fails. */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { deny, world } from './faults.ts';
import { start } from './four-slots.ts';

simulated();

/** No master has a replica. */
const alone = { count: 3 };
const kill = async (trib: { kill(signal: 'SIGKILL'): void }) => trib.kill('SIGKILL');

it('A failed save keeps the copies, and resume saves again', async () => {
  const { target, move, run, stateDir } = await start();
  const file = join(world().dir, String(target.port), 'dump.rdb');
  await target.call('CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'no');
  rmSync(file);
  mkdirSync(join(file, 'in the way'), { recursive: true });
  expect(await move([])).toEqual({ code: 1, text: expect.stringMatching(/BGSAVE failed.*trib resume/s) });
  expect([(await run('resume', '--yes')).code, existsSync(join(stateDir, 'moves'))]).toEqual([1, true]);
  rmSync(file, { recursive: true });
  expect([(await run('resume', '--yes')).code, existsSync(join(stateDir, 'moves'))]).toEqual([0, false]);
  await target.crash().then(() => target.boot());
  expect(await target.call('DBSIZE')).toBe(80);
});

describe('A target without persistence that has slots', () => {
  const losePersistence = (node: Server) =>
    node.send([
      ['CONFIG', 'SET', 'appendonly', 'no'],
      ['CONFIG', 'SET', 'save', ''],
    ]);

  it.each([true, false])(
    'is refused, and the printed line cures it. Append only files: %s',
    async (hasAof) => {
      const { target, third, move } = await start({ hasAof });
      await losePersistence(target);
      const line = ['reshard', third.address, '--range=0-3', '--to', target.address, '--yes', '--json'];
      const { code, stdout } = await startTrib(world(), line).exited;
      const [program, ...words] = JSON.parse(stdout).error.next[0].command as string[];
      expect([code, program, words.slice(0, 2)]).toEqual([5, 'trib', ['config', 'set']]);
      expect(await startTrib(world(), [...words, '--yes']).exited).toMatchObject({ code: 0 });
      expect(await move([])).toMatchObject({ code: 0 });
    },
  );

  it('gets empty slots, and keys from a source without persistence', async () => {
    const { source, target, move, run } = await start();
    await losePersistence(target);
    expect(await run('reshard', '--range=10-13', '--to', target.address, '--yes')).toMatchObject({ code: 0 });
    await losePersistence(source);
    expect(await move([])).toEqual({ code: 0, text: expect.not.stringContaining('persistence') });
  });

  it.each(['fix', 'resume'])('does not keep %s from closing open slots', async (command) => {
    const { cluster, target, move, run } = await start();
    await move([], 2, kill);
    await losePersistence(target);
    expect([(await run(command, '--yes')).code, cluster.whyNotWhole]).toEqual([0, undefined]);
  });
});

describe('A user who may not read values', () => {
  it('moves keys that nothing protects, if the source hides its settings', async () => {
    const { source, move } = await start({ ...alone, config: { save: '' } });
    rmSync(join(world().dir, String(source.port), 'dump.rdb'));
    const keys = (await source.call('KEYS', '*')) as string[];
    await source.crash().then(() => source.boot());
    await world().sleep(10_000);
    await source.send(keys.map((key) => ['SET', key, 1]));
    for (const command of ['dump', 'config']) await deny(source, command);
    expect(await move([])).toEqual({ code: 0, text: expect.stringContaining('keeps no copies') });
  });

  it('is refused if such a source has saved before', async () => {
    const { source, move } = await start(alone);
    await source.call('SAVE');
    for (const command of ['dump', 'config']) await deny(source, command);
    expect(await move([])).toEqual({ code: 4, text: expect.stringContaining('--no-durable') });
  });

  it.each(['fix', 'resume'])('can close open slots with %s', async (command) => {
    const { cluster, source, move, run } = await start();
    await move([], 2, kill);
    await deny(source, 'dump');
    expect([(await run(command, '--yes')).code, cluster.whyNotWhole]).toEqual([0, undefined]);
  });
});

it('One refusal names both flags if DUMP and BGSAVE are denied, and no replica stands in', async () => {
  const { cluster, move } = await start(alone);
  for (const node of cluster.all) for (const command of ['dump', 'bgsave']) await deny(node, command);
  expect(await move([])).toEqual({
    code: 4,
    text: expect.stringMatching(/--no-durable.*\+bgsave.*--no-save/s),
  });
  expect(await move(['--no-durable'])).toMatchObject({ code: 4 });
  expect(await move(['--no-durable', '--no-save'])).toMatchObject({ code: 0 });
});

it('The rules for copies include those for a save, if the user may not read the settings', async () => {
  const { cluster, move } = await start(alone);
  for (const node of cluster.all) for (const command of ['dump', 'config']) await deny(node, command);
  expect(await move([])).toEqual({ code: 4, text: expect.stringContaining('+dump +config|get +bgsave') });
});
