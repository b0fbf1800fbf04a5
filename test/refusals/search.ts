/**
 * Makes each command of each operation that changes servers fail in turn. No run may succeed unless its result is right,
 * none may lose a key without saying so, and all must outlast LOADING and BUSY. The server tier runs a sample, `npm run test:long -- refusals` all.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { seededRandom } from '../../src/core/random.ts';
import { runToEnd } from '../engine/scene.ts';
import { canStrike, enableFaults, type Fault, faults, isPassing, type Point, Watch } from './faults.ts';
import { type Scene, scenes } from './scenes.ts';

const isAll = process.env['TRIB_REFUSALS'] === 'all';
/** Commands that are sent again and again fail at this many of their first turns, and at their last. */
const turns = Number(process.env['TRIB_TURNS'] ?? 1);
const only = new RegExp(process.env['TRIB_POINTS'] ?? '');
/** Most of a run is waiting. */
const runsAtOnce = Number(process.env['TRIB_AT_ONCE'] ?? 6);
const [sampleSeed, sampleSize] = [39, 2];

type Failure = Point & { readonly fault: Fault };
type Start = (onEnd: (stop: () => unknown) => void) => Promise<Scene>;

/** `wrong`: what the run has done wrong, if anything. */
async function run(start: Start, failure?: Failure): Promise<{ watch: Watch; code: number; wrong?: string }> {
  const stops: (() => unknown)[] = [];
  try {
    const scene = await start((stop) => stops.push(stop));
    const watch = new Watch(scene.nodes, failure);
    let [code, text] = [-1, ''];
    try {
      const options = { joinTimeoutMs: 4000, replicaTimeoutMs: 4000, client: { patienceMs: 2000 } };
      ({ code, text } = await runToEnd(scene.begin(options)).finally(() => watch.end()));
      // A lost reply also closes the connection of the test.
      for (const node of scene.nodes) await node.call('PING').catch(() => {});
      if (isPassing(failure?.fault)) expect(code).toBe(0);
      if (code === 0) await scene.expectDone();
      const lost = await scene.lostKeys(code !== 0);
      if (code === 0 || !/\b(?:are|is|may be) (?:lost|missing)\b/.test(text)) expect(lost).toEqual([]);
      return { watch, code };
    } catch (error) {
      const { message, stack = '' } = error as Error;
      return { watch, code, wrong: `exit code ${code}: ${code < 0 ? stack : message}\n${text}` };
    }
  } finally {
    for (const stop of stops) await stop();
  }
}

async function search(name: string, start: Start): Promise<void> {
  const healthy = await run(start);
  expect([healthy.code, healthy.wrong]).toEqual([0, undefined]);
  const all = healthy.watch
    .points(turns)
    .flatMap((point) => faults.map((fault) => ({ ...point, fault })))
    // At its last turn, a command that is denied once is denied for good.
    .filter(({ fault, isLast }) => fault !== 'revoked' || !isLast)
    .filter((failure) => canStrike(failure) && only.test(describe(failure)));
  const random = seededRandom(sampleSeed);
  // The number of a last turn depends on timing.
  const first = all.filter(({ turn }) => turn === 1);
  const left = isAll
    ? all
    : Array.from({ length: sampleSize }, () => first[random.below(first.length)] as Failure);
  const [wrongs, totals] = [[] as string[], { runs: 0, struck: 0, succeeded: 0 }];
  const work = async (): Promise<void> => {
    for (let failure = left.pop(); failure !== undefined; failure = left.pop()) {
      const { watch, code, wrong } = await run(start, failure);
      if (wrong !== undefined) wrongs.push(`${describe(failure)}: ${wrong}`);
      totals.runs++;
      totals.struck += Number(watch.hasStruck);
      totals.succeeded += Number(code === 0);
    }
  };
  await Promise.all(Array.from({ length: runsAtOnce }, work));
  if (isAll)
    console.log(`${name}: ${JSON.stringify({ ...totals, wrong: wrongs.length })}\n${wrongs.join('\n')}`);
  expect(wrongs).toEqual([]);
  expect(totals.struck).toBeGreaterThanOrEqual(totals.runs / 2);
}

function describe({ node, command, turn, fault }: Failure): string {
  return `${command} #${turn} on node ${node} ${fault}`;
}

let disableFaults: () => void;
beforeAll(() => {
  disableFaults = enableFaults();
});
afterAll(() => disableFaults());

const options = { timeout: isAll ? 3_600_000 : 120_000, concurrent: !isAll };
for (const [name, start] of Object.entries(scenes))
  it(`${name} is right or says so, whichever command fails`, options, () => search(name, start));
