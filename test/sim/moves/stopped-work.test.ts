/** A wait ends when the work that it is for has stopped, and only then. */
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../src/core/clock.ts';
import { editInfo, savesFor } from '../servers/large-data.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { nowMs, world } from './faults.ts';
import { keyOf } from './four-slots.ts';
import { startLarge } from './large-scene.ts';

const minutes = 60_000;
type Scene = Awaited<ReturnType<typeof startLarge>>;

interface Copying {
  /** The node that gets a copy of the source. */
  copier(scene: Scene): Server;
  run(scene: Scene): ReturnType<Scene['run']>;
}

const commands: Record<string, Copying> = {
  'replace-node': {
    copier: ({ spare }) => spare,
    run: ({ run, source, spare }) => run('replace-node', source.address, spare.address, '--yes'),
  },
  replicate: {
    copier: ({ cluster, target }) => cluster.replicasOf(target)[0] as Server,
    async run(scene) {
      await scene.target.call('SET', keyOf(6000, 0), 1);
      return scene.run('replicate', this.copier(scene).address, scene.source.address, '--yes');
    },
  },
  wait: {
    copier: ({ spare }) => spare,
    run: ({ run, addSpare }) => addSpare().then(() => run('wait', '--for=replicas', '--timeout=200s')),
  },
};

describe.each(Object.entries(commands))('%s', (name, command) => {
  simulated();

  it('gives up if the replica buffer overflows during each snapshot, and names the limit', async () => {
    const scene = await startLarge();
    const { source } = scene;
    await source.call('CONFIG', 'SET', 'repl-diskless-sync', 'no');
    await savesFor(source, 12_000);
    const copier = command.copier(scene);
    const older = new Set(source.parts.clients.all());
    const overflows = systemClock.every(7000, () => {
      for (const client of source.parts.clients.all())
        if (client.kind === 'replica' && !older.has(client)) client.destroy();
    });
    onTestFinished(() => overflows.cancel());
    const beginMs = nowMs();
    const { code, text } = await command.run(scene);
    expect([code, text]).toEqual([6, expect.stringMatching(/has begun \d+ times/)]);
    expect(text).toContain(`The copy for ${copier.address}`);
    expect(text).toContain(`-p ${source.port} config set client-output-buffer-limit 'replica BYTES 0 0'`);
    const starts = Number(/has begun (\d+) times/.exec(text)?.[1]);
    expect(Math.abs(starts - (nowMs() - beginMs) / 7000)).toBeLessThan(3);
    if (name !== 'wait') expect(nowMs() - beginMs).toBeLessThan(2 * minutes);
  });

  it('follows a copy whose counter overflows', async () => {
    const scene = await startLarge();
    await savesFor(scene.source, 3 * minutes);
    let wasNegative = false;
    editInfo(command.copier(scene), (text) =>
      text.replace(/(?<=master_sync_read_bytes:)\d+/, (bytes) => {
        const cut = (Number(bytes) * 3000) | 0;
        wasNegative ||= cut < 0;
        return String(cut);
      }),
    );
    const { code, text } = await command.run(scene);
    expect([code, wasNegative], text).toEqual([0, true]);
  });
});

describe('A save that stops', () => {
  simulated();
  const forEver = 2000 * 80 * 1000;

  it.each<[string, number, boolean, RegExp?]>([
    ['fails a move at its end', forEver, true],
    ['is not one that takes two minutes', 2 * minutes, false],
    ['is not one that shows no progress for nine minutes', 9 * minutes, false, /^current_save_keys.*\r\n/gm],
  ])('%s', async (_, saveMs, fails, hidden = undefined) => {
    const { target, run } = await startLarge();
    if (hidden) editInfo(target, (text) => text.replace(hidden, ''));
    await target.call('CONFIG', 'SET', 'save', '3600 1');
    await savesFor(target, saveMs);
    const { code, text } = await run('reshard', '--range=0-3', '--to', target.address, '--yes');
    expect(text).not.toContain('kill');
    expect(
      [code, text.includes('may not have saved the moved keys: its save has shown no progress')],
      text,
    ).toEqual([Number(fails), fails]);
  });

  it.each([
    ['its own snapshot', false],
    ['an earlier save', true],
  ])('ends a backup that waits for %s', async (_, isEarlier) => {
    const { replica, run } = await startLarge();
    await replica.call('CONFIG', 'SET', 'repl-diskless-sync', 'no');
    await savesFor(replica, forEver);
    if (isEarlier) await replica.call('BGSAVE');
    const { code, text } = await run('backup', join(world().dir, 'backup'));
    expect([code, text]).toEqual([6, expect.stringContaining('trib cannot tell whether it will end')]);
  });

  it('is not the snapshot of a backup that takes two minutes', async () => {
    const { replica, run } = await startLarge();
    await replica.call('CONFIG', 'SET', 'repl-diskless-sync', 'no');
    await savesFor(replica, 2 * minutes);
    expect(await run('backup', join(world().dir, 'backup'))).toMatchObject({ code: 0 });
  });

  it('ends the wait for a new append only file', async () => {
    const { source } = await startLarge();
    await savesFor(source, forEver);
    const words = ['config', 'set', source.address, 'appendonly', 'yes', '--yes'];
    const { code, stdout, stderr } = await startTrib(world(), words).exited;
    expect([code, stdout + stderr]).toEqual([
      1,
      expect.stringContaining('trib cannot tell whether it will end'),
    ]);
  });
});
