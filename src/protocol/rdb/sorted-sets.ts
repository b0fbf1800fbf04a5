/**
 * Reads sorted sets of the RDB types 3 (decimal scores), 5 (binary scores), 12 (ziplist) and 17 (listpack), and writes
 * types 3, 5 and 17.
 * Source: Redis rdb.c rdbLoadObject, rdbSaveObject, rdbLoadDoubleValue; t_zset.c zzlInsertAt, zzlGetScore.
 */
import { type ByteReader, BytesError, type ByteWriter } from '../../core/bytes.ts';
import { formatScore, parseDouble } from '../text/double.ts';
import { MAX_MAP_SIZE, readDistinct } from './distinct.ts';
import { readLength, writeLength } from './lengths.ts';
import { ListpackReader, ListpackWriter } from './listpack.ts';
import { readBytes, readString, writeString } from './strings.ts';
import type { RdbSortedSet } from './values.ts';
import { readZiplist } from './ziplist.ts';

/** Lengths of a decimal score with a special meaning. */
const NOT_A_NUMBER = 253;
const PLUS_INFINITY = 254;
const MINUS_INFINITY = 255;

/** Keeps `entries`. `count` is the number of members read, which is larger if there are duplicates. */
function sortedSetOf(entries: ReadonlyMap<string, number>, count: number, packed: boolean): RdbSortedSet {
  if (entries.size !== count) throw new BytesError('a sorted set with a duplicate member');
  if (count === 0) throw new BytesError('an empty sorted set');
  return { type: 'zset', size: count, entries, packed };
}

function scoreOf(text: string): number {
  const score = parseDouble(text);
  if (score === undefined) throw new BytesError('a score that is not a number');
  return score;
}

function readPlain(
  reader: ByteReader,
  readScore: (reader: ByteReader) => number,
  mapSize: number,
): RdbSortedSet {
  const count = readLength(reader);
  if (count > mapSize) {
    const entries = readDistinct(reader, count, mapSize, (member) => [member, readScore(reader)] as const);
    return { type: 'zset', size: count, entries, packed: false };
  }
  const entries = new Map<string, number>();
  for (let left = count; left > 0; left--) entries.set(readString(reader), readScore(reader));
  return sortedSetOf(entries, count, false);
}

/** The entries are an array if there are more than `mapSize`, otherwise a Map. */
export function readBinarySortedSet(reader: ByteReader, mapSize = MAX_MAP_SIZE): RdbSortedSet {
  return readPlain(reader, readBinaryScore, mapSize);
}

export function readDecimalSortedSet(reader: ByteReader, mapSize = MAX_MAP_SIZE): RdbSortedSet {
  return readPlain(reader, readDecimalScore, mapSize);
}

function readBinaryScore(reader: ByteReader): number {
  const score = reader.f64le();
  if (Number.isNaN(score)) throw new BytesError('a score that is not a number');
  return score;
}

function readDecimalScore(reader: ByteReader): number {
  const length = reader.u8();
  if (length === PLUS_INFINITY) return Infinity;
  if (length === MINUS_INFINITY) return -Infinity;
  if (length === NOT_A_NUMBER) throw new BytesError('a score that is not a number');
  return scoreOf(reader.latin1(length));
}

export function readZiplistSortedSet(reader: ByteReader): RdbSortedSet {
  const texts = readZiplist(readBytes(reader));
  if (texts.length % 2 !== 0) throw new BytesError('a sorted set with a member without a score');
  const entries = new Map<string, number>();
  for (let at = 0; at < texts.length; at += 2)
    entries.set(texts[at] as string, scoreOf(texts[at + 1] as string));
  return sortedSetOf(entries, texts.length / 2, true);
}

export function readListpackSortedSet(reader: ByteReader): RdbSortedSet {
  const listpack = new ListpackReader(readBytes(reader));
  const entries = new Map<string, number>();
  let count = 0;
  for (; !listpack.done; count++) entries.set(listpack.text(), scoreOf(listpack.text()));
  return sortedSetOf(entries, count, true);
}

/** Writes type 5, highest score first like Redis, so that the loader inserts at the head of the skiplist. */
export function writeBinarySortedSet(writer: ByteWriter, set: RdbSortedSet, compress: boolean): void {
  const members: string[] = [];
  const scores: number[] = [];
  for (const [member, score] of set.entries) {
    members.push(member);
    scores.push(score);
  }
  writeLength(writer, set.size);
  for (let at = members.length - 1; at >= 0; at--) {
    writeString(writer, members[at] as string, compress);
    writer.f64le(scores[at] as number);
  }
}

/** Writes type 3, for servers before Redis 4.0. */
export function writeDecimalSortedSet(writer: ByteWriter, set: RdbSortedSet): void {
  writeLength(writer, set.size);
  for (const [member, score] of set.entries) {
    writeString(writer, member, false);
    if (Number.isFinite(score)) {
      const text = formatScore(score);
      writer.u8(text.length).latin1(text);
    } else writer.u8(score > 0 ? PLUS_INFINITY : MINUS_INFINITY);
  }
}

/** Writes type 17. */
export function writeListpackSortedSet(writer: ByteWriter, set: RdbSortedSet, compress: boolean): void {
  const listpack = new ListpackWriter();
  for (const [member, score] of set.entries) {
    listpack.text(member);
    // A listpack stores -0 as the integer 0.
    listpack.text(score === 0 ? '0' : formatScore(score));
  }
  writeString(writer, listpack.finish(), compress);
}
