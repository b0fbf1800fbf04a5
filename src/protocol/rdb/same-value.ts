/** Compares decoded values, regardless of the encodings from which they were read. */

import { compareIds, idText } from '../text/stream-id.ts';
import { latestFieldExpiryMs } from './expiring-hashes.ts';
import type { RdbCollection, RdbHash, RdbStream, RdbStreamGroup, RdbValue } from './values.ts';
import type { RdbVectorSet } from './vector-sets.ts';

/** Ignores hash fields that expired before `nowMs` (Unix ms). */
export function isSameValue(a: RdbValue, b: RdbValue, nowMs: number): boolean {
  if (typeof a === 'string' || typeof b === 'string') return a === b;
  return a.type === b.type && sameList(partsOf(a, nowMs), partsOf(b, nowMs));
}

/** Returns the same list of texts for equal values. */
function partsOf(value: RdbCollection, nowMs: number): string[] {
  switch (value.type) {
    case 'list':
      return [...value.elements];
    case 'set':
      return [...value.members].sort();
    case 'hash':
      return fieldsOf(value, nowMs);
    case 'zset':
      // 0 and -0 have the same text, and are equal in Redis.
      return Array.from(value.entries, ([member, score]) => `${score}:${member}`).sort();
    case 'stream':
      return partsOfStream(value);
    case 'vectorset':
      return partsOfVectorSet(value);
  }
}

function sameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, index) => text === b[index]);
}

function fieldsOf({ entries, expiries }: RdbHash, nowMs: number): string[] {
  const fields: string[] = [];
  for (const [field, value] of entries) {
    const expireAtMs = expiries?.get(field);
    if (expireAtMs === undefined || expireAtMs > nowMs)
      fields.push(
        `${field.length}:${field}${expireAtMs === undefined ? '' : Math.min(expireAtMs, latestFieldExpiryMs)}:${value}`,
      );
  }
  return fields.sort();
}

/** Ignores the graph, which differs between servers. */
function partsOfVectorSet({ dimension, quantization, density, nodes }: RdbVectorSet): string[] {
  const elements = Array.from(nodes, ({ element, attribute, vector, range, length }) =>
    JSON.stringify([
      element,
      attribute,
      Buffer.from(vector).latin1Slice(),
      quantization === 'int8' && range,
      length,
    ]),
  );
  return [`${dimension} ${quantization} ${density}`, ...elements.sort()];
}

/**
 * Skips deleted entries, which may still be in the nodes, and the idempotency of the entries, which each server
 * forgets at its own time.
 */
function partsOfStream(stream: RdbStream): string[] {
  const { size, lastId, firstId, maxDeletedId, entriesAdded, groups } = stream;
  const parts = [`${size} ${entriesAdded} ${[lastId, firstId, maxDeletedId].map(idText).join(' ')}`];
  for (const { entries } of stream.nodes)
    for (const { id, names, values, deleted } of entries)
      if (!deleted) parts.push(JSON.stringify([idText(id), names, values]));
  return [...parts, ...groups.map(groupText).sort()];
}

function groupText({ name, lastId, entriesRead, consumers, pending, released = [] }: RdbStreamGroup): string {
  const seen = consumers.map(({ name, seenAtMs, activeAtMs = seenAtMs }) => [name, seenAtMs, activeAtMs]);
  const waiting = [...pending]
    .sort((a, b) => compareIds(a.id, b.id))
    .map(({ id, consumer, deliveredAtMs, deliveryCount }) => [
      idText(id),
      consumer,
      deliveredAtMs,
      deliveryCount,
    ]);
  return JSON.stringify([
    name,
    idText(lastId),
    String(entriesRead),
    seen.map(String).sort(),
    waiting,
    released.map(idText),
  ]);
}
