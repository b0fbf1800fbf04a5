/** Checks the package as the compilers and editors of its users see it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { outputOf, run } from '../../helpers/programs/run.ts';

const root = resolve(import.meta.dirname, '../../..');
const timeoutMs = 600_000;

it('has types under each module resolution of TypeScript', { timeout: timeoutMs }, async () => {
  const dir = tempDir();
  await outputOf('npm', ['pack', '--ignore-scripts', '--pack-destination', dir], { cwd: root, timeoutMs });
  const check = async (...args: string[]): Promise<void> => {
    const program = join(root, 'node_modules/.bin/attw');
    const all = [...readdirSync(dir), '--no-definitely-typed', '--format', 'ascii', ...args];
    const { code, stdout } = await run(program, all, { cwd: dir, timeoutMs });
    expect(code, stdout).toBe(0);
  };
  await check('--exclude-entrypoints', 'vitest');
  // Vitest itself cannot be loaded with require().
  await check('--entrypoints', 'vitest', '--ignore-rules', 'cjs-resolves-to-esm');
});

function declarations(isWanted: (file: string) => boolean = () => true): string {
  const folder = join(root, 'dist/types');
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.d.ts') && isWanted(name))
    .map((name) => readFileSync(join(folder, name), 'utf8'))
    .join('\n');
}

it('has a comment on each exported function, class and constant', async () => {
  const entries = await Promise.all([
    import('../../../src/index.ts'),
    import('../../../src/testing/index.ts'),
    import('../../../src/testing/vitest.ts'),
  ]);
  const classes = ['TestCluster', 'TestNode', 'HeldSlot', 'SentinelGroup', 'Snapshot'];
  const names = [...entries.flatMap(Object.keys), ...classes];
  // The functions in operations/ have the same names, but the library exports those of library/operations.ts.
  const text = declarations((file) => !file.startsWith('operations'));
  const hasComment = (name: string): boolean =>
    new RegExp(String.raw`\*/\nexport declare (?:const|function|(?:abstract )?class) ${name}\b`).test(text);
  expect(names.filter((name) => !hasComment(name))).toEqual([]);
});

it('has a comment on each option', () => {
  const interfaces = [...declarations().matchAll(/^(?:export )?interface (\w+)(.*)\{(\n[\s\S]*?)^\}/gm)];
  const entries = ['index', 'library/operations', 'testing/index']
    .map((name) => readFileSync(join(root, `dist/types/${name}.d.ts`), 'utf8'))
    .join();
  // The loop also visits the interfaces that it adds to the set.
  const wanted = new Set(entries.match(/\b[A-Z]\w*(?:Options|Request)\b/g));
  const bare: string[] = [];
  for (const name of wanted)
    for (const [, , parents = '', body = ''] of interfaces.filter((found) => found[1] === name)) {
      for (const parent of parents.match(/\b[A-Z]\w+/g) ?? []) wanted.add(parent);
      for (const [, member] of body.matchAll(/(?<!\*\/)\n {4}(?:readonly )?(\w+)\??[:(]/g))
        bare.push(`${name}.${member}`);
    }
  expect([...wanted]).toEqual(expect.arrayContaining(['SafetyOptions', 'ClusterOptions']));
  expect(bare).toEqual([]);
});
