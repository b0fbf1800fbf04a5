/** Groups and searches lists. */

/** `Map.groupBy`, with a type that says that no group is empty. */
export function groupBy<T, Key>(items: Iterable<T>, keyOf: (item: T) => Key): Map<Key, [T, ...T[]]> {
  return Map.groupBy(items, (item) => keyOf(item)) as Map<Key, [T, ...T[]]>;
}

/** The first item of the lowest cost. */
export function minBy<T>(items: Iterable<T>, costOf: (item: T) => number): T | undefined {
  let best: { readonly item: T; readonly cost: number } | undefined;
  for (const item of items) {
    const cost = costOf(item);
    if (best === undefined || cost < best.cost) best = { item, cost };
  }
  return best?.item;
}

export function inChunks<T>(items: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, at) =>
    items.slice(at * size, (at + 1) * size),
  );
}

/** Runs the tests concurrently. */
export async function filterAsync<T>(items: readonly T[], test: (item: T) => Promise<boolean>): Promise<T[]> {
  const results = await Promise.all(items.map(test));
  return items.filter((_, index) => results[index]);
}

export function sumOf<T>(items: Iterable<T>, numberOf: (item: T) => number = Number): number {
  let sum = 0;
  for (const item of items) sum += numberOf(item);
  return sum;
}

/** Like `lists.flat()`, which V8 runs many times slower. */
export function joined<T>(lists: readonly (readonly T[])[]): T[] {
  return ([] as T[]).concat(...lists);
}
