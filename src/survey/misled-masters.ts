/**
 * Finds masters that were elected with the data of another shard. A replica copies whichever server has the address of its master,
 * and Valkey elects it all the same. Its shard then loses all its keys. Only reads.
 */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { type Finding, finding } from '../cluster/finding.ts';
import { describeRemedies, inspect, type Remedy, seedsOf } from '../cluster/remedy.ts';
import { type ClusterNode, nameOfNode, replicasOf, slotHolders, type Topology } from '../cluster/topology.ts';
import { commandLine } from '../core/advice.ts';
import { filterAsync } from '../core/collections.ts';
import { formatRanges } from '../protocol/slots/slot-set.ts';
import { infoCalls, infoNumber, parseInfo } from '../protocol/text/info.ts';

interface Suspect {
  readonly master: ClusterNode;
  /** The master whose replication history it continues. */
  readonly other: ClusterNode;
}

/** Asks no node unless a master continues the history of another. */
export async function misledMasters(pool: ClientPool, topology: Topology): Promise<Finding[]> {
  const misled = await filterAsync(suspectsIn(topology), ({ master }) => wasElected(pool, master));
  return misled.map((suspect) => describe(suspect, topology));
}

function suspectsIn(topology: Topology): Suspect[] {
  const masters = slotHolders(topology);
  return masters.flatMap((master) => {
    const history = master.view?.replication.former?.id;
    // A shard that has split leaves its former master without replicas.
    const other = masters.find(
      ({ id, view }) =>
        id !== master.id &&
        [view?.replication.id, view?.replication.former?.id].includes(history) &&
        replicasOf(topology, id).length > 0,
    );
    return history === undefined || other === undefined ? [] : { master, other };
  });
}

/** A replica that has left its shard by CLUSTER RESET continues that history too. False if the node does not tell. */
async function wasElected(pool: ClientPool, node: ClusterNode): Promise<boolean> {
  const questions = [
    ['CLUSTER', 'INFO'],
    ['INFO', 'commandstats'],
  ];
  const replies = await pool.at(node).callAllOrFail(questions, { repeatable: true }).catch(ifFailed([]));
  const info = parseInfo(replies.join('\n'));
  const calls = infoCalls(info);
  // Before Redis 7.0, the statistics do not tell subcommands apart.
  return (
    (infoNumber(info, 'cluster_stats_messages_auth-ack_received') ?? 0) > 0 &&
    calls.has('cluster|info') &&
    !calls.has('cluster|reset')
  );
}

function describe({ master, other }: Suspect, topology: Topology): Finding {
  const [seeds, slots] = [seedsOf(topology), formatRanges(master.slots, ',')];
  const [replica] = replicasOf(topology, master.id);
  const remedies: Remedy[] = [
    inspect('Restore these slots from a backup', commandLine`trib restore FILE ${seeds} --range ${slots}`),
    {
      action: 'run',
      text: 'Then fail over, which ends this report',
      command: commandLine`trib failover ${seeds} ${replica === undefined ? 'REPLICA' : nameOfNode(replica)}`,
    },
  ];
  const message = `${nameOfNode(master)} was elected with a copy of another shard, that of ${nameOfNode(other)}. It lacks the keys that slots ${slots} had until then.`;
  return {
    ...finding('foreign-data', 'error', message, [master], master.slots),
    remedies,
    cure: describeRemedies(remedies),
  };
}
