/**
 * `npm run test:long -- moves [EVERY [SEED [PATTERN]]]` lets each kind of failure strike at each request of a small move, or at
 * one in EVERY. The seed draws the variants. `npm run test:long -- moves CASE [logs|packets]` replays one case.
 */
import { messageOf } from '../../src/core/errors.ts';
import { seededRandom } from '../../src/core/random.ts';
import { caseNamed, drawVariants, kinds, nameOf } from '../sim/moves/cases.ts';
import { tryCase } from '../sim/moves/small-move.ts';

const { stdout } = process;
const print = (line: string): void => void stdout.write(`${line}\n`);

async function replay(name: string, detail?: string): Promise<boolean> {
  const problems = (await tryCase(caseNamed(name), { trace: print, detail })) ?? [
    'The move ended before that moment.',
  ];
  for (const problem of problems) print(problem);
  return problems.length === 0;
}

async function enumerate(every: number, seed: number, pattern: RegExp): Promise<boolean> {
  const random = seededRandom(seed);
  const totals = { seed, cases: 0, failed: 0 };
  for (const kind of kinds.filter((one) => pattern.test(Object.values(one).join(', ')))) {
    for (let moment = 1 + random.below(every); ; moment += every) {
      const given = { ...kind, moment: String(moment), variants: drawVariants(kind, random) };
      const problems = await tryCase(given).catch((error) => [`error: ${messageOf(error)}`]);
      if (problems === undefined) break;
      totals.cases++;
      if (problems.length === 0) continue;
      totals.failed++;
      print(`${nameOf(given)}: ${problems.join('; ')}`);
    }
  }
  print(JSON.stringify({ ...totals, seconds: Math.round(process.uptime()) }));
  return totals.failed === 0 && totals.cases > 0;
}

const [first = '1', second, pattern = ''] = process.argv.slice(2);
const passed = first.includes(',')
  ? await replay(first, second)
  : await enumerate(Number(first), Number(second ?? Date.now() % 1_000_000), new RegExp(pattern));
process.exitCode = passed ? 0 : 1;
