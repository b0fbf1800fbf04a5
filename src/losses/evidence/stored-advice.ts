/**
 * Writes and reads the advice that journals and saved plans keep with a loss. Pure.
 *
 * A stored text has only words and commands, and shows the role of a line by its indentation. That is the format of
 * 2.0.0. Reading finds the roles and the mentions again; no other code searches a sentence for them.
 */

import * as v from 'valibot';
import { advice, type Remedy } from '../../core/advice.ts';
import { frameOf, rendered } from '../../core/render.ts';
import {
  type AdvisedCommand,
  joinText,
  type Line,
  linesOfText,
  type Mention,
  mentionFlag,
  ownLines,
  type Piece,
  type Text,
  textOfLines,
  wordsAndCommands,
} from '../../core/text.ts';
import { isSlot, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';

type StoredLine = readonly (string | AdvisedCommand)[];

export function storedText(text: Text): string | { readonly lines: readonly StoredLine[] } {
  const lines = linesOfText(text).map((line) => {
    const [before, after] = frameOf(line.role);
    return wordsAndCommands({ pieces: [before, ...line.pieces, after] });
  });
  const [only = '', ...others] = lines.flat();
  // A string is parsed as the rendered text of an earlier release, so words with a line end or a backquote stay in `lines`.
  return lines.length === 1 && others.length === 0 && typeof only === 'string' && !/[\n`]/.test(only)
    ? only
    : { lines };
}

/** Leaves out the variants of a remedy, which are not read again. */
export function storedRemedy({ text, action, command, discards, alternative, isState }: Remedy) {
  return {
    text: storedText(text),
    action,
    command,
    discards: discards && rendered(discards),
    alternative,
    isState,
  };
}

function lineOf([first = '', ...rest]: StoredLine): Line {
  if (typeof first !== 'string') return { pieces: [first, ...rest].flatMap(withMentions) };
  const [, name, unnamed, words] =
    (rest.length === 0 && /^ {4}(?:- (.*)|and (\d+) more|(.*))$/s.exec(first)) || [];
  if (name !== undefined) return { pieces: [name], role: 'item' };
  if (unnamed !== undefined) return { pieces: [unnamed], role: 'unnamed' };
  if (words !== undefined) return { pieces: [words], role: 'verbatim' };
  const pieces = [first.trimStart(), ...rest].flatMap(withMentions);
  return first.startsWith(' ') ? { pieces, role: 'detail' } : { pieces };
}

const quotation = '"[^"\\n]*"';
const node = String.raw`(?<![^\s(])(?:(?:\[[0-9a-f:.]+\]|[\w.-]+):\d+|[0-9a-f]{8}\.{3})(?=[.,;:)?]*(?:\s|$))`;
const flag = String.raw`(?<![\w-])--[a-z][a-z-]*[a-z]`;
const slots = String.raw`(?<=[Ss]lots? )\d{1,5}(?:-\d{1,5})?(?:,\d{1,5}(?:-\d{1,5})?)*(?![\w-])`;
const mentions = new RegExp(`${quotation}|(${node})|(${flag})|(${slots})`, 'g');

/** A quotation stays as it is, since it is foreign text. */
function withMentions(piece: string | AdvisedCommand): Piece[] {
  if (typeof piece !== 'string') return [piece];
  const pieces: Piece[] = [];
  let end = 0;
  for (const { 0: found, 1: name, 2: flagName, 3: list, index } of piece.matchAll(mentions)) {
    const part = (name && mention(name)) || (flagName && mentionFlag(flagName)) || (list && slotsOf(list));
    if (!part) continue;
    pieces.push(piece.slice(end, index), part);
    end = index + found.length;
  }
  return [...pieces, piece.slice(end)].filter((one) => one !== '');
}

/** Undefined for numbers that are no slots, so that a damaged file still opens. */
function slotsOf(list: string): Mention | undefined {
  const ranges = list.split(',').map((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return { first, last };
  });
  return ranges.every(({ first, last }) => first <= last && isSlot(last))
    ? { ...slotList(ranges), words: list }
    : undefined;
}

function commandSchema() {
  const flags = v.array(v.object({ name: v.string(), value: v.optional(v.string()) }));
  return v.object({ program: v.string(), name: v.string(), operands: v.array(v.string()), flags });
}

/** `fromString` converts what releases before 2.0 have stored, which is the rendered text. */
function textSchema(fromString: (stored: string) => Text): v.GenericSchema<unknown, Text> {
  const lines = v.array(v.array(v.union([v.string(), commandSchema()])));
  const stored = v.union([v.string(), v.object({ lines }), commandSchema()]);
  return v.pipe(
    stored,
    v.transform((text) => {
      if (typeof text === 'string') return linesOfText(fromString(text)).map(wordsAndCommands);
      return 'lines' in text ? text.lines : [[text]];
    }),
    v.transform((stored) => textOfLines(stored.map(lineOf))),
  );
}

/**
 * Reads a stored message, without the asterisks that trib 0.5 put before it. A message can contain names of keys, so no
 * part of it is read as a command.
 */
export function messageSchema(): v.GenericSchema<unknown, Text> {
  return textSchema((stored) => ownLines(stored.replace(/^\*+ /, '')));
}

/** An old hint has its commands between backquotes. They must stay commands, or their lists of slots would be shortened. */
export function hintSchema(): v.GenericSchema<unknown, Text> {
  const wordsOf = (line: string): string[] =>
    (line.match(/(?:\\'|'[^']*'|\S)+/g) ?? []).map((word) => word.replace(/'([^']*)'|\\(')/g, '$1$2'));
  return textSchema((stored) => {
    const parts = stored.split(/`((?:trib (?:check|fix|restore|resume)|redis-cli -h)[^`\n]*)`/);
    return joinText(
      parts.map((part, at) => (at % 2 === 0 ? ownLines(part) : advice`${wordsOf(part)}`)),
      '',
    );
  });
}

/** Reads a stored remedy. Releases before 2.0 stored a `role` with it. */
export function remedySchema(): v.GenericSchema<unknown, Remedy> {
  const [text, yes] = [hintSchema(), v.exactOptional(v.literal(true))];
  const action = v.exactOptional(v.picklist(['run', 'wait', 'start', 'connect', 'list', 'save', 'inspect']));
  const [command, discards] = [v.exactOptional(commandSchema()), v.exactOptional(v.string())];
  return v.pipe(
    v.object({
      text,
      action,
      command,
      discards,
      alternative: yes,
      isState: yes,
      role: v.optional(v.string()),
    }),
    v.transform(({ role, ...remedy }) => ({
      ...remedy,
      ...(role === 'alternative' && { alternative: true as const }),
      ...(role === 'state' && { isState: true as const }),
    })),
  );
}
