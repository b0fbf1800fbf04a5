/**
 * Parses the lists of atomic slot migrations: CLUSTER GETSLOTMIGRATIONS of Valkey 9.0 and newer, CLUSTER MIGRATION
 * STATUS of Redis 8.4 and newer.
 * Source: valkey cluster_migrateslots.c clusterCommandGetSlotMigrations, https://redis.io/commands/cluster-migration.
 */
import type { SlotRange } from '../slots/slot-set.ts';
import { fieldsOf } from './fields.ts';
import { type InfoFields, infoNumber } from './info.ts';
import { hasTrait } from './releases.ts';
import { migrationLists, type ServerVersion } from './server-replies.ts';

export interface SlotMigration {
  readonly id: string;
  /** The role of the node that reports the migration: the source exports, the target imports. */
  readonly operation: 'export' | 'import';
  readonly slots: readonly SlotRange[];
  readonly sourceId: string;
  readonly targetId: string;
  /**
   * Redis keeps a failed migration until it is cancelled: the target repeats it ("retrying"), and the source waits
   * for that ("abandoned").
   */
  readonly progress: 'running' | 'retrying' | 'abandoned' | 'done' | 'failed' | 'cancelled';
  /** The state as the server names it. */
  readonly state: string;
  readonly message: string;
  /** Bytes of writes that the target has not received yet, if the server reports them. */
  readonly remainingBytes: number | undefined;
}

/** Returns the command that lists migrations, or undefined if the server has none. */
export function migrationList(version: ServerVersion): readonly string[] | undefined {
  return hasTrait(version, 'atomic-migration') ? migrationLists[version.brand].command : undefined;
}

/** States of a Valkey export before and after it sends the snapshot with the keys. */
const beforeSnapshot: ReadonlySet<string> = new Set([
  'connecting',
  'sending-auth-command',
  'reading-auth-response',
  'sending-establish-command',
  'reading-establish-response',
  'waiting-to-snapshot',
]);
const afterSnapshot: ReadonlySet<string> = new Set([
  'replicating',
  'waiting-to-pause',
  'failover-paused',
  'failover-granted',
  'success',
]);

/**
 * Returns how many of the `total` keys in the slots the source has sent, from its INFO persistence, which it updates
 * about once a second. Undefined if the server does not report it.
 */
export function keysSent(
  { state }: SlotMigration,
  persistence: InfoFields,
  total: number,
): number | undefined {
  if (beforeSnapshot.has(state)) return 0;
  if (afterSnapshot.has(state)) return total;
  if (state !== 'snapshotting') return undefined;
  return Math.min(total, infoNumber(persistence, 'current_save_keys_processed') ?? 0);
}

/** True if the node still works on the migration. A failed import continues until its keys are deleted. */
export function isUnderWay({ progress }: SlotMigration): boolean {
  return progress === 'running' || progress === 'retrying';
}

const handingOver: ReadonlySet<string> = new Set([
  'failover-paused',
  'failover-granted',
  'handoff',
  'stream-eof',
]);

/**
 * True while a source pauses writes, because its target may have taken the slots. A cancel there would end the pause, and the
 * writes after it would be lost. The source gives up by itself after 10 s.
 */
export function isHandingOver({ operation, state }: SlotMigration): boolean {
  return operation === 'export' && handingOver.has(state);
}

/** Redis and Valkey have the same name for this state. */
export function isConnecting({ state }: SlotMigration): boolean {
  return state === 'connecting';
}

/** True for a failed migration that the node keeps. It refuses SETSLOT for the slots until that is cancelled. */
export function isStuck({ progress }: SlotMigration): boolean {
  return progress === 'retrying' || progress === 'abandoned';
}

/** Keys that Redis has yet to delete after a migration, from CLUSTER INFO; undefined if it is not trimming. */
export function keysToTrim(clusterInfo: InfoFields): number | undefined {
  const field = (name: string): number =>
    infoNumber(clusterInfo, `cluster_slot_migration_active_trim_${name}`) ?? 0;
  return field('running') === 0 ? undefined : field('current_job_keys') - field('current_job_trimmed');
}

/** Throws a TypeError if the reply has an unknown format. */
export function parseMigrations(brand: ServerVersion['brand'], reply: unknown): SlotMigration[] {
  if (!Array.isArray(reply) || !reply.every(Array.isArray)) throw new TypeError('not a list of migrations');
  const entries = reply.map((words) => fieldsOf(words));
  // Replicas list the imports of their master without source and target.
  return brand === 'valkey'
    ? entries.filter((entry) => entry.has('source_node')).map(fromValkey)
    : entries.map(fromRedis);
}

function fromValkey(entry: Entry): SlotMigration {
  const state = entry.get('state') ?? '';
  const ends = { success: 'done', failed: 'failed', cancelled: 'cancelled' } as const;
  const remaining = entry.get('remaining_repl_size');
  return {
    id: entry.get('name') ?? '',
    operation: entry.get('operation') === 'EXPORT' ? 'export' : 'import',
    slots: rangesIn(entry.get('slot_ranges')),
    sourceId: entry.get('source_node') ?? '',
    targetId: entry.get('target_node') ?? '',
    progress: state in ends ? ends[state as keyof typeof ends] : 'running',
    state,
    message: entry.get('message') ?? '',
    remainingBytes: remaining === undefined ? undefined : Number(remaining),
  };
}

function fromRedis(entry: Entry): SlotMigration {
  const state = entry.get('state') ?? '';
  return {
    id: entry.get('id') ?? '',
    operation: entry.get('operation') === 'import' ? 'import' : 'export',
    slots: rangesIn(entry.get('slots')),
    sourceId: entry.get('source') ?? '',
    targetId: entry.get('dest') ?? '',
    progress: redisProgress(entry),
    state,
    message: entry.get('last_error') ?? '',
    remainingBytes: undefined,
  };
}

function redisProgress(entry: Entry): SlotMigration['progress'] {
  const state = entry.get('state');
  if (state === 'completed') return 'done';
  if (state === 'canceled' || state === 'cancelled') return 'cancelled';
  if (state !== 'failed') return 'running';
  if (Number(entry.get('end_time') ?? 0) > 0) return 'failed';
  return entry.get('operation') === 'import' ? 'retrying' : 'abandoned';
}

type Entry = ReadonlyMap<string, string>;

/** Parses "0-9 20-29". A single slot may lack its end. */
function rangesIn(text = ''): SlotRange[] {
  return text
    .split(/[ ,]+/)
    .filter((word) => word !== '')
    .map((word) => {
      const [first = Number.NaN, last = first] = word.split('-').map(Number);
      return { first, last };
    });
}
