/** Queries how many replicas a master requires for a write (min-replicas-to-write), and how many it has. */
import type { NodeClient } from '../client/node-client.ts';
import { type ReplicaQuota, replicaQuota } from '../cluster/refused-writes.ts';
import { askSettings } from './ask-settings.ts';

/** Throws a TribError. */
export async function askReplicaQuota(client: NodeClient): Promise<ReplicaQuota> {
  const [info, settings] = await Promise.all([
    client.info('replication'),
    askSettings(client, ['min-replicas-to-write']),
  ]);
  return replicaQuota(info, settings);
}
