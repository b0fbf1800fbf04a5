/** Formats text for a terminal: wrapped paragraphs with unbroken command lines, ranges and durations. */

import prettyMs from 'pretty-ms';
import { counted } from '../../../core/counted.ts';
import { commandLine, plainText } from '../../../core/render.ts';
import { type Line, linesOfText, type Text, textOfLines, wordsAndCommands } from '../../../core/text.ts';
import { formatRange, type SlotRange } from '../../../protocol/slots/slot-set.ts';
import type { Session } from '../../session.ts';
import { withShortLists } from '../long-lists.ts';
import { labelled, type Mark, paintedSign, withNames } from '../marks.ts';
import type { Colour } from '../style.ts';

export interface Paragraph {
  /** Painted sign before the first line. Further lines are indented to match. */
  readonly sign?: string;
  readonly indent?: number;
  readonly colour?: Colour;
}

/** A command that a sentence only names, such as "trib sync --once", stays on one line too. */
const namedCommand = String.raw`trib [a-z-]+(?: (?:--|"|HOST:PORT)\S*)+`;

const words = new RegExp(`${namedCommand}|\\S+`, 'g');

/**
 * Splits a line into words, between which it may wrap. A command is one word, and its `tail` is the text that follows
 * it without a space, such as a full stop.
 */
function wordsOf(line: Line): { word: string; tail?: string }[] {
  const pieces = wordsAndCommands(line);
  return pieces.flatMap((piece, at) => {
    const next = pieces[at + 1];
    if (typeof piece === 'object')
      return {
        word: commandLine(piece),
        tail: typeof next === 'string' ? (plainText(next).split(/\s/, 1)[0] ?? '') : '',
      };
    const own = at === 0 ? plainText(piece) : plainText(piece).replace(/^\S+/, '');
    return (own.match(words) ?? []).map((word) => ({ word }));
  });
}

/**
 * Wraps a text. Its commands are shown unbroken and in colour. wrap-ansi would normalize their Unicode, and so change
 * the keys and paths in them.
 */
export function paragraph(
  text: Text,
  session: Pick<Session, 'width' | 'paint' | 'names'>,
  options: Paragraph = {},
): string[] {
  const { sign = '', indent = 0, colour } = options;
  const margin = ' '.repeat(indent + (sign === '' ? 0 : 2));
  const given = linesOfText(session.names?.inText(text) ?? text);
  if (sign === '' && given.length === 1 && given.every(({ role = 'detail' }) => role !== 'detail'))
    return [margin + plainText(text).trimStart()];
  const width = session.width - margin.length;
  const lines: string[] = [];
  let [line, length] = ['', 0];
  let isSentenceOver = false;
  for (const { word, tail } of given.flatMap(wordsOf)) {
    // Drop the punctuation after a command, or it would be copied with it. What follows gets a line of its own.
    const shown = word + (tail ?? '').replace(/^[.,:;]$/, '');
    if (length > 0 && (isSentenceOver || length + 1 + shown.length > width)) {
      lines.push(line);
      [line, length] = ['', 0];
    }
    isSentenceOver = tail !== undefined && tail !== '?';
    const shownIn = tail === undefined ? colour : 'cyan';
    const painted = shownIn === undefined ? shown : session.paint(shownIn, shown);
    line += (length > 0 ? ' ' : '') + painted;
    length += (length > 0 ? 1 : 0) + shown.length;
  }
  lines.push(line);
  return lines.map((one, index) =>
    index === 0 && sign !== '' ? `${' '.repeat(indent)}${sign} ${one}` : margin + one,
  );
}

/** Wraps each line as a paragraph of its own. The first gets the sign, and the others are indented below it. */
export function paragraphs(
  lines: readonly Text[],
  session: Pick<Session, 'width' | 'paint' | 'names'>,
  { sign = '', indent = 0 }: Paragraph,
): string[] {
  return lines.map(withoutMark).flatMap((line, at) => {
    const [role, whole] = [linesOfText(line)[0]?.role, ' '.repeat(indent) + plainText(line)];
    // Lists and tables keep their spaces.
    if (role !== undefined && whole.length <= session.width) return whole;
    const own = role === undefined || role === 'detail' ? 2 : 4;
    const isSigned = at === 0 && sign !== '';
    return paragraph(line, session, isSigned ? { sign, indent } : { indent: indent + own });
  });
}

/** Leaves out empty lines. */
export function eachLine(text: Text): Text[] {
  const lines = linesOfText(text).map((line) => textOfLines([line]));
  return lines.filter((line) => plainText(line).trim() !== '');
}

/** These marks are for scripts; on a terminal the colour replaces them. */
function withoutMark(line: Text): Text {
  const [
    {
      pieces: [first, ...rest],
      role,
    } = { pieces: [] },
  ] = linesOfText(line);
  return typeof first === 'string' && role === undefined
    ? textOfLines([{ pieces: [first.replace(/^(?:\*\*\* |\[ERR\] )/, ''), ...rest] }])
    : line;
}

export type Style = Pick<Session, 'isTerminal' | 'width' | 'paint' | 'signs' | 'names'>;

/** Formats a message that begins with the symbol of its kind. On a terminal, long lists are shortened. */
export function notice(kind: Mark, text: Text, session: Style, indent = 0): string[] {
  if (!session.isTerminal) return plainText(labelled(kind, text)).split('\n');
  const lines = eachLine(withNames(kind, withShortLists(text, session.width - indent), session));
  return paragraphs(lines, session, { sign: paintedSign(kind, session), indent });
}

/** "0-99, 200, 300-400 and 12 more ranges": shows at most `most` ranges. */
export function shortRanges(ranges: readonly SlotRange[], most = 5): string {
  const shown = ranges.slice(0, most).map(formatRange).join(', ');
  const more = ranges.length - most;
  return more > 0 ? `${shown} and ${counted(more, 'more range')}` : shown;
}

/** "0.8 s", "2 min 5 s", "3 h 20 min". With `showsMs`, less than a second is "12 ms". */
export function duration(ms: number, showsMs = false): string {
  const text = prettyMs(showsMs ? ms : Math.max(100, ms), {
    unitCount: 2,
    hideYearAndDays: true,
    hideSeconds: ms >= 3_600_000,
    subSecondsAsDecimals: !showsMs,
    keepDecimalsOnWholeSeconds: true,
    secondsDecimalDigits: ms < 10_000 ? 1 : 0,
    millisecondsDecimalDigits: ms < 10 ? 1 : 0,
  });
  return text.replace(/[a-z]+/g, (unit) => (unit === 'm' ? ' min' : ` ${unit}`));
}
