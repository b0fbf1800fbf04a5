// Generates oclif.manifest.json from the built commands, and most of docs/reference/ and the exit codes in docs/safety.md
// from it and from tables of the source. With --check, writes nothing and exits with 1 if a file is outdated.
import { readFile, writeFile } from 'node:fs/promises';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Plugin } from '@oclif/core';
import { exitCodeTable } from '../src/cli/help/exit-code-table.ts';
import { commandsPage } from './command-reference.mjs';
import { nodeReference } from './node-reference.mjs';
import { reasonReference } from './reason-reference.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));

async function loadManifest() {
  const plugin = new Plugin({ root, type: 'core', ignoreManifest: true, errorOnManifestCreate: true });
  await plugin.load();
  return plugin.manifest;
}

/** Sorts keys recursively, so that the output is deterministic. Flags keep the order of their declaration, for the help. */
function sorted(value, name) {
  if (Array.isArray(value)) return value.map((item) => sorted(item));
  if (value === null || typeof value !== 'object') return value;
  const keys = name === 'flags' ? Object.keys(value) : Object.keys(value).sort();
  return Object.fromEntries(keys.map((key) => [key, sorted(value[key], key)]));
}

function exitCodeReference() {
  return [
    '| code | meaning | what you do |',
    '| --- | --- | --- |',
    ...exitCodeTable.map(({ codes, meaning, remedy }) => `| ${codes.join(', ')} | ${meaning} | ${remedy} |`),
  ].join('\n');
}

async function safetyPage(exitCodes) {
  const page = await readFile(`${root}docs/safety.md`, 'utf8');
  const table = /^\| code \|.*(\r?\n\|.*)+/m;
  if (!table.test(page)) throw new Error('docs/safety.md has no table of exit codes.');
  return page.replace(table, () => exitCodes);
}

const manifest = await loadManifest();
const files = {
  'oclif.manifest.json': `${JSON.stringify(sorted(manifest), undefined, 2)}\n`,
  'docs/reference/commands.md': commandsPage(manifest),
  'docs/safety.md': await safetyPage(exitCodeReference()),
  'docs/reference/reasons.md': reasonReference(),
  ...nodeReference(),
};
const check = process.argv.includes('--check');
for (const [name, text] of Object.entries(files)) {
  const path = `${root}${name}`;
  const before = await readFile(path, 'utf8').catch(() => '');
  if (before === text) continue;
  if (check) {
    console.error(`${relative(root, path)} is outdated: run "npm run generate".`);
    process.exitCode = 1;
  } else await writeFile(path, text);
}
