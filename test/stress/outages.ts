/**
 * `npm run test:long -- outages [RUNS [SEED [SERVER]]]`: breaks RUNS clusters, from SEED on, and follows the advice of
 * `trib check`. SERVER is the path of a real server. A seed that fails is printed with all that happened.
 */
import { messageOf } from '../../src/core/errors.ts';
import { searchOutage } from '../outages/search.ts';

const runs = Number(process.argv[2] ?? 1000);
const firstSeed = Number(process.argv[3] ?? Date.now() % 1_000_000);
const program = process.argv[4];
const seeds = Array.from({ length: runs }, (_, index) => firstSeed + index).values();
const totals = {
  firstSeed,
  runs: 0,
  failed: 0,
  commands: 0,
  searches: 0,
  keys: 0,
  saved: 0,
  runsByRounds: [0, 0, 0, 0],
};

async function work(): Promise<void> {
  for (const seed of seeds) {
    try {
      const { violations, log, rounds, ...counts } = await searchOutage(seed, program);
      for (const name of ['commands', 'searches', 'keys', 'saved'] as const) totals[name] += counts[name];
      totals.runsByRounds[rounds] = (totals.runsByRounds[rounds] ?? 0) + 1;
      if (violations.length > 0) throw new Error([violations.join('; '), ...log].join('\n'));
      if (runs === 1) console.info(log.join('\n'));
    } catch (error) {
      totals.failed++;
      console.error(`seed ${seed}: ${messageOf(error)}\n`);
    }
    if (++totals.runs % 100 === 0 || totals.runs === runs) console.info(JSON.stringify(totals));
  }
}

// One at a time in this process: a new cluster could take the port of another's killed node.
await Promise.all(Array.from({ length: program === undefined ? 1 : 3 }, work));
process.exitCode = totals.failed === 0 ? 0 : 1;
