/**
 * Caches the strings of short arguments, because command names, field names and small values repeat in many requests.
 * A stored value then shares its string with equal ones, which saves memory and work for the garbage collector.
 */

/** Number of entries, a power of two. Each holds the last text with its hash. */
const cacheEntries = 1024;
const maxCachedBytes = 16;

export class TextCache {
  readonly #texts: string[] = new Array<string>(cacheEntries).fill('');

  /** Returns bytes[start, end) as a latin1 string. */
  text(bytes: Buffer, start: number, end: number): string {
    const length = end - start;
    if (length === 0 || length > maxCachedBytes) return bytes.latin1Slice(start, end);
    const first = bytes[start] as number;
    const middle = bytes[start + (length >> 1)] as number;
    const last = bytes[end - 1] as number;
    const slot = (first * 7 + middle * 113 + last * 31 + length) & (cacheEntries - 1);
    const cached = this.#texts[slot] as string;
    if (isAt(cached, bytes, start, end)) return cached;
    const text = bytes.latin1Slice(start, end);
    this.#texts[slot] = text;
    return text;
  }
}

/** Returns bytes[start, end) as a latin1 string: `likely` itself if it is equal and short. */
export function textLike(likely: string, bytes: Buffer, start: number, end: number): string {
  return likely.length <= maxCachedBytes && isAt(likely, bytes, start, end)
    ? likely
    : bytes.latin1Slice(start, end);
}

/** Compares from the end, where keys with a common prefix differ. */
function isAt(text: string, bytes: Buffer, start: number, end: number): boolean {
  if (text.length !== end - start) return false;
  for (let i = text.length - 1; i >= 0; i--) if (text.charCodeAt(i) !== bytes[start + i]) return false;
  return true;
}
