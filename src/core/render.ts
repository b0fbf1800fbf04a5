/**
 * Adapts advice to its reader, and turns it into strings. This is the only place that quotes commands for a shell and
 * escapes line ends in foreign text. Pure.
 */

import { type Hint, type Remedy, remediesOf } from './advice.ts';
import { escapeLineEnds } from './escape.ts';
import { shellWords } from './platform/shell.ts';
import { shellLine } from './shell-words.ts';
import {
  type AdvisedCommand,
  type Flag,
  joinText,
  type Line,
  linesOfText,
  mapCommands,
  mapMentions,
  say,
  type Text,
  wordsAndCommands,
} from './text.ts';

/** What depends on who reads the advice. */
export interface Reader {
  /** Adds what the command needs to reach its cluster. */
  command(command: AdvisedCommand): AdvisedCommand;
  /** Returns the name that the reader has for a flag, if that is another one. Both have their dashes. */
  flag(name: string): string | undefined;
  /** Returns the typed command with these flags, if there is one that can be shown. */
  again(flags: readonly Flag[]): AdvisedCommand | undefined;
  /** True for a flag that only the command without --cluster takes. */
  lacks(flag: Flag): boolean;
}

export function textFor(reader: Reader, text: Text): Text {
  return mapCommands(withFlagsOf(reader, text), reader.command);
}

export function withFlagsOf(reader: Reader, text: Text): Text {
  return mapMentions(text, ({ of, words }) => (of === 'flag' ? reader.flag(words) : undefined));
}

export function remediesFor(reader: Reader, hint: Hint | undefined): Remedy[] {
  return remediesOf(hint).map((remedy) => {
    const { command, several, brief, again = [] } = remedy;
    const typed = again.flatMap(({ command: { flags }, alternative }) => {
      const line = reader.again(flags);
      return line === undefined ? [] : { command: line, alternative, isLacking: flags.some(reader.lacks) };
    });
    const others = typed.flatMap((way) => (way.isLacking ? way.command : []));
    const text = textFor(reader, remedy.text);
    return {
      ...remedy,
      text:
        others.length === 0
          ? text
          : say`${text} That needs the command without --cluster: ${joinText(others, ' or ')}`,
      again: typed,
      ...(command && { command: reader.command(command) }),
      ...(several && { several: remediesFor(reader, several)[0] ?? several }),
      ...(brief && { brief: remediesFor(reader, brief) }),
    };
  });
}

/** The first operand of these commands is a path. */
const takingPath = ['apply', 'diff', 'restore'];

/** Returns the program and its arguments. An operand that begins with a dash is kept from being read as a flag. */
export function wordsOfCommand({ program, name, operands, flags }: AdvisedCommand): string[] {
  const hasDash = (word: string): boolean => /^-./.test(word);
  const head = name === '' ? [program] : [program, name];
  const flagWords = flags.flatMap((flag) => (flag.value === undefined ? flag.name : [flag.name, flag.value]));
  // redis-cli and `trib call` send their last operands to the server, so the flags must come first.
  if (program !== 'trib' || name === 'call') return [...head, ...flagWords, ...operands];
  const safe = operands.map((word, at) =>
    at === 0 && takingPath.includes(name) && hasDash(word) ? `./${word}` : word,
  );
  const end = safe.findIndex(hasDash);
  return end < 0
    ? [...head, ...safe, ...flagWords]
    : [...head, ...safe.slice(0, end), ...flagWords, '--', ...safe.slice(end)];
}

/** Returns the line to paste into a shell. */
export function commandLine(command: AdvisedCommand): string {
  const line = shellLine(wordsOfCommand(command));
  return command.passwordFrom === undefined
    ? line
    : `${shellLine([...shellWords, command.passwordFrom])} | ${line}`;
}

/** Renders a text for programs, with each command between backquotes. */
export function rendered(text: Text): string {
  return linesOfText(text)
    .map((line) => renderLine(line, false))
    .join('\n');
}

/** Renders a text for a pipe. A command that ends its line has no backquotes, so that the line can be copied to its end. */
export function plainText(text: Text): string {
  return linesOfText(text)
    .map((line) => renderLine(line, true))
    .join('\n');
}

/** Renders texts for a pipe or a terminal, each with a line end. */
export function asLines(texts: readonly Text[]): string {
  return texts.map((text) => `${plainText(text)}\n`).join('');
}

/** Returns the words that a role puts before the pieces of its line, and after them. */
export function frameOf(role: Line['role']): readonly [before: string, after: string] {
  return role === undefined ? ['', ''] : frames[role];
}

const frames = {
  detail: ['  ', ''],
  verbatim: ['    ', ''],
  item: ['    - ', ''],
  unnamed: ['    and ', ' more'],
} as const;

function renderLine(line: Line, endsBare: boolean): string {
  const [[before, after], pieces] = [frameOf(line.role), wordsAndCommands(line)];
  const shown = pieces.map((piece, at) => {
    if (typeof piece === 'string') return escapeLineEnds(piece);
    return endsBare && at === pieces.length - 1 ? commandLine(piece) : `\`${commandLine(piece)}\``;
  });
  return before + shown.join('') + after;
}
