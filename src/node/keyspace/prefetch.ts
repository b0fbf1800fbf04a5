/**
 * Loads entries into the CPU cache before their lookup. In a large table each access to an entry waits for memory.
 * The waits of several keys overlap if each step runs for all keys before the next step, because the CPU only looks
 * a few instructions ahead.
 * Source: the idea of Valkey 8's memory_prefetch.c.
 */
import type { Dict, DictEntry } from './dict.ts';
import type { KeyEntry } from './entry.ts';
import type { Hasher } from './hasher.ts';

/**
 * Returns the first or second entry in the bucket of each key, which is usually the key's own, and loads its key. `dictOf`
 * returns the Dict for the key at an index.
 */
export function likelyEntries<E extends DictEntry<E>>(
  hasher: Hasher,
  keys: readonly string[],
  dictOf: (place: number) => Dict<E> | undefined,
): readonly (E | undefined)[] {
  const hashes = hasher.precompute(keys);
  const dicts = keys.map((_, place) => dictOf(place));
  let loaded = 0;
  for (const dict of dicts) if (dict !== undefined) loaded ^= dict.size;
  const entries = dicts.map((dict, place) => dict?.first(hashes[place] as number));
  for (const entry of entries) if (entry !== undefined) loaded ^= entry.hash;
  for (let place = 0; place < entries.length; place++) {
    const entry = entries[place];
    if (entry === undefined || entry.hash === hashes[place]) continue;
    entries[place] = entry.next;
    loaded ^= entry.next?.hash ?? 0;
  }
  for (const entry of entries) if (entry !== undefined) loaded ^= entry.key.length;
  hasher.loaded ^= loaded;
  return entries;
}

/** Loads the values. For consecutive keys with the same collection, loads its members. */
export function prefetchValues(
  hasher: Hasher,
  entries: readonly (KeyEntry | undefined)[],
  members: readonly string[],
): void {
  let loaded = 0;
  for (let from = 0; from < entries.length;) {
    const entry = entries[from];
    let to = from + 1;
    while (to < entries.length && entries[to] === entry) to++;
    const value = entry?.value;
    if (typeof value === 'string') loaded ^= value.length;
    else if (to > from + 1 && value !== undefined && 'typeName' in value)
      value.prefetch?.(members.slice(from, to));
    from = to;
  }
  hasher.loaded ^= loaded;
}
