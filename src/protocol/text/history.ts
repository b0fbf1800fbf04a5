/**
 * Reads run IDs and replication history from INFO, and says what has happened to a shard between two readings. No other file
 * reads these fields.
 *
 * A failure loses only the end of a master's writes. A promoted replica, and since Redis 7.0 a master that has loaded a snapshot,
 * report where that end begins: the stream that they continue is master_replid2, and the first byte that they lack is
 * second_repl_offset. The last byte that they have is called the cut.
 */
import { commandStats, hasAppendOnlyFile, type InfoFields, infoNumber } from './info.ts';

/** A point in a replication stream. */
export interface Cut {
  readonly replicationId: string;
  readonly offset: number;
}

/** Where the writes of a master stood at one moment. */
export interface Reading extends Cut {
  readonly runId: string;
}

/** The INFO of a server, or anything that has its run ID. Undefined if it does not answer. */
type HasRunId = InfoFields | { readonly runId?: string | undefined } | undefined;

export function runIdOf(run: HasRunId): string | undefined {
  return run !== undefined && 'get' in run ? run.get('run_id') : run?.runId;
}

export function replicationIdOf(info: InfoFields | undefined): string | undefined {
  return info?.get('master_replid');
}

/** Undefined unless the server continues an earlier stream. */
export function cutOf(info: InfoFields | undefined): Cut | undefined {
  const firstLacking = (info && infoNumber(info, 'second_repl_offset')) ?? -1;
  return firstLacking < 0
    ? undefined
    : { replicationId: info?.get('master_replid2') ?? '', offset: firstLacking - 1 };
}

/** Of its present stream and of the earlier one, as far as it has them. */
export function replicationIdsOf(info: InfoFields | undefined): string[] {
  return [replicationIdOf(info), info?.get('master_replid2')].flatMap((id) =>
    id === undefined || /^0+$/.test(id) ? [] : id,
  );
}

export function readingOf(info: InfoFields, runId = runIdOf(info) ?? ''): Reading {
  const offset = infoNumber(info, 'master_repl_offset') ?? 0;
  return { runId, replicationId: replicationIdOf(info) ?? '', offset };
}

/** False also if one of them is unknown. */
export function isSameRun(one: HasRunId, other: HasRunId): boolean {
  return one !== undefined && other !== undefined && (runIdOf(one) ?? '') === (runIdOf(other) ?? '');
}

/** False also if one of them is unknown. */
export function hasRestarted(before: HasRunId, now: HasRunId): boolean {
  return Boolean(runIdOf(before) && runIdOf(now)) && !isSameRun(before, now);
}

/** True if the server has been a master ever since the reading. */
export function isIntact(before: Reading, info: InfoFields | undefined): boolean {
  if (!isSameRun(before, info) || info?.get('role') === 'slave') return false;
  // A master takes a new ID for its first replica, without a cut.
  return (replicationIdOf(info) ?? '') === before.replicationId || cutOf(info) === undefined;
}

/** Redis 6 does not show it, nor does a server with an append only file. */
export function hasStartedEmpty(info: InfoFields): boolean {
  const loaded = ['rdb_last_load_keys_loaded', 'rdb_last_load_keys_expired'].map((field) =>
    infoNumber(info, field),
  );
  return loaded.every((keys) => keys === 0) && !hasAppendOnlyFile(info) && cutOf(info) === undefined;
}

/** After a planned failover, the former master follows without a new copy, or has written nothing beyond the cut. */
export function hasNothingBeyond({ replicationId, offset }: Cut, former: InfoFields): boolean {
  return (
    cutOf(former)?.replicationId === replicationId ||
    (replicationIdOf(former) === replicationId && readingOf(former).offset <= offset)
  );
}

function isCutOf({ replicationId }: Pick<Cut, 'replicationId'>, cut: Cut): boolean {
  return cut.replicationId === replicationId;
}

/** The cut that one of these masters reports for a stream. If none does, no write of that stream is known to be kept. */
export function cutAmong(masters: readonly InfoFields[], replicationId: string): Cut {
  const cuts = masters.flatMap((info) => cutOf(info) ?? []);
  return cuts.find((cut) => isCutOf({ replicationId }, cut)) ?? { replicationId, offset: -1 };
}

/** True if the successor of a master has its writes up to this place. */
export function isBefore(place: Cut, cut: Cut): boolean {
  return isCutOf(place, cut) && place.offset <= cut.offset;
}

/** What has happened to a shard since a reading of its master. */
export interface ShardChange {
  readonly is:
    | 'unchanged'
    | 'failed over as planned'
    | 'promoted'
    | 'restarted'
    | 'restarted empty'
    | 'restarted without history'
    | 'changed more than once'
    | 'gone';
  /** Up to where the present master has the writes of its predecessor, if it shows that. */
  readonly cut?: Cut | undefined;
}

/**
 * `master`: the INFO of the present master. `replaced` is given if that is another node than that of the reading, and has the INFO
 * of the former master if it answers.
 */
export function changeOf(
  before: Reading,
  master: InfoFields | undefined,
  replaced?: { readonly former: InfoFields | undefined },
): ShardChange {
  if (isIntact(before, master)) return { is: 'unchanged' };
  if (master === undefined || master.get('role') === 'slave' || master.get('loading') === '1')
    return { is: 'gone' };
  if (hasStartedEmpty(master)) return { is: 'restarted empty' };
  const cut = cutOf(master);
  if (replaced === undefined && !isSameRun(before, master))
    return cut === undefined ? { is: 'restarted without history' } : { is: 'restarted', cut };
  if (replaced === undefined || cut === undefined || !isCutOf(before, cut))
    return { is: 'changed more than once', cut };
  const { former } = replaced;
  // A rolling restart fails a master over before it restarts it, which erases the proof of a planned failover.
  if (hasRestarted(before, former) && commandStats(master).has('cluster|failover'))
    return { is: 'changed more than once', cut };
  // One that still takes itself for the master may yet acknowledge a MIGRATE.
  const follows = former !== undefined && isSameRun(before, former) && former.get('role') !== 'master';
  return follows && hasNothingBeyond(cut, former)
    ? { is: 'failed over as planned' }
    : { is: 'promoted', cut };
}

export function keepsAllWrites({ is }: ShardChange): boolean {
  return is === 'unchanged' || is === 'failed over as planned';
}

export type Fate = 'kept' | 'lost' | 'unknown';

/** What has become of the writes between two readings of a master. */
export function fateOfWrites(
  { from, to }: { readonly from?: Reading | undefined; readonly to?: Reading | undefined },
  change: ShardChange,
): Fate {
  const { is, cut } = change;
  if (keepsAllWrites(change)) return 'kept';
  if (is === 'restarted empty') return 'lost';
  if (cut === undefined) return 'unknown';
  // A closing reading from after a restart says nothing about writes that have arrived before it.
  const isOneRun = from === undefined || isSameRun(from, to);
  if (isOneRun && to !== undefined && isBefore(to, cut)) return 'kept';
  return from?.replicationId === cut.replicationId && from.offset >= cut.offset ? 'lost' : 'unknown';
}
