/** Decides from the evidence of a move and the present counts whether a failure has cost keys. Pure. */
import { sumOf } from '../../core/collections.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { type InfoFields, infoNumber } from '../../protocol/text/info.ts';
import type { Damage, Holding, Leg, SlotEvidence } from '../journal/records.ts';

/** One call can remove several keys, so a few more missing keys than calls prove nothing. */
export const keysPerRemoval = 4;

/**
 * The offset up to which the present master has the writes of a leg's target: infinite if it has all, and undefined if no
 * server shows it. Takes the INFO of that master, and of the target itself if that answers.
 *
 * A promoted replica, and since Redis 7.0 a master that has loaded a snapshot, report the stream that they continue as
 * master_replid2, and the first byte that they lack as second_repl_offset.
 */
export function keptOffset(
  { target, replicationId }: Leg,
  master: InfoFields,
  former?: InfoFields,
): number | undefined {
  const forkOf = (info: InfoFields): number => infoNumber(info, 'second_repl_offset') ?? -1;
  const continues = (info: InfoFields): boolean => info.get('master_replid2') === replicationId;
  const isSameStream = (info: InfoFields): boolean => (info.get('master_replid') ?? '') === replicationId;
  // A master takes a new ID for its first replica, without a fork.
  if (master.get('run_id') === target.runId && (isSameStream(master) || forkOf(master) < 0))
    return Number.POSITIVE_INFINITY;
  if (!continues(master)) return undefined;
  const kept = forkOf(master) - 1;
  // One that still takes itself for the master may yet acknowledge a MIGRATE.
  if (former?.get('run_id') !== target.runId || former.get('role') === 'master') return kept;
  // After a manual failover, the former master follows without a new copy, or has written nothing beyond the fork.
  const hasNoMore =
    continues(former) || (isSameStream(former) && (infoNumber(former, 'master_repl_offset') ?? 0) <= kept);
  return hasNoMore ? Number.POSITIVE_INFINITY : kept;
}

/** False if the offsets prove that the present master has received every key of the slot that was sent. */
export function isAtRisk({ keys, toOffset }: SlotEvidence, kept: number | undefined): boolean {
  return keys > 0 && (kept === undefined || (toOffset ?? Number.POSITIVE_INFINITY) > kept);
}

export interface Recounted extends SlotEvidence {
  readonly onSource: number;
  readonly onTarget: number;
  readonly isAtRisk: boolean;
}

/** What has happened on both shards since the keys were counted. */
export interface Activity {
  /** Expiries, evictions, and requests that can remove keys. Infinite if that is unknown. */
  readonly removals: number;
  readonly hasWrites: boolean;
}

export interface Verdict extends Pick<Damage, 'is' | 'keys' | 'slots'> {
  readonly isExact: boolean;
}

/**
 * Every copy has been looked for, so missing keys were deleted, unless they are too many for that. `rewritten`: the slots in
 * which clients have written a key before its copy could be put back.
 */
export function judgeAfterPutBack(
  slots: readonly Recounted[],
  rewritten: SlotSet,
  activity: Activity,
): Verdict | undefined {
  const verdict = judgeCounts(slots, undefined, activity);
  if (verdict?.is === 'lost') return verdict;
  return activity.hasWrites && rewritten.size > 0
    ? { is: 'doubt', keys: 0, slots: rewritten.ranges(), isExact: false }
    : undefined;
}

/**
 * For the slots that a source still owned when it restarted. Its statistics are gone, so a few missing keys may have been
 * deleted. Undefined if none is missing.
 */
export function judgeRestartedSource(slots: readonly Recounted[]): Verdict | undefined {
  const short = slots.filter((slot) => lackOf(slot) > 0);
  const keys = sumOf(short, lackOf);
  if (keys === 0) return undefined;
  const isMost = keys * 2 > sumOf(slots, (slot) => slot.keys);
  return {
    is: isMost ? 'lost' : 'doubt',
    keys,
    slots: new SlotSet(short.map(({ slot }) => slot)).ranges(),
    isExact: false,
  };
}

/**
 * For a master that has restarted, and that no replica has replaced. `found`: the keys that its former slots have now.
 * Undefined if `known` explains all that are missing. An append only file keeps the deletions of clients, and loses little.
 */
export function judgeHolding(
  { keys: before, slots }: Holding,
  found: number,
  known: readonly Damage[],
  hasAof: boolean,
): Verdict | undefined {
  const held = SlotSet.fromRanges(slots);
  const told = known.filter((damage) => damage.is !== 'doubt' && held.within(damage.slots).size > 0);
  const keys = before - found - sumOf(told, (damage) => damage.keys);
  if (keys <= 0) return undefined;
  return { is: hasAof && found * 2 >= before ? 'doubt' : 'missing', keys, slots, isExact: false };
}

function lackOf({ keys, onSource, onTarget }: Recounted): number {
  return Math.max(0, keys - onSource - onTarget);
}

/** Undefined if no key is lost. */
export function judgeCounts(
  slots: readonly Recounted[],
  kept: number | undefined,
  { removals, hasWrites }: Activity,
): Verdict | undefined {
  // If nothing else removes keys, the counts also show losses that the offsets do not.
  const short = slots.filter((slot) => lackOf(slot) > 0 && (slot.isAtRisk || removals === 0));
  // New keys can make up for lost ones.
  const named = [...short, ...slots.filter((slot) => slot.isAtRisk && hasWrites)];
  if (named.length === 0) return undefined;
  const keys = sumOf(short, lackOf);
  const isBeyondKept = ({ fromOffset = -1, onSource }: Recounted): boolean =>
    kept !== undefined && fromOffset >= kept && onSource === 0;
  const isProven = keys > removals * keysPerRemoval || short.some(isBeyondKept);
  const unproven = keys > 0 ? 'missing' : 'doubt';
  return {
    is: isProven ? 'lost' : unproven,
    keys,
    slots: new SlotSet(named.map(({ slot }) => slot)).ranges(),
    isExact: removals === 0 && !hasWrites,
  };
}
