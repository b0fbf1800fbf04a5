/** What the tests of import-rejected.*test.ts share. */
import { onTestFinished } from 'vitest';
import { type ImportOptions, importKeys } from '../../src/operations/import/run.ts';
import { type ClusterOptions, startCluster, type TestCluster } from '../../src/testing/index.ts';
import type { Standalone } from '../helpers/servers/standalone.ts';

export async function startMaster(options: ClusterOptions = {}): Promise<TestCluster> {
  const cluster = await startCluster({ masters: 1, ...options });
  onTestFinished(() => cluster.stop());
  return cluster;
}

export async function importFrom(
  cluster: TestCluster,
  { port }: Standalone,
  options: Partial<ImportOptions> = {},
): Promise<void> {
  const source = { host: '127.0.0.1', port };
  for await (const _ of importKeys({ seeds: cluster.addresses, source, ...options }));
}
