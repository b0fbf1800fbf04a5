/** Runs tests of vitest in a simulation. */
import { afterAll, aroundEach, beforeAll, inject, type RunnerTestSuite, TestRunner } from 'vitest';
import { isEnginesFile } from '../../tiers/needs.ts';
import { World } from './world.ts';

type Hook = (...args: unknown[]) => unknown;

const simulatedSuites = new WeakSet<RunnerTestSuite>();

/**
 * Call this first in a file or a `describe`. Its tests and hooks then share one world, and run one after the other.
 * In a file named *.engines.test.ts, it applies only to the tests on bundled nodes.
 * TRIB_SEED chooses another seed, and TRIB_TRACE (1, logs or packets) prints the trace.
 */
export function simulated(): void {
  if (isEnginesFile() && inject('tier') === 'servers') return;
  let world: World | undefined;
  // biome-ignore lint/correctness/noEmptyPattern: vitest wants a pattern for the fixtures.
  beforeAll(({}, suite) => {
    if (simulatedSuites.has(suite)) return;
    const { TRIB_SEED = '1', TRIB_TRACE } = process.env;
    const { stderr } = process;
    const trace = TRIB_TRACE === undefined ? undefined : (line: string) => void stderr.write(`${line}\n`);
    world = new World(Number(TRIB_SEED), { trace, detail: TRIB_TRACE });
    moveInto(world, suite, 1);
  });
  aroundEach((test) => world?.run(test) ?? test());
  // Hooks after all tests run in reverse order, so this is the last.
  afterAll(() => world?.end());
}

/** `ownHooks`: how many of the first hooks before and after all tests stay outside. */
function moveInto(world: World, suite: RunnerTestSuite, ownHooks = 0): void {
  simulatedSuites.add(suite);
  const inside = (hook: Hook): Hook => {
    const run: Hook = async (...args) => {
      const result = await world.run(() => hook(...args));
      // A hook may return its cleanup.
      return typeof result === 'function' ? inside(result as Hook) : result;
    };
    return Object.assign(run, hook);
  };
  const hooks = TestRunner.getSuiteHooks(suite);
  for (const list of [hooks.beforeAll, hooks.afterAll] as Hook[][])
    for (let at = ownHooks; at < list.length; at++) list[at] = inside(list[at] as Hook);
  for (const task of suite.tasks) {
    task.concurrent = false;
    if (task.type === 'suite') moveInto(world, task);
  }
}
