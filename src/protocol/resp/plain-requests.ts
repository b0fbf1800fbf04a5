/**
 * Parses complete multibulk requests on a fast path, several at a time, so that their keys can be prefetched together.
 * Leaves incomplete, unusual and invalid requests to request-parser.ts.
 */
import { type TextCache, textLike } from '../../core/text-cache.ts';

/**
 * Called with the requests that were read together, before the first is returned. Some of them may never be executed.
 */
export type ReadAheadListener = (requests: readonly (readonly string[])[]) => void;

/** Maximum number of requests to read together. */
const MAX_READ_AHEAD = 16;

/** The argument that is a key in most requests. Keys are too many for the cache, but pipelines often repeat one. */
const KEY = 1;

const CR = 13;
const DOLLAR = 36;
const ZERO = 48;

/**
 * Creates an array with exactly `count` elements in the common cases; growing it with push would over-allocate. `blank`
 * is a parameter because V8 shares the elements of a constant literal, and copies them slowly at the first write.
 */
export function makeArgs(count: number, blank = ''): string[] {
  switch (count) {
    case 2:
      return [blank, blank];
    case 3:
      return [blank, blank, blank];
    case 4:
      return [blank, blank, blank, blank];
    case 5:
      return [blank, blank, blank, blank, blank];
    default:
      return [blank];
  }
}

export class PlainRequests {
  /** Offset after the last request that `take` returned. */
  takenTo = 0;
  readonly #texts: TextCache;
  readonly #onReadAhead: ReadAheadListener | undefined;
  /** Requests that were read ahead. Those from #next on have not been returned yet. */
  #requests: string[][] = [];
  /** Offset after each of them. */
  #ends: number[] = [];
  #next = 0;
  /** Offset after the last request that was read. */
  #readTo = 0;

  constructor(texts: TextCache, onReadAhead: ReadAheadListener | undefined) {
    this.#texts = texts;
    this.#onReadAhead = onReadAhead;
  }

  /** Drops the requests that were read ahead, because the buffer has moved or the connection changes its protocol. */
  discard(): void {
    if (this.#requests.length === 0) return;
    this.#requests = [];
    this.#ends = [];
    this.#next = 0;
  }

  /** Returns the request at `at`, where the last one ended, or undefined if it needs the full parser. */
  take(bytes: Buffer, at: number, end: number): string[] | undefined {
    const next = this.#next;
    if (next < this.#requests.length) {
      const request = this.#requests[next];
      this.takenTo = this.#ends[next] as number;
      this.#next = next + 1;
      if (this.#next === this.#requests.length) this.discard();
      return request;
    }
    const request = this.#read(bytes, at, end, '');
    this.takenTo = this.#readTo;
    if (request !== undefined && this.#readTo < end && this.#onReadAhead !== undefined)
      this.#readAhead(request, bytes, end, this.#onReadAhead);
    return request;
  }

  #readAhead(first: string[], bytes: Buffer, end: number, listener: ReadAheadListener): void {
    const requests = [first];
    const ends = [this.#readTo];
    while (requests.length < MAX_READ_AHEAD && this.#readTo < end) {
      const request = this.#read(bytes, this.#readTo, end, first[KEY] ?? '');
      if (request === undefined) break;
      requests.push(request);
      ends.push(this.#readTo);
    }
    this.#requests = requests;
    this.#ends = ends;
    this.#next = 1;
    if (requests.length > 1) listener(requests);
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: runs for every request of the node
  #read(bytes: Buffer, from: number, end: number, likelyKey: string): string[] | undefined {
    const texts = this.#texts;
    let at = from + 2;
    let count = (bytes[at - 1] as number) - ZERO;
    if (!(count > 0 && count <= 9)) return undefined;
    const second = (bytes[at] as number) - ZERO;
    if (second >= 0 && second <= 9) {
      count = count * 10 + second;
      at++;
    }
    if (bytes[at] !== CR) return undefined;
    const args = makeArgs(count);
    at += 2;
    for (let i = 0; i < count; i++) {
      let length = (bytes[at + 1] as number) - ZERO;
      if (bytes[at] !== DOLLAR || !(length >= 0 && length <= 9)) return undefined;
      at += 2;
      for (let digit = (bytes[at] as number) - ZERO; digit >= 0 && digit <= 9;) {
        // The full parser checks leading zeros, and lengths from a million bytes on against the configured limits.
        if (length === 0 || length > 99_999) return undefined;
        length = length * 10 + digit;
        digit = (bytes[++at] as number) - ZERO;
      }
      const start = at + 2;
      const stop = start + length;
      if (bytes[at] !== CR || stop + 2 > end) return undefined;
      args[i] = i === KEY ? textLike(likelyKey, bytes, start, stop) : texts.text(bytes, start, stop);
      at = stop + 2;
    }
    this.#readTo = at;
    return args;
  }
}
