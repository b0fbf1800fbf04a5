/**
 * Finds masters that were elected with the data of another shard, or of a blank server. A replica copies whichever server has the address of its master,
 * and Valkey elects it all the same. Its shard then loses all its keys. Only reads.
 */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { type Finding, finding } from '../cluster/findings/finding.ts';
import { isAlone } from '../cluster/model/node-state.ts';
import {
  type ClusterNode,
  nameOfNode,
  replicasOf,
  slotHolders,
  type Topology,
} from '../cluster/model/topology.ts';
import { inspect, seedsOf } from '../cluster/remedies/remedy.ts';
import { advice, type Remedy } from '../core/advice.ts';
import { filterAsync } from '../core/collections.ts';
import { say } from '../core/text.ts';
import { formatRanges, listRanges } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoCalls, parseInfo } from '../protocol/text/info.ts';
import { votesIn } from './ask-node.ts';

interface Suspect {
  readonly master: ClusterNode;
  /** The master whose replication history it continues. Without slots, it is a blank server. */
  readonly other: ClusterNode;
}

/** Asks no node unless a master continues the history of another. */
export async function misledMasters(pool: ClientPool, topology: Topology): Promise<Finding[]> {
  const misled = await filterAsync(
    suspectsIn(topology),
    async (one) => (await wasElected(pool, one.master)) && !(await hasLeftShard(pool, one)),
  );
  const isMutual = ({ master, other }: Suspect): boolean =>
    misled.some((one) => one.master === other && one.other === master);
  return [
    ...misled.filter((one) => !isMutual(one)).map((one) => describe(one, topology)),
    ...misled
      .filter((one) => isMutual(one) && one.master.id < one.other.id)
      .map((one) => describePair(one, topology)),
  ];
}

function suspectsIn(topology: Topology): Suspect[] {
  const masters = slotHolders(topology);
  return masters.flatMap((master) => {
    const history = master.view?.replication.former?.id;
    // A shard that has split leaves its former master without replicas.
    const other =
      topology.outsiders?.find((node) => isAlone(node) && node.view?.replication.id === history) ??
      masters.find(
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
  return votesIn(info) > 0 && calls.has('cluster|info') && !calls.has('cluster|reset');
}

/** True if the other master can have that history from its time in this shard, which it has left by CLUSTER RESET. */
async function hasLeftShard(pool: ClientPool, { master, other }: Suspect): Promise<boolean> {
  if (other.view?.replication.id === master.view?.replication.former?.id) return false;
  const info = await pool.at(other).info('commandstats').catch(ifFailed(undefined));
  return info !== undefined && infoCalls(info).has('cluster|reset');
}

function describe({ master, other }: Suspect, topology: Topology): Finding {
  const slots = formatRanges(master.slots, ',');
  const [name, isBlank] = [nameOfNode(master), other.slotCount === 0];
  const copied = say`${isBlank ? 'the blank server' : 'another shard, that of'} ${mention(other)}`;
  const message = say`${mention(name)} was elected with a copy of ${copied}. It lacks the keys that slots ${listRanges(master.slots)} had until then.`;
  const admit: Remedy = {
    action: 'run',
    text: 'Then add that server as its replica, which ends this report',
    command: advice`trib add-node ${nameOfNode(other)} ${name} --replica --master-id ${name}`,
  };
  const restore = advice`trib restore FILE ${seedsOf(topology)} --range ${slots}`;
  return withRemedies(finding('foreign-data', 'error', message, [master], master.slots), [
    inspect(
      'Restore these slots from a backup, or from the files of the former master. Copy those before it starts',
      restore,
    ),
    ...(isBlank ? [admit] : endReport([master], topology)),
  ]);
}

/** The replication IDs do not tell to which of the two shards the copy belongs. */
function describePair({ master, other }: Suspect, topology: Topology): Finding {
  const seeds = seedsOf(topology);
  const message = say`${mention(master)} and ${mention(other)} were elected with copies of the same shard. One of them lacks the keys that its slots had until then.`;
  return withRemedies(finding('foreign-data', 'error', message, [master, other]), [
    inspect('Count the keys in the slots of each', advice`trib keys ${seeds} --count --node NODE`),
    inspect('Restore only those from a backup', advice`trib restore FILE ${seeds} --range SLOTS`),
    ...endReport([master, other], topology),
  ]);
}

/** Advises a failover, since nothing else ends this finding. A shard without a replica has to get one first. */
function endReport(masters: readonly [ClusterNode, ...ClusterNode[]], topology: Topology): Remedy[] {
  const [replica] = masters.flatMap(({ id }) => replicasOf(topology, id));
  const seeds = seedsOf(topology);
  const failover: Remedy = {
    action: 'run',
    text: 'Then fail over, which ends this report',
    command: advice`trib failover ${seeds} ${replica === undefined ? 'NEW_HOST:PORT' : nameOfNode(replica)}`,
  };
  if (replica !== undefined) return [failover];
  const add = advice`trib add-node NEW_HOST:PORT ${seeds} --replica --master-id ${nameOfNode(masters[0])}`;
  return [inspect('Add a replica', add), { ...failover, action: 'inspect' }];
}

function withRemedies(found: Finding, remedies: readonly Remedy[]): Finding {
  return { ...found, remedies, cure: remedies };
}
