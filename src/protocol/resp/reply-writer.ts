/**
 * Encodes replies whose length depends on the data. A short one is a string, as in encode.ts. A long one moves into
 * buffers while it grows: on the JavaScript heap it would need several times its length, and a full heap ends the process.
 * Source: the role of the reply list of a client in Redis networking.c.
 */
import { constants } from 'node:buffer';
import { bulk, type RespVersion } from './encode.ts';

/** Text moves into a buffer before it exceeds this length. */
const PART_LENGTH = 64 * 1024;

/** Scripts get a reply as one string, which V8 limits to 24 bytes less than 512 MB. */
const MAX_LENGTH = constants.MAX_STRING_LENGTH;

export class ReplyTooLongError extends Error {
  constructor() {
    super('reply exceeds the maximum of 512 MB');
  }
}

/** An encoded reply in parts outside the JavaScript heap. Never an error reply. */
export class LongReply {
  readonly parts: readonly Buffer[];
  readonly length: number;

  constructor(parts: readonly Buffer[], length: number) {
    if (length > MAX_LENGTH) throw new ReplyTooLongError();
    this.parts = parts;
    this.length = length;
  }

  /** The reply as latin1 text. Node.js keeps such a string outside the heap too, from about 1 MB on. */
  toString(): string {
    return Buffer.concat(this.parts, this.length).latin1Slice();
  }
}

export type Encoded = string | LongReply;

/** Collects the encoded items of an array, set or map. */
export class ReplyWriter {
  /** Number of items so far. */
  count = 0;
  /** The items after those in `#parts`. */
  #text = '';
  #parts: Buffer[] | undefined;
  #partsLength = 0;

  /** Never throws, so that a command completes its changes even if its reply is too long. */
  add(item: Encoded): void {
    this.count++;
    if (typeof item === 'string') {
      if (this.#text.length + item.length > PART_LENGTH) this.#moveText();
      this.#text += item;
      return;
    }
    this.#moveText();
    for (const part of item.parts) this.#partsFor(part.length)?.push(part);
  }

  array(): Encoded {
    return this.after(`*${this.count}\r\n`);
  }

  /** An array in RESP2. */
  set(resp: RespVersion): Encoded {
    return resp === 2 ? this.array() : this.after(`~${this.count}\r\n`);
  }

  /** The items are alternating keys and values. A flat array in RESP2. */
  map(resp: RespVersion): Encoded {
    return resp === 2 ? this.array() : this.after(`%${this.count / 2}\r\n`);
  }

  /** The items after this header. Throws a ReplyTooLongError if they are too long. */
  after(header: string): Encoded {
    if (this.#parts === undefined) return header + this.#text;
    this.#moveText();
    return new LongReply([Buffer.from(header, 'latin1'), ...this.#parts], header.length + this.#partsLength);
  }

  #moveText(): void {
    const text = this.#text;
    this.#text = '';
    if (text !== '') this.#partsFor(text.length)?.push(Buffer.from(text, 'latin1'));
  }

  /** Counts a new part. Returns undefined if the reply is too long, which makes further parts useless. */
  #partsFor(length: number): Buffer[] | undefined {
    this.#parts ??= [];
    this.#partsLength += length;
    return this.#partsLength > MAX_LENGTH ? undefined : this.#parts;
  }
}

/** Collects texts as bulk strings. */
export function bulks(texts: Iterable<string>): ReplyWriter {
  const writer = new ReplyWriter();
  for (const text of texts) writer.add(bulk(text));
  return writer;
}

/** Encodes an array of these values. */
export function arrayOf<T>(values: Iterable<T>, encode: (value: T) => Encoded): Encoded {
  const writer = new ReplyWriter();
  for (const value of values) writer.add(encode(value));
  return writer.array();
}

/** Encodes an array of a few encoded items, some of which may be long. */
export function tuple(...items: readonly Encoded[]): Encoded {
  const writer = new ReplyWriter();
  for (const item of items) writer.add(item);
  return writer.array();
}

/** Encodes bytes as a bulk string. They must not change afterwards. */
export function bulkOfBytes(bytes: Buffer): Encoded {
  if (bytes.length < PART_LENGTH) return bulk(bytes.latin1Slice());
  const header = Buffer.from(`$${bytes.length}\r\n`);
  return new LongReply([header, bytes, Buffer.from('\r\n')], header.length + bytes.length + 2);
}
