/**
 * Reads a value of RedisTimeSeries. Equal series can have other bytes: a snapshot has the compaction rules and DUMP does
 * not, and the chunks depend on the order of the writes. Source: RedisTimeSeries rdb.c series_rdb_save.
 */
import { BytesError } from '../../core/bytes.ts';
import { unlessMalformed } from '../rdb/malformed.ts';
import type { RawObject } from '../rdb/raw-object.ts';
import type { CompactionRule } from './compaction.ts';
import { decodeSamples, SAMPLE_BYTES } from './gorilla.ts';
import { SERIES_TYPE } from './known.ts';
import { moduleTypeOf, type Part, Parts } from './parts.ts';

const versions = { first: 6, withIgnore: 8, last: 9 };
const UNCOMPRESSED = 1;
const partsOfChunk = { compressed: 11, plain: 4 };
/** By their numbers, as TS.INFO names them. */
const aggregators =
  'NONE MIN MAX SUM AVG COUNT FIRST LAST RANGE STD.P STD.S VAR.P VAR.S TWA COUNTNAN COUNTALL'.split(' ');

export function isSeries({ object }: { readonly object: RawObject | undefined }): boolean {
  return moduleTypeOf(object) === SERIES_TYPE;
}

/** Its settings, labels and samples, without those that are past their retention. Throws BytesError. */
export function contentOfSeries(parts: Parts): Part[] {
  const { settings, retention, last, isCompressed } = readHead(parts);
  skipToChunks(parts, isCompressed);
  const chunks = Array.from({ length: parts.count() }, () => readChunk(parts, isCompressed));
  const samples = Buffer.concat(chunks);
  let first = 0;
  while (retention > 0n && first < samples.length && samples.readBigUInt64LE(first) < last - retention)
    first += SAMPLE_BYTES;
  return [...settings, samples.subarray(first)];
}

/** The rules of a series in a snapshot; undefined if its encoding is unknown. */
export function rulesInValue(db: number, source: string, object: RawObject): CompactionRule[] | undefined {
  return unlessMalformed(undefined, () => {
    const parts = new Parts(object);
    const { retention, last } = readHead(parts);
    const rules: CompactionRule[] = [];
    for (let left = parts.count(); left > 0; left--) {
      skipToRule(parts);
      const [destination, bucketMs, alignMs] = [parts.bytes().latin1Slice(), parts.count(), parts.count()];
      const aggregator = aggregators[parts.count()];
      if (aggregator === undefined) return undefined;
      const ofSource = { retentionMs: Number(retention), lastMs: Number(last) };
      rules.push({ db, source, destination, aggregator, bucketMs, alignMs, ...ofSource });
    }
    return rules;
  });
}

/** Stops before the number of rules. */
function readHead(parts: Parts) {
  const { version } = parts;
  if (version < versions.first || version > versions.last)
    throw new BytesError(`unknown version ${version} of a time series`);
  const [_name, retention, chunkBytes] = [parts.bytes(), parts.integer(), parts.integer()];
  const isCompressed = (parts.count() & UNCOMPRESSED) === 0;
  const last = parts.integer();
  const [_lastValue, _samples, duplicatePolicy = 0] = parts.take(3);
  const isDestination = parts.count() !== 0;
  if (isDestination) parts.bytes();
  const ignore = version >= versions.withIgnore ? parts.take(2) : [0, 0];
  const labels = parts.take(2 * parts.count());
  const settings = [retention, chunkBytes, duplicatePolicy, ...ignore, ...labels];
  return { settings, retention, last, isCompressed };
}

/** A rule ends with its open bucket, whose parts vary. The next one begins with a string and an integer. */
function skipToRule(parts: Parts): void {
  const { all } = parts;
  while (parts.at < all.length && !(Buffer.isBuffer(all[parts.at]) && typeof all[parts.at + 1] === 'bigint'))
    parts.at++;
}

/** Finds the number of chunks from the end, since each chunk ends with its only string. */
function skipToChunks(parts: Parts, isCompressed: boolean): void {
  const size = isCompressed ? partsOfChunk.compressed : partsOfChunk.plain;
  let [at, chunks] = [parts.all.length - 1, 0n];
  for (; Buffer.isBuffer(parts.all[at]); at -= size) chunks++;
  if (at <= parts.at || parts.all[at] !== chunks) throw new BytesError('a time series has unknown chunks');
  parts.at = at;
}

function readChunk(parts: Parts, isCompressed: boolean): Buffer {
  const [, count] = [parts.integer(), parts.count(), parts.integer()];
  if (isCompressed) {
    const [value, timestamp, _stateOfEncoder] = [parts.integer(), parts.integer(), parts.take(5)];
    return decodeSamples(parts.bytes(), count, timestamp, value);
  }
  const samples = parts.bytes();
  if (samples.length < count * SAMPLE_BYTES) throw new BytesError('a chunk is too short for its samples');
  return samples.subarray(0, count * SAMPLE_BYTES);
}
