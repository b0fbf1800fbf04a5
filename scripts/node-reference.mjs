// Generates the reference pages of the node: commands with their arguments, and directives.

import { allRows } from '../src/node/command-list.ts';
import { categoriesOf } from '../src/node/commands/table/categories.ts';
import { argumentsOf } from '../src/node/commands/table/docs.ts';
import { deprecations } from '../src/node/commands/table/retired.ts';
import { usageOf } from '../src/node/commands/table/syntax.ts';
import { createCommandTable } from '../src/node/commands/table/table.ts';
import { directiveTable } from '../src/node/config/directives.ts';

/** Escapes text for a table cell. */
const cell = (text) => text.replaceAll('|', '\\|');
const table = (head, rows) =>
  [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');

/** Describes the key positions. The command name is position 0. */
function keyText({ begin, find, flags }) {
  const first =
    begin.type === 'index'
      ? `${begin.index}`
      : begin.type === 'keyword'
        ? `after ${begin.keyword}`
        : 'found by the command';
  const step = find.step > 1 ? (find.step === 2 ? ', every second' : `, one in ${find.step}`) : '';
  const more =
    find.type === 'keynum'
      ? ' is the number of keys that follow'
      : find.type !== 'range' || find.lastKey === 0
        ? ''
        : find.limit > 1
          ? ` on, the first of ${find.limit} parts${step}`
          : ` to ${find.lastKey === -1 ? 'the end' : find.lastKey}${step}`;
  return `${first}${more} (${flags.join(' ')})`;
}

/** Names the releases that introduced a command: "7.4.0,valkey-9.0.0" as "Redis 7.4, Valkey 9.0". */
const releases = (since) =>
  since
    .replace(/^(?=\d)/, 'Redis ')
    .replace('valkey-', 'Valkey ')
    .replace(/\.0(?=,|$)/g, '')
    .replace(',', ', ');

function commandRow(command) {
  const words = command.fullName.toUpperCase().replace('|', ' ');
  const deprecation = deprecations[command.fullName];
  const usage = `${words} ${command.subcommands ? 'subcommand ...' : usageOf(argumentsOf(command.fullName))}`;
  return [
    `\`${cell(usage.trim())}\`<br>${cell(command.summary)}${deprecation ? `. Deprecated since ${deprecation.since}: ${deprecation.replacement}` : ''}`,
    String(command.arity),
    command.flags.join(' '),
    categoriesOf(command)
      .map((category) => `@${category}`)
      .join(' '),
    command.keySpecs.map(keyText).join('; '),
    releases(command.since),
  ];
}

const groupNames = {
  'sorted-set': 'sorted sets',
  module: 'vector sets',
  pubsub: 'pub/sub',
  scripting: 'scripts and functions',
};

function commandTables() {
  const groups = new Map();
  for (const command of createCommandTable(allRows).rows)
    groups.set(command.group, [...(groups.get(command.group) ?? []), command]);
  const head = ['command', 'arity', 'flags', 'categories', 'keys', 'since'];
  return [...groups.keys()].sort().map((group) => {
    const commands = groups.get(group).sort((a, b) => (a.name < b.name ? -1 : 1));
    const every = commands.flatMap((command) => [command, ...(command.subcommands ?? [])]);
    return `## Commands: ${groupNames[group] ?? group}\n\n${table(
      head,
      every.map((command) => commandRow(command)),
    )}`;
  });
}

function directiveTables() {
  const directives = directiveTable().filter(({ hidden }) => !hidden);
  const changeable = ({ immutable, protected: guarded }) =>
    immutable ? 'at the start' : guarded ? 'CONFIG SET, with enable-protected-configs' : 'CONFIG SET';
  const row = (directive) => [
    `\`${directive.name}\`${directive.alias ? `, \`${directive.alias}\`` : ''}`,
    // The default is the folder in which the node is started.
    directive.name === 'dir' ? 'the working directory' : cell(directive.kind.defaultText) || '""',
    changeable(directive),
  ];
  const head = ['directive', 'default', 'changed by'];
  return [
    'The node reads a `redis.conf` of Redis 7.0. Directives can also be given on the command line, as `--port 7000`.',
    '## Directives',
    table(head, directives.filter(({ noEffect }) => !noEffect).map(row)),
    '## Directives without an effect',
    'These concern the C program of Redis or its process. The node accepts, shows and keeps them, and logs at the start when one differs from its default.',
    table(head, directives.filter(({ noEffect }) => noEffect).map(row)),
  ];
}

/** Returns the pages about commands and directives by file name. */
export function nodeReference() {
  const page = (...parts) => `${parts.join('\n\n')}\n`;
  const origin = '<!-- Generated from the tables of the node by scripts/generate.mjs. -->';
  return {
    'docs/reference/node-commands.md': page(
      '# Commands of the bundled node',
      origin,
      'The node answers all commands of Redis 8.0 and Valkey 9.1, except for a few [differences](node-differences.md). The columns are those of COMMAND INFO: a negative arity is a minimum, and key positions count from the command name, which is position 0. The last column has the release that introduced a command; Valkey has all commands that Redis had before 7.4.',
      ...commandTables(),
    ),
    'docs/reference/node-directives.md': page(
      '# Configuration of the bundled node',
      origin,
      ...directiveTables(),
    ),
  };
}
