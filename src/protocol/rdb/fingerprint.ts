/**
 * Reduces a value to 32 bits that do not depend on its encoding, on the server that wrote it, or on reads. They reveal
 * accidental changes only. Pure.
 */

import { BytesError } from '../../core/bytes.ts';
import { isSeries } from '../modules/time-series.ts';
import { contentOf } from '../modules/values.ts';
import { idText } from '../text/stream-id.ts';
import { latestFieldExpiryMs } from './expiring-hashes.ts';
import { withoutCachedCount } from './hyperloglog.ts';
import { MODULE_VALUE, rdbTypes, STRING } from './objects.ts';
import { bytesOf, decodeObject, isDecoded, type RawObject } from './raw-object.ts';
import type { RdbCollection, RdbHash, RdbStream } from './values.ts';

export interface Fingerprint {
  readonly whole: number;
  /** Of a hash, the fields without an expiry, or 0 if it has none. Of a stream, its groups. Otherwise as `whole`. */
  readonly part: number;
  /**
   * Unix ms from which the value can change without a write of a client: a field expires, PFCOUNT caches its result, or
   * a time series gets its rules back.
   */
  readonly changesAtMs: number;
  /** Only if a blocked client can take something from the value. */
  readonly queue?: QueueLevel | undefined;
}

export interface QueueLevel {
  readonly type: 'list' | 'zset' | 'stream';
  /** Changes with each job that is taken: the length, or the sorted last delivered IDs of the groups. */
  readonly level: string;
}

const never = Number.POSITIVE_INFINITY;

export function isStream({ type }: RawObject): boolean {
  return rdbTypes.get(type)?.name === 'stream';
}

/** The value of an unknown module is taken as its bytes, which may differ between servers. */
export function fingerprintOf(object: RawObject): Fingerprint {
  const { type, body } = object;
  try {
    if (type === STRING) {
      const bytes = bytesOf(object);
      const lasting = withoutCachedCount(bytes);
      return plain(hashOfBytes(lasting), lasting === bytes ? never : 0);
    }
    if (isDecoded(object)) return ofCollection(decodeObject(object) as RdbCollection);
    if (type === MODULE_VALUE)
      return plain(hashOfBytes(contentOf(object).bytes), isSeries({ object }) ? 0 : never);
  } catch (error) {
    if (!(error instanceof BytesError)) throw error;
  }
  return plain(hashOfBytes(body), isSeries({ object }) ? 0 : never);
}

function plain(hash: number, changesAtMs = never, queue?: QueueLevel): Fingerprint {
  return { whole: hash >>> 0, part: hash >>> 0, changesAtMs, queue };
}

/** Where the order of elements depends on the server, their hashes are added. */
function ofCollection(value: RdbCollection): Fingerprint {
  let hash = hashOfText(value.type);
  switch (value.type) {
    case 'list':
      for (const element of value.elements) hash = hashOfText(element, hash);
      return plain(hash, never, { type: 'list', level: String(value.size) });
    case 'set':
      for (const member of value.members) hash = (hash + hashOfText(member)) | 0;
      return plain(hash);
    case 'zset':
      for (const [member, score] of value.entries)
        hash = (hash + hashOfText(member, hashOfText(String(score)))) | 0;
      return plain(hash, never, { type: 'zset', level: String(value.size) });
    case 'vectorset':
      for (const { element, attribute, vector } of value.nodes)
        hash = (hash + hashOfText(`${element} ${attribute}`, hashOfBytes(vector))) | 0;
      return plain(hash);
    case 'hash':
      return ofHash(value);
    case 'stream':
      return ofStream(value);
  }
}

function ofHash({ entries, expiries }: RdbHash): Fingerprint {
  let [lasting, expiring, changesAtMs] = [0, 0, never];
  for (const [field, value] of entries) {
    const hash = hashOfText(value, hashOfText(field));
    const expireAtMs = expiries?.get(field);
    if (expireAtMs === undefined) lasting = (lasting + hash) | 0;
    else expiring = (expiring + hashOfText(String(Math.min(expireAtMs, latestFieldExpiryMs)), hash)) | 0;
    changesAtMs = Math.min(changesAtMs, expireAtMs ?? never);
  }
  return { whole: (lasting + expiring) >>> 0, part: lasting >>> 0, changesAtMs };
}

/** Leaves out times, counters and idle consumers, which older formats lack or servers do not replicate. */
function ofStream({ nodes, lastId, groups }: RdbStream): Fingerprint {
  let hash = hashOfText(idText(lastId));
  for (const { entries } of nodes) {
    for (const { id, names, values, deleted } of entries) {
      if (deleted) continue;
      for (const text of [idText(id), ...names, ...values]) hash = hashOfText(text, hash);
    }
  }
  let part = 0;
  for (const { name, lastId, pending } of groups) {
    const group = hashOfText(`${idText(lastId)} ${name}`);
    part = (part + group) | 0;
    for (const { id, consumer } of pending)
      part = (part + hashOfText(`${idText(id)} ${consumer}`, group)) | 0;
  }
  const level = groups
    .map(({ lastId }) => idText(lastId))
    .sort()
    .join();
  const queue = level === '' ? undefined : ({ type: 'stream', level } as const);
  return { whole: (hash + part) >>> 0, part: part >>> 0, changesAtMs: never, queue };
}

/** For latin1. Different seeds give independent results. */
export function hashOfText(text: string, seed = 1): number {
  let hash = seed;
  for (let at = 0; at < text.length; at++) hash = mixed(hash, text.charCodeAt(at));
  return finished(hash, text.length);
}

function hashOfBytes(bytes: Uint8Array): number {
  let hash = 1;
  for (let at = 0; at < bytes.length; at++) hash = mixed(hash, bytes[at] as number);
  return finished(hash, bytes.length);
}

// The constants are those of MurmurHash2.

function mixed(hash: number, byte: number): number {
  const product = Math.imul(hash ^ byte, 0x5bd1e995);
  return product ^ (product >>> 15);
}

function finished(hash: number, length: number): number {
  return mixed(mixed(hash, length), 0);
}
