/**
 * Reads from INFO which work a server does that grows with its data, and how far it is.
 * Source: Redis server.c genRedisInfoString, replication.c readSyncBulkPayload.
 */
import { type InfoFields, infoKeyCount, infoNumber, replicaLinks } from './info.ts';

/**
 * A copy goes through "snapshot" (on the master), "transfer", "flush", "load-copy" and "catch-up". Most releases do not answer
 * during the flush; the caller then reports "blocked".
 */
export type Phase =
  'snapshot' | 'transfer' | 'flush' | 'blocked' | 'load-copy' | 'catch-up' | 'load' | 'save' | 'rewrite';

export interface Work {
  readonly phase: Phase;
  /** Grows while the phase advances. Undefined if the server has no counter for it. */
  readonly position?: number | undefined;
  /** Valkey 9.0 and 9.1.0 cut this position to 32 bits, so that it turns negative at 2 GiB (valkey#3811). */
  readonly mayOverflow?: true;
  /** The part that is done, from 0 to 1, if the total is known. */
  readonly share?: number | undefined;
  /** The time that a phase without a counter may take. */
  readonly allowanceMs?: number | undefined;
  /** For a copy whose master has answered. */
  readonly demand?: Demand | undefined;
}

/** How many full copies a master has been asked for, and how many replicas it has now. */
export interface Demand {
  readonly requests: number;
  readonly replicas: number;
}

/** About ten times what a server needs to free or save a key. The bytes stand for the elements of large keys. */
const msPerKey = 0.01;
const msPerByte = 20_000 / 2 ** 30;

/** A save on a slow disk can show no progress for minutes, however few keys it has. */
const silentSaveMs = 600_000;

/** The time that a flush or a save of this much data may take. */
export function allowanceFor(keys: number, bytes = 0): number {
  return Math.ceil(Math.max(keys * msPerKey, keys > 0 ? bytes * msPerByte : 0));
}

export function allowanceIn(info: InfoFields): number {
  return allowanceFor(infoKeyCount(info), infoNumber(info, 'used_memory'));
}

/** The work of a server that loads its files or copies its master. `master` is empty if it is unknown. */
export function incomingWork(own: InfoFields, master: InfoFields = new Map()): Work | undefined {
  if (own.get('loading') === '1' || own.get('async_loading') === '1') return loadIn(own, master);
  if (!own.has('master_link_status')) return undefined;
  if (own.get('master_link_status') === 'up') return lagIn(own, master);
  const work = transferIn(own, master) ?? snapshotIn(master);
  return work && { ...work, demand: demandIn(master) };
}

/** The work of a server's child process. Redis 6.0 does not count its keys. */
export function savingWork(info: InfoFields): Work | undefined {
  const isSaving = info.get('rdb_bgsave_in_progress') === '1';
  if (!isSaving && info.get('aof_rewrite_in_progress') !== '1') return undefined;
  const phase = isSaving ? 'save' : 'rewrite';
  const position = infoNumber(info, 'current_save_keys_processed');
  // The child reports only every 1,024 keys, however large they are, and not while it syncs its file.
  const allowanceMs = silentSaveMs + allowanceIn(info);
  return {
    phase,
    position,
    share: shareOf(position, infoNumber(info, 'current_save_keys_total')),
    allowanceMs,
  };
}

function loadIn(own: InfoFields, master: InfoFields): Work {
  const isCopy = own.get('master_sync_in_progress') === '1';
  const bytes = infoNumber(own, 'loading_loaded_bytes');
  // Redis 8 reports that it is loading while it still deletes the old keys.
  if (isCopy && !bytes && infoKeyCount(own) > 0) return { phase: 'flush', allowanceMs: allowanceIn(own) };
  const share = shareOf(bytes, infoNumber(own, 'loading_total_bytes'));
  // The share comes first: the bytes of a copy that starts again grow with the data set.
  return {
    phase: isCopy ? 'load-copy' : 'load',
    position: share ?? bytes,
    share: share ?? savingWork(master)?.share,
  };
}

function transferIn(own: InfoFields, master: InfoFields): Work | undefined {
  const read = infoNumber(own, 'master_sync_read_bytes');
  if (read === undefined) {
    // Redis 6.0 shows only the bytes that are left: -1 before the first, and ever less than 0 in a diskless copy.
    const left = infoNumber(own, 'master_sync_left_bytes') ?? -1;
    return left === -1 ? undefined : { phase: 'transfer', position: -left };
  }
  if (read === 0) return undefined;
  // A diskless copy has no total, but its master counts the keys that it has sent.
  const share = shareOf(read, infoNumber(own, 'master_sync_total_bytes')) ?? savingWork(master)?.share;
  return { phase: 'transfer', position: read, share, mayOverflow: true };
}

/** Any child of the master counts, because the snapshot for a waiting replica begins only after it. */
function snapshotIn(master: InfoFields): Work | undefined {
  const isAwaited = replicaLinks(master).some((link) => !link.includes('state=online'));
  const work = isAwaited ? savingWork(master) : undefined;
  if (work === undefined) return undefined;
  // A snapshot gets less time if its master reports progress in keys, because a move may be waiting for it.
  const allowanceMs = work.position === undefined ? work.allowanceMs : allowanceIn(master);
  // The share comes first: the keys of a snapshot that starts again grow with the data set.
  return { ...work, phase: 'snapshot', position: work.share ?? work.position, allowanceMs };
}

function demandIn(master: InfoFields): Demand | undefined {
  const requests = infoNumber(master, 'sync_full');
  return requests === undefined ? undefined : { requests, replicas: replicaLinks(master).length };
}

function lagIn(own: InfoFields, master: InfoFields): Work | undefined {
  const lag = (infoNumber(master, 'master_repl_offset') ?? 0) - (infoNumber(own, 'slave_repl_offset') ?? 0);
  return lag > 0 ? { phase: 'catch-up', position: -lag } : undefined;
}

function shareOf(done: number | undefined, total = 0): number | undefined {
  return done === undefined || done < 0 || total <= 0 ? undefined : Math.min(1, done / total);
}
