/** What the tests of risks to passwords, data and results share. */
import { onTestFinished } from 'vitest';
import { type ClusterOptions, startCluster, type TestNode } from '../../../src/testing/index.ts';
import { type RunOptions, trib } from '../../helpers/programs/run.ts';
import { type Standalone, startForTest } from '../../helpers/servers/standalone.ts';

/** Starts a cluster for one test. `nodes` has its masters, its replicas, and then its spares. */
export async function clusterOf(options: ClusterOptions = {}) {
  const cluster = await startCluster({ masters: 1, ...options });
  onTestFinished(() => cluster.stop());
  const nodes = [...cluster.masters, ...cluster.replicas, ...cluster.spares] as [
    TestNode,
    TestNode,
    TestNode,
  ];
  return { cluster, nodes, seed: nodes[0].address };
}

export async function serverOf(
  ...args: Parameters<typeof startForTest>
): Promise<Standalone & { address: string }> {
  const server = await startForTest(...args);
  return { ...server, address: `127.0.0.1:${server.port}` };
}

/** Runs a command line whose words have no spaces, and joins its two outputs. */
export async function run(
  line: string,
  options?: RunOptions,
): Promise<{ code: number | null; text: string }> {
  const { code, stdout, stderr } = await trib(line.split(' '), options);
  return { code, text: stdout + stderr };
}
