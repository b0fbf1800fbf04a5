/** Runs a scenario with many seeds: a few in a test, thousands in `npm run test:long`. */
import { messageOf } from '../../../src/core/errors.ts';
import { simulate, type World } from './world.ts';

/** What a run has done, by name. A search adds these up. */
export type Counts = Readonly<Record<string, number>>;

export interface Scenario {
  /** Its name in scripts/long-tests.mjs. */
  readonly name: string;
  /** Throws if trib has done something wrong. */
  run(world: World, seed: number): Promise<Counts>;
}

const shownLines = 25;

/** Throws an error with the seed, the end of the trace and the command that replays it. */
export async function trySeed({ name, run }: Scenario, seed: number): Promise<Counts> {
  const lines: string[] = [];
  try {
    return await simulate(seed, (world) => run(world, seed), { trace: (line) => lines.push(line) });
  } catch (error) {
    const replay = `To replay it: npm run test:long -- ${name} 1 ${seed}`;
    const text = [`Seed ${seed} of ${name}: ${messageOf(error)}`, ...lines.slice(-shownLines), replay];
    throw new Error(text.join('\n'), { cause: error });
  }
}

/** Throws unless two runs pass and have the same trace, with every packet. */
export async function trySeedTwice(scenario: Scenario, seed: number): Promise<Counts> {
  // Both use the same folder: the trace hides its name, but not the parts of it in a split packet.
  let dir: string | undefined;
  const run = (world: World): Promise<Counts> => {
    dir = world.dir;
    return scenario.run(world, seed);
  };
  const traceOfRun = async (): Promise<string[]> => {
    const lines: string[] = [];
    const trace = (line: string): void => void lines.push(line);
    await simulate(seed, run, { trace, detail: 'packets', dir });
    return lines;
  };
  const [first, second] = [await traceOfRun(), await traceOfRun()];
  const at = [...first, undefined].findIndex((line, index) => line !== second[index]);
  if (at < 0) return { lines: first.length };
  const shown = [first[at - 1], first[at], second[at]].join('\n');
  throw new Error(
    `Seed ${seed} of ${scenario.name}: two runs differ after the first of these lines:\n${shown}`,
  );
}

/**
 * The program of a search, whose arguments are `[RUNS [SEED [logs|packets|twice]]]`. One run prints its trace, on request
 * with the logs of the nodes or every packet. "twice" also compares two runs of each seed.
 */
export async function searchSeeds(
  scenario: Scenario,
  defaultRuns: number,
  defaultSeed = Date.now() % 1_000_000,
): Promise<void> {
  const [runs = defaultRuns, firstSeed = defaultSeed] = process.argv.slice(2, 4).map(Number);
  const mode = process.argv[4];
  const { stdout } = process;
  const print = (line: string): void => void stdout.write(`${line}\n`);
  const runSeed = async (seed: number): Promise<Counts> => {
    if (mode === 'twice') return trySeedTwice(scenario, seed);
    if (runs > 1) return trySeed(scenario, seed);
    return simulate(seed, (world) => scenario.run(world, seed), {
      trace: print,
      detail: mode,
    });
  };
  const totals: Record<string, number> = { firstSeed, runs: 0, failed: 0 };
  const add = (counts: Counts): void => {
    for (const [name, count] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + count;
  };
  for (let done = 1; done <= runs; done++) {
    await runSeed(firstSeed + done - 1).then(add, (error) => {
      add({ failed: 1 });
      print(`${messageOf(error)}\n`);
    });
    add({ runs: 1 });
    if (done % 100 === 0 || done === runs)
      print(JSON.stringify({ ...totals, seconds: Math.round(process.uptime()) }));
  }
  process.exitCode = totals['failed'] === 0 ? 0 : 1;
}
