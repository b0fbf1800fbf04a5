// Generates oclif.manifest.json and docs/reference/commands.md from the built commands, and docs/reference/reasons.md, docs/reference/node-commands.md,
// docs/reference/node-directives.md and the exit codes in docs/safety.md from tables of the source. With --check, writes nothing
// and exits with 1 if a file is outdated.
import { readFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Plugin } from '@oclif/core';
import { loadSource } from './load-source.mjs';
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

const expandTemplate = (text, id) =>
  text.replaceAll('<%= config.bin %>', 'trib').replaceAll('<%= command.id %>', id);

function flagRow({ name, char, summary, helpValue, options, allowNo, default: fallback, env }) {
  const value = helpValue ?? options?.join('|');
  const names = [char && `-${char}`, `--${name}${value ? ` ${value}` : ''}`, allowNo && `--no-${name}`]
    .filter(Boolean)
    .join(', ')
    .replaceAll('|', '\\|');
  const notes = [
    fallback !== undefined && fallback !== false && `Default: ${fallback}.`,
    env && `Environment: \`${env}\`.`,
  ];
  return `| \`${names}\` | ${[summary, ...notes.filter(Boolean)].join(' ').replaceAll('|', '\\|')} |`;
}

/** Flag groups that all commands that connect to nodes have in common. */
const commonGroups = ['GLOBAL', 'TLS'];

function flagTable(flags) {
  return ['| flag | |', '|---|---|', ...flags.map(flagRow)].join('\n');
}

function commandSection({ id, summary, description, usage, examples, flags }, common) {
  // List all flags of a command that lacks some of the common ones.
  const hasCommon = common.every(({ name }) => flags[name] !== undefined);
  const own = Object.values(flags).filter(
    ({ helpGroup }) => !(hasCommon && commonGroups.includes(helpGroup)),
  );
  return [
    `## trib ${id}`,
    summary,
    `    trib ${usage ?? id}`,
    description,
    own.length > 0 ? flagTable(own) : undefined,
    (examples ?? []).map((example) => `    ${expandTemplate(example, id)}`).join('\n') || undefined,
  ]
    .filter(Boolean)
    .join('\n\n');
}

/** Names the servers on which test/helpers/servers/engines.ts runs the tests. */
function testedServers() {
  const titles = JSON.parse(readFileSync(fileURLToPath(new URL('servers.json', import.meta.url)), 'utf8'));
  return Object.values(titles).join(', ');
}

function commandsPage({ commands }, exitCodes) {
  const shown = Object.values(commands)
    .filter(({ hidden }) => !hidden)
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const common = Object.values(shown.find(({ id }) => id === 'check')?.flags ?? {}).filter(({ helpGroup }) =>
    commonGroups.includes(helpGroup),
  );
  return `${[
    '# Commands',
    '<!-- Generated from the commands by scripts/generate.mjs. -->',
    `Every command that connects is [tested](administration.md#compatible-servers) on ${testedServers()} and the bundled node.`,
    '[Command line](command-line.md) says how to name a cluster and its nodes.',
    'A duration takes a unit (`500ms`, `5s`, `2m`, `1h30m`); `MS` and `SECONDS` say what a bare number means.',
    [
      '| command | |',
      '|---|---|',
      ...shown.map(({ id, summary }) => `| [\`${id}\`](#trib-${id}) | ${summary} |`),
    ].join('\n'),
    ...shown.map((command) => commandSection(command, common)),
    '## Flags of every command that connects to nodes',
    flagTable(common),
    '## Exit codes',
    exitCodes,
  ].join('\n\n')}\n`;
}

async function exitCodeReference() {
  const { exitCodeTable } = await loadSource(root, 'exit-codes', [
    "export { exitCodeTable } from './src/cli/exit-code-table.ts';",
  ]);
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
const exitCodes = await exitCodeReference();
const files = {
  'oclif.manifest.json': `${JSON.stringify(sorted(manifest), undefined, 2)}\n`,
  'docs/reference/commands.md': commandsPage(manifest, exitCodes),
  'docs/safety.md': await safetyPage(exitCodes),
  'docs/reference/reasons.md': await reasonReference(root),
  ...(await nodeReference(root)),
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
