/** A cluster as a fixture of vitest: `import { clusterTest } from 'trib/vitest'`. */
import { type TestAPI, test } from 'vitest';
import type { TestCluster } from './cluster.ts';
import { type ClusterOptions, checkClusterOptions, startCluster } from './start-cluster.ts';

/**
 * Returns a `test` with a cluster, which the tests of a file share. After each test its faults end and its keys are
 * deleted.
 *
 * @example
 * const test = clusterTest({ replicas: 1 });
 * test('survives a failover', { timeout: 30_000 }, async ({ cluster }) => {
 *   await cluster.masterOf('user:42').kill();
 * });
 */
export function clusterTest(options: ClusterOptions = {}): TestAPI<{ cluster: TestCluster }> {
  checkClusterOptions(options);
  return test.extend<{ started: TestCluster; cluster: TestCluster }>({
    started: [
      // biome-ignore lint/correctness/noEmptyPattern: vitest reads the names of the fixtures that this one needs
      async ({}, use) => {
        const started = await startCluster(options);
        await use(started);
        await started.stop();
      },
      { scope: 'file' },
    ],
    cluster: async ({ started }, use) => {
      await use(started);
      await started.heal();
      await started.flush();
      started.clearEvents();
    },
  });
}
