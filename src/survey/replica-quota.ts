/** Queries how many replicas a master requires for a write (min-replicas-to-write), and how many it has. */
import type { NodeClient } from '../client/node-client.ts';
import { type ReplicaQuota, replicaQuota } from '../cluster/refused-writes.ts';
import { parseInfo } from '../protocol/text/info.ts';
import { askSettings } from './ask-settings.ts';

/** Throws a TribError. */
export async function askReplicaQuota(client: NodeClient): Promise<ReplicaQuota> {
  const [info, settings] = await Promise.all([
    client.demand(['INFO', 'replication'], { repeatable: true }),
    askSettings(client, ['min-replicas-to-write']),
  ]);
  return replicaQuota(parseInfo(String(info)), settings);
}
