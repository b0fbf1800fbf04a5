/** What the tests of fix.*test.ts share. */
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { type Ran, trib } from '../helpers/programs/run.ts';
import { callOwner, type LiveCluster } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';

export const tags = slotTags();

export async function on(
  cluster: LiveCluster,
  index: number,
  ...commands: (string | number)[][]
): Promise<string[]> {
  using connection = await RawConnection.open(cluster.ports[index] ?? 0);
  const replies = await connection.pipeline(commands);
  return replies.map(String);
}

export async function get(cluster: LiveCluster, key: string): Promise<string> {
  return callOwner(cluster, 'GET', key);
}

/** Waits until the other nodes have lost the connection to a killed node. */
/** Until they flag a dead node, its peers list each attempt to reconnect as a connection, and fix asks to try again. */
export async function fixWithoutMaster(seed: string): Promise<Ran> {
  let ran: Ran | undefined;
  await until(async () => {
    ran = await trib(['fix', seed, '--yes', '--fix-with-unreachable-masters']);
    return !ran.stderr.includes('is connected to it. Reassigning');
  }, 'the other nodes to lose the connection');
  return ran as Ran;
}
