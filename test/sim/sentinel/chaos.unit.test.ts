import { describe, expect, it } from 'vitest';
import { runChaos } from './chaos.ts';

/**
 * A few runs of `npm run test:long -- elections`, which does thousands. An error names its seed: repeat it with
 * `npm run test:long -- elections 1 SEED sentinel`.
 */
const given = process.env['TRIB_SEED'];
const seeds = given === undefined ? Array.from({ length: 10 }, (_, index) => index + 1) : [Number(given)];

describe('simulated Sentinels with random failures', () => {
  it('never have two leaders per epoch, and always agree on one master', () => {
    const reports = seeds.map((seed) => runChaos(seed));
    const elections = reports.reduce((sum, report) => sum + report.elections, 0);
    // Without an election the runs would prove nothing.
    expect(elections).toBeGreaterThan(0);
  }, 60_000);

  it('fail the checks if votes are not saved', () => {
    const found = new Set<string>();
    const spoil = (line: string): string =>
      line.replace(/leader-epoch mymaster \d+/, 'leader-epoch mymaster 0');
    for (let seed = 1; seed <= 10 && found.size === 0; seed++) {
      try {
        runChaos(seed, { spoil });
      } catch (error) {
        found.add(String(error));
      }
    }
    expect([...found].join()).toMatch(/votes in \d+, but has saved 0/);
  }, 60_000);
});
