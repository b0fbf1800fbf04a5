// Writes the man pages: `node scripts/man.mjs [PACKAGE]`, by default into this package. prepare.mjs runs it.
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { helpTopics } from '../src/cli/help/topics.ts';
import { manPages } from './man-pages.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const readJson = async (name) => JSON.parse(await readFile(`${root}${name}`, 'utf8'));

const { oclif } = await readJson('package.json');
const pages = manPages(await readJson('oclif.manifest.json'), {
  topics: helpTopics,
  description: oclif.description,
});
// man looks for the subfolder man1 in each folder of MANPATH.
const folder = join(process.argv[2] ?? root, 'man/man1');
await rm(folder, { recursive: true, force: true });
await mkdir(folder, { recursive: true });
for (const [name, text] of Object.entries(pages)) await writeFile(join(folder, name), text);
