/**
 * Parses, formats and compares stream ids: two unsigned 64-bit integers. Source: Redis t_stream.c streamCompareID,
 * streamIncrID, streamDecrID; util.c string2ull.
 */

/** A number if it is a safe integer, otherwise a bigint, so that equal values are equal by ===. */
export type Uint64 = number | bigint;

export interface StreamId {
  readonly ms: Uint64;
  readonly seq: Uint64;
}

const UINT64 = 64;
export const UINT64_MAX = 0xffff_ffff_ffff_ffffn;
export const MIN_ID: StreamId = { ms: 0, seq: 0 };
export const MAX_ID: StreamId = { ms: UINT64_MAX, seq: UINT64_MAX };

/** An integer of up to 15 digits is always safe. */
const SAFE_DIGITS = 15;
/** Redis rejects longer texts. */
const LONGEST_TEXT = 127;

/** Returns the lower 64 bits. */
export function toUint64(value: bigint): Uint64 {
  const cut = BigInt.asUintN(UINT64, value);
  return cut <= Number.MAX_SAFE_INTEGER ? Number(cut) : cut;
}

/** Returns a negative number if `a` comes first, 0 if both are equal. */
export function compareIds(a: StreamId, b: StreamId): number {
  return compareUint64(a.ms, b.ms) || compareUint64(a.seq, b.seq);
}

/** Every bigint is above all numbers here; V8 is slow to compare one with the other. */
function compareUint64(a: Uint64, b: Uint64): number {
  if (typeof a !== typeof b) return typeof a === 'number' ? -1 : 1;
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

export function isZero({ ms, seq }: StreamId): boolean {
  return ms === 0 && seq === 0;
}

export function idText({ ms, seq }: StreamId): string {
  return `${ms}-${seq}`;
}

/**
 * Returns the key of Redis's radix trees: 16 bytes, big-endian, as a latin1 string. These strings sort like the ids.
 */
export function idBytes({ ms, seq }: StreamId): string {
  const bytes = Buffer.allocUnsafe(16);
  bytes.writeBigUInt64BE(BigInt(ms), 0);
  bytes.writeBigUInt64BE(BigInt(seq), 8);
  return bytes.latin1Slice();
}

function step(value: Uint64, by: 1 | -1): Uint64 {
  if (typeof value === 'number' && (by < 0 || value < Number.MAX_SAFE_INTEGER)) return value + by;
  return toUint64(BigInt(value) + BigInt(by));
}

/** Returns the next higher id, or undefined after the highest. */
export function nextId({ ms, seq }: StreamId): StreamId | undefined {
  if (typeof seq === 'number' || seq !== UINT64_MAX) return { ms, seq: step(seq, 1) };
  return ms === UINT64_MAX ? undefined : { ms: step(ms, 1), seq: 0 };
}

/** Returns the next lower id, or undefined before 0-0. */
export function previousId({ ms, seq }: StreamId): StreamId | undefined {
  if (seq !== 0) return { ms, seq: step(seq, -1) };
  return ms === 0 ? undefined : { ms: step(ms, -1), seq: UINT64_MAX };
}

/**
 * Parses like strtoull: accepts leading spaces, a plus sign and leading zeros; a minus before a leading zero wraps
 * around.
 */
function parseUint64(text: string): Uint64 | undefined {
  if (/^\d+$/.test(text) && text.length <= SAFE_DIGITS) return Number(text);
  const [, sign, digits] = /^[\t-\r ]*([+-]?)(\d+)$/.exec(text) ?? [];
  if (digits === undefined) return undefined;
  // Redis rejects negative numbers in canonical form before it calls strtoull.
  if (/^-[1-9]/.test(text)) return undefined;
  const value = BigInt(digits);
  if (value > UINT64_MAX) return undefined;
  return toUint64(sign === '-' ? -value : value);
}

/** In place of the sequence number: the server generates it. */
const OPEN_SEQ = '*';

/** Parses ms-seq, or ms with `missingSeq`. `seq` is undefined for ms-*. Returns undefined if the id is invalid. */
export function parseId(
  text: string,
  missingSeq: Uint64,
): StreamId | { readonly ms: Uint64; readonly seq: undefined } | undefined {
  if (text.length > LONGEST_TEXT) return undefined;
  // Redis reads a C string, which a NUL byte ends.
  const end = text.indexOf('\0');
  const whole = end < 0 ? text : text.slice(0, end);
  const dash = whole.indexOf('-');
  const ms = parseUint64(dash < 0 ? whole : whole.slice(0, dash));
  if (ms === undefined) return undefined;
  if (dash < 0) return { ms, seq: missingSeq };
  const seqText = whole.slice(dash + 1);
  if (seqText === OPEN_SEQ) return { ms, seq: undefined };
  const seq = parseUint64(seqText);
  return seq === undefined ? undefined : { ms, seq };
}
