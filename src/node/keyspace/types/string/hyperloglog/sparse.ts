/**
 * Sparse representation: runs of equal registers, as opcodes of one or two bytes. ZERO 00xxxxxx: 1 to 64 registers
 * of 0. XZERO 01xxxxxx yyyyyyyy: 1 to 16384 registers of 0. VAL 1vvvvvxx: 1 to 4 registers of 1 to 32. Updates must
 * produce the same opcodes as Redis, because replicas compare digests.
 * Source: Redis hyperloglog.c hllSparseSet.
 */
import type { ByteString } from '../byte-string.ts';
import { REGISTERS } from './hash.ts';

/** Highest register value that an opcode can store. */
const SPARSE_MAX_COUNT = 32;
const MAX_ZEROS = 64;
const MAX_VALUES = 4;
/** Number of opcodes to check for a merge after a change. */
const MERGE_OPCODES = 5;

/** All registers are 0. */
export const EMPTY_SPARSE: readonly number[] = zeros(REGISTERS);

function zeros(run: number): number[] {
  const length = run - 1;
  return run > MAX_ZEROS ? [(length >> 8) | 0x40, length & 0xff] : [length];
}

function values(count: number, run: number): number {
  return ((count - 1) << 2) | (run - 1) | 0x80;
}

const isValue = (opcode: number): boolean => opcode >= 0x80;
const isLongZero = (opcode: number): boolean => (opcode & 0xc0) === 0x40;
const countOf = (opcode: number): number => (isValue(opcode) ? ((opcode >> 2) & 0x1f) + 1 : 0);
const sizeOf = (opcode: number): number => (isLongZero(opcode) ? 2 : 1);

/** Number of registers that the opcode at `at` covers. */
function runAt(bytes: Uint8Array, at: number): number {
  const opcode = bytes[at] as number;
  if (isValue(opcode)) return (opcode & 3) + 1;
  // If the second byte of an XZERO is missing, read it as 0, like the terminator of a C string.
  if (isLongZero(opcode)) return (((opcode & 0x3f) << 8) | (bytes[at + 1] ?? 0)) + 1;
  return (opcode & 0x3f) + 1;
}

/**
 * Visits each run of registers. Returns false if the opcodes do not cover exactly all registers; does not visit
 * a run that exceeds them.
 */
export function eachRun(
  bytes: Uint8Array,
  start: number,
  visit: (index: number, run: number, count: number) => void,
): boolean {
  let index = 0;
  for (let at = start; at < bytes.length; at += sizeOf(bytes[at] as number)) {
    const run = runAt(bytes, at);
    if (index + run > REGISTERS) return false;
    visit(index, run, countOf(bytes[at] as number));
    index += run;
  }
  return index === REGISTERS;
}

/**
 * Opcodes in the format of PFDEBUG DECODE: "Z:" and "z:" for zeros, "v:" for value and run. Returns undefined if
 * there are more opcodes than registers, so that a corrupt string cannot use much memory.
 */
export function describeOpcodes(bytes: Uint8Array, start: number): string | undefined {
  const words: string[] = [];
  for (let at = start; at < bytes.length; at += sizeOf(bytes[at] as number)) {
    if (words.length === REGISTERS) return undefined;
    const opcode = bytes[at] as number;
    const run = runAt(bytes, at);
    if (isValue(opcode)) words.push(`v:${countOf(opcode)},${run}`);
    else words.push(`${isLongZero(opcode) ? 'Z' : 'z'}:${run}`);
  }
  return words.join(' ');
}

/** Result of `raiseSparse`. 'full' means that the change needs the dense representation. */
export type Raised = 'raised' | 'unchanged' | 'full' | 'corrupt';

/** Raises the register `index` to `count`, unless the whole string would exceed `maxBytes`. */
export function raiseSparse(
  string: ByteString,
  start: number,
  index: number,
  count: number,
  maxBytes: number,
): Raised {
  if (count > SPARSE_MAX_COUNT) return 'full';
  const bytes = string.bytes;
  let first = 0;
  let at = start;
  let before = start;
  let run = 0;
  for (; at < bytes.length; at += sizeOf(bytes[at] as number)) {
    run = runAt(bytes, at);
    if (index < first + run) break;
    before = at;
    first += run;
  }
  if (at >= bytes.length) return 'corrupt';
  const opcode = bytes[at] as number;
  const current = countOf(opcode);
  if (current >= count) return 'unchanged';
  if (run === 1 && !isLongZero(opcode)) {
    bytes[at] = values(count, 1);
  } else {
    const same = (length: number): number[] =>
      length === 0 ? [] : current > 0 ? [values(current, length)] : zeros(length);
    const opcodes = [...same(index - first), values(count, 1), ...same(first + run - 1 - index)];
    const size = sizeOf(opcode);
    const growth = opcodes.length - size;
    if (growth > 0 && bytes.length + growth > maxBytes) return 'full';
    // If the old opcode is cut off at the end, cut off the new ones too.
    const missing = Math.max(0, at + size - bytes.length);
    string.splice(at, size, opcodes.slice(0, opcodes.length - missing));
  }
  mergeNeighbours(string, before);
  return 'raised';
}

/** Merges adjacent VAL opcodes with the same value if one opcode can cover them. */
function mergeNeighbours(string: ByteString, from: number): void {
  let at = from;
  for (let left = MERGE_OPCODES; left > 0 && at < string.length; left--) {
    const bytes = string.bytes;
    const opcode = bytes[at] as number;
    const next = bytes[at + 1] ?? 0;
    if (isValue(opcode) && isValue(next) && countOf(opcode) === countOf(next)) {
      const run = runAt(bytes, at) + runAt(bytes, at + 1);
      if (run <= MAX_VALUES) {
        string.splice(at, 2, [values(countOf(opcode), run)]);
        continue;
      }
    }
    at += sizeOf(opcode);
  }
}
