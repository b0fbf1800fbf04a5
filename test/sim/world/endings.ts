/** Checks the shape and the length of the ending of each simulated run, as a terminal of 80 by 24 would show it. */

import type { Words } from '../../../src/cli/endings/completed.ts';
import { arrange, mapEnding } from '../../../src/cli/endings/ending.ts';
import { explain } from '../../../src/cli/endings/explain.ts';
import { wordsOfEnd, wordsOfStop } from '../../../src/cli/endings/rest.ts';
import { RunRecord } from '../../../src/cli/endings/run-record.ts';
import { countRows, endingLines } from '../../../src/cli/endings/terminal.ts';
import type { Session } from '../../../src/cli/session.ts';
import { shortenLists } from '../../../src/cli/views/long-lists.ts';
import { paintFor } from '../../../src/cli/views/style.ts';
import { TribError } from '../../../src/core/errors.ts';
import type { Reason } from '../../../src/core/reasons.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import type { Exit } from './world.ts';

const screen = { width: 80, paint: paintFor(false, false, {}) };

const screens = new WeakMap<object, string[]>();

/** No step and no loss is cut, so the ending of these processes may be longer. */
const mayBeLonger = new WeakSet<object>();
const session = { isTerminal: true, sides: { cluster: {} } } as Session;

function keep(record: RunRecord, words: Words | undefined, data = record.state.data, reason?: Reason): void {
  if (words === undefined) return;
  const ending = mapEnding(arrange(words.message, words.hint, data, reason), (text) =>
    shortenLists(text, screen.width),
  );
  const saveWhole = () => 'Full text: /home/operator/.local/state/trib/lists/01234567.txt';
  screens.set(process, endingLines(ending, screen, { sign: 'x', isShortened: false, saveWhole }));
  if (ending.reportsLoss || ending.next.length + ending.later.length > 1) mayBeLonger.add(process);
}

const { sawError, saw } = RunRecord.prototype;

RunRecord.prototype.sawError = function (thrown) {
  sawError.call(this, thrown);
  if (!(thrown instanceof TribError) || thrown.code === 'usage') return;
  const { text, remedies, data, reason } = explain(thrown, { record: this, session });
  keep(this, { message: text, hint: remedies }, data?.summary, reason);
};

RunRecord.prototype.saw = function (event) {
  saw.call(this, event);
  if (event.type !== 'finished' || !this.hasBegun) return;
  const run = { record: this, session };
  keep(this, event.outcome === 'interrupted' ? wordsOfStop(run, this.left) : wordsOfEnd(run));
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
    'does not fit the screen': countRows(lines, screen.width) > 22 && !mayBeLonger.has(owner),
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
