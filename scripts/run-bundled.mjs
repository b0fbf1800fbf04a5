// Bundles a TypeScript program into a temporary folder and runs it, because Node 20 cannot run TypeScript.
import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('..', import.meta.url));

/** `file` is relative to the project. This process exits with the exit code of the program. */
export async function runBundled(file, args) {
  const folder = `${root}dist.run-${process.pid}`;
  // Same depth as the folders in test/helpers/, whose files find bin/ by a relative path.
  const outfile = `${folder}/bundled/program/${basename(file, '.ts')}.js`;
  await build({
    entryPoints: [root + file],
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node20',
    format: 'esm',
    packages: 'external',
    logLevel: 'warning',
  });
  const child = spawn(process.execPath, [outfile, ...args], { cwd: root, stdio: 'inherit' });
  child.once('exit', (code) => {
    rmSync(folder, { recursive: true, force: true });
    process.exitCode = code ?? 1;
  });
}
