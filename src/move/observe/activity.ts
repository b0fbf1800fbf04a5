/** Asks the servers' statistics and offsets what clients can have done since an attempt began. Changes nothing. */

import type { Context } from '../../context/context.ts';
import { within } from '../../core/clock.ts';
import type { MoveAttempt, ServerStats } from '../../losses/evidence/records.ts';
import type { Activity } from '../../losses/judge/batches.ts';
import type { ShardChange } from '../../protocol/text/history.ts';
import { isIntact, isSameRun, replicationIdsOf } from '../../protocol/text/history.ts';
import { type InfoFields, infoNumber } from '../../protocol/text/info.ts';
import { askInfo, askWrites } from '../../survey/removals.ts';
import type { Masters } from '../journal/attempt.ts';

/** Commands that an atomic import itself runs on the target. They are ignored, or they would count as removals. */
const ofAtomicImports = ['pexpireat', 'hpexpireat', 'hsetex', 'xgroup', 'xsetid', 'xclaim'];
/** How far the offset of a new master can grow without a write: up to two PINGs. A write with its SELECT takes more. */
const bytesWithoutWrite = [0, 14, 28];
/** Timeout for a former master, which may hang. After a planned failover, it becomes a replica within this time. */
export const formerWithinMs = 500;

type Asking = Pick<Context, 'pool' | 'clock'>;

interface Failure {
  readonly attempt: MoveAttempt;
  readonly masters: Masters;
  readonly shown: { readonly change: ShardChange; readonly isCopyOfRestarted: boolean };
}

/**
 * Finds out from command statistics whether clients may have written or removed keys since the attempt began. The
 * statistics of a replica include the writes of its master; those of a restarted server begin at 0.
 */
export async function askActivity(failure: Failure, context: Asking): Promise<Activity> {
  const { attempt, masters, shown } = failure;
  const { source, target, isGone } = masters;
  const [sourceInfo, info] = await Promise.all([askInfo(source), isGone ? undefined : askInfo(target)]);
  const before = [attempt.target, ...attempt.targetReplicas].find((node) => isSameRun(node, info));
  const isImporter = attempt.engine === 'atomic' && before !== undefined;
  const [here, there] = await Promise.all([
    sourceInfo &&
      askWrites(source, isSameRun(attempt.source, sourceInfo) ? attempt.source.counters : {}, sourceInfo),
    info && askWrites(target, before?.counters ?? {}, info, isImporter ? ofAtomicImports : []),
  ]);
  const isUnwritten = before !== undefined && endsAtCut(shown.change, attempt, info);
  const { hasWrites, mayHaveCreated, mayHaveRemoved } = anyOf(
    there,
    await askBetweenFailures(failure, before, context),
  );
  const deletions = hasWrites && !isUnwritten ? 'deletions' : 'nothing';
  const isContinuous = before !== undefined && isSameRun(attempt.source, sourceInfo);
  return {
    mayHaveRemoved: !isContinuous || mayHaveRemoved || here?.mayHaveRemoved !== false,
    hasWrites: here?.hasWrites !== false || (hasWrites && !(isImporter && isUnwritten)),
    mayHaveRemovedOnSource: here?.mayHaveRemoved !== false || !isIntact(attempt.source, sourceInfo),
    mayHaveRemovedSince: mayHaveRemoved,
    sinceFailure: mayHaveCreated && !isUnwritten ? 'writes' : deletions,
  };
}

/**
 * Returns what clients may have written between two failures of the target's shard, or undefined if that is unknown.
 * Such writes can reach the present master in a snapshot, which its statistics do not count. `master`: its stats,
 * unless it has restarted.
 */
async function askBetweenFailures(
  { attempt, shown }: Failure,
  master: ServerStats | undefined,
  context: Asking,
): Promise<Writes | undefined> {
  const { change, isCopyOfRestarted } = shown;
  if (!isOfOtherStream(change, attempt)) return noWrites;
  if (!isCopyOfRestarted) return master === undefined ? undefined : noWrites;
  // Use the statistics of the restarted target, if it is still the process that the present master has replicated.
  const info = await askFormer(attempt.target, context);
  const isSame = replicationIdsOf(info).includes(change.cut?.replicationId ?? '');
  return info && isSame ? askWrites(context.pool.at(attempt.target), {}, info) : undefined;
}

/** True if the last failure that the master shows is not that of the attempt's target, so that there may have been two. */
export function isOfOtherStream(change: ShardChange, { target }: MoveAttempt): boolean {
  return change.cut !== undefined && change.cut.replicationId !== target.replicationId;
}

/** True if a promoted replica with this INFO has had no write since the failure of the attempt's target. */
function endsAtCut(change: ShardChange, attempt: MoveAttempt, info: InfoFields | undefined): boolean {
  if (change.cut === undefined || isOfOtherStream(change, attempt) || info === undefined) return false;
  return bytesWithoutWrite.includes((infoNumber(info, 'master_repl_offset') ?? -1) - change.cut.offset);
}

type Writes = Awaited<ReturnType<typeof askWrites>>;

const noWrites: Writes = { hasWrites: false, mayHaveCreated: false, mayHaveRemoved: false };

/** Combines the writes of several periods. An unknown period (undefined) counts as having every kind of write. */
function anyOf(...times: (Writes | undefined)[]): Writes {
  const has = (name: keyof Writes): boolean => times.some((writes) => writes?.[name] ?? true);
  return {
    hasWrites: has('hasWrites'),
    mayHaveCreated: has('mayHaveCreated'),
    mayHaveRemoved: has('mayHaveRemoved'),
  };
}

export function askFormer(stats: ServerStats, { pool, clock }: Asking): Promise<InfoFields | undefined> {
  return within(clock, formerWithinMs, askInfo(pool.at(stats)));
}
