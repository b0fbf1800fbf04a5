/**
 * Keeps the lists of slots and keys in a message to one line, and saves the whole text in the state folder. Messages have
 * their lists in full, for --json and the library.
 */

import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { folderOfTrib } from '../../core/home-folders.ts';
import { plainText } from '../../core/render.ts';
import { shortList } from '../../core/short-list.ts';
import {
  type AdvisedCommand,
  type Line,
  linesOfText,
  mapCommands,
  mapMentions,
  say,
  type Text,
  textOfLines,
} from '../../core/text.ts';
import { parseRanges } from '../../plan/slot-ranges.ts';
import { listRanges } from '../../protocol/slots/slot-set.ts';
import { unlessWrong } from '../usage/usage-error.ts';
import { cut } from './cut.ts';
import { printable } from './style.ts';

const keptMs = 30 * 24 * 3600 * 1000;

/** `width`: of the terminal. A pipe keeps a line for each key, as scripts expect of redis-cli. */
export function shortenLists(text: Text, width: number | undefined): Text {
  const short = mapCommands(
    mapMentions(text, (mention) => (mention.of === 'slots' ? mention.brief : undefined)),
    withRangeFile,
  );
  return width === undefined ? short : withKeysInOneLine(short, width);
}

/** Joins the items of each list into one line. */
function withKeysInOneLine(text: Text, width: number): Text {
  const lines: Line[] = [];
  const names: string[] = [];
  const endList = (unnamed: number): void => {
    if (names.length > 0)
      lines.push({ pieces: [keysInOneLine(names.splice(0), unnamed, width - 4)], role: 'verbatim' });
  };
  for (const line of linesOfText(text)) {
    const words = line.pieces.filter((piece) => typeof piece === 'string').join('');
    if (line.role === 'item') names.push(words);
    else if (line.role === 'unnamed' && names.length > 0) endList(Number(words));
    else {
      endList(0);
      lines.push(line);
    }
  }
  endList(0);
  return textOfLines(lines);
}

/** The same with a last line that names the file. Nothing is left out if that cannot be written. */
export function withShortLists(text: Text, width: number | undefined): Text {
  const short = shortenLists(text, width);
  if (!lacksPartOf(plainText(text), plainText(short))) return short;
  const reference = saveFullText(plainText(text));
  return reference === undefined ? text : say`${short}\n${reference}`;
}

/** False if lists have only been put on one line. */
export function lacksPartOf(text: string, short: string): boolean {
  return text !== short && text.split(/\s+(?:- )?/).some((word) => !short.includes(word));
}

function shortenSlots(list: string): string {
  return unlessWrong(() => listRanges(parseRanges(list))) ?? list;
}

function withRangeFile(command: AdvisedCommand): AdvisedCommand {
  const at = command.flags.findIndex(({ name }) => name === '--range');
  const list = command.flags[at]?.value ?? '';
  const file =
    command.name === 'restore' && at >= 0 && shortenSlots(list) !== list && saveBesideLists(list, 'slots');
  return file
    ? { ...command, flags: command.flags.with(at, { name: '--range-file', value: file }) }
    : command;
}

function keysInOneLine(names: readonly string[], unnamed: number, width: number): string {
  const room = width - ' and 10000 more'.length;
  const shown = names.map((name) => cut(name, room, '...'));
  return shortList(shown, ', ', { maxLength: width, unnamed });
}

/** Returns the line that names the file; undefined if it cannot be written. */
export function saveFullText(text: string): string | undefined {
  const file = saveBesideLists(printable(text), 'txt');
  return file && `Full text: ${file}`;
}

/** The name follows from the text, so a command that is repeated fills no disk. */
export function saveBesideLists(text: string, extension: string): string | undefined {
  const state = folderOfTrib('XDG_STATE_HOME', process.env);
  if (state === undefined) return undefined;
  const dir = join(state, 'lists');
  const file = join(dir, `${createHash('sha256').update(text).digest('hex').slice(0, 8)}.${extension}`);
  return unlessSystemError(() => {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    writeFileSync(file, `${text}\n`, { mode: 0o600 });
    const { mtimeMs } = statSync(file);
    for (const other of readdirSync(dir).map((name) => join(dir, name)))
      unlessSystemError(() => statSync(other).mtimeMs < mtimeMs - keptMs && rmSync(other));
    return file;
  });
}
