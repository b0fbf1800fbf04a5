/** Checks the man pages that scripts/man.mjs writes into the package. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { outputOf } from '../../helpers/programs/run.ts';

interface Entry {
  readonly hidden?: boolean;
}

interface Command extends Entry {
  readonly id: string;
  readonly flags: Readonly<Record<string, Entry>>;
}

const root = resolve(import.meta.dirname, '../../..');
const readJson = (name: string) => JSON.parse(readFileSync(join(root, name), 'utf8'));
const timeoutMs = 60_000;

it('packs a page for each command, with the flags that are not hidden', { timeout: timeoutMs }, async () => {
  const dir = tempDir();
  writeFileSync(join(dir, 'package.json'), JSON.stringify({ ...readJson('package.json'), scripts: {} }));
  await outputOf(process.execPath, [join(root, 'scripts/man.mjs'), dir], { timeoutMs });
  const packed = await outputOf('npm', ['pack', '--dry-run', '--json'], { cwd: dir, timeoutMs });
  const commands = Object.values<Command>(readJson('oclif.manifest.json').commands).filter(
    ({ hidden }) => !hidden,
  );
  const pathOf = (name: string): string => `man/man1/${name}.1`;
  const paths = ['trib', ...commands.map(({ id }) => `trib-${id}`)].map(pathOf);
  expect(packed.match(/man\/man1\/[^"]+/g)?.sort()).toEqual(paths.sort());

  const textOf = (name: string): string =>
    readFileSync(join(dir, pathOf(name)), 'utf8')
      .replace(/\\f[BIR]/g, '')
      .replaceAll('\\-', '-');
  for (const { id, flags } of commands) {
    const listed = [...textOf(`trib-${id}`).matchAll(/^\.TP\n(?:-\w, )?--([\w-]+)/gm)].map(
      ([, name]) => name,
    );
    const shown = Object.keys(flags).filter((name) => !flags[name]?.hidden);
    expect(listed.sort(), id).toEqual(shown.sort());
    expect(textOf('trib')).toContain(`.TP\ntrib-${id}(1)\n`);
  }
  expect(textOf('trib-profile')).toContain('\ntrib profile list\n.br\ntrib profile show NAME\n');
});

it('escapes what roff would interpret', async () => {
  const { escaped, prose } = await import(pathToFileURL(join(root, 'scripts/roff.mjs')).href);
  expect(escaped(`.a\n'b' "c" \\n --d ~^\` é😀`)).toBe(
    '\\&.a\n\\(aqb\\(aq \\(dqc\\(dq \\en \\-\\-d \\(ti\\(ha\\(ga \\[u00E9]\\[u1F600]',
  );
  const long = 'x'.repeat(75);
  expect(prose(`${long} .npmrc and --yes`)).toEqual([long, '\\&.npmrc and \\fB\\-\\-yes\\fR']);
});
