import { execFile } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, it } from 'vitest';
import { tempDir } from '../helpers/data/temp-dirs.ts';

const run = promisify(execFile);
const project = resolve(import.meta.dirname, '../..');
const user = tempDir();

beforeAll(() => {
  mkdirSync(join(user, 'node_modules'));
  // On Windows, only a junction needs no privilege.
  symlinkSync(project, join(user, 'node_modules/trib'), 'junction');
});

const program = `
async function main() {
  const cluster = await startCluster();
  console.log(await cluster.masterOf('a').call('EVAL', 'return 42', 0), typeof check);
  await cluster.stop();
}
main();
`;

it.each([
  ['use.mjs', "import { check } from 'trib';\nimport { startCluster } from 'trib/testing';"],
  ['use.cjs', "const { check } = require('trib');\nconst { startCluster } = require('trib/testing');"],
])('%s can use the API', async (name, head) => {
  writeFileSync(join(user, name), head + program);
  expect((await run(process.execPath, [name], { cwd: user })).stdout).toBe('42 function\n');
});

it('strict TypeScript compiles with the declarations, as a module and as CommonJS', async () => {
  const files = ['use.mts', 'use.cts'];
  const head = "import { check } from 'trib';\nimport { startCluster } from 'trib/testing';";
  for (const name of files) writeFileSync(join(user, name), head + program);
  const flags = ['--noEmit', '--strict', '--skipDefaultLibCheck', '--module', 'node16', '--target', 'es2022'];
  const types = ['--types', 'node', '--typeRoots', join(project, 'node_modules/@types')];
  const tsc = join(project, 'node_modules/typescript/bin/tsc');
  const failed = await run(process.execPath, [tsc, ...flags, ...types, ...files], { cwd: user }).catch(
    (error) => error.stdout,
  );
  expect(failed).toMatchObject({ stdout: '' });
});
