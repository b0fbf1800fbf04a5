import { execFile } from 'node:child_process';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { untilShown } from '../../helpers/servers/servers.ts';

const run = promisify(execFile);

describe('the executable of npm run package', () => {
  const dir = tempDir();
  const program = join(dir, 'trib');
  const trib = (...words: string[]): Promise<{ stdout: string }> =>
    // Without a Node.js on the PATH.
    run(program, words, { env: { HOME: dir, PATH: dir } });
  beforeAll(async () => {
    await run(process.execPath, ['scripts/package.mjs', program]);
  });

  it('tells its version and shows help', async () => {
    expect((await trib('--version')).stdout).toMatch(/^trib\/\d/);
    expect((await trib('check', '--help')).stdout).toContain('trib check 127.0.0.1:7000');
  });

  it('uses the temporary folder if HOME is not writable, and replaces damaged files', async () => {
    const help = async (): Promise<string> =>
      (await run(program, ['--help'], { env: { HOME: program, TMPDIR: dir } })).stdout;
    expect(await help()).toContain('reshard');
    const folder = join(dir, `trib-programs-${process.getuid?.()}`);
    const unpacked = join(folder, readdirSync(folder)[0] ?? '');
    writeFileSync(join(unpacked, 'dist/programs/trib.cjs'), '\0');
    rmSync(join(unpacked, 'bin'), { recursive: true });
    expect(await help()).toContain('reshard');
  });

  it('runs a cluster, whose nodes execute scripts and save their data', async () => {
    const cluster = join(dir, 'cluster');
    const up = await trib('up', '--detach', '--json', '--port', '0', '--dir', cluster);
    const [seed = ''] = JSON.parse(up.stdout).addresses;
    try {
      const node = await RawConnection.open(Number(seed.split(':')[1]));
      expect(await node.text('EVAL', 'return 1 + 1', 0)).toBe('2');
      expect(await node.text('BGSAVE')).toBe('Background saving started');
      await untilShown(() => node.text('INFO', 'persistence'), 'rdb_bgsave_in_progress:0');
      expect(await node.text('INFO', 'persistence')).toContain('rdb_last_bgsave_status:ok');
      node.close();
      expect((await trib('check', seed)).stdout).toContain('[OK] All 16384 slots covered.');
    } finally {
      await trib('down', '--dir', cluster);
    }
  });
});

describe('npm run package with a Node.js that is a shared library', () => {
  it('says which Node.js to use, and writes no file', async () => {
    const dir = tempDir();
    const shared =
      "Object.defineProperty(process, 'config', { value: { variables: { node_shared: true } } })";
    const argv = ['--import', `data:text/javascript,${shared}`, 'scripts/package.mjs', join(dir, 'trib')];
    await expect(run(process.execPath, argv)).rejects.toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^This Node\.js .* nodejs\.org\.\n$/),
    });
    expect(readdirSync(dir)).toEqual([]);
  });
});
