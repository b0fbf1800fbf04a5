import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { redisCli, run, trib, tribScript } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { describeOnRedis7, runsSlowTests } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { dir, first, live, parts, slowSaves, useServers, useSetUp } from './backup.shared.ts';

useSetUp();

describeOnRedis7('trib backup', (redis7) => {
  useServers(redis7);

  it('writes nodes.json and file names like redis-cli', async () => {
    const [ours, theirs] = [join(dir, 'ours'), join(dir, 'theirs')];
    mkdirSync(theirs);
    expect((await trib(['backup', first, ours])).code).toBe(0);
    expect((await redisCli(['--cluster', 'backup', first, theirs])).code).toBe(0);
    const [own, other] = [ours, theirs].map((folder) => readFileSync(join(folder, 'nodes.json'), 'utf8'));
    expect(own).toBe(other);
    const names = (folder: string): string[] =>
      readdirSync(folder)
        .filter((name) => name !== 'backup.json')
        .sort();
    expect(names(ours)).toEqual(names(theirs));
  });

  it('reports a full disk and leaves the folder unchanged', async () => {
    // Limit the file size, in blocks of 512 or 1024 bytes, below the size of a shard.
    const command = `ulimit -f 40; exec "${process.execPath}" "${tribScript}" backup ${first} "${dir}/full"`;
    const full = await run('sh', ['-c', command]);
    expect(full.code).toBe(1);
    expect(full.stderr).toContain(
      `Cannot write the backup to ${dir}/full: the file is larger than the system allows.`,
    );
    expect(readdirSync(dir)).toEqual([]);
  });

  it('accepts the folder of a killed backup but not of a running one', async () => {
    const target = join(dir, 'b');
    const slow = await slowSaves(3000);
    const child = startTrib(['backup', first, target]);
    try {
      await until(() => parts(dir).length === 3, 'three partial files');
      const second = await trib(['backup', first, target]);
      expect([second.code, second.stderr]).toEqual([2, expect.stringContaining('Another backup is being')]);
    } finally {
      child.signal('SIGKILL');
      await child.ended;
      await slow[Symbol.asyncDispose]();
    }
    expect(parts(dir)).toHaveLength(3);
    const next = await trib(['backup', first, target]);
    expect([next.code, next.stderr]).toEqual([0, '']);
    expect(readdirSync(target).filter((name) => !name.endsWith('.rdb'))).toEqual([
      'backup.json',
      'nodes.json',
    ]);
  });

  const canMount = process.getuid?.() === 0 && process.platform === 'linux';
  it.skipIf(!canMount)(
    `reports a full file system${canMount ? '' : ' (skipped: only root can mount one)'}`,
    async (context) => {
      const mounted = await run('mount', ['-t', 'tmpfs', '-o', 'size=128k', 'trib-test', dir]);
      if (mounted.code !== 0) return context.skip(`nothing can be mounted here: ${mounted.stderr}`);
      try {
        const full = await trib(['backup', first, dir]);
        expect([full.code, full.stderr]).toEqual([
          1,
          `Cannot write the backup to ${dir}: the disk is full.\nIts files were deleted. The cluster is unchanged.\n`,
        ]);
        expect(readdirSync(dir)).toEqual([]);
      } finally {
        await run('umount', [dir]);
      }
    },
  );

  if (runsSlowTests(redis7.engine))
    it('keeps nothing if slots change owners meanwhile', async () => {
      await using _ = await slowSaves(1500);
      const running = trib(['backup', first, join(dir, 'b')]);
      await until(() => parts(dir).length === 3, 'three partial files');
      // Move the slot directly, so that it moves before the backup ends even on a busy machine.
      using source = await RawConnection.open(live.ports[0] ?? 0);
      using target = await RawConnection.open(live.ports[1] ?? 0);
      const counts = await source.pipeline(
        Array.from({ length: 100 }, (_, slot) => ['CLUSTER', 'COUNTKEYSINSLOT', slot]),
      );
      const slot = counts.indexOf(0);
      for (const node of [target, source]) await node.text('CLUSTER', 'SETSLOT', slot, 'NODE', live.idOf(1));
      const refused = await running;
      expect([refused.code, refused.stderr]).toEqual([5, expect.stringContaining('Slots changed owners')]);
      expect(readdirSync(dir)).toEqual([]);
    });
});
