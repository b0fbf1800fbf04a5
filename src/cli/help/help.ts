/**
 * Formats the help. `trib COMMAND --help` is short: examples, since most users look for a line to copy, and the command's
 * own flags. `trib help COMMAND` adds the description and all flags, and `trib help TOPIC` has the flags that commands share.
 */

import type { Command } from '@oclif/core/command';
import { CommandHelp, Help } from '@oclif/core/help';
import { advice } from '../../core/advice.ts';
import { commandLine } from '../../core/render.ts';
import { changeFlags, localFlags } from '../flags/shared.ts';
import { loadConfig } from '../oclif-config.ts';
import { type HelpTopic, helpTopics } from './topics.ts';

const titles = {
  inspect: 'INSPECT A CLUSTER',
  slots: 'MOVE SLOTS',
  nodes: 'CHANGE THE NODES OF A CLUSTER',
  repair: 'REPAIR AND RESUME',
  contents: 'MANAGE KEYS, SETTINGS AND USERS',
  data: 'IMPORT, BACK UP AND RESTORE DATA',
  local: 'RUN A LOCAL CLUSTER',
  more: 'MORE',
};

/** Where `trib --help` lists a command. */
export type HelpGroup = { readonly name: keyof typeof titles; readonly position: number };

const first = ['USAGE', 'DESCRIPTION'];

const firstSteps = [
  ['trib up --detach', 'Start a cluster on this machine.'],
  ['trib create HOST:PORT...', 'Create a cluster from your own empty nodes.'],
  ['trib check HOST:PORT', 'Find problems and the commands that fix them.'],
  ['trib fix HOST:PORT', 'Repair a cluster.'],
  ['trib reshard HOST:PORT', 'Move slots: --from NODE --to NODE --slots N'],
  ['trib rebalance HOST:PORT', 'Distribute the slots evenly.'],
  ['trib --help', 'List all commands.'],
  ['trib COMMAND --help', 'Show the examples and flags of a command.'],
  ['trib help TOPIC', `Topics: ${Object.keys(helpTopics).join(', ')}.`],
];

class FullHelp extends CommandHelp {
  protected override sections(): ReturnType<CommandHelp['sections']> {
    const rank = ({ header }: { readonly header: string }): number => {
      const place = first.indexOf(header);
      return place < 0 ? first.length : place;
    };
    return super.sections().sort((a, b) => rank(a) - rank(b));
  }

  /** oclif indents flags that have no letter, except in the first row. */
  protected override flagHelpLabel(...args: Parameters<CommandHelp['flagHelpLabel']>): string {
    return super.flagHelpLabel(...args).replace('    ', '');
  }

  /** oclif would wrap them, so `commandHelp` prints them. */
  protected override examples(): string {
    return '';
  }
}

class TribHelp extends Help {
  protected override readonly CommandHelpClass = FullHelp;

  protected override formatCommands(commands: Parameters<Help['formatCommands']>[0]): string {
    const width = Math.max(...commands.map(({ id }) => id.length));
    const groupOf = ({ group }: Record<string, unknown>) =>
      (group ?? { name: 'more', position: 0 }) as HelpGroup;
    const groups = Object.entries(titles).map(([name, title]) => {
      const rows = commands
        .filter((command) => groupOf(command).name === name)
        .sort((a, b) => groupOf(a).position - groupOf(b).position)
        .map(({ id, summary }) => [id.padEnd(width), summary]);
      return this.#list(title, rows);
    });
    return [this.#list('GET STARTED', firstSteps), ...groups].join('\n\n');
  }

  firstScreen(): string {
    return [this.formatRoot(), this.#list('GET STARTED', firstSteps)].join('\n\n');
  }

  commandHelp(command: Command.Loadable, isFull: boolean): string {
    const { id, summary = '', examples = [] } = command;
    const flags = Object.values(command.flags)
      .filter(({ hidden }) => hidden !== true)
      .sort((a, b) => rankOf(a) - rankOf(b));
    const topics = new Set(flags.flatMap((flag) => topicOf(flag) ?? []));
    const lines = examples.map(
      (example) => `  $ ${this.render((example as string).replace('<%= command.id %>', id))}`,
    );
    const shown = process.stdout.isTTY ? lines.flatMap((line) => continued(line, this.opts.maxWidth)) : lines;
    const inExamples = lines.join(' ').split(' ');
    const own = flags.filter(
      (flag) => isOwn(flag) || (!isGlobal(flag) && inExamples.includes(`--${flag.name}`)),
    );
    const more = [
      [commandLine(advice`trib help ${id}`), 'The description, and all flags.'],
      ...(topics.size === 0 ? [] : [['trib help TOPIC', `Shared flags: ${[...topics].sort().join(', ')}.`]]),
    ];
    const sections = isFull
      ? [
          this.formatCommand({
            ...command,
            flags: Object.fromEntries(flags.map((flag) => [flag.name, flag])),
          }),
        ]
      : [
          this.section('USAGE', this.wrap(`$ trib ${command.usage ?? id}`)),
          ...(own.length === 0 ? [] : [this.#list('FLAGS', own.map(flagRow))]),
          this.#list('MORE', more),
        ];
    return [this.wrap(summary), ['EXAMPLES', ...shown].join('\n'), ...sections].join('\n\n');
  }

  topic({ text, flags, list }: HelpTopic): string {
    const rows = Object.entries(flags).map(([name, flag]) => flagRow({ ...flag, name }));
    return [this.wrap(text), this.#list(list?.title ?? 'FLAGS', list?.rows ?? rows)].join('\n\n');
  }

  #list(title: string, rows: (string | undefined)[][]): string {
    return this.section(
      title,
      this.renderList(rows, { indentation: 2, spacer: '\n', stripAnsi: this.opts.stripAnsi }),
    );
  }
}

/** Matches a word of a shell with its quotes, or a flag with its value. */
const unbroken = /(?:--[\w-]+ (?!-))?(?:'[^']*'|"[^"]*"|\S)+/g;

/** Breaks an example between its words, with backslashes, so that it still runs when it is copied. */
function continued(example: string, width: number): string[] {
  if (example.length <= width) return [example];
  const rows: string[] = [];
  let row = ' ';
  for (const word of example.match(unbroken) ?? []) {
    if (`${row} ${word} \\`.length > width) {
      rows.push(`${row} \\`);
      row = '     ';
    }
    row += ` ${word}`;
  }
  return [...rows, row];
}

type Flag = HelpTopic['flags'][string] & { readonly name: string };

/** A command may have a flag of its own with the name of a shared one. */
function isAmong(shared: HelpTopic['flags'], { name, summary }: Flag): boolean {
  return shared[name]?.summary === summary;
}

function topicOf(flag: Flag): string | undefined {
  return Object.entries(helpTopics).find(([, { flags }]) => isAmong(flags, flag))?.[0];
}

function isOwn(flag: Flag): boolean {
  return topicOf(flag) === undefined;
}

function isGlobal({ helpGroup }: Flag): boolean {
  return helpGroup === 'GLOBAL' || helpGroup === 'TLS';
}

/** Flags that say what the command does come first. Those of one rank keep the order of their declaration. */
function rankOf(flag: Flag): number {
  if (isGlobal(flag)) return 3;
  if (flag.helpGroup === 'SAFETY') return 2;
  const isRoutine = flag.name === 'yes' || isAmong({ ...changeFlags, ...localFlags }, flag);
  return isRoutine || !isOwn(flag) ? 1 : 0;
}

function flagRow({ name, char, type, helpValue, options, allowNo, summary, default: usual }: Flag): string[] {
  const value = type === 'boolean' ? '' : ` ${helpValue ?? options?.join('|')}`;
  const note = type === 'boolean' || usual === undefined ? '' : ` Default: ${usual as string}.`;
  return [
    `${char === undefined ? '' : `-${char}, `}--${allowNo ? '[no-]' : ''}${name}${value}`,
    `${summary}${note}`,
  ];
}

/** Prints how to get started, within 80 columns and 24 rows. */
export async function showFirstScreen(root: string): Promise<void> {
  process.stdout.write(`${new TribHelp(await loadConfig(root)).firstScreen()}\n`);
}

/** Prints the help of a command or a topic, or the list of commands. Returns false for an unknown name. */
export async function showHelp(name: string | undefined, root: string, isFull = false): Promise<boolean> {
  const config = await loadConfig(root);
  const help = new TribHelp(config, { flagSortOrder: 'none' });
  if (name === undefined) {
    await help.showHelp([]);
    return true;
  }
  const command = config.findCommand(name);
  const topic = Object.entries(helpTopics).find(([known]) => known === name)?.[1];
  const text = command === undefined ? topic && help.topic(topic) : help.commandHelp(command, isFull);
  if (text !== undefined) process.stdout.write(`${text}\n`);
  return text !== undefined;
}
