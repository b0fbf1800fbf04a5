/** Decides from the ledger whether a key on the target is as the sync has left it. Pure. */

import type { Evictions } from '../../cluster/settings/eviction.ts';
import { explains } from '../../cluster/settings/eviction.ts';
import { mayBeRewritten } from '../../protocol/modules/values.ts';
import { type Fingerprint, fingerprintOf, isStream } from '../../protocol/rdb/fingerprint.ts';
import { clockToleranceMs } from '../../transfer/clock-warnings.ts';
import type { Copy } from '../../transfer/copy-difference.ts';

/** "edited": the sync has sent commands for the key instead of a value, so it has no fingerprint. */
export const kinds = ['absent', 'value', 'edited'] as const;

export interface KeyState extends Fingerprint {
  readonly kind: (typeof kinds)[number];
  /** -1 without a time to live. */
  readonly expireAtMs: number;
}

export interface Written extends KeyState {
  readonly round: number;
  readonly isConfirmed: boolean;
}

export interface Circumstances {
  /** Unix ms on the target. */
  readonly nowMs: number;
  /** Its master has reported a change, which neither the sync nor a migration has made. */
  readonly isReported: boolean;
  /** Its master may have lost writes. */
  readonly mayBeOlder: boolean;
  /** Its master has lost writes. */
  readonly mayBeGone: boolean;
  /** MIGRATE may have moved it. */
  readonly mayBeShifted: boolean;
  /** It is known that nobody else has edited keys. */
  readonly areEditsOwn: boolean;
}

/** "unknown": there is no fingerprint and no other evidence, or a restart may have lost the key. */
export type KeyOrigin = 'own' | 'foreign' | 'unknown';

/** MIGRATE adds its own delay to an expiry. */
const maxShiftMs = 5000;
const noFingerprint: Fingerprint = { whole: 0, part: 0, changesAtMs: Number.POSITIVE_INFINITY };

export function stateOf({ object, expireAtMs }: Copy): KeyState {
  const { whole, part, changesAtMs, queue } = object === undefined ? noFingerprint : fingerprintOf(object);
  return { kind: object === undefined ? 'absent' : 'value', whole, part, changesAtMs, queue, expireAtMs };
}

/** `mayExpire`: it has a time to live, or that is unknown. */
export function editedState(mayExpire: boolean): KeyState {
  return { ...noFingerprint, kind: 'edited', expireAtMs: mayExpire ? 0 : -1 };
}

/** `copy`: undefined if it is too large to be read. `history`: the newest entry first. */
export function verdictOn(
  copy: Copy | undefined,
  history: readonly Written[],
  circumstances: Circumstances,
): KeyOrigin {
  const { isReported, mayBeOlder, areEditsOwn } = circumstances;
  if (copy !== undefined && copy.object === undefined)
    return isAbsenceOwn(history, circumstances) ? 'own' : mayBeOlder ? 'unknown' : 'foreign';
  const candidates = mayBeOlder ? history : latestOf(history);
  const found = copy && stateOf(copy);
  if (found !== undefined && candidates.some((written) => matches(found, written, circumstances)))
    return 'own';
  const hasValue = candidates.some(({ kind }) => kind === 'value');
  if (hasValue && !isReported && mayBeRewritten(copy?.object)) return 'unknown';
  const lacksFingerprint = candidates.some(({ kind }) => kind === 'edited') || (!found && hasValue);
  if (!lacksFingerprint || isReported) return 'foreign';
  // A sync never edits the groups of a stream.
  const hasOtherGroups =
    copy?.object !== undefined &&
    isStream(copy.object) &&
    !history.some(({ kind, part }) => kind === 'value' && part === found?.part);
  if (hasOtherGroups) return 'foreign';
  return areEditsOwn ? 'own' : 'unknown';
}

/** True if a server would report the key without any write. */
export function changesByItself(history: readonly Written[], nowMs: number): boolean {
  return history.some((written) => hasExpired(written, nowMs) || hasChanged(written, nowMs));
}

/** True if one of the evictions can have removed the key, as the sync has left it. */
export function mayBeEvicted(history: readonly Written[], evictions: Evictions): boolean {
  return mayHaveBeenEvicted(latestOf(history), evictions);
}

/** True if one of the evictions can have removed the key in any of these states. */
export function mayHaveBeenEvicted(states: readonly Written[], evictions: Evictions): boolean {
  const hadExpiry = states.some(({ expireAtMs }) => expireAtMs !== -1);
  return explains(evictions, states.length === 0 ? undefined : hadExpiry);
}

/** The last confirmed round, and the writes after it, which may or may not have arrived. */
function latestOf(history: readonly Written[]): readonly Written[] {
  const confirmed = history.find(({ isConfirmed }) => isConfirmed);
  return history.filter(({ round }) => round >= (confirmed?.round ?? 0));
}

function isAbsenceOwn(history: readonly Written[], { nowMs, isReported, mayBeGone }: Circumstances): boolean {
  if (mayBeGone || !history.some(({ isConfirmed }) => isConfirmed)) return true;
  return latestOf(history).some(
    (written) =>
      written.kind === 'absent' ||
      hasExpired(written, nowMs) ||
      (written.part === 0 && hasChanged(written, nowMs)) ||
      // An edit can remove the last element.
      (written.kind === 'edited' && !isReported),
  );
}

function matches(
  found: KeyState,
  written: Written,
  { nowMs, isReported, mayBeShifted }: Circumstances,
): boolean {
  if (written.kind !== 'value') return false;
  const isRestless = hasChanged(written, nowMs);
  if (isRestless ? found.part !== written.part : found.whole !== written.whole) return false;
  if (found.expireAtMs === -1 || written.expireAtMs === -1) return found.expireAtMs === written.expireAtMs;
  const toleranceMs = mayBeShifted && (!isReported || isRestless) ? maxShiftMs : 0;
  return Math.abs(found.expireAtMs - written.expireAtMs) <= toleranceMs;
}

export function hasExpired({ expireAtMs }: Pick<Written, 'expireAtMs'>, nowMs: number): boolean {
  return expireAtMs !== -1 && expireAtMs <= nowMs + clockToleranceMs;
}

function hasChanged({ changesAtMs }: Written, nowMs: number): boolean {
  return changesAtMs <= nowMs + clockToleranceMs;
}
