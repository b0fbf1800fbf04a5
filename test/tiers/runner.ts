/**
 * Removes the tests of other tiers from each file. Vitest's own filter for tags would report them as skipped, and hide
 * the few tests that really are among thousands.
 */
import { type RunnerTestFile, type RunnerTestSuite, type SerializedConfig, TestRunner } from 'vitest';
import { hasNeeds } from './files.ts';
import { runsIn, type Tier } from './needs.ts';
import { selectedEngines } from './servers.ts';

export default class TierRunner extends TestRunner {
  #file: RunnerTestFile | undefined;

  constructor(config: SerializedConfig) {
    // All tests of a file may belong to another tier.
    super({ ...config, passWithNoTests: true });
    // `onCollected` would be too late: Vitest sends the tests to its reporters before it calls that.
    const { trace } = this;
    this.trace = <T>(...args: Parameters<typeof trace<T>>): T => {
      const result = trace(...args);
      return args[0] === 'collect_spec'
        ? (Promise.resolve(result).then(() => this.#pruneFile()) as T)
        : result;
    };
  }

  override importFile(...args: Parameters<TestRunner['importFile']>): unknown {
    this.#file = TestRunner.getCurrentSuite().file;
    return super.importFile(...args);
  }

  #pruneFile(): void {
    const file = this.#file;
    if (file === undefined || file.result?.state === 'fail') return;
    if (prune(file, this.config.name as Tier) > 0 && !hasNeeds(file.filepath))
      throw new Error(`${file.name} has tests that no tier runs: add its helper to test/tiers/files.ts.`);
  }
}

/** Returns the number of removed tests. */
function prune(suite: RunnerTestSuite, tier: Tier): number {
  let removed = 0;
  suite.tasks = suite.tasks.filter((task) => {
    if (task.type === 'suite') {
      removed += prune(task, tier);
      return task.tasks.length > 0;
    }
    const stays = runsIn(tier, task.tags ?? [], selectedEngines);
    if (!stays) removed++;
    return stays;
  });
  // Without a test to run, its hooks must not start servers.
  if (suite.tasks.every(({ mode }) => mode === 'skip')) suite.mode = 'skip';
  return removed;
}
