import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../src/core/random.ts';
import { chanceOf, noShare } from '../../src/core/shares.ts';
import { sampleSize } from '../../src/guards/spot-check.ts';
import {
  judgeKeys,
  judgeLastingKeys,
  type Observations,
  type TargetSample,
} from '../../src/losses/judge/missing-keys.ts';
import { lossChance } from '../../src/losses/judge/samples.ts';
import { removalsBetween, unknownRemovals } from '../../src/survey/removals.ts';
import { plain } from '../helpers/programs/plain.ts';

const of = (missing: number, asked = sampleSize) => ({ asked, missing });
const busy = { counted: 50_000, isBound: false };

const verdictOn = (...given: Parameters<typeof judged>): string => judged(...given).is;

function judged(changes: Partial<Observations>, sample: Partial<TargetSample> = {}, judge = judgeKeys) {
  const samples = [
    {
      name: 'B',
      arrivals: of(0),
      control: of(0),
      later: of(0),
      expired: 0,
      evicted: 0,
      isDenied: false,
      ...sample,
    },
  ];
  const counts = { sent: 20_000, found: 20_000, shortfall: 0, missing: 0, emptied: 0, volatile: 0 };
  return judge({
    ...counts,
    samples,
    removals: { counted: 0, isBound: true },
    staying: of(0),
    ...changes,
  });
}

describe('Keys that vanish from a target which has acknowledged them', () => {
  const verdictAfter = (
    sinceAcknowledged: Observations['sinceAcknowledged'],
    changes: Partial<Observations> = {},
  ) =>
    verdictOn(
      { shortfall: 9000, missing: 900, removals: busy, sinceAcknowledged, ...changes },
      { later: of(900) },
    );

  it.each([
    ['complete', 'one DEL', { counted: 1, isBound: false }],
    ['complete', 'as many pops', { counted: 9000, isBound: true }],
    ['vanishing', 'far fewer pops', { counted: 1000, isBound: true }],
    ['vanishing', 'deletions only on the source', { counted: 0, isBound: true }],
    ['vanishing', 'a restart or an eviction', undefined],
    ['unchecked', 'commands that the server does not report', 'hidden'],
  ] as const)('are %s after %s', (verdict, _, removals) => {
    expect(verdictAfter(removals)).toBe(verdict);
  });

  it('are lost if no client has removed any', () => {
    const none = { counted: 0, isBound: true };
    expect(verdictAfter(none, { removals: none })).toBe('lost');
  });
});

it('A doubt mentions no comparison if no key was left to compare with', () => {
  expect(plain(judged({ missing: 30, removals: busy }, { arrivals: of(30, 30), control: noShare }))).toEqual({
    is: 'in doubt',
    why: 'trib cannot tell whether keys were lost: 30 of 30 sampled keys were not on B right after their arrival.',
  });
});

describe('the verdict on the keys of a plan', () => {
  it.each<[string, string, Partial<Observations>, Partial<TargetSample>?]>([
    ['complete', 'nothing is missing', {}],
    ['lost', 'one key is missing and none was deleted', { shortfall: 1 }],
    ['lost', 'new keys hide the loss of a sampled one', { missing: 1 }],
    [
      'lost',
      'more are missing than clients have removed',
      { shortfall: 900, removals: { counted: 30, isBound: true } },
    ],
    ['lost', 'keys can expire, but none of the sample has', { shortfall: 1000, volatile: 20_000 }],
    [
      'complete',
      'the sample shows that keys expire',
      { shortfall: 1000, volatile: 20_000 },
      { expired: 100 },
    ],
    [
      'complete',
      'keys that stay vanish as fast',
      { shortfall: 900, removals: busy, staying: of(80) },
      { later: of(90) },
    ],
    [
      'vanishing',
      'keys that stay do not vanish',
      { shortfall: 900, removals: busy, staying: of(2) },
      { later: of(90) },
    ],
    ['complete', 'as many vanish later', { removals: busy }, { arrivals: of(300), control: of(280) }],
    ['in doubt', 'far fewer vanish later', { removals: busy }, { arrivals: of(300), control: of(160) }],
    [
      'complete',
      'a cache has evicted enough keys to explain those that did not arrive',
      { removals: busy },
      { arrivals: of(5, 86), control: of(0, 250), evicted: 175 },
    ],
    [
      'in doubt',
      'it has evicted too few',
      { removals: busy },
      { arrivals: of(5, 86), control: of(0, 250), evicted: 4 },
    ],
    [
      'unchecked',
      'the user may not take a sample',
      { found: 19_000, removals: busy },
      { isDenied: true, later: noShare },
    ],
    [
      'complete',
      'a field has expired for each absent hash',
      { emptied: 30, removals: { counted: 30, isBound: true } },
    ],
    ['in doubt', 'more hashes are absent', { emptied: 31, removals: { counted: 30, isBound: true } }],
    ['complete', 'the counts are exact without a sample', {}, { isDenied: true, later: noShare }],
    ['in doubt', 'nothing could be counted', { found: null, removals: unknownRemovals }, { later: noShare }],
  ])('is "%s" if %s', (verdict, _, changes, sample) => {
    expect(verdictOn(changes, sample)).toBe(verdict);
  });
});

describe('the spot check', () => {
  /** Of 1,000 runs, those in which it finds a loss. The shares are per mille. */
  function alarms(lost: number, deleted: number): number {
    const random = seededRandom(39);
    const draw = (share: number) =>
      of(Array.from({ length: sampleSize }).filter(() => random.below(1000) < share).length);
    return Array.from({ length: 1000 }).filter(
      () => chanceOf(draw(lost + deleted), draw(deleted)) < lossChance,
    ).length;
  }

  it('finds the losses that docs/contributing/judging-failures.md states', () => {
    expect(alarms(30, 1)).toBeGreaterThanOrEqual(980);
    expect(alarms(50, 5)).toBeGreaterThanOrEqual(980);
  });

  it('takes no rate of deletions for a loss', () => {
    expect([alarms(0, 5), alarms(0, 300)]).toEqual([0, 0]);
  });
});

describe('the keys that clients can have removed', () => {
  const info = (calls: Record<string, number>, fields: Record<string, string> = {}) =>
    new Map([
      ...Object.entries(calls).map(([name, count]) => [`cmdstat_${name}`, `calls=${count},usec=1`] as const),
      ...Object.entries(fields),
    ]);
  const before = info({ info: 5, lpop: 10 }, { expired_keys: '3' });

  it('are one for each expiry and each call that can remove one', () => {
    const after = info({ info: 9, lpop: 14, set: 900, zrange: 50 }, { expired_keys: '10' });
    expect(removalsBetween(before, after, ['zrange'])).toEqual({ counted: 11, isBound: true });
  });

  it.each(['del', 'flushall', 'json.del'])('have no bound after %s', (name) => {
    const after = info({ info: 9, lpop: 10, [name]: 1 }, { expired_keys: '3' });
    expect(removalsBetween(before, after, []).isBound).toBe(false);
  });

  it('include a key for each client that is no longer blocked', () => {
    const waiting = info({ info: 1, blpop: 3 }, { blocked_clients: '3' });
    const served = info({ info: 9, blpop: 3 }, { blocked_clients: '1' });
    expect(removalsBetween(waiting, served, [])).toEqual({ counted: 2, isBound: true });
  });

  it('are unknown after the statistics were reset', () => {
    expect(removalsBetween(before, info({ info: 9, lpop: 2 }), [])).toEqual(unknownRemovals);
  });
});

it('Beside an evicting source, deletions on the target explain missing keys without an expiry', () => {
  const lasting = (observed: Observations) => judgeLastingKeys(observed, false);
  const vanished = { missing: 300, removals: busy };
  const verdicts = [busy, { counted: 0, isBound: true }].map(
    (sinceAcknowledged) => judged({ ...vanished, sinceAcknowledged }, { later: of(300) }, lasting).is,
  );
  expect(verdicts).toEqual(['complete', 'vanishing']);
});
