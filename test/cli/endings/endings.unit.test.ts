import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { type Words, wordsOfSuccess } from '../../../src/cli/endings/completed.ts';
import { arrange, endingText } from '../../../src/cli/endings/ending.ts';
import { failureOf, withReportDetails } from '../../../src/cli/endings/report-error.ts';
import { endingLines } from '../../../src/cli/endings/terminal.ts';
import { linesOfEnding } from '../../../src/cli/endings/write.ts';
import type { Session } from '../../../src/cli/session.ts';
import { shortenLists, withShortLists } from '../../../src/cli/views/long-lists.ts';
import { paintFor, signsFor } from '../../../src/cli/views/style.ts';
import { Progress } from '../../../src/cli/views/terminal/progress.ts';
import { advice, asState } from '../../../src/core/advice.ts';
import { TribError } from '../../../src/core/errors.ts';
import { keyLines } from '../../../src/core/key-lines.ts';
import { rendered } from '../../../src/core/render.ts';
import { joinText, ownLines, say } from '../../../src/core/text.ts';
import { Observed } from '../../../src/engine/outcome/observed.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import type { TargetFailure } from '../../../src/losses/judge/verdict.ts';
import { inWords } from '../../../src/losses/words/failures.ts';
import { refTo } from '../../../src/plan/steps/step-kind.ts';
import { formatRanges, nameSlots, SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { clusterOf, threeMasters } from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

const screen = { width: 80, paint: paintFor(false, false, {}) };
const state = 'Safe.';
const sound = { type: 'accounted', sent: 900, found: 900, evicted: 0, leftOnSource: 0, missing: [] } as const;
const scattered = new SlotSet(Array.from({ length: 2000 }, (_, at) => 2 * at));

function observing(...events: TribEvent[]): Observed {
  const observed = new Observed();
  for (const event of events) observed.saw(event);
  return observed;
}

function screenOf({ message, hint }: Words, observed: Observed, sign: string): string {
  const ending = arrange(message, hint, observed.dataState(undefined, undefined).summary);
  const lines = linesOfEnding(ending, [], sign === '' ? undefined : 'error', {
    ...screen,
    signs: signsFor({}),
  });
  return `${lines.join('\n')}\n`.replace(/\s+\S+lists.\w{8}/g, ' ~/.local/state/trib/lists/01234567');
}

describe('an ending', () => {
  it('offers a command that gives up work, but not as the next one', () => {
    const hint = [
      say`To undo it: ${advice`trib fix a:1 --roll-back`}`,
      asState('Stopped.'),
      say`To continue:\n  ${advice`trib resume a:1`}`,
    ];
    expect(endingText(arrange('It failed.', hint, state))).toBe(
      'It failed.\nTo undo it: trib fix a:1 --roll-back\nStopped.\nData: Safe.\nNext: To continue:\n  trib resume a:1',
    );
  });

  it('keeps the first sentence, the data and the next command on the screen', () => {
    const ending = arrange(
      ownLines(`It failed.${'\nMore.'.repeat(40)}`),
      say`See ${advice`trib check a:1`}`,
      state,
    );
    const lines = endingLines(ending, screen, {
      sign: 'x',
      isShortened: false,
      saveWhole: () => 'Full text: f',
    });
    expect([lines.length, lines[0], ...lines.slice(-5)]).toEqual([
      22,
      'x It failed.',
      '  Full text: f',
      '',
      'Data: Safe.',
      'Next: See',
      '      trib check a:1',
    ]);
  });

  it('keeps every step, although the screen is too short', () => {
    const commands = [
      ...Array.from({ length: 15 }, (_, at) => `trib restore FILE a:1 --range ${at}`),
      'trib resume a:1',
    ];
    const ending = arrange(
      say`It failed.\nOne.\nTwo.`,
      joinText(commands.map((line) => say`Run: ${advice`${line.split(' ')}`}`)),
      state,
    );
    const lines = endingLines(ending, screen, {
      sign: 'x',
      isShortened: false,
      saveWhole: () => 'Full text: f',
    });
    expect(lines.map((line) => line.trim()).filter((line) => line.startsWith('trib'))).toEqual(commands);
    expect(lines).toContain('  Two.');
  });

  it('keeps every line of a loss', () => {
    const ending = arrange(ownLines(`Lost.${'\nMore.'.repeat(40)}`), 'Wait.', state, 'keys-lost');
    expect(endingLines(ending, screen, { sign: '', isShortened: false, saveWhole: () => 'f' })).toHaveLength(
      44,
    );
  });

  it('leaves nothing out if it cannot be saved', () => {
    const ending = arrange(ownLines(`It failed.${'\nMore.'.repeat(40)}`), 'Wait.', state);
    expect(
      endingLines(ending, screen, { sign: '', isShortened: false, saveWhole: () => undefined }),
    ).toHaveLength(44);
  });

  it('says that no key was found missing after the target of an atomic move has died', async () => {
    const [source, target, master] = clusterOf(threeMasters).nodes.map(refTo);
    const attempt = { source, target, sourceReplicas: [], targetReplicas: [master] };
    const fates = { of() {}, copies: { keys: 0 }, slots: scattered };
    const damage = inWords({
      ...{
        is: 'unknown',
        cause: 'target-failed',
        slots: scattered.ranges(),
        keys: 0,
        checked: ['offsets', 'counts'],
      },
      failure: {
        files: [],
        attempt,
        master,
        fates,
        change: { is: 'promoted' },
        oldCopies: 0,
      } as unknown as TargetFailure,
    });
    await expect(screenOf(damage, observing({ ...sound, failures: [damage] }), 'x')).toMatchFileSnapshot(
      '../../fixtures/screens/80/target-dies-after-atomic-move.txt',
    );
  });

  it('counts the evictions of a source', async () => {
    const observed = observing({ ...sound, evictedOnSource: 312 });
    expect([observing(sound).isEventful, observed.isEventful]).toEqual([false, true]);
    await expect(screenOf(wordsOfSuccess(observed, '127.0.0.1:7001'), observed, '')).toMatchFileSnapshot(
      '../../fixtures/screens/80/full-cache.txt',
    );
  });

  it('can shorten the lists in the summary of its own run, and keeps that of an earlier run', () => {
    const data = say`Unknown. Deleted keys can be back in ${nameSlots(scattered)}.`;
    const shownFor = (summary: string): string => {
      const error = new TribError('failed', 'It failed.').after({
        changed: true,
        mayBeRepeated: false,
        data: { state: 'unknown', summary },
      });
      const failure = failureOf(withReportDetails(error, { state: { data, keyNames: [] } }), []);
      return rendered(shortenLists(failure.state?.data ?? '', 80));
    };
    expect(shownFor(rendered(data))).toBe('Unknown. Deleted keys can be back in slots 0,2,4 and 1997 more.');
    expect(shownFor('An earlier run has lost keys.')).toBe('An earlier run has lost keys.');
  });

  it('repeats a loss that an earlier run has reported', () => {
    const lost = { is: 'lost', cause: 'target-failed', slots: [], keys: 7, checked: [] } as const;
    expect(
      plain(observing({ ...sound, earlierFailures: [lost] }).dataState(undefined, 'checked').summary),
    ).toMatch(/^Unknown. An earlier run reported 7 keys lost. This run has not checked/);
  });
});

describe('a long list', () => {
  it('of slots becomes its bounds, and goes to a file', () => {
    const text = say`Open: ${nameSlots(scattered)}.`;
    const [short, file = ''] = rendered(withShortLists(text, undefined)).split('\nFull text: ');
    expect([short, readFileSync(file, 'utf8')]).toEqual([
      'Open: slots 0,2,4 and 1997 more.',
      `${rendered(text)}\n`,
    ]);
  });

  it('of keys takes one line of a terminal, and stays as it is in a pipe', () => {
    const text = joinText(['Keys:', ...keyLines(['first', 'second', 'third'], 60)]);
    expect(rendered(shortenLists(text, 32))).toBe('Keys:\n    first, second and 58 more');
    expect(plain(withShortLists(text, undefined))).toEqual(text);
  });

  it('is not found in a short one, or in the name of a key', () => {
    const text = joinText([
      'Slots 1,3,5,7 have:',
      ...keyLines([` ${formatRanges(scattered.ranges(), ',')}`]),
    ]);
    expect(plain(withShortLists(text, undefined))).toEqual(text);
  });
});

it('The progress line names the masters of a move that stands still', () => {
  const [source, target] = clusterOf(threeMasters).nodes.map(refTo);
  let nowMs = 0;
  const progress = new Progress({ ...screen, signs: signsFor({}) } as Session, () => nowMs);
  progress.saw({
    type: 'step-started',
    index: 0,
    step: { kind: 'move-slots', source, target, slots: [] },
  } as unknown as TribEvent);
  expect(progress.standstill).toBeUndefined();
  nowMs = 4000;
  expect(plain(progress.standstill)).toBe(
    'Waiting for 127.0.0.1:7001 to send keys to 127.0.0.1:7002 (4.0 s)',
  );
});
