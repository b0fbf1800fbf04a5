/** What becomes of the copies of absent keys, and of the files of a run that has no further use for them. */

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { JournalFolder } from '../../../src/move/journal/folder.ts';
import { RecordFile } from '../../../src/move/journal/record-file.ts';
import { SetAside } from '../../../src/move/recovery/set-aside.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';
import { printedRestore, restoreAsPrinted } from './set-aside.ts';

simulated();

type Scene = Awaited<ReturnType<typeof start>>;

const kill = async (trib: Child) => trib.kill('SIGKILL');
const filesIn = ({ stateDir }: Scene, folder = 'moves'): string[] =>
  existsSync(join(stateDir, folder)) ? readdirSync(join(stateDir, folder)) : [];

/** With a replica, the snapshot shows its offset, which proves that all moved keys are lost. */
async function crashTarget({ target, barReplica }: Scene): Promise<void> {
  await barReplica();
  await target.crash().then(() => target.boot());
}

describe('A key that is proven lost', () => {
  it('is put back by the run that saw it, which says what that has cost and lists no name', async () => {
    const scene = await start();
    const { code, text } = await scene.move([], 8, () => crashTarget(scene));
    expect([code, await scene.target.call('DBSIZE'), readdirSync(scene.stateDir)], text).toEqual([0, 80, []]);
    expect(text).toMatch(/Keys: 80 sent.* Later writes to the \d+ keys that trib has put back are lost/);
    expect(text).not.toMatch(/No sign of a loss|\{/);
  });

  it('is put back by a resume that sees the failure itself', async () => {
    const scene = await start();
    await scene.move([], 3, kill);
    await world().sleep(1000);
    const child = startTrib(world(), ['resume', scene.third.address, '--yes']);
    while (Number(await scene.target.call('DBSIZE')) < 60) await world().sleep(10);
    await crashTarget(scene);
    // The restarted master refuses this, and counts it.
    await expect(scene.target.call('DEL', keyOf(6000, 0))).rejects.toThrow('CLUSTERDOWN');
    const { code, stdout, stderr } = await child.exited;
    expect([code, await scene.target.call('DBSIZE')], stdout + stderr).toEqual([0, 80]);
  });

  it.each([
    ['is put back by a later resume if clients have only added keys', ['SET', keyOf(6000, 0), 1], [0, 81]],
    [
      'is set aside if a client has deleted a key since, even an absent one',
      ['DEL', keyOf(6000, 0)],
      [1, 20],
    ],
  ])('%s', async (_, command, expected) => {
    const scene = await start();
    await scene.move([], 6, kill);
    await world().sleep(100);
    await crashTarget(scene);
    await scene.cluster.untilQuiet();
    await scene.target.send([command]);
    const { code, text } = await scene.run('resume', '--yes');
    expect([code, await scene.target.call('DBSIZE')], text).toEqual(expected);
  });
});

describe('A key whose loss no server proves', () => {
  it('goes into a file that the printed command restores, and that resume --forget names', async () => {
    const scene = await start({ count: 3 });
    const { code, text } = await scene.move([], 5, () => crashTarget(scene));
    expect([code, filesIn(scene)], text).toEqual([1, [expect.stringMatching(/^not-put-back-.*\.rdb$/)]]);
    expect(await restoreAsPrinted(text)).toMatchObject({ code: 0 });
    expect(await scene.target.call('DBSIZE')).toBe(80);
    expect((await scene.run('resume', '--forget')).text).toContain(`Kept ${printedRestore.exec(text)?.[1]}`);
  });

  it.each([
    ['the move', 'SIGINT'],
    ['a repair', 'SIGKILL'],
  ] as const)(
    'is named by resume if %s has set it aside, unlike the file of another cluster',
    async (_, signal) => {
      const scene = await start({ count: 3, columns: 80 });
      await scene.move([], 3, async (trib) => {
        if (signal === 'SIGKILL') trib.kill(signal);
        await crashTarget(scene);
        if (signal === 'SIGINT') trib.kill(signal);
      });
      if (signal === 'SIGKILL') await scene.run('fix', '--yes');
      expect(filesIn(scene)).toContainEqual(expect.stringMatching(/^not-put-back-/));
      writeFileSync(join(scene.stateDir, 'moves', 'not-put-back-of-another-cluster.rdb'), '');
      const { code, text } = await scene.run('resume', '--yes');
      expect(code, text).toBe(0);
      expect(text).toMatch(/\.rdb\s+has\s+copies\s+of\s+absent\s+keys/);
      expect(text).not.toContain('another-cluster');
      expect(text).toMatch(/Next:.*unless\s+their\s+master\s+was\s+shut\s+down\s+cleanly/s);
      expect(await restoreAsPrinted(text.slice(text.indexOf('Next:')))).toMatchObject({ code: 0 });
      expect(await scene.target.call('DBSIZE')).toBe(80);
    },
  );

  it('is on the disk of its master after the printed command', async () => {
    const scene = await start({ count: 3 });
    await restoreAsPrinted((await scene.move([], 5, () => crashTarget(scene))).text);
    await scene.target.crash().then(() => scene.target.boot());
    expect(await scene.target.call('DBSIZE')).toBe(80);
  });

  it('is set aside by resume --forget, which otherwise leaves no file', async () => {
    const scene = await start({ count: 3 });
    await scene.move([], 5, kill);
    await world().sleep(1000);
    await crashTarget(scene);
    await scene.cluster.untilQuiet();
    const { code, text } = await scene.run('resume', '--forget');
    expect([code, filesIn(scene)], text).toEqual([1, [expect.stringMatching(/^not-put-back-.*\.rdb$/)]]);
    expect(text).toMatch(printedRestore);
  });

  it('is set aside by resume --forget while its target is down', async () => {
    const scene = await start({ count: 3 });
    await scene.move([], 5, kill);
    await world().sleep(1000);
    await scene.target.crash();
    const { code, text } = await scene.run('resume', '--forget');
    expect(code, text).toBe(1);
    await scene.target.boot();
    await scene.run('fix', '--yes');
    const words = /restore \S+\.rdb [\d.:]+/.exec(text)?.[0].split(' ') ?? [];
    expect(await startTrib(world(), [...words, '--yes']).exited).toMatchObject({ code: 0 });
    expect(Number(await scene.target.call('DBSIZE')) + Number(await scene.source.call('DBSIZE'))).toBe(80);
  });

  it('is named again by the resume that follows a fix', async () => {
    const scene = await start({ count: 3 });
    await scene.move([], 3, kill);
    await world().sleep(1000);
    await crashTarget(scene);
    await scene.cluster.untilQuiet();
    const [, file] = printedRestore.exec((await scene.run('fix', '--yes')).text) ?? [];
    expect((await scene.run('resume', '--yes')).text).toContain(`trib restore ${file}`);
  });

  async function withoutStateFolder() {
    const scene = await start({ count: 3 });
    mkdirSync(join(scene.stateDir, '..'), { recursive: true });
    writeFileSync(scene.stateDir, 'in the way');
    return scene;
  }

  it('goes to the temporary folder if the state folder cannot be written', async () => {
    const scene = await withoutStateFolder();
    const { code, text } = await scene.move([], 5, () => crashTarget(scene));
    const [, file = ''] = printedRestore.exec(text) ?? [];
    expect([code, dirname(file), statSync(file).mode & 0o777], text).toEqual([1, world().dir, 0o600]);
    expect(text).toContain('That folder is temporary');
    expect(await scene.target.call('DBSIZE')).toBeLessThan(80);
    const restore = ['restore', file, scene.target.address, '--yes'];
    expect(await startTrib(world(), restore).exited).toMatchObject({ code: 0 });
    expect(await scene.target.call('DBSIZE')).toBe(80);
  });

  it('is put back if no file can be written, and the run fails', async () => {
    const scene = await withoutStateFolder();
    const full = vi.spyOn(SetAside.prototype, 'add').mockImplementation(() => writeFileSync('/', ''));
    onTestFinished(() => full.mockRestore());
    const { code, text } = await scene.move([], 5, () => crashTarget(scene));
    expect([code, await scene.target.call('DBSIZE')], text).toEqual([1, 80]);
    expect(text).toMatch(/it can be back.*could not write their copies to a file/s);
  });
});

describe('A move that another machine has finished', () => {
  async function finishElsewhere(...flags: string[]) {
    const scene = await start({ count: 3 });
    await scene.move([], 3, kill);
    await world().sleep(1000);
    const line = ['reshard', scene.third.address, '--range=0-3', '--to', scene.target.address, '--yes'];
    const env = { XDG_STATE_HOME: join(world().dir, 'colleague') };
    expect(await startTrib(world(), [...line, ...flags], { env }).exited).toMatchObject({ code: 0 });
    const moveOthers = () => scene.run('reshard', '--range=9', '--to', scene.third.address, '--yes');
    return { ...scene, moveOthers };
  }

  it('is not mentioned by check, and the next move deletes its copies', async () => {
    const scene = await finishElsewhere();
    expect(await scene.run('check')).toEqual({ code: 0, text: expect.not.stringContaining('resume') });
    expect(await scene.moveOthers()).toEqual({ code: 0, text: expect.not.stringContaining('WARNING') });
    expect(filesIn(scene)).toEqual([]);
  });

  it('has its target save before the next move ends, if the other tool has not', async () => {
    const scene = await finishElsewhere('--no-save');
    await scene.moveOthers();
    await scene.target.crash().then(() => scene.target.boot());
    expect(await scene.target.call('DBSIZE')).toBe(80);
  });

  it.each(['resume', 'another move'])(
    'gets no key back from %s, which sets absent ones aside',
    async (next) => {
      const scene = await finishElsewhere();
      await scene.target.call('FLUSHALL');
      await scene.target.shutDown().then(() => scene.target.boot());
      await scene.cluster.untilQuiet();
      const { code, text } = await (next === 'resume' ? scene.run('resume', '--yes') : scene.moveOthers());
      expect([code, await scene.target.call('DBSIZE')], text).toEqual([next === 'resume' ? 1 : 0, 0]);
      expect([text, filesIn(scene)]).toEqual([
        expect.stringMatching(printedRestore),
        [expect.stringMatching(/\.rdb$/)],
      ]);
    },
  );
});

describe('An incomplete journal', () => {
  it('keeps its damaged file, whose other copies are put back', async () => {
    const scene = await start();
    await scene.move([], 6, kill);
    await world().sleep(100);
    const file = join(scene.stateDir, 'moves', filesIn(scene).find((name) => name.endsWith('.copies')) ?? '');
    const bytes = readFileSync(file);
    const at = bytes.indexOf(keyOf(1, 1));
    writeFileSync(file, bytes.fill(0, at, at + 1));
    await crashTarget(scene);
    await scene.cluster.untilQuiet();
    const { code, text } = await scene.run('resume', '--yes');
    expect([code, await scene.target.call('DBSIZE')], text).toEqual([1, 70]);
    expect(readFileSync(/kept as (\S+)\./.exec(text)?.[1] ?? '')).toEqual(bytes);
  });

  it('raises no alarm if no target has failed', async () => {
    const scene = await start();
    await scene.move([], 6, kill);
    for (const name of filesIn(scene))
      if (name.endsWith('.copies')) rmSync(join(scene.stateDir, 'moves', name));
    await world().sleep(100);
    expect([(await scene.run('resume', '--yes')).code, filesIn(scene)]).toEqual([0, []]);
  });

  it('is known as such after a full disk, also for a target that it does not have yet', async () => {
    const scene = await start();
    const { source, target, third, cluster } = scene;
    for (let index = 0; index < 80; index++)
      await source.call('SET', keyOf(5457 + (index % 4), index), index);
    await cluster.save();
    const { append } = RecordFile.prototype;
    const full = vi.spyOn(RecordFile.prototype, 'append').mockImplementation(function (
      this: RecordFile<object>,
      ...record
    ) {
      if (filesIn(scene).some((name) => name.endsWith('.copies')))
        throw Object.assign(new Error('no space left'), { code: 'ENOSPC', errno: -28, syscall: 'write' });
      append.call(this, ...record);
    });
    onTestFinished(() => full.mockRestore());
    await scene.disturb(['drain', source.address], 14, kill);
    full.mockRestore();
    await world().sleep(100);
    const isRecorded = (id: string) =>
      filesIn(scene).some((name) =>
        readFileSync(join(scene.stateDir, 'moves', name), 'utf8').includes(`"target":{"id":"${id}"`),
      );
    const later = isRecorded(target.id) ? third : target;
    await cluster.replicasOf(later)[0]?.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
    await later.crash().then(() => later.boot());
    await cluster.untilQuiet();
    expect(await scene.run('resume', '--yes')).toEqual({
      code: 1,
      text: expect.stringContaining('the journal ends before their move'),
    });
  });
});

it('resume names a state folder that it may not read, also with --if-exists', async () => {
  const scene = await start();
  await scene.move([], 3, kill);
  const denied = vi.spyOn(JournalFolder.prototype, 'requireReadable').mockImplementation(() => {
    throw Object.assign(new Error('denied'), { code: 'EACCES', syscall: 'scandir' });
  });
  onTestFinished(() => denied.mockRestore());
  expect(await scene.run('resume', '--yes', '--if-exists')).toEqual({
    code: 1,
    text: expect.stringContaining(`Cannot read the state folder ${scene.stateDir}: permission denied.`),
  });
});

it('resume finishes a move whose files cannot be deleted, as on a read-only disk', async () => {
  const scene = await start();
  await scene.move([], 3, kill);
  // This is how `rmSync` reports a read-only file system.
  const refused = vi.spyOn(RecordFile.prototype, 'remove').mockImplementation(() => {
    throw Object.assign(new Error(', Unknown error: Read-only file system'), { code: '', syscall: 'rm' });
  });
  onTestFinished(() => refused.mockRestore());
  expect(await scene.run('resume', '--yes')).toMatchObject({ code: 0 });
});
