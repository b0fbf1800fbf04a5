/** Runs trib as containers and CI jobs do: without a home folder, with a full disk, with one log for both streams. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { type Ran, run, tribScript } from '../helpers/programs/run.ts';

const dir = tempDir();
let cluster: TestCluster;
let seed: string;
let moveOneSlot: string;
beforeAll(async () => {
  cluster = await startCluster({ config: { 'cluster-node-timeout': '15000' } });
  const [from, to] = cluster.nodes;
  seed = `${from?.address}`;
  moveOneSlot = `trib reshard ${seed} --from ${from?.id} --to ${to?.id} --slots 1 --yes`;
});
afterAll(() => cluster.stop());

/** Runs a line of the shell. `preload` runs in the process of trib, before it. */
function shell(line: string, preload = '', script = tribScript): Promise<Ran> {
  writeFileSync(join(dir, 'preload.cjs'), preload);
  const trib = `trib() { "${process.execPath}" --require ./preload.cjs "${script}" "$@"; }`;
  return run('sh', ['-c', `${trib}; ${line}`], { cwd: dir });
}

it('runs without HOME under an unknown user ID', async () => {
  const { code, stdout, stderr } = await shell(
    `unset HOME SHELL XDG_CACHE_HOME XDG_STATE_HOME NODE_DISABLE_COMPILE_CACHE
     trib check --wrong; [ $? = 2 ] && trib --help && trib completion bash && ${moveOneSlot}`,
    `const os = require('node:os');
     os.userInfo = () => { throw Object.assign(new Error('ENOENT'), { code: 'ERR_SYSTEM_ERROR' }); };
     os.homedir = () => process.env.HOME ?? os.userInfo().homedir;`,
  );
  expect(stdout + stderr).toContain('Cannot save the plan: neither HOME nor XDG_STATE_HOME is set.');
  expect(code).toBe(0);
});

it('fails if only a part of a report fits into its file', async () => {
  const { code, stderr } = await shell(`ulimit -f 1; trib nodes ${seed} --json >report`);
  expect([code, stderr]).toEqual([
    1,
    'Cannot write the output: the file is larger than the system allows.\n',
  ]);
});

it('finishes a change whose output cannot be written', async () => {
  const firstSlot = (): number => cluster.nodes[0]?.slots[0]?.first ?? Number.NaN;
  const before = firstSlot();
  const { code, stderr } = await shell(`${moveOneSlot} 1<preload.cjs`);
  expect([code, firstSlot()]).toEqual([0, before + 1]);
  expect(stderr).toContain('Cannot write the output: ');
});

it('prints the error last with 2>&1, also while output waits for the reader', async () => {
  const { stdout } = await shell(
    `trib reshard ${seed} --from all --to ffffffffffff --slots 1 --yes 2>&1`,
    'const write = process.stdout._write; process.stdout._writev = null; process.stdout._write = (...args) => setTimeout(() => write.apply(process.stdout, args), 20);',
  );
  expect(stdout).toMatch(/\[OK\] All 16384 slots covered\.\n.*ffffffffffff/s);
});

it('reports an error that nothing catches in one line, without the password', async () => {
  const { code, stderr } = await shell(
    `trib check ${seed} --pass hunter2`,
    "require('node:net').Socket.prototype.connect = function () { Promise.reject(new Error('hunter2 broke\\ncode')); return this; };",
  );
  expect([code, stderr]).toEqual([1, 'Unexpected error: *** broke\n']);
});

it('prints no password with DEBUG=*', async () => {
  const { stdout, stderr } = await shell(
    `export DEBUG='*' CLI_FLAGS_DEBUG=1; trib check ${seed} --pass hunter2; trib check --pass hunter2 --help`,
  );
  expect(stdout).toContain('EXAMPLES');
  expect(stdout + stderr).not.toContain('hunter2');
});

it('trib-node reports an unexpected error without source code', async () => {
  const { code, stderr } = await shell(
    'trib --version',
    'process.stdout.write = undefined;',
    join(tribScript, '../trib-node.js'),
  );
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^Unexpected error: .*\n( {4}at .*\n){1,3}$/)]);
});
