// Makes trib one executable that needs no Node.js: `npm run package [FILE]`, by default dist/trib. It has this Node.js
// inside, so it runs on systems like this one.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { promisify } from 'node:util';
import { buildPrograms } from './build-programs.mjs';
import { licenseNotices, NOTICES_FILE } from './licenses.mjs';

if (process.config.variables.node_shared) {
  process.stderr.write(
    'This Node.js is a shared library and cannot go into an executable, so use one from nodejs.org.\n',
  );
  process.exit(1);
}

const run = promisify(execFile);
const target = resolve(process.argv[2] ?? 'dist/trib');
process.chdir(join(import.meta.dirname, '..'));

const folder = await mkdtemp(join(tmpdir(), 'trib-package-'));
const root = join(folder, 'trib');
const wasm = 'node_modules/wasmoon-lua5.1';
try {
  // The WebAssembly of Lua is a file that the node finds by its package.
  const programs = await buildPrograms(join(root, 'dist/programs'), ['wasmoon-lua5.1/dist/liblua5.1.wasm']);
  await writeFile(join(root, NOTICES_FILE), licenseNotices([programs]));
  for (const name of [
    'bin',
    'package.json',
    'oclif.manifest.json',
    `${wasm}/package.json`,
    `${wasm}/dist/liblua5.1.wasm`,
  ]) {
    await mkdir(dirname(join(root, name)), { recursive: true });
    await cp(name, join(root, name), { recursive: true });
  }
  const entries = await readdir(root, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .sort();
  const hash = createHash('sha256');
  for (const name of files) hash.update(name).update(await readFile(join(root, name)));
  const index = join(folder, 'index.json');
  await writeFile(index, JSON.stringify({ id: hash.digest('hex').slice(0, 16), files }));

  const config = {
    main: resolve('scripts/executable.cjs'),
    output: target,
    disableExperimentalSEAWarning: true,
    assets: { index, ...Object.fromEntries(files.map((name) => [name, join(root, name)])) },
  };
  await writeFile(join(folder, 'sea.json'), JSON.stringify(config));
  await mkdir(dirname(target), { recursive: true });
  await run(process.execPath, ['--build-sea', join(folder, 'sea.json')]);
  process.stdout.write(`${target}\n`);
} finally {
  await rm(folder, { recursive: true, force: true });
}
