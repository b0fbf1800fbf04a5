/**
 * Parses signed 64-bit integers in their canonical decimal form, the only form that Redis stores as an integer.
 * Source: Redis util.c string2ll.
 */

/** A number if it is a safe integer, otherwise a bigint, so that equal values are equal by ===. */
export type Int64 = number | bigint;

export const INT64_MAX = 9223372036854775807n;
export const INT64_MIN = -9223372036854775808n;

/** A server's clock plus a longer time to live can overflow. The margin covers any difference between two clocks. */
export const LONGEST_SAFE_TTL_MS = 9.2233e18;

/** An integer of up to 15 digits is always safe. */
const SAFE_DIGITS = 15;
const MAX_DIGITS = 19;

/** Parses the canonical form: no plus sign, spaces, leading zeros or "-0". Returns undefined for any other text. */
export function parseInt64(text: string): Int64 | undefined {
  const length = text.length;
  const negative = text.charCodeAt(0) === 45;
  const first = negative ? 1 : 0;
  const digits = length - first;
  if (digits === 0 || digits > MAX_DIGITS) return undefined;
  if (text.charCodeAt(first) === 48) return length === 1 ? 0 : undefined;
  let value = 0;
  for (let i = first; i < length; i++) {
    const digit = text.charCodeAt(i) - 48;
    if (digit < 0 || digit > 9) return undefined;
    value = value * 10 + digit;
  }
  if (digits <= SAFE_DIGITS) return negative ? -value : value;
  return narrow(BigInt(text));
}

/** Converts a bigint. Returns undefined if it does not fit in 64 bits. */
export function narrow(value: bigint): Int64 | undefined {
  if (value > INT64_MAX || value < INT64_MIN) return undefined;
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

/** Converts a time back to an int64. As a number, the latest possible time is rounded up to 2^63, so it is clamped. */
export function timeAsInt64(timeMs: number): bigint {
  return timeMs >= 2 ** 63 ? INT64_MAX : BigInt(timeMs);
}

/** Like `timeAsInt64`, as the argument of a command. */
export function timeAsText(timeMs: number): string {
  return String(Number.isSafeInteger(timeMs) ? timeMs : timeAsInt64(Math.round(timeMs)));
}
