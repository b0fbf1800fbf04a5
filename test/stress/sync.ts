/**
 * `npm run test:long -- sync [RUNS [SEED [SOURCE TARGET]]]`: syncs RUNS clusters under faults, from SEED on. SOURCE
 * and TARGET are engines, as in TRIB_ENGINES. A seed that fails is printed with all that happened.
 */
import type { Engines } from '../sync/scene.ts';
import { searchSync } from '../sync/search.ts';

const [runs = '200', seedText = Date.now() % 1_000_000, source = 'bundled', target = source] =
  process.argv.slice(2);
const totals = { firstSeed: Number(seedText), runs: 0, failed: 0, writes: 0, questions: 0 };

while (totals.runs < Number(runs)) {
  const seed = totals.firstSeed + totals.runs++;
  const { violations, log, writes, questions } = await searchSync(seed, [
    source,
    target,
  ] as unknown as Engines);
  totals.writes += writes;
  totals.questions += questions;
  if (violations.length > 0) totals.failed++;
  if (violations.length > 0 || runs === '1')
    console.info([`seed ${seed}:`, ...violations, ...log].join('\n'));
  if (totals.runs % 10 === 0 || totals.runs === Number(runs)) console.info(JSON.stringify(totals));
}
process.exitCode = totals.failed === 0 ? 0 : 1;
