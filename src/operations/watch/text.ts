/** Formats text for the watch: coloured lines cut to the width of the terminal, and short numbers. */

import stringWidth from 'fast-string-width';
import { wrapAnsi } from 'fast-wrap-ansi';
import { cut } from '../../cli/views/cut.ts';
import type { Colour, Paint } from '../../cli/views/style.ts';
import type { Text } from '../../core/text.ts';

/** A piece of a line, optionally with a colour. A "whole" piece is not cut: the terminal wraps it. */
export type Piece = string | readonly [Colour | 'whole', string];
export type Line = readonly Piece[];

/** Gives the nodes in a text the names to show. */
export type Naming = (text: Text) => Text;

/** The number of rows that a line takes on a terminal. */
export function rowsOf(line: Line, width: number): number {
  if (!line.some((piece) => piece[0] === 'whole')) return 1;
  return Math.ceil(
    stringWidth(line.map((piece) => (typeof piece === 'string' ? piece : piece[1])).join('')) / width,
  );
}

/** Cuts the line to `width` columns and replaces control characters with spaces. */
export function render(line: Line, width: number, paint: Paint): string {
  let left = width;
  let rendered = '';
  for (const piece of line) {
    const [colour, text] = typeof piece === 'string' ? [undefined, piece] : piece;
    if (colour === 'whole') return rendered + paint('cyan', text);
    const shown = cut(text.replace(/\p{Cc}/gu, ' '), left);
    rendered += colour === undefined ? shown : paint(colour, shown);
    left -= stringWidth(shown);
    if (left <= 0) break;
  }
  return rendered;
}

/** Wraps the text to at most `most` lines. The last one contains the rest and may be too long. */
export function wrap(text: string, width: number, most: number): string[] {
  const lines = wrapAnsi(text, width).split('\n');
  return lines.length <= most ? lines : [...lines.slice(0, most - 1), lines.slice(most - 1).join(' ')];
}

export function padEnd(text: string, width: number): string {
  const shown = cut(text, width);
  return shown + ' '.repeat(Math.max(0, width - stringWidth(shown)));
}

export function padStart(text: string, width: number): string {
  const shown = cut(text, width);
  return ' '.repeat(Math.max(0, width - stringWidth(shown))) + shown;
}

const units = ['', 'k', 'M', 'G', 'T'];

/** "950", "12.3k", "4.5M" */
export function short(count: number): string {
  let [value, unit] = [count, 0];
  while (value >= (unit === 0 ? 9_999.5 : 999.5) && unit < units.length - 1) {
    value /= 1000;
    unit++;
  }
  return `${unit === 0 || value >= 99.95 ? Math.round(value) : value.toFixed(1)}${units[unit]}`;
}

/** Local time: "16:40:02" */
export function timeOfDay(unixMs: number): string {
  return new Date(unixMs).toTimeString().slice(0, 8);
}
