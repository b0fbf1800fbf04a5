// Lets a script import from the TypeScript source.
import { mkdir, rm } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';

/** Bundles and imports a module with these lines. */
export async function loadSource(root, name, lines) {
  const folder = `${root}dist.${process.pid}`;
  await mkdir(folder);
  try {
    const outfile = `${folder}/${name}.mjs`;
    await build({
      stdin: {
        contents: lines.join('\n'),
        resolveDir: root,
      },
      bundle: true,
      packages: 'external',
      platform: 'node',
      target: 'node26',
      format: 'esm',
      outfile,
    });
    return await import(pathToFileURL(outfile).href);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
