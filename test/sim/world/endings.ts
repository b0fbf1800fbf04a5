/** Checks the shape and the length of the ending of each simulated run, as a terminal of 80 by 24 would show it. */

import { arrange, mapEnding } from '../../../src/cli/endings/ending.ts';
import { countRows, endingLines } from '../../../src/cli/endings/terminal.ts';
import { shortenLists } from '../../../src/cli/long-lists.ts';
import { RunRecord } from '../../../src/cli/run-record.ts';
import { paintFor } from '../../../src/cli/style.ts';
import type { TribEvent } from '../../../src/context/events.ts';
import { TribError } from '../../../src/core/errors.ts';
import type { Exit } from './world.ts';

const screen = { width: 80, paint: paintFor(false, false, {}) };

const screens = new WeakMap<object, string[]>();

function keep(
  record: RunRecord,
  { message, hint = '' }: { message: string; hint: string | undefined },
): void {
  const ending = mapEnding(arrange(message, hint, record.state), (text) => shortenLists(text, screen.width));
  const saveWhole = () => 'Full text: /home/operator/.local/state/trib/lists/01234567.txt';
  screens.set(process, endingLines(ending, screen, { sign: 'x', isShortened: false, saveWhole }));
}

const { explain, stopped, saw } = RunRecord.prototype;

RunRecord.prototype.explain = function (error) {
  const explained = explain.call(this, error);
  if (explained instanceof TribError && explained.code !== 'usage') keep(this, explained);
  return explained;
};

RunRecord.prototype.stopped = function (...args) {
  const words = stopped.apply(this, args);
  keep(this, words);
  return words;
};

RunRecord.prototype.saw = function (event) {
  saw.call(this, event);
  const words = event.type === 'finished' && this.hasBegun ? this.completed() : undefined;
  if (words !== undefined) keep(this, words);
};

/** Throws if the ending of this process is malformed, or contradicts its events. */
export function verifyEnding(owner: object, { stderr }: Exit, events: readonly TribEvent[]): void {
  const lines = screens.get(owner);
  if (lines === undefined) return;
  const text = lines.join('\n');

  const failures = events.flatMap((event) =>
    event.type === 'accounted' ? [...(event.failures ?? []), ...(event.earlierFailures ?? [])] : [],
  );
  const faults = {
    'does not fit the screen': countRows(lines, screen.width) > 22,
    'lacks the data or the next step': !/\nData: .+(?:\n {6}.+)*\nNext: .+(?:\n(?: {6}|Then: ).+)*$/.test(
      text,
    ),
    'hides a loss':
      failures.some(({ is }) => is === 'lost') && !/\nData: .*\d+\s+keys?\s+(?:lost|missing)/s.test(text),
    'hides a doubt': failures.length > 0 && !/\nData: (?:Unknown|\d+ keys? lost)/.test(text),
    'has a long list of slots': /[\d,-]{80}/.test(text + stderr),
  };
  for (const [fault, isFound] of Object.entries(faults))
    if (isFound) throw new Error(`The ending ${fault}:\n${text}`);
}
