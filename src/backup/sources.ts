/**
 * Picks the node that sends the data of each shard: a synchronized replica, so that the backup puts no load on the
 * master; otherwise the master. A replica is synchronized if it has reached the offset that its master had at the
 * start, so that it has all earlier writes.
 */

import { ifSilent, ReplyError } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { type ClusterNode, replicasOf, slotHolders, type Topology } from '../cluster/model/topology.ts';
import type { Clock } from '../core/clock.ts';
import { poll } from '../core/poll.ts';
import { say, type Text } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoNumber, parseInfo } from '../protocol/text/info.ts';

export interface ShardSource {
  readonly master: ClusterNode;
  /** The master or one of its replicas. */
  readonly from: ClusterNode;
}

export interface Sources {
  readonly shards: readonly ShardSource[];
  /** Masters with slots whose data is unavailable, with the reason. */
  readonly missing: readonly { readonly master: ClusterNode; readonly reason: Text }[];
}

/** How long replicas may take to reach the offset of their master. */
const catchUpMs = 2000;
const pauseMs = 20;

/** Throws a TribError. */
export async function chooseSources(topology: Topology, pool: ClientPool, clock: Clock): Promise<Sources> {
  const masters = slotHolders(topology);
  const found = await Promise.all(
    masters.map(async (master) => ({ master, from: await sourceOf(master, topology, pool, clock) })),
  );
  return {
    shards: found.flatMap(({ master, from }) => (from === undefined ? [] : [{ master, from }])),
    missing: found
      .filter(({ from }) => from === undefined)
      .map(({ master }) => ({
        master,
        reason: say`${mention(master)} is unreachable, and none of its replicas is synchronized`,
      })),
  };
}

async function sourceOf(
  master: ClusterNode,
  topology: Topology,
  pool: ClientPool,
  clock: Clock,
): Promise<ClusterNode | undefined> {
  const linked = replicasOf(topology, master.id).filter(
    ({ view, suspectedBy }) => view?.masterLinkUp === true && suspectedBy.length === 0,
  );
  // trib cannot reach the master, but its connected replicas have its data.
  if (master.view === undefined) return linked[0];
  if (linked.length === 0) return master;
  const wanted = await offsetOf(master, pool, 'master_repl_offset');
  if (wanted === undefined) return master;
  const findSynced = async (): Promise<ClusterNode | undefined> => {
    const offsets = await Promise.all(linked.map((node) => offsetOf(node, pool, 'slave_repl_offset')));
    return linked.find((_, index) => (offsets[index] ?? -1) >= wanted);
  };
  return (await poll(findSynced, { clock, timeoutMs: catchUpMs, pauseMs })) ?? master;
}

/** Replication offset; undefined if the node does not report it or a replica has lost its master. */
async function offsetOf(node: ClusterNode, pool: ClientPool, field: string): Promise<number | undefined> {
  const [reply] = await pool
    .at(node)
    .pipeline([['INFO', 'replication']], { repeatable: true })
    .catch(ifSilent([]));
  if (reply === undefined || reply instanceof ReplyError) return undefined;
  const info = parseInfo(String(reply));
  const isLinked = (info.get('master_link_status') ?? 'up') === 'up';
  return isLinked && info.get('master_sync_in_progress') !== '1' ? infoNumber(info, field) : undefined;
}
