/** Tells how two values differ for an application, regardless of their encodings and of the servers that wrote them. */
import { withoutCachedCount } from './hyperloglog.ts';
import { unlessMalformed } from './malformed.ts';
import { STRING } from './objects.ts';
import { bytesOf, decodeObject, type RawObject } from './raw-object.ts';
import { isSameValue } from './same-value.ts';
import { lagOf } from './stream-counter.ts';
import type { RdbStream, RdbValue } from './values.ts';

export type ValueDifference = 'type' | 'value' | 'field-ttl' | 'groups';

/** The type of a stream before Redis 7.0, which has no counters and therefore no lag. */
const UNCOUNTED_STREAM = 15;

/** True for two strings that differ at most in the count that a HyperLogLog caches. */
export function isSameHyperLogLog(a: RawObject, b: RawObject): boolean {
  if (a.type !== STRING || b.type !== STRING) return false;
  const registersOf = (object: RawObject): Buffer => withoutCachedCount(bytesOf(object));
  return unlessMalformed(false, () => registersOf(a).equals(registersOf(b)));
}

/**
 * For values that `isSameObject` tells apart. Undefined if `b` is a copy of `a` all the same. Ignores hash fields that
 * expired before `nowMs` (Unix ms).
 */
export function differenceOf(a: RawObject, b: RawObject, nowMs: number): ValueDifference | undefined {
  return unlessMalformed('value', () => {
    const [first, second] = [decodeObject(a), decodeObject(b)];
    const difference = differenceOfValues(first, second, nowMs);
    if (difference !== undefined || a.type === UNCOUNTED_STREAM || b.type === UNCOUNTED_STREAM)
      return difference;
    return keepsLags(first, second) ? undefined : 'groups';
  });
}

function differenceOfValues(a: RdbValue, b: RdbValue, nowMs: number): ValueDifference | undefined {
  if (typeof a === 'string' || typeof b === 'string') return typeof a === typeof b ? 'value' : 'type';
  if (a.type === 'hash' && b.type === 'hash') {
    const expiries = new Map();
    return isSameValue({ ...a, expiries }, { ...b, expiries }, nowMs) ? 'field-ttl' : 'value';
  }
  if (a.type !== 'stream' || b.type !== 'stream') return a.type === b.type ? 'value' : 'type';
  const [first, second] = [withoutStatistics(withoutReads(a, b)), withoutStatistics(b)];
  if (isSameValue(first, second, nowMs)) return undefined;
  return isSameValue({ ...first, groups: [] }, { ...second, groups: [] }, nowMs) ? 'groups' : 'value';
}

/** A lag that the original does not know cannot differ: replicas of Redis 7.0 and 7.2, and so their backups, lack it. */
function keepsLags(original: RdbValue, copy: RdbValue): boolean {
  const lagsOf = (value: RdbValue) =>
    typeof value === 'string' || value.type !== 'stream'
      ? []
      : value.groups.map((group) => [group.name, lagOf(value, group)] as const);
  const copied = new Map(lagsOf(copy));
  return lagsOf(original).every(([name, lag]) => lag === undefined || lag === copied.get(name));
}

/** Older formats lack these counters, and reads change the times without being replicated. */
function withoutStatistics(stream: RdbStream): RdbStream {
  const { lastId, nodes, groups } = stream;
  return {
    ...{ ...stream, nodes: [...nodes], firstId: lastId, maxDeletedId: lastId, entriesAdded: 0 },
    groups: groups.map((group) => ({
      ...group,
      entriesRead: undefined,
      consumers: group.consumers.map(({ name }) => ({ name, seenAtMs: 0 })),
      pending: group.pending.map((entry) => ({ ...entry, deliveredAtMs: 0 })),
    })),
  };
}

/**
 * Leaves out what a stream can have beyond any copy, since servers do not replicate it: a read that finds nothing
 * creates its consumer, and a read of pending entries counts as a delivery.
 */
function withoutReads(stream: RdbStream, copy: RdbStream): RdbStream {
  const groups = stream.groups.map((group) => {
    const { consumers = [], pending = [] } = copy.groups.find(({ name }) => name === group.name) ?? {};
    const names = new Set(consumers.map(({ name }) => name));
    return {
      ...group,
      consumers: group.consumers.filter(({ name }) => names.has(name)),
      pending: group.pending.map((entry, index) => ({
        ...entry,
        deliveryCount: Math.min(entry.deliveryCount, pending[index]?.deliveryCount ?? 0),
      })),
    };
  });
  return { ...stream, groups };
}
