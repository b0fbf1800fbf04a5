import { describe, expect, it } from 'vitest';
import type { Finding } from '../../src/cluster/findings/finding.ts';
import { asState } from '../../src/core/advice.ts';
import { TribError } from '../../src/core/errors.ts';
import { withLosses } from '../../src/engine/account/with-losses.ts';
import { Observed } from '../../src/engine/outcome/observed.ts';
import { doubtWarning, restartNote, type TribEvent, warning } from '../../src/events/events.ts';
import type { Step } from '../../src/plan/plan.ts';
import { plain } from '../helpers/programs/plain.ts';

const sound = { type: 'accounted', sent: 9, found: 9, evicted: 0, leftOnSource: 0, missing: [] } as const;
const foreign = { ...sound, unjournaledSlots: [{ first: 7, last: 7 }] };
const node = { id: 'a', address: { host: 'a', port: 1 }, busPort: 2 };
const started = (kind: Step['kind']): TribEvent => ({
  type: 'step-started',
  index: 0,
  count: 1,
  step: { kind, node } as Step,
});

function observing(...events: TribEvent[]): Observed {
  const observed = new Observed();
  for (const event of events) observed.saw(event);
  return observed;
}

describe('the state of the data', () => {
  it.each<[string, string, TribEvent[], string]>([
    ['not-moved', 'no step', [], 'Nothing was changed.'],
    ['safe', 'a count', [started('move-slots'), warning('It is slow.'), sound], 'Safe. The target has the 9'],
    ['safe', 'a restart', [restartNote(node), sound], 'cannot check the last writes'],
    ['safe', 'a replacement', [started('take-over'), sound], 'The new master has 9 keys'],
    ['lost', 'evictions', [{ ...sound, evicted: 2 }], '2 keys evicted'],
    ['unknown', 'a warning with a doubt', [doubtWarning('no-journal', ''), sound], 'has no journal'],
    ['unknown', 'the move of another tool', [foreign, sound], 'slot 7 that had moved before'],
    ['unknown', 'a round that was not checked', [{ ...sound, unchecked: ['a:1'] }, sound], 'keys on a:1'],
    ['unknown', 'a round that was not counted', [sound, started('move-slots')], 'has not counted'],
    [
      'unknown',
      'a replacement without a count',
      [started('take-over'), { ...sound, found: null }],
      'new master',
    ],
    ['unknown', 'a deletion of old copies', [started('delete-old-copies')], 'has not counted'],
  ])('is %s after %s', (state, _, events, words) => {
    expect(plain(observing(...events).dataState(undefined, undefined))).toMatchObject({
      state,
      summary: expect.stringContaining(words),
    });
  });

  it('is unknown beside an outage, whatever the count', () => {
    const outage = { severity: 'error', copies: [] } as unknown as Finding;
    expect(observing(sound).dataState(undefined, undefined, [outage]).state).toBe('unknown');
  });

  it('needs a word after a doubt, but not after a plain repair', () => {
    expect(observing(doubtWarning('shard-given-up', '')).isEventful).toBe(true);
    expect(observing(foreign).isEventful).toBe(false);
  });
});

describe('the error of a plan', () => {
  const stop = new TribError('connect', 'Down.', { node: 'a:1', hint: ['Restore 1-20', asState('Open.')] });

  it('has the reason of a loss, and each hint once', () => {
    const errors = ['Restore 1-20', 'Restore 1-2'].map((hint) => new TribError('failed', 'Lost.', { hint }));
    const { reason, node, remedies } = withLosses(stop, { errors, reason: 'keys-lost' }) as TribError;
    expect(plain([reason, node, remedies])).toEqual([
      'keys-lost',
      'a:1',
      [...stop.remedies, { text: 'Restore 1-2' }],
    ]);
  });

  it('has the reason of a doubt, which changes no exit code', () => {
    const harm = { errors: [], reason: 'keys-in-doubt' } as const;
    expect(withLosses(stop, harm)).toMatchObject({ code: 'connect', reason: harm.reason, hint: stop.hint });
    expect(withLosses(undefined, harm)).toBeUndefined();
  });
});
