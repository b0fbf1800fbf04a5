/** The folder where trib keeps its compiled code. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import Module from 'node:module';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { tempDir } from '../helpers/data/temp-dirs.ts';

/** Node.js writes the files itself. */
const hasOwnCache = 'enableCompileCache' in Module;

const cache = tempDir();

it.runIf(hasOwnCache)('is given to Node.js (only from 22.8 on)', () => {
  const home = join(cache, 'given');
  spawnSync(process.execPath, [join(import.meta.dirname, '../../bin/run.js'), 'completion', 'bash'], {
    env: { ...process.env, XDG_CACHE_HOME: home, NODE_DISABLE_COMPILE_CACHE: undefined },
  });
  expect(readdirSync(join(home, 'trib'), { recursive: true }).length).toBeGreaterThan(1);
});

describe.skipIf(hasOwnCache)('before Node.js 22.8', () => {
  it('has the code of this program, and loses old files, but not the folders of the executable', () => {
    const folder = join(cache, 'trib');
    mkdirSync(join(folder, 'a-folder'), { recursive: true });
    for (const name of ['old', 'recent']) writeFileSync(join(folder, name), '');
    for (const name of ['a-folder', 'old']) utimesSync(join(folder, name), 0, 0);
    const { status } = spawnSync(
      process.execPath,
      [join(import.meta.dirname, '../../bin/trib-node.js'), '--version'],
      {
        env: { ...process.env, XDG_CACHE_HOME: cache, NODE_DISABLE_COMPILE_CACHE: '' },
      },
    );
    expect(status).toBe(0);
    expect(readdirSync(folder).sort()).toEqual(['a-folder', expect.stringMatching(/^node-v/), 'recent']);
  });

  it('has a file for each command that ran, and none for a wrong command line', () => {
    const home = join(cache, 'commands');
    const exitCodeOf = (...words: string[]): number | null =>
      spawnSync(process.execPath, [join(import.meta.dirname, '../../bin/run.js'), ...words], {
        env: { ...process.env, XDG_CACHE_HOME: home, NODE_DISABLE_COMPILE_CACHE: '' },
      }).status;
    expect([exitCodeOf('completion', 'bash'), exitCodeOf('reshard', '--help')]).toEqual([0, 0]);
    expect([exitCodeOf('check', '--wrong'), exitCodeOf('unknown')]).toEqual([2, 2]);
    const names = readdirSync(join(home, 'trib')).map((name) => name.split(`-${process.version}`)[0]);
    expect(names.sort()).toEqual(['trib', 'trib-completion']);
  });

  it('replaces a damaged file, and keeps an intact one', () => {
    const folder = join(cache, 'damaged', 'trib');
    const exitCode = (): number | null =>
      spawnSync(process.execPath, [join(import.meta.dirname, '../../bin/run.js'), 'completion', 'bash'], {
        env: { ...process.env, XDG_CACHE_HOME: join(folder, '..'), NODE_DISABLE_COMPILE_CACHE: '' },
      }).status;
    exitCode();
    const file = join(folder, readdirSync(folder)[0] ?? '');
    const damaged = readFileSync(file).fill(0, 16_384, 20_480);
    writeFileSync(file, damaged);
    expect([exitCode(), readFileSync(file).equals(damaged)]).toEqual([0, false]);
    const { ino } = statSync(file);
    expect([exitCode(), statSync(file).ino]).toEqual([0, ino]);
  });
});
