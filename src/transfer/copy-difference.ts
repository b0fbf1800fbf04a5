/**
 * Compares two copies of a key, by value and by absolute expiry. Moves, imports, restores and `trib verify` all decide
 * with it. Pure.
 */
import { BytesError } from '../core/bytes.ts';
import type { DataDifference } from '../plan/reports.ts';
import { differenceOf, isSameHyperLogLog } from '../protocol/rdb/difference.ts';
import { objectFor } from '../protocol/rdb/older-formats.ts';
import { isSameObject, type RawObject } from '../protocol/rdb/raw-object.ts';
import { REDIS_8_VERSION } from '../protocol/rdb/version.ts';

export interface Copy {
  /** Undefined: the key does not exist. */
  readonly object: RawObject | undefined;
  /** Unix ms on the clock of its server; -1 without a time to live. */
  readonly expireAtMs: number;
}

export interface Terms {
  /** Unix ms on a server's clock. What has expired by then is ignored. */
  readonly nowMs: number;
  /** How far the expiries may be apart. */
  readonly toleranceMs: number;
  /**
   * How far the target's clock is ahead of the source's, if MIGRATE may have made the copy. It sends the remaining
   * time, which shifts the expiry by that much.
   */
  readonly aheadMs?: number;
  /** Ignore the parts of a stream that servers do not replicate. Not for a caller that discards one of the copies. */
  readonly ignoresReads?: boolean;
}

/** A key that MIGRATE has carried expires later by the time of the transfer. */
export const transferToleranceMs = 1000;

/** Undefined if the two are equal. */
export function differenceBetween(
  source: Copy,
  target: Copy,
  { nowMs, toleranceMs, aheadMs = 0, ignoresReads = false }: Terms,
): DataDifference['kind'] | undefined {
  // Within the tolerance, one side may have expired already.
  if (source.object === undefined) return isGone(target, nowMs + toleranceMs) ? undefined : 'extra';
  if (target.object === undefined) return isGone(source, nowMs + toleranceMs) ? undefined : 'missing';
  if (
    !isSameObject(source.object, target.object, nowMs) &&
    !isSameHyperLogLog(source.object, target.object)
  ) {
    const difference = differenceOf(source.object, target.object, nowMs);
    if (difference !== undefined || !ignoresReads) return difference ?? 'groups';
  }
  const [from, to] = [source.expireAtMs, target.expireAtMs];
  if (from === -1 || to === -1) return from === to ? undefined : 'ttl';
  const isNear = Math.abs(to - from) <= toleranceMs || Math.abs(to - from - aheadMs) <= toleranceMs;
  return isNear ? undefined : 'ttl';
}

/** Also true if the key or all of its fields have expired. */
function isGone({ object, expireAtMs }: Copy, nowMs: number): boolean {
  if (object === undefined || (expireAtMs !== -1 && expireAtMs <= nowMs)) return true;
  try {
    return objectFor(REDIS_8_VERSION, object, nowMs) === undefined;
  } catch (error) {
    if (error instanceof BytesError) return false;
    throw error;
  }
}
