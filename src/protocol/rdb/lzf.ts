/**
 * Compresses and decompresses strings in RDB with LZF. A control byte below 32 is followed by control + 1 literal
 * bytes. Any other control byte is a back reference: 3 bits of length and 13 bits of distance, with an extra length
 * byte between them if the 3 bits are all set. The compressor chooses the same matches as Redis, so that a value has
 * the same DUMP payload on both servers. Source: the LibLZF format description; Redis lzf_c.c and lzf_d.c.
 */
import { BytesError } from '../../core/bytes.ts';

const MAX_LITERALS = 32;
const MAX_DISTANCE = 8192;
const MAX_MATCH = 264;
/** The best possible ratio: 3 bytes represent 264. */
const MAX_EXPANSION = MAX_MATCH / 3;

const HASH_BITS = 16;
/**
 * Last position of each hash of three bytes. The table is kept between calls, because clearing 256 KiB costs more
 * than compressing a short string. Positions keep increasing across calls, so entries of earlier calls are recognised
 * as stale.
 */
const lastPositions = new Int32Array(1 << HASH_BITS);
let nextBase = 1;

function hashOf(bytes: Uint8Array, at: number): number {
  const middle = bytes[at + 1] as number;
  const first = ((bytes[at] as number) << 8) | middle;
  const last = (middle << 8) | (bytes[at + 2] as number);
  return (first - last * 5) & ((1 << HASH_BITS) - 1);
}

/** Length of the match of `from` and `at`, at least 3. Near the end of the input it can stop early, as in Redis. */
function matchLength(bytes: Uint8Array, from: number, at: number, end: number): number {
  const room = Math.min(end - at - 2, MAX_MATCH);
  const most = room > 16 ? Math.max(room, 19) : room;
  let length = 3;
  while (length < most && bytes[from + length] === bytes[at + length]) length++;
  return length;
}

/**
 * Compresses the bytes [0, end) of `input` into `output` and returns the compressed length, or 0 if it would exceed
 * `limit`. `output` must have room for `limit` + 4 bytes.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: hot loop, with its state in local variables
export function lzfCompress(input: Uint8Array, end: number, output: Uint8Array, limit: number): number {
  if (end === 0 || limit === 0) return 0;
  if (nextBase > 0x7fffffff - end) {
    lastPositions.fill(0);
    nextBase = 1;
  }
  const base = nextBase;
  nextBase += end;

  let at = 0;
  let literals = 0;
  // Reserve the byte before the literals for their control byte.
  let out = 1;
  while (at < end - 2) {
    const hash = hashOf(input, at);
    const from = (lastPositions[hash] as number) - base;
    lastPositions[hash] = base + at;
    const distance = at - from - 1;
    if (
      from > 0 &&
      distance < MAX_DISTANCE &&
      input[from] === input[at] &&
      input[from + 1] === input[at + 1] &&
      input[from + 2] === input[at + 2]
    ) {
      if (out - (literals === 0 ? 1 : 0) + 4 >= limit) return 0;
      if (literals === 0) out--;
      else output[out - literals - 1] = literals - 1;
      const length = matchLength(input, from, at, end);
      const code = length - 2;
      if (code < 7) {
        output[out++] = (distance >> 8) | (code << 5);
      } else {
        output[out++] = (distance >> 8) | (7 << 5);
        output[out++] = code - 7;
      }
      output[out++] = distance & 0xff;
      literals = 0;
      out++;
      at += length;
      if (at >= end - 2) break;
      // Like Redis, only index the last two positions of a match.
      lastPositions[hashOf(input, at - 2)] = base + at - 2;
      lastPositions[hashOf(input, at - 1)] = base + at - 1;
    } else {
      if (out >= limit) return 0;
      output[out++] = input[at++] as number;
      if (++literals === MAX_LITERALS) {
        output[out - literals - 1] = literals - 1;
        literals = 0;
        out++;
      }
    }
  }
  if (out + 3 > limit) return 0;
  while (at < end) {
    output[out++] = input[at++] as number;
    if (++literals === MAX_LITERALS) {
      output[out - literals - 1] = literals - 1;
      literals = 0;
      out++;
    }
  }
  if (literals === 0) out--;
  else output[out - literals - 1] = literals - 1;
  return out;
}

/** True if `compressedLength` bytes can expand to `length`. Check this before allocating the output. */
export function lzfCanExpandTo(compressedLength: number, length: number): boolean {
  return length <= compressedLength * MAX_EXPANSION;
}

/** Decompresses the bytes [start, end) of `input`. Throws BytesError unless they fill `output` exactly. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: hot loop, with its state in local variables
export function lzfDecompress(input: Uint8Array, start: number, end: number, output: Uint8Array): void {
  let at = start;
  let out = 0;
  while (at < end) {
    const control = input[at++] as number;
    if (control < MAX_LITERALS) {
      const next = at + control + 1;
      if (next > end || out + control + 1 > output.length)
        throw new BytesError('LZF: literals exceed the input or output');
      while (at < next) output[out++] = input[at++] as number;
      continue;
    }
    let code = control >> 5;
    if (at + (code === 7 ? 2 : 1) > end) throw new BytesError('LZF: truncated back reference');
    if (code === 7) code += input[at++] as number;
    let from = out - ((control & 0x1f) << 8) - (input[at++] as number) - 1;
    const next = out + code + 2;
    if (from < 0 || next > output.length) throw new BytesError('LZF: back reference outside the output');
    // Source and target may overlap, which repeats a short pattern.
    while (out < next) output[out++] = output[from++] as number;
  }
  if (out !== output.length) throw new BytesError(`LZF: ${out} bytes instead of ${output.length}`);
}
