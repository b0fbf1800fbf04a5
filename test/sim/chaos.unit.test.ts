/**
 * A few runs of `npm run test:long -- elections`, which does thousands. An error names its seed: repeat it with
 * `npm run test:long -- elections 1 SEED bus`, or with `sentinel`.
 */
import { describe, expect, it } from 'vitest';
import { runChaos as runCluster } from './bus/chaos.ts';
import { runChaos as runSentinels } from './sentinel/chaos.ts';

const given = process.env['TRIB_SEED'];
const ten = Array.from({ length: 10 }, (_, index) => index + 1);
const seeds = given === undefined ? ten : [Number(given)];

function itNoticesUnsavedVotes(run: typeof runCluster | typeof runSentinels, savedEpoch: RegExp): void {
  it('fail the checks if votes are not saved', () => {
    expect(() => {
      for (const seed of ten) run(seed, { spoil: (text) => text.replace(savedEpoch, '0') });
    }).toThrow(/votes in \d+, but has saved 0/);
  });
}

describe('simulated clusters with random failures', () => {
  it('never have two masters per epoch or one without a majority, and always converge', () => {
    const reports = seeds.map((seed) => runCluster(seed));
    // Without a promotion the runs would prove nothing.
    expect(reports.some(({ promotions }) => promotions > 0)).toBe(true);
  });

  itNoticesUnsavedVotes(runCluster, /(?<=lastVoteEpoch )\d+/);
});

describe('simulated Sentinels with random failures', () => {
  it('never have two leaders per epoch, and always agree on one master', () => {
    const reports = seeds.map((seed) => runSentinels(seed));
    expect(reports.some(({ elections }) => elections > 0)).toBe(true);
  });

  itNoticesUnsavedVotes(runSentinels, /(?<=leader-epoch mymaster )\d+/);
});
