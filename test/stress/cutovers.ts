/**
 * `npm run test:long -- cutovers [RUNS [SEED [SOURCE TARGET [AT_ONCE]]]]`: plays RUNS stories of an operator, from
 * SEED on. SOURCE and TARGET are engines, as in TRIB_ENGINES. A seed that fails is printed with its whole story.
 */
import { searchCutovers } from '../sync/operators/story.ts';
import type { Engines } from '../sync/scene.ts';

const [runs = '300', firstSeed = '1', source = 'bundled', target = source, atOnce = '4'] =
  process.argv.slice(2);
const seeds = Array.from({ length: Number(runs) }, (_, index) => Number(firstSeed) + index).values();
const totals = { seeds: 0, runsOfTrib: 0, refusals: 0, askedAboutUntouched: 0 };
const failedSeeds: number[] = [];
/** A seed for each write that trib overwrote in a race, and named. */
const raceSeeds: number[] = [];
const ends: Record<string, number> = {};
const seedsByCause = new Map<string, number[]>();

async function work(): Promise<void> {
  for (const seed of seeds) {
    const outcome = await searchCutovers(seed, [source, target] as unknown as Engines);
    const { violations, log, needlessQuestions, races } = outcome;
    totals.seeds++;
    totals.runsOfTrib += outcome.ends.length;
    totals.refusals += outcome.ends.filter((end) => end === 'exit 5').length;
    totals.askedAboutUntouched += needlessQuestions.length;
    for (const end of outcome.ends) ends[end] = (ends[end] ?? 0) + 1;
    for (const cause of needlessQuestions)
      seedsByCause.set(cause, [...(seedsByCause.get(cause) ?? []), seed]);
    raceSeeds.push(...Array.from({ length: races }, () => seed));
    if (violations.length > 0) failedSeeds.push(seed);
    if (violations.length > 0 || runs === '1')
      console.info([`seed ${seed}:`, ...log, ...violations.map((line) => `FAILED: ${line}`), ''].join('\n'));
    if (totals.seeds % 10 === 0) console.info(JSON.stringify({ ...totals, failed: failedSeeds.length }));
  }
}

await Promise.all(Array.from({ length: Number(atOnce) }, work));
for (const [cause, all] of [...seedsByCause].sort(([, a], [, b]) => b.length - a.length))
  console.info(
    `asked about an untouched target after ${cause}: ${all.length} (seeds ${[...new Set(all)].join(', ')})`,
  );
console.info(JSON.stringify({ ...totals, ends, raceSeeds, failedSeeds }));
// A run that hangs would keep this process alive.
process.stdout.write('', () => process.exit(failedSeeds.length === 0 ? 0 : 1));
