import { type LiveCluster, textAt } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';

/** Keeps masters without slots from becoming replicas. */
export const staysMaster: [string, string][] = [['cluster-allow-replica-migration', 'no']];

export async function meet(live: LiveCluster, indexes: readonly number[]): Promise<void> {
  for (const index of indexes) {
    await textAt(live.ports[index] ?? 0, 'CLUSTER', 'MEET', '127.0.0.1', live.ports[0] ?? 0);
  }
  // MEET is asynchronous. The handshake may go on, and the other masters need not know the new ones yet.
  await until(async () => (await live.linesOf(0)).length >= live.ports.length, 'the first node to be met');
}
