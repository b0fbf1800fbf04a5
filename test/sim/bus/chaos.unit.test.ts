import { describe, expect, it } from 'vitest';
import { runChaos } from './chaos.ts';

/**
 * A few runs of `npm run test:long -- elections`, which does thousands. An error names its seed: repeat it with
 * `npm run test:long -- elections 1 SEED`.
 */
const given = process.env['TRIB_SEED'];
/** With this seed a delayed packet once undid a promotion, and a minority elected a replica. */
const lateSeed = 777_831;
const some = [...Array.from({ length: 10 }, (_, index) => index + 1), lateSeed];
const seeds = given === undefined ? some : [Number(given)];

describe('simulated clusters with random failures', () => {
  it('never have two masters per epoch or one without a majority, and always converge', () => {
    const reports = seeds.map((seed) => runChaos(seed));
    const promotions = reports.reduce((sum, report) => sum + report.promotions, 0);
    // Without a promotion the runs would prove nothing.
    expect(promotions).toBeGreaterThan(0);
  }, 60_000);

  it('fail the checks if votes are not saved', () => {
    const found = new Set<string>();
    for (let seed = 1; seed <= 10 && found.size === 0; seed++) {
      try {
        runChaos(seed, { spoil: (text) => text.replace(/lastVoteEpoch \d+/, 'lastVoteEpoch 0') });
      } catch (error) {
        found.add(String(error));
      }
    }
    expect([...found].join()).toMatch(/votes in \d+, but has saved 0/);
  }, 60_000);
});
