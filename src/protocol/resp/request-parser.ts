/**
 * Parses requests from a byte stream that is split anywhere. No I/O. The error messages are those of Redis.
 * Source: Redis networking.c processInlineBuffer, processMultibulkBuffer; the RESP specification.
 */
import { parseInt64 } from '../../core/int64.ts';
import { TextCache } from '../../core/text-cache.ts';
import { makeArgs, PlainRequests, type ReadAheadListener } from './plain-requests.ts';
import { splitArgs } from './split-args.ts';

/** Maximum length of an inline request, and of a line with a count. Source: server.h PROTO_INLINE_MAX_SIZE. */
const inlineLimitBytes = 64 * 1024;
const multibulkLimit = 2147483647;
/** Limits for clients that have not authenticated yet. Source: networking.c, "unauthenticated". */
const unauthenticatedArgs = 10;
const unauthenticatedBulkBytes = 16384;
/** An empty buffer above this size is released. */
const maxIdleBufferBytes = 64 * 1024;

const CR = 13;
const LF = 10;
const STAR = 42;
const DOLLAR = 36;
const HASH = 35;
const ZERO = 48;

export class RequestParser {
  /** proto-max-bulk-len; Infinity for the stream of a master. */
  maxBulkBytes = 512 * 1024 * 1024;
  /** The client has not authenticated yet, so the stricter limits apply. */
  authRequired = false;
  /** A master sends no inline requests, only empty lines as keepalives. */
  fromMaster = false;
  /** An append only file has no inline requests. Lines that begin with '#' are annotations, which are skipped. */
  fromFile = false;
  /** Redis's error text without its code. Set by `next`; parsing cannot continue after it. */
  error: string | undefined;
  /** The short reason that Redis adds to its log line. */
  errorReason = '';

  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  #end = 0;
  /** True if #bytes is our own buffer, false if it is the caller's chunk. */
  #owned = false;
  /** Offset up to which the current line has been searched for its end. */
  #scanned = 0;
  /** Arguments of the current request that have not arrived yet; 0 between requests. */
  #missing = 0;
  /** Length of the current argument; -1 if its header has not been read yet. */
  #bulkBytes = -1;
  /** The current request. Only the first #argCount arguments are set. */
  #args: string[] = [];
  #argCount = 0;
  #fed = 0;
  #consumed = 0;
  readonly #texts: TextCache;
  readonly #plain: PlainRequests;

  /** Parsers on the same thread may share a cache. */
  constructor(texts = new TextCache(), onReadAhead?: ReadAheadListener) {
    this.#texts = texts;
    this.#plain = new PlainRequests(texts, onReadAhead);
  }

  /** Total bytes of the returned requests and of the empty lines between them. */
  get consumedBytes(): number {
    return this.#consumed;
  }

  /** Bytes that `next` has not returned yet. */
  get pendingBytes(): number {
    return this.#end - this.#at;
  }

  /** Total bytes received. */
  get fedBytes(): number {
    return this.#fed;
  }

  /** Size of the used part of the buffer, including requests that were already returned. */
  get bufferedBytes(): number {
    return this.#end;
  }

  /** Returns up to `limit` pending bytes, for a log line. */
  pendingSample(limit: number): string {
    return this.#bytes.latin1Slice(this.#at, Math.min(this.#end, this.#at + limit));
  }

  /** Adds input. The caller must not reuse `chunk` until it calls `keep`, or `next` returns undefined. */
  feed(chunk: Buffer): void {
    this.#fed += chunk.length;
    if (this.#at === this.#end) {
      this.#bytes = chunk;
      this.#owned = false;
      this.#scanned = this.#at = 0;
      this.#end = chunk.length;
      return;
    }
    this.#append(chunk);
  }

  /** Copies the unread part of the chunk, so that the caller can reuse its memory. */
  keep(): void {
    if (this.#owned) return;
    if (this.#at === this.#end) {
      this.#bytes = Buffer.alloc(0);
      this.#scanned = this.#at = this.#end = 0;
      return;
    }
    this.#append(Buffer.alloc(0));
  }

  /** Appends `chunk` to our own buffer. */
  #append(chunk: Buffer): void {
    this.#plain.discard();
    const left = this.#end - this.#at;
    const needed = left + chunk.length;
    if (!this.#owned || this.#end + chunk.length > this.#bytes.length) {
      if (this.#owned && needed <= this.#bytes.length / 2) {
        this.#bytes.copyWithin(0, this.#at, this.#end);
      } else {
        // Double the size, but do not allocate the announced length of an argument before its bytes arrive.
        const wanted = Math.max(needed, this.#bulkBytes + 2);
        const larger = Buffer.allocUnsafe(Math.max(256, needed, Math.min(wanted, 2 * needed)));
        this.#bytes.copy(larger, 0, this.#at, this.#end);
        this.#bytes = larger;
        this.#owned = true;
      }
      this.#scanned -= this.#at;
      this.#at = 0;
      this.#end = left;
    }
    chunk.copy(this.#bytes, this.#end);
    this.#end += chunk.length;
  }

  /**
   * Returns the arguments of the next request as latin1 strings; never empty. Undefined if it needs more input, or if
   * `error` is set.
   */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: runs for every request of the node
  next(): string[] | undefined {
    for (;;) {
      if (this.error !== undefined) return undefined;
      if (this.#at >= this.#end) {
        if (this.#owned && this.#bytes.length > maxIdleBufferBytes) {
          this.#bytes = Buffer.alloc(0);
          this.#owned = false;
          this.#scanned = this.#at = this.#end = 0;
        }
        return undefined;
      }
      if (this.#missing === 0) {
        if (this.#bytes[this.#at] !== STAR) {
          const args = this.fromFile ? this.#skipAnnotation() : this.#inlineRequest();
          if (args === undefined) {
            this.keep();
            return undefined;
          }
          this.#consumed = this.#fed - (this.#end - this.#at);
          if (args.length > 0) return args;
          continue;
        }
        const plain = this.#plainRequest();
        if (plain !== undefined) return plain;
        const count = this.#count(STAR);
        if (count === undefined) {
          this.keep();
          return undefined;
        }
        if (count <= 0) {
          if (this.fromFile) return this.#fail('invalid multibulk length', 'a request without arguments');
          this.#consumed = this.#fed - (this.#end - this.#at);
          continue;
        }
        this.#missing = count;
        this.#args = makeArgs(count);
        this.#argCount = 0;
      }
      if (this.#readArgs()) {
        this.#consumed = this.#fed - (this.#end - this.#at);
        const args = this.#args;
        this.#args = [];
        return args;
      }
      this.keep();
      return undefined;
    }
  }

  /** Reads the next request on the fast path, which handles nearly all of them. */
  #plainRequest(): string[] | undefined {
    const plain = this.#plain;
    if (this.authRequired) {
      plain.discard();
      return undefined;
    }
    const args = plain.take(this.#bytes, this.#at, this.#end);
    if (args === undefined) return undefined;
    this.#scanned = this.#at = plain.takenTo;
    this.#consumed = this.#fed - (this.#end - this.#at);
    return args;
  }

  #fail(text: string, reason: string): undefined {
    this.error = `Protocol error: ${text}`;
    this.errorReason = reason;
    return undefined;
  }

  /** Reads the available arguments of the current request. Returns true if it is complete. */
  #readArgs(): boolean {
    const bytes = this.#bytes;
    while (this.#missing > 0) {
      if (this.#bulkBytes < 0) {
        const length = this.#count(DOLLAR);
        if (length === undefined) return false;
        this.#bulkBytes = length;
      }
      const start = this.#at;
      const end = start + this.#bulkBytes;
      if (end + 2 > this.#end) return false;
      const at = this.#argCount++;
      this.#args[at] = this.#texts.text(bytes, start, end);
      this.#scanned = this.#at = end + 2;
      this.#bulkBytes = -1;
      this.#missing--;
    }
    return true;
  }

  /**
   * Reads a line with a count that starts with `mark`: "*3", "$10". Returns undefined if the line is incomplete or
   * invalid.
   */
  #count(mark: number): number | undefined {
    const bytes = this.#bytes;
    let at = this.#at + 1;
    if (bytes[this.#at] === mark) {
      // Fast path: up to nine digits without a leading zero. #exactCount handles everything else.
      let value = 0;
      const limit = Math.min(this.#end - 1, at + 9);
      while (at < limit) {
        const digit = (bytes[at] as number) - ZERO;
        if (digit < 0 || digit > 9) break;
        value = value * 10 + digit;
        at++;
      }
      const digits = at - this.#at - 1;
      if (
        digits > 0 &&
        at < this.#end - 1 &&
        bytes[at] === CR &&
        (digits === 1 || bytes[this.#at + 1] !== ZERO) &&
        value <= (mark === DOLLAR ? this.maxBulkBytes : multibulkLimit) &&
        !this.authRequired
      ) {
        this.#scanned = this.#at = at + 2;
        return value;
      }
    }
    return this.#exactCount(mark);
  }

  #exactCount(mark: number): number | undefined {
    const multibulk = mark === STAR;
    const newline = this.#find(CR);
    if (newline < 0) {
      if (this.#end - this.#at > inlineLimitBytes) {
        return multibulk
          ? this.#fail('too big mbulk count string', 'too big mbulk count string')
          : this.#fail('too big bulk count string', 'too big bulk count string');
      }
      return undefined;
    }
    if (newline + 2 > this.#end) return undefined;
    const first = this.#bytes[this.#at] as number;
    if (first !== mark) {
      // Redis formats the message as a C string, which a NUL byte ends.
      const got = first === 0 ? '' : `${String.fromCharCode(first)}'`;
      return this.#fail(`expected '$', got '${got}`, 'expected $ but got something else');
    }
    const count = parseInt64(this.#bytes.latin1Slice(this.#at + 1, newline));
    const value = multibulk ? this.#validArgCount(Number(count)) : this.#validBulkLength(Number(count));
    if (value !== undefined) this.#scanned = this.#at = newline + 2;
    return value;
  }

  /** `value`: NaN if the text is no integer. */
  #validArgCount(value: number): number | undefined {
    if (Number.isNaN(value) || value > multibulkLimit)
      return this.#fail('invalid multibulk length', 'invalid mbulk count');
    if (this.authRequired && value > unauthenticatedArgs)
      return this.#fail('unauthenticated multibulk length', 'unauth mbulk count');
    return value;
  }

  #validBulkLength(value: number): number | undefined {
    if (Number.isNaN(value) || value < 0 || value > this.maxBulkBytes)
      return this.#fail('invalid bulk length', 'invalid bulk length');
    if (this.authRequired && value > unauthenticatedBulkBytes)
      return this.#fail('unauthenticated bulk length', 'unauth bulk length');
    return value;
  }

  /** Finds `byte` in the current line. Returns -1 if it is missing or after a NUL byte, like C's strchr. */
  #find(byte: number): number {
    const view = this.#bytes.subarray(0, this.#end);
    const found = view.indexOf(byte, Math.max(this.#scanned, this.#at));
    if (found < 0) {
      this.#scanned = this.#end;
      return -1;
    }
    const nul = view.subarray(0, found).indexOf(0, this.#at);
    return nul < 0 ? found : -1;
  }

  /** Skips an annotation and returns no arguments. */
  #skipAnnotation(): string[] | undefined {
    if (this.#bytes[this.#at] !== HASH)
      return this.#fail('expected a request', 'neither a request nor a note');
    const newline = this.#find(LF);
    if (newline < 0) {
      if (this.#end - this.#at > inlineLimitBytes) return this.#fail('too long note', 'too long note');
      return undefined;
    }
    this.#scanned = this.#at = newline + 1;
    return [];
  }

  #inlineRequest(): string[] | undefined {
    const newline = this.#find(LF);
    if (newline < 0) {
      if (this.#end - this.#at > inlineLimitBytes)
        return this.#fail('too big inline request', 'too big inline request');
      return undefined;
    }
    const end = newline > this.#at && this.#bytes[newline - 1] === CR ? newline - 1 : newline;
    const line = this.#bytes.latin1Slice(this.#at, end);
    const args = splitArgs(line);
    if (args === undefined)
      return this.#fail('unbalanced quotes in request', 'unbalanced quotes in inline request');
    if (this.fromMaster && line.length > 0)
      return this.#fail('inline request from the master', 'Master using the inline protocol. Desync?');
    this.#scanned = this.#at = newline + 1;
    return args;
  }
}
