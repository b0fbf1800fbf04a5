import { onTestFinished } from 'vitest';
import { MixedCluster } from '../../helpers/servers/mixed-cluster.ts';

/** Starts separate nodes, which stop after the test. */
export async function startNodes(...args: Parameters<typeof MixedCluster.start>): Promise<MixedCluster> {
  const cluster = await MixedCluster.start(...args);
  onTestFinished(() => cluster.stop());
  return cluster;
}
