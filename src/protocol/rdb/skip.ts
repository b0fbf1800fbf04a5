/**
 * Finds the end of an encoded value without decoding it, so that its bytes can be passed to RESTORE, or buffered until
 * they are complete. Source: Redis and Valkey rdb.c rdbLoadObject.
 */

import { type ByteReader, BytesError } from '../../core/bytes.ts';
import { readLength } from './lengths.ts';
import { skipModulePart } from './modules.ts';
import { ARRAY, rdbTypes } from './objects.ts';
import type { StreamGeneration } from './stream-reader.ts';
import { skipString } from './strings.ts';
import { byteOfType, VALKEY_RDB_VERSION, VALKEY_TYPES } from './version.ts';

/** Called for each string. It must move the reader past the string. */
export type StringVisitor = (reader: ByteReader) => void;

/** A single item; a count followed by that many repetitions of `each`; or items until `until` returns true. */
type Piece =
  | ((reader: ByteReader, text: StringVisitor) => void)
  | { readonly each: Pieces; readonly count?: (reader: ByteReader) => number }
  | { readonly until: (reader: ByteReader, text: StringVisitor) => boolean };
type Pieces = readonly Piece[];

interface Layout {
  /** The first RDB version with this type. Servers that read this version or a later one accept the value. */
  readonly since: number;
  readonly pieces: Pieces;
}

/** The oldest version that RESTORE accepts. */
const OLDEST_PAYLOAD_VERSION = 6;
const STREAM_ID_BYTES = 16;
const MILLISECONDS_BYTES = 8;
/** Lengths of decimal scores from 253 on have no text: they are NaN, infinity and -infinity. */
const FIRST_SPECIAL_SCORE = 253;

const text: Piece = (reader, visit) => visit(reader);

const anyLength: Piece = (reader) => {
  readLength(reader);
};

function bytes(count: number): Piece {
  return (reader) => {
    reader.take(count);
  };
}

const decimalScore: Piece = (reader) => {
  const length = reader.u8();
  if (length < FIRST_SPECIAL_SCORE) reader.take(length);
};

/** stream-reader.ts names the parts. */
function stream(generation: StreamGeneration): Pieces {
  const lengths = (count: number): Pieces => Array<Piece>(count).fill(anyLength);
  const since = (first: StreamGeneration, pieces: Pieces): Pieces => (generation >= first ? pieces : []);
  const time = bytes(MILLISECONDS_BYTES);
  const pending = { each: [bytes(STREAM_ID_BYTES), time, anyLength] };
  const ids = { each: [bytes(STREAM_ID_BYTES)] };
  const consumers = { each: [text, time, ...since(3, [time]), ids] };
  const groups = {
    each: [text, ...lengths(2), ...since(2, lengths(1)), pending, consumers, ...since(5, [ids])],
  };
  const producers = { each: [text, { each: [text, ...lengths(2)] }] };
  const idempotency = [...lengths(2), producers, ...lengths(2)];
  return [{ each: [text, text] }, ...lengths(3), ...since(2, lengths(5)), groups, ...since(4, idempotency)];
}

/** Returns the number of elements. A flag follows it, and if that is set, the position of the last ARINSERT. */
function arrayHeader(reader: ByteReader): number {
  const count = readLength(reader);
  if (readLength(reader) !== 0) readLength(reader);
  return count;
}

const arrayTags = { string: 0, integer: 1, double: 2, shortString: 3 } as const;

const arrayElement: Piece = (reader, visit) => {
  const tag = readLength(reader);
  if (tag === arrayTags.string || tag === arrayTags.shortString) visit(reader);
  else if (tag === arrayTags.integer || tag === arrayTags.double) reader.take(8);
  else throw new BytesError(`unknown tag ${tag} in an array`);
};

const single: Pieces = [text];
const list: Pieces = [{ each: [text] }];

/** Indexed by type number. Packed collections (ziplist, listpack, intset, zipmap) are a single string. */
const layouts: ReadonlyMap<number, Layout> = new Map<number, Layout>([
  [0, { since: 1, pieces: single }],
  [1, { since: 1, pieces: list }],
  [2, { since: 1, pieces: list }],
  [3, { since: 1, pieces: [{ each: [text, decimalScore] }] }],
  [4, { since: 1, pieces: [{ each: [text, text] }] }],
  [5, { since: 8, pieces: [{ each: [text, bytes(8)] }] }],
  // Module value: the id of its type, then parts.
  [7, { since: 8, pieces: [anyLength, { until: skipModulePart }] }],
  [9, { since: 2, pieces: single }],
  [10, { since: 2, pieces: single }],
  [11, { since: 2, pieces: single }],
  [12, { since: 2, pieces: single }],
  [13, { since: 4, pieces: single }],
  [14, { since: 7, pieces: list }],
  [15, { since: 9, pieces: stream(1) }],
  [16, { since: 10, pieces: single }],
  [17, { since: 10, pieces: single }],
  // Quicklist nodes: container type, then a listpack or a plain element.
  [18, { since: 10, pieces: [{ each: [anyLength, text] }] }],
  [19, { since: 10, pieces: stream(2) }],
  [20, { since: 11, pieces: single }],
  [21, { since: 11, pieces: stream(3) }],
  // Hashes with field expiry: 22 and 23 of Redis 7.4's release candidates, then the final types.
  [22, { since: 12, pieces: [{ each: [anyLength, text, text] }] }],
  [23, { since: 12, pieces: single }],
  [24, { since: 12, pieces: [bytes(MILLISECONDS_BYTES), { each: [anyLength, text, text] }] }],
  [25, { since: 12, pieces: [bytes(MILLISECONDS_BYTES), text] }],
  [26, { since: 13, pieces: stream(4) }],
  [27, { since: 14, pieces: stream(5) }],
  [ARRAY, { since: 14, pieces: [{ count: arrayHeader, each: [anyLength, arrayElement] }] }],
  [
    VALKEY_TYPES + 22,
    { since: VALKEY_RDB_VERSION, pieces: [{ each: [text, text, bytes(MILLISECONDS_BYTES)] }] },
  ],
]);

/** A position in `pieces`, which are repeated `left` more times. */
interface Frame {
  readonly outer: Frame | undefined;
  readonly pieces: Pieces;
  at: number;
  left: number;
}

/** Walks over one value, and can continue after more input has arrived. */
export class ObjectWalk {
  #frame: Frame | undefined;

  constructor(pieces: Pieces) {
    this.#frame = { outer: undefined, pieces, at: 0, left: 1 };
  }

  /** The least number of bytes that the elements still to come need, according to their counts. */
  get leastBytesLeft(): number {
    let bytes = 0;
    for (let frame = this.#frame; frame !== undefined; frame = frame.outer) bytes += frame.left - 1;
    return bytes;
  }

  /**
   * Moves to the end of the value and calls `visit` for each string. Throws BytesError. After an EndOfInputError, the
   * reader is after the last complete piece; call `advance` again from there when more input has arrived. Every piece
   * has at least one byte, so a corrupt count cannot loop beyond the input.
   */
  advance(reader: ByteReader, visit: StringVisitor = skipString): void {
    let start = reader.offset;
    let frame = this.#frame;
    try {
      while (frame !== undefined) {
        const piece: Piece | undefined = frame.pieces[frame.at];
        start = reader.offset;
        if (typeof piece === 'function') {
          piece(reader, visit);
          frame.at++;
        } else if (piece === undefined) {
          frame.at = 0;
          if (--frame.left === 0) frame = frame.outer;
        } else if ('until' in piece) {
          if (piece.until(reader, visit)) frame.at++;
        } else {
          // `at` starts past the last piece, so the first step begins a repetition; hence one more.
          const inner: Frame = {
            outer: frame,
            pieces: piece.each,
            at: piece.each.length,
            left: 1 + (piece.count ?? readLength)(reader),
          };
          frame.at++;
          frame = inner;
        }
      }
    } catch (error) {
      reader.offset = start;
      this.#frame = frame;
      throw error;
    }
    this.#frame = undefined;
  }
}

/**
 * Skips a value and calls `visit` for each string in it. Throws BytesError, or EndOfInputError if the value is
 * incomplete.
 */
export function skipObject(reader: ByteReader, type: number, visit: StringVisitor = skipString): void {
  const pieces = layouts.get(type)?.pieces;
  if (pieces === undefined) throw new BytesError(`cannot skip values of type ${byteOfType(type)}`);
  // Fast path: most values are a single string.
  if (pieces === single) visit(reader);
  else new ObjectWalk(pieces).advance(reader, visit);
}

/** Returns a walk for a value that arrives in parts, or undefined for an unsupported type. */
export function walkOver(type: number): ObjectWalk | undefined {
  const layout = layouts.get(type);
  return layout === undefined ? undefined : new ObjectWalk(layout.pieces);
}

/** Returns the name of a type that cannot be skipped, for an error message; undefined if it can. */
export function unsupportedTypeName(type: number): string | undefined {
  if (layouts.has(type)) return undefined;
  const name = rdbTypes.get(type)?.name;
  if (name === undefined) throw new BytesError(`unknown type or opcode ${byteOfType(type)}`);
  return `${name} of Redis 4.0's release candidates`;
}

/**
 * Returns the RDB version for the payload of a value: the lowest one that has the type, so that older servers accept
 * it.
 */
export function payloadVersionOf(type: number): number {
  return Math.max(OLDEST_PAYLOAD_VERSION, layouts.get(type)?.since ?? 0);
}
