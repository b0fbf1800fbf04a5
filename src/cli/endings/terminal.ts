/** Lays out an ending or an error for a terminal. Pure. */

import { stripVTControlCharacters } from 'node:util';
import { sumOf } from '../../core/collections.ts';
import { commandsIn, isCommand, linesOfText, type Text, textOfLines } from '../../core/text.ts';
import type { Session } from '../session.ts';
import { eachLine, paragraph, paragraphs } from '../views/terminal/text.ts';
import type { Ending } from './ending.ts';
import { sectionsOf } from './ending.ts';

type Screen = Pick<Session, 'width' | 'paint' | 'names'>;

/** A screen of 24 rows also has the result line above and the prompt below. */
const maxRows = 22;

const labelWidth = 'Data: '.length;

/** A message and its hint, or what has happened. `sign`: painted, for the first line. */
export function messageLines(texts: readonly Text[], sign: string, screen: Screen): string[] {
  const lines = texts.flatMap(eachLine).map((line) => screen.names?.inProblem(line) ?? line);
  return paragraphs(lines, screen, { sign });
}

/**
 * Leaves out details of what has happened to fit the screen, but no step and no loss. `saveWhole` returns the line that says where the whole text
 * is, or undefined if it cannot be saved. `isShortened`: lists were left out already.
 */
export function endingLines(
  ending: Ending,
  screen: Screen,
  { sign, isShortened, saveWhole }: { sign: string; isShortened: boolean; saveWhole(): string | undefined },
): string[] {
  const fits = (lines: readonly string[]): boolean => countRows(lines, screen.width) <= maxRows;
  const whole = layOut(ending, sign, screen);
  const reference = isShortened || !fits(whole) ? saveWhole() : undefined;
  if (reference === undefined) return whole;
  const withReference = (one: Ending) =>
    layOut({ ...one, happened: [...one.happened, reference] }, sign, screen);
  for (let shown: Ending | undefined = ending; shown !== undefined; shown = withoutLeast(shown)) {
    const lines = withReference(shown);
    if (fits(lines)) return lines;
  }
  // The screen scrolls anyway.
  return isShortened ? withReference(ending) : whole;
}

export function countRows(lines: readonly string[], width: number): number {
  return sumOf(lines, (line) => Math.ceil(stripVTControlCharacters(line).length / width) || 1);
}

/** Undefined if nothing more may be left out. */
function withoutLeast(ending: Ending): Ending | undefined {
  const hasAdvice = (text: Text): boolean => commandsIn(text).length > 0;
  const lines = ending.happened.flatMap((text) => (hasAdvice(text) ? text : eachLine(text)));
  const last = lines.findLastIndex((text) => !hasAdvice(text));
  return last < 1 || ending.reportsLoss ? undefined : { ...ending, happened: lines.toSpliced(last, 1) };
}

function layOut(ending: Ending, sign: string, screen: Screen): string[] {
  const sections = sectionsOf(ending).flatMap(({ label, texts }) => {
    const [first = '', ...others] = texts
      .flatMap(linesOfText)
      // A command that ends its sentence gets a line of its own, to be copied.
      .flatMap((line) =>
        isCommand(line.pieces.at(-1))
          ? [{ pieces: line.pieces.slice(0, -1) }, { pieces: line.pieces.slice(-1) }]
          : [line],
      )
      .flatMap((line) => eachLine(textOfLines([line])))
      .flatMap((line) => paragraph(line, screen, { indent: labelWidth }));
    return [screen.paint('bold', label) + first.slice(label.length), ...others];
  });
  return [...messageLines(ending.happened, sign, screen), '', ...sections];
}
