/** Prints an ending or an error on standard error. */

import { asLines } from '../../core/render.ts';
import type { Text } from '../../core/text.ts';
import { writeError } from '../process/standard-streams.ts';
import type { Session } from '../session.ts';
import { usualWidth } from '../session.ts';
import { lacksPartOf, saveFullText, shortenLists, withShortLists } from '../views/long-lists.ts';
import type { Mark } from '../views/marks.ts';
import { paintedSign } from '../views/marks.ts';
import { paintFor, printable, signsFor } from '../views/style.ts';
import type { Ending } from './ending.ts';
import { endingText, mapEnding } from './ending.ts';
import { endingLines, messageLines } from './terminal.ts';

/** Undefined unless the stream is a terminal. */
function screenOf(
  names: Session['names'],
  stream: NodeJS.WriteStream = process.stderr,
): Pick<Session, 'width' | 'paint' | 'signs' | 'names'> | undefined {
  const { env, argv } = process;
  if (stream.isTTY !== true || stream.columns === 0) return undefined;
  const paint = paintFor(true, !argv.includes('--no-color'), env);
  return { names, paint, signs: signsFor(env), width: stream.columns || usualWidth };
}

/** For a wrong command line, and for the errors of commands that only read. */
export function writeMessage(text: Text, mark: Mark | undefined, names?: Session['names']): void {
  const screen = screenOf(names);
  const short = withShortLists(text, screen?.width);
  const isPlain = screen === undefined || mark === undefined;
  writeError(asLines(isPlain ? [short] : messageLines([short], paintedSign(mark, screen), screen)));
}

export function writeEnding(
  ending: Ending,
  keyNames: readonly string[],
  mark?: Mark,
  names?: Session['names'],
): void {
  writeError(`${linesOfEnding(ending, keyNames, mark, screenOf(names)).join('\n')}\n`);
  // With --verbose 2>FILE, the operator would not see it.
  const screen =
    process.argv.includes('--verbose') && !process.stderr.isTTY && screenOf(names, process.stdout);
  if (screen)
    process.stdout.write(printable(`${linesOfEnding(ending, keyNames, mark, screen).join('\n')}\n`));
}

/** Saves what it leaves out. Without a `screen`, the lines are for a pipe. */
export function linesOfEnding(
  ending: Ending,
  keyNames: readonly string[],
  mark: Mark | undefined,
  screen: ReturnType<typeof screenOf>,
): string[] {
  const text = endingText(ending);
  const hasMoreKeys = keyNames.some((name) => !text.includes(name));
  const saveWhole = (): string | undefined =>
    saveFullText(
      [text, ...(hasMoreKeys ? ['', 'All keys that trib can name:', ...keyNames] : [])].join('\n'),
    );
  const short = mapEnding(ending, (one) => shortenLists(one, screen?.width));
  const isShortened = hasMoreKeys || lacksPartOf(text, endingText(short));
  const reference = isShortened ? saveWhole() : undefined;
  const shown = isShortened && reference === undefined ? ending : short;
  if (screen === undefined)
    return [endingText({ ...shown, happened: [...shown.happened, reference ?? []].flat() })];
  const sign = mark === undefined ? '' : paintedSign(mark, screen);
  return endingLines(shown, screen, { sign, isShortened, saveWhole });
}
