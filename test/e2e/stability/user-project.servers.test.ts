/** Installs trib in a new project and uses it there with each test runner. */

import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { outputOf, type RunOptions } from '../../helpers/programs/run.ts';

const root = resolve(import.meta.dirname, '../../..');
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const installTimeoutMs = 900_000;

/** Runs a program in the project or the checkout; installing takes minutes on a busy machine. */
const run = (program: string, args: readonly string[], options: RunOptions): Promise<string> =>
  outputOf(program, args, { timeoutMs: installTimeoutMs, ...options });

/** Creates the file that users install, from the last build. */
async function pack(dir: string): Promise<string> {
  await run('npm', ['pack', '--ignore-scripts', '--pack-destination', dir], { cwd: root });
  return join(dir, `trib-${version}.tgz`);
}

/** Commits the files of the working tree to a new repository. */
async function commit(dir: string): Promise<string> {
  const repository = join(dir, 'repository');
  mkdirSync(repository);
  await run('git', ['init', '--quiet'], { cwd: repository });
  const env = { GIT_DIR: join(repository, '.git'), GIT_WORK_TREE: root };
  await run('git', ['add', '--all'], { cwd: root, env });
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  await run('git', [...author, 'commit', '--quiet', '--message', 'trib'], { cwd: root, env });
  return `git+file://${repository}`;
}

const types = [
  '--noEmit',
  '--strict',
  '--target',
  'es2022',
  '--lib',
  'es2022,esnext.disposable',
  '--types',
  'node',
];

const uses: readonly (readonly [title: string, program: string, args: readonly string[]])[] = [
  ['vitest', 'vitest', ['run', 'vitest.spec.ts']],
  ['jest with CommonJS modules', 'jest', ['commonjs.jest.cjs']],
  ['jest with ES modules', 'jest', ['module.jest.mjs']],
  ['TypeScript with moduleResolution nodenext', 'tsc', [...types, '--module', 'nodenext']],
  [
    'TypeScript with moduleResolution bundler',
    'tsc',
    [...types, '--module', 'esnext', '--moduleResolution', 'bundler'],
  ],
];

const skipsGit = process.env['TRIB_INSTALLS'] !== 'all';
const sources = [
  { title: 'from npm pack', create: pack, skips: false },
  {
    title: `from a git repository${skipsGit ? ' (skipped: takes minutes; run npm run test:long -- installs)' : ''}`,
    create: commit,
    skips: skipsGit,
  },
];

it.skipIf(skipsGit)(
  `the line of the manual installs trib globally ${sources[1]?.title}`,
  { timeout: installTimeoutMs },
  async () => {
    const dir = tempDir();
    const env = { npm_config_prefix: dir, NODE_EXTRA_CA_CERTS: process.env['TRIB_NPM_CA_CERTS'] ?? '' };
    await run(
      'sh',
      ['-c', `npm install --global "$(npm pack --silent --allow-git=all ${await commit(dir)})"`],
      {
        cwd: dir,
        env,
      },
    );
    expect(await run(join(dir, 'bin/trib'), ['--help'], { cwd: dir })).toContain('reshard');
  },
);

for (const { title, create, skips } of sources)
  describe.skipIf(skips)(`a project that installed trib ${title}`, () => {
    const dir = tempDir();
    const project = join(dir, 'project');

    beforeAll(async () => {
      cpSync(join(import.meta.dirname, 'project'), project, { recursive: true });
      const source = await create(dir);
      await run(
        'npm',
        ['install', '--prefer-offline', '--no-audit', '--no-fund', '--allow-git=root', source],
        {
          cwd: project,
          env: { NODE_EXTRA_CA_CERTS: process.env['TRIB_NPM_CA_CERTS'] ?? '' },
        },
      );
    }, installTimeoutMs);

    it.each(uses)('runs %s', async (_title, program, args) => {
      const files = program === 'tsc' ? ['types.ts', 'vitest.spec.ts', 'awaited.ts'] : [];
      const env = { NODE_OPTIONS: program === 'jest' ? '--experimental-vm-modules' : '' };
      await run(join(project, 'node_modules/.bin', program), [...args, ...files], { cwd: project, env });
    });

    it('runs node:test', async () => {
      expect(await run(process.execPath, ['--test', 'node.mjs'], { cwd: project })).toMatch(/pass 1\n/);
    });

    it('awaits a reshard, a backup and a failing operation', async () => {
      expect(await run(process.execPath, ['awaited.ts', join(dir, 'backup')], { cwd: project })).toBe(
        'moved 100 slots\nsaved 3 files\nunknown-node\n0 errors\n',
      );
    });

    it('has the commands trib and trib-node', async () => {
      const bin = join(project, 'node_modules/.bin');
      expect(await run(join(bin, 'trib'), ['--version'], { cwd: project })).toContain(`trib/${version}`);
      expect(await run(join(bin, 'trib-node'), ['--version'], { cwd: project })).toContain('v=');
    });
  });
