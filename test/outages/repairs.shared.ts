/** What the tests of repairs.*test.ts share. */
import { onTestFinished } from 'vitest';
import type { TribEvent } from '../../src/index.ts';
import {
  type ClusterOptions,
  startCluster,
  type TestCluster,
  type TestNode,
} from '../../src/testing/index.ts';
import { until } from '../helpers/servers/servers.ts';

export const keys = Array.from({ length: 30 }, (_, index) => `k${index}`);

export async function filled(
  options: ClusterOptions,
): Promise<{ cluster: TestCluster; master: TestNode; replica: TestNode; other: TestNode }> {
  const cluster = await startCluster({ config: { 'repl-diskless-sync-delay': '0' }, ...options });
  onTestFinished(() => cluster.stop());
  for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  for (const key of keys) await cluster.masterOf(key).call('SET', key, key);
  await cluster.ready();
  const [master, other] = cluster.masters as [TestNode, TestNode];
  return { cluster, master, other, replica: cluster.replicasOf(master)[0] as TestNode };
}

export async function run(operation: AsyncGenerator<TribEvent>): Promise<TribEvent[]> {
  const events: TribEvent[] = [];
  for await (const event of operation) events.push(event);
  return events;
}

/** Without waiting: exit code 0 of a repair means that the keys are served. */
export async function served({ nodes }: TestCluster): Promise<unknown[]> {
  const running = nodes.filter(({ isRunning }) => isRunning);
  return Promise.all(
    keys.map((key) => Promise.any(running.map((node) => node.call('GET', key))).catch(() => null)),
  );
}

export async function killAll({ nodes }: TestCluster, victims: readonly TestNode[]): Promise<void> {
  for (const node of victims) await node.kill();
  for (const node of nodes.filter(({ isRunning }) => isRunning))
    await until(
      async () => String(await node.call('CLUSTER', 'NODES')).match(/,fail/g)?.length === victims.length,
      'the failures to be noticed',
    );
}
