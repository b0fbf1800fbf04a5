/**
 * Finds masters that refuse or hold writes although their slots are served: after a failed save, without enough
 * replicas, out of memory, or paused. Pure.
 * Source: Redis 7.0 server.c processCommand, writeCommandsDeniedByDiskError.
 */

import { advice, type Remedy } from '../../core/advice.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type InfoFields, infoKeyCount, infoNumber, infoVolatileKeys } from '../../protocol/text/info.ts';
import { serverHasBug } from '../../protocol/text/server-bugs.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { type ClusterNode, mastersOf, type NodeView, nameOfNode, type Topology } from '../model/topology.ts';
import { inspect, redisCli, seedsOf } from '../remedies/remedy.ts';
import { memoryOf } from '../settings/memory.ts';
import { isLocked } from '../settings/write-lock.ts';
import { findClientsRemedy, whatClientsFill } from './client-limits.ts';

/** Settings that decide it, beside those that all nodes should share. */
export const writeSettings = ['save', 'stop-writes-on-bgsave-error', 'min-replicas-to-write'] as const;

/** A request counts as used memory until it is refused, so a master that refuses large ones stays below maxmemory. */
const nearlyFullShare = 0.95;

interface Refusal {
  /** The error that clients get. */
  readonly code: 'MISCONF' | 'NOREPLICAS' | 'OOM';
  /** Completes "Master X refuses writes". */
  readonly reason: string;
  readonly remedy: Remedy;
  /** Takes the place of a remedy that needs a cluster. */
  readonly inGroup?: Remedy | undefined;
}

export function findRefusedWrites(topology: Topology): Finding[] {
  const seed = seedsOf(topology);
  return mastersOf(topology).flatMap((node) =>
    writeObstaclesOf(node, seed).map(({ severity, predicate, remedy }) => ({
      ...finding('refuses-writes', severity, say`Master ${mention(node)} ${predicate}.`, [node]),
      remedies: [remedy],
    })),
  );
}

interface Obstacle extends Pick<Refusal, 'remedy' | 'inGroup'> {
  /** "warning": it depends on the size of a write, or on settings that trib may not read. */
  readonly severity: 'error' | 'warning';
  /** Completes "Master X". */
  readonly predicate: string;
  readonly isPause?: true;
}

interface Master {
  readonly address: ClusterNode['address'];
  readonly view: Pick<NodeView, 'info' | 'settings' | 'pause'> | undefined;
}

/** What keeps the writes of clients from succeeding. Empty if INFO was not queried. */
export function writeObstaclesOf({ view, address }: Master, seed: string): Obstacle[] {
  const { info, settings, pause } = view ?? {};
  if (info === undefined) return [];
  const found = writeRefusalsOf(info, settings ?? new Map(), address, seed).map(
    ({ reason, remedy, inGroup }): Obstacle => ({
      severity: 'error',
      predicate: `refuses writes: ${reason}`,
      remedy,
      inGroup,
    }),
  );
  const doubt = saveDoubtOf(info, settings);
  if (doubt)
    found.push({
      severity: 'warning',
      predicate: `may refuse writes: ${doubt.reason}`,
      remedy: doubt.remedy,
    });
  const nearlyFull = whyFull(info, nearlyFullShare);
  if (nearlyFull !== undefined && whyFull(info) === undefined)
    found.push({
      severity: 'warning',
      predicate: `may refuse large writes: it uses over ${100 * nearlyFullShare}% of maxmemory, and its maxmemory-policy ${nearlyFull}`,
      ...memoryRemedies(info, address, seed),
    });
  // The pause is part of the lock.
  if (pause === undefined || isLocked(settings ?? new Map())) return found;
  const left = pause.leftMs === undefined ? '' : ` for another ${Math.ceil(pause.leftMs / 1000)} s`;
  const remedy = inspect(
    'Unless a failover or a cutover is running, end the pause',
    redisCli({ address }, 'client', 'unpause'),
  );
  return [
    ...found,
    {
      severity: 'error',
      predicate: `holds writes: it is paused${left} (CLIENT PAUSE)`,
      remedy,
      isPause: true,
    },
  ];
}

/** For a master that refuses writes: true if it accepts them once its pause has ended. */
export function isOnlyPaused(master: Master): boolean {
  return writeObstaclesOf(master, '').every(({ severity, isPause }) => isPause || severity !== 'error');
}

const saveFailureRemedy = inspect(
  'See its log and the free space of its disk. The next BGSAVE that succeeds ends it',
);

/** A failed save whose effect depends on settings that trib may not read. */
export function saveDoubtOf(
  info: InfoFields,
  settings: NodeView['settings'],
): Pick<Refusal, 'reason' | 'remedy'> | undefined {
  if (settings?.has('stop-writes-on-bgsave-error') || info.get('rdb_last_bgsave_status') !== 'err')
    return undefined;
  return { reason: 'its last save to disk failed, and it refuses CONFIG GET', remedy: saveFailureRemedy };
}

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
      remedy: saveFailureRemedy,
    });
  }
  if (info.get('aof_enabled') === '1' && info.get('aof_last_write_status') === 'err') {
    found.push({
      code: 'MISCONF',
      reason: 'it cannot write to its append only file (MISCONF)',
      remedy: inspect('See its log and the free space of its disk. The node tries again every second'),
    });
  }
  const { good, wanted } = replicaQuota(info, settings);
  if (isLocked(settings)) {
    found.push({
      code: 'NOREPLICAS',
      reason: 'the cutover of trib sync has locked it (NOREPLICAS)',
      remedy: inspect(
        'Its data has moved to another cluster. Release it only if no application writes to it by mistake',
        advice`trib sync --from ${seed} --release`,
      ),
    });
  } else if (good < wanted) {
    found.push({
      code: 'NOREPLICAS',
      reason: `${good} of the ${wanted} replicas that min-replicas-to-write requires are in sync (NOREPLICAS)`,
      remedy:
        good + syncingReplicas(info) >= wanted
          ? inspect('Wait until its replicas have their first copy', advice`trib wait ${seed} --for replicas`)
          : inspect(
              'Start its replicas again, or add one',
              advice`trib add-node NEW_HOST:PORT ${seed} --replica --master-id ${nameOfNode({ address })}`,
            ),
      inGroup: inspect('Start its replicas and let them synchronize, or add one'),
    });
  }
  const full = whyFull(info);
  if (full !== undefined) {
    found.push({
      code: 'OOM',
      reason: `it has reached maxmemory, and its maxmemory-policy ${full} (OOM)`,
      ...memoryRemedies(info, address, seed),
    });
  }
  return found;
}

function memoryRemedies(
  info: InfoFields,
  address: ClusterNode['address'],
  seed: string,
): Pick<Refusal, 'remedy' | 'inGroup'> {
  if (whatClientsFill(info) !== undefined)
    return {
      remedy: findClientsRemedy(seed),
      inGroup: inspect(
        'Buffers of clients fill it. Find them by their omem',
        redisCli({ address }, 'client', 'list'),
      ),
    };
  const raise = serverHasBug(info, 'undercounts-replies')
    ? say`This release counts unread replies as data, so first look for them with ${advice`trib clients ${seed}`}. If there are none, raise`
    : 'Raise';
  return {
    remedy: inspect(
      say`${raise} maxmemory, or move slots to other masters`,
      advice`trib rebalance ${seed} --by memory`,
    ),
    inGroup: inspect('Raise maxmemory, or delete keys'),
  };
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

/** Completes "its maxmemory-policy". Undefined if the server uses at most `share` of maxmemory, or can make room. */
function whyFull(info: InfoFields, share = 1): string | undefined {
  const { usedBytes, limitBytes, policy, evicts } = memoryOf(info);
  if (usedBytes <= share * limitBytes) return undefined;
  if (!evicts) return 'is noeviction';
  if (policy.startsWith('volatile'))
    return infoVolatileKeys(info) === 0 ? `${policy} finds no key with a time to live` : undefined;
  return infoKeyCount(info) === 0 ? `${policy} has no key left to evict` : undefined;
}
