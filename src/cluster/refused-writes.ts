/**
 * Finds masters that refuse writes although their slots are served: after a failed save, without enough replicas, or
 * out of memory. Pure.
 * Source: Redis 7.0 server.c processCommand, writeCommandsDeniedByDiskError.
 */

import { type InfoFields, infoNumber } from '../protocol/text/info.ts';
import type { Finding } from './health.ts';
import type { Remedy } from './remedy.ts';
import { seedsOf } from './remedy.ts';
import { type ClusterNode, mastersOf, nameOfNode, type Topology } from './topology.ts';
import { isLocked } from './write-lock.ts';

/** Settings that decide it, beside those that all nodes should share. */
export const writeSettings = ['save', 'stop-writes-on-bgsave-error', 'min-replicas-to-write'] as const;

interface Refusal {
  /** The error that clients get. */
  readonly code: 'MISCONF' | 'NOREPLICAS' | 'OOM';
  /** Completes "Master X refuses writes". */
  readonly reason: string;
  readonly remedy: Remedy;
}

export function findRefusedWrites(topology: Topology): Finding[] {
  const seed = seedsOf(topology);
  return mastersOf(topology).flatMap((node) =>
    refusalsOf(node, seed).map(({ reason, remedy }) => ({
      kind: 'refuses-writes',
      severity: 'error',
      message: `Master ${nameOfNode(node)} refuses writes: ${reason}.`,
      nodes: [node.id],
      slots: [],
      remedies: [remedy],
    })),
  );
}

function refusalsOf({ view, address }: ClusterNode, seed: string): Refusal[] {
  const { info, settings } = view ?? {};
  return info === undefined || settings === undefined ? [] : writeRefusalsOf(info, settings, address, seed);
}

/** Why a master refuses writes. */
export function writeRefusalsOf(
  info: InfoFields,
  settings: ReadonlyMap<string, string>,
  address: ClusterNode['address'],
  seed: string,
): Refusal[] {
  const saves = settings.get('save') !== '' && settings.get('stop-writes-on-bgsave-error') === 'yes';
  const found: Refusal[] = [];
  if (saves && info.get('rdb_last_bgsave_status') === 'err') {
    found.push({
      code: 'MISCONF',
      reason: 'its last save to disk failed (MISCONF)',
      remedy: {
        action: 'inspect',
        text: 'See its log and the free space of its disk. The next BGSAVE that succeeds ends it',
      },
    });
  }
  if (info.get('aof_enabled') === '1' && info.get('aof_last_write_status') === 'err') {
    found.push({
      code: 'MISCONF',
      reason: 'it cannot write to its append only file (MISCONF)',
      remedy: {
        action: 'inspect',
        text: 'See its log and the free space of its disk. The node tries again every second',
      },
    });
  }
  const { good, wanted } = replicaQuota(info, settings);
  if (isLocked(settings)) {
    found.push({
      code: 'NOREPLICAS',
      reason: 'the cutover of trib sync has locked it (NOREPLICAS)',
      remedy: {
        action: 'inspect',
        text: 'Its data has moved to another cluster. Release it only if no application writes to it by mistake',
        command: `trib sync --from ${seed} --release`,
      },
    });
  } else if (good < wanted) {
    found.push({
      code: 'NOREPLICAS',
      reason: `${good} of the ${wanted} replicas that min-replicas-to-write requires are in sync (NOREPLICAS)`,
      remedy:
        good + syncingReplicas(info) >= wanted
          ? {
              action: 'inspect',
              text: 'Wait until its replicas have their first copy',
              command: `trib wait ${seed} --for replicas`,
            }
          : {
              action: 'inspect',
              text: 'Start its replicas again, or add one',
              command: `trib add-node NEW_HOST:PORT ${seed} --replica --master-id ${nameOfNode({ address })}`,
            },
    });
  }
  if (isFull(info)) {
    found.push({
      code: 'OOM',
      reason: 'it has reached maxmemory, and its maxmemory-policy is noeviction (OOM)',
      remedy: {
        action: 'inspect',
        text: 'Raise maxmemory, or move slots to other masters',
        command: `trib rebalance ${seed} --by memory`,
      },
    });
  }
  return found;
}

export interface ReplicaQuota {
  /** Replicas in sync. */
  readonly good: number;
  /** Replicas that the master requires for a write; a lower bound if CONFIG is denied. */
  readonly wanted: number;
}

export function replicaQuota(
  info: InfoFields,
  settings: ReadonlyMap<string, string> | undefined,
): ReplicaQuota {
  // The field is missing if the limit is not in force.
  const good = infoNumber(info, 'min_slaves_good_slaves');
  if (good === undefined) return { good: 0, wanted: 0 };
  return { good, wanted: Number(settings?.get('min-replicas-to-write') ?? 1) };
}

/** Replicas that are connected to a master, and wait for its snapshot or receive it. */
export function syncingReplicas(info: InfoFields): number {
  return [...info].filter(([name, link]) => /^slave\d+$/.test(name) && !link.includes('state=online')).length;
}

function isFull(info: InfoFields): boolean {
  const limit = infoNumber(info, 'maxmemory') ?? 0;
  const used = (infoNumber(info, 'used_memory') ?? 0) - (infoNumber(info, 'mem_not_counted_for_evict') ?? 0);
  return limit > 0 && used > limit && info.get('maxmemory_policy') === 'noeviction';
}
