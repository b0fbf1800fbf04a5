/**
 * Reads sets and hashes with more elements than a JavaScript Map or Set can hold, into arrays. Rejects duplicates.
 * Source: the size limit of V8's ordered hash tables.
 */
import { type ByteReader, BytesError } from '../../core/bytes.ts';
import { readString } from './strings.ts';

/** Maximum size of a Map or Set in V8. */
export const MAX_MAP_SIZE = 2 ** 24;

/** Reads `count` items that each begin with a string; `itemOf` reads the rest. Throws BytesError. */
export function readDistinct<Item>(
  reader: ByteReader,
  count: number,
  setSize: number,
  itemOf: (text: string) => Item,
): Item[] {
  const seen: Set<string>[] = [];
  const items: Item[] = [];
  while (items.length < count) {
    const text = readString(reader);
    for (const set of seen) if (set.has(text)) throw new BytesError('duplicate element');
    if (items.length % setSize === 0) seen.push(new Set());
    seen.at(-1)?.add(text);
    items.push(itemOf(text));
  }
  return items;
}
