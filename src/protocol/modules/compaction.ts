/** Describes the compaction rules of time series, and tells which of them a copy cannot keep. Pure. */
import { keySlot } from '../slots/key-slot.ts';

export interface CompactionRule {
  readonly db: number;
  /** Keys, in latin1. */
  readonly source: string;
  readonly destination: string;
  /** As TS.INFO names it: "AVG". */
  readonly aggregator: string;
  readonly bucketMs: number;
  readonly alignMs: number;
  /** Of the source; 0 if it keeps all samples. */
  readonly retentionMs: number;
  /** The last timestamp of the source when the rule was read. */
  readonly lastMs: number;
}

/** For maps and sets. A series is the destination of at most one rule. */
export function idOfRule({ db, destination }: CompactionRule): string {
  return `${db} ${destination}`;
}

/** A cluster cannot have such a rule. */
export function crossesSlots({ source, destination }: CompactionRule): boolean {
  return keySlot(source) !== keySlot(destination);
}

/**
 * True if the bucket in progress cannot be computed again: the source has dropped some of its samples, or a script cannot
 * address them, since Lua has only doubles.
 */
export function losesOpenBucket({ retentionMs, bucketMs, lastMs }: CompactionRule): boolean {
  return (retentionMs > 0 && retentionMs < bucketMs) || !Number.isSafeInteger(lastMs);
}

/** The arguments of TS.CREATERULE after its keys. */
export function aggregationOf({ aggregator, bucketMs, alignMs }: CompactionRule): string {
  return `AGGREGATION ${aggregator} ${bucketMs}${alignMs === 0 ? '' : ` ${alignMs}`}`;
}

/** Parses the reply to TS.INFO. `sourceKey` is set if the series is the destination of a rule. */
export function parseSeriesInfo(
  db: number,
  source: string,
  words: readonly unknown[],
): { readonly rules: CompactionRule[]; readonly sourceKey: string | undefined } {
  const field = (name: string): unknown =>
    words.find((_, at) => at % 2 === 1 && String(words[at - 1]) === name);
  const [listed, sourceKey] = [field('rules'), field('sourceKey')];
  const rules = (Array.isArray(listed) ? listed : []).map(([destination, bucket, aggregator, align = 0]) => ({
    db,
    source,
    destination: Buffer.from(destination).latin1Slice(),
    aggregator: String(aggregator).toUpperCase(),
    bucketMs: Number(bucket),
    alignMs: Number(align),
    retentionMs: Number(field('retentionTime') ?? 0),
    lastMs: Number(field('lastTimestamp') ?? 0),
  }));
  return { rules, sourceKey: Buffer.isBuffer(sourceKey) ? sourceKey.latin1Slice() : undefined };
}
