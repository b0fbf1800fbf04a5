// Builds dist/: the public API as ES modules with its declarations, the same for require() in dist/cjs/, which jest
// needs, and one file for each program. Builds into another folder first and then renames it, so that programs that
// start during a build find a complete dist/.
import { execFile } from 'node:child_process';
import { cp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { buildPrograms, commonJs } from './build-programs.mjs';
import { licenseNotices, NOTICES_FILE } from './licenses.mjs';

process.chdir(join(import.meta.dirname, '..'));
const outdir = `dist.${process.pid}`;

// Runs beside the bundling. The types are left to `npm run typecheck`: checking them would triple the time.
const tsc = createRequire(import.meta.url)
  .resolve('typescript/package.json')
  .replace(/package\.json$/, 'bin/tsc');
const declaring = promisify(execFile)(process.execPath, [
  tsc,
  '-p',
  'tsconfig.build.json',
  '--noCheck',
  '--outDir',
  `${outdir}/all-types`,
]).catch((error) => {
  process.stderr.write(error.stdout ?? String(error));
  process.exitCode = 1;
});

// Bundling oclif halves its load time, because it has hundreds of small files. Dependencies that only a terminal
// needs are not bundled and are loaded on demand.
const bundled = ['@oclif/core', 'redis-parser', 'valibot'];
const { dependencies, peerDependencies } = JSON.parse(await readFile('package.json', 'utf8'));

const external = Object.keys({ ...dependencies, ...peerDependencies }).filter(
  (name) => !bundled.includes(name),
);
// It comes first in each file of the library. Older releases must be able to parse the file, so `using` is compiled away.
const requireNode = `if (Number.parseInt(process.versions.node, 10) < 26) throw new Error('trib needs Node.js 26 or newer, and this is Node.js ' + process.versions.node + '.');`;
const shared = {
  bundle: true,
  platform: 'node',
  target: 'node26',
  external,
  logLevel: 'warning',
  metafile: true,
};
const api = { index: 'src/index.ts', testing: 'src/testing/index.ts' };
const library = await build({
  ...shared,
  format: 'esm',
  supported: { using: false },
  // redis-parser is CommonJS and needs it.
  banner: {
    js: [
      requireNode,
      "import { createRequire as createRequireOf } from 'node:module';",
      'const require = createRequireOf(import.meta.url);',
    ].join('\n'),
  },
  entryPoints: { ...api, vitest: 'src/testing/vitest.ts' },
  outdir,
  splitting: true,
  chunkNames: 'chunks/[name]-[hash]',
});

await build({
  ...shared,
  ...commonJs,
  supported: { ...commonJs.supported, using: false },
  banner: { js: `${requireNode}\n${commonJs.banner.js}` },
  entryPoints: api,
  outdir: `${outdir}/cjs`,
});

// These packages are bundled, because their many small files load slowly.
const esModules = [
  'ora',
  'fast-string-truncated-width',
  'fast-string-width',
  'fast-wrap-ansi',
  'inquirer',
  'pretty-ms',
];
const programs = await buildPrograms(
  `${outdir}/programs`,
  external.filter((name) => !esModules.includes(name)),
);
await writeFile(join(outdir, NOTICES_FILE), licenseNotices([library, programs]));

await declaring;
await writeFile(`${outdir}/cjs/package.json`, '{ "type": "commonjs" }\n');

// Ship only the declarations that the entry points refer to. The loop also visits what it adds to the set.
const reachable = new Set(['index.d.ts', 'testing/index.d.ts', 'testing/vitest.d.ts']);
for (const file of reachable) {
  const source = join(outdir, 'all-types', file);
  for (const [, path] of (await readFile(source, 'utf8')).matchAll(
    /(?:from |import[ (])['"](\.[^'"]*)\.[jt]s['"]/g,
  ))
    reachable.add(join(file, '..', `${path}.d.ts`));
  for (const folder of ['types', 'cjs/types']) await cp(source, join(outdir, folder, file));
}
await rm(`${outdir}/all-types`, { recursive: true });
await rm('dist', { recursive: true, force: true });
await rename(outdir, 'dist');
