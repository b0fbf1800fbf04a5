/**
 * Encodes requests directly into a buffer, without intermediate strings. Every write of a node is encoded here for
 * replicas and the append only file. Source: the RESP specification; Redis aof.c catAppendOnlyGenericCommand.
 */

export const ARRAY = 42;
export const BULK = 36;
const CR = 13;
const LF = 10;
const ZERO = 48;
/** Upper bound of a header: the type, a length and the line end. */
const MAX_HEADER_BYTES = 16;
/** Up to this length, a loop is faster than latin1Write. */
const SHORT_LENGTH = 16;

/** Writes "*3" or "$12" with the line end, and returns the offset after it. */
export function writeHeader(bytes: Buffer, start: number, mark: number, count: number): number {
  let at = start;
  bytes[at++] = mark;
  if (count < 10) {
    bytes[at++] = ZERO + count;
  } else if (count < 100) {
    bytes[at++] = ZERO + Math.trunc(count / 10);
    bytes[at++] = ZERO + (count % 10);
  } else {
    const text = String(count);
    for (let i = 0; i < text.length; i++) bytes[at++] = text.charCodeAt(i);
  }
  return endLine(bytes, at);
}

/** Writes a latin1 string with its header, and returns the offset after it. */
export function writeBulk(bytes: Buffer, start: number, text: string): number {
  const { length } = text;
  const at = writeHeader(bytes, start, BULK, length);
  if (length <= SHORT_LENGTH) for (let i = 0; i < length; i++) bytes[at + i] = text.charCodeAt(i);
  else bytes.latin1Write(text, at, length);
  return endLine(bytes, at + length);
}

export function endLine(bytes: Buffer, at: number): number {
  bytes[at] = CR;
  bytes[at + 1] = LF;
  return at + 2;
}

/** Upper bound of the encoded size. */
export function requestBoundBytes(argv: readonly string[]): number {
  let boundBytes = MAX_HEADER_BYTES;
  for (let i = 0; i < argv.length; i++) boundBytes += (argv[i] as string).length + MAX_HEADER_BYTES + 2;
  return boundBytes;
}

/** Writes a request of latin1 strings at `start` and returns the offset after it. The buffer must have enough room. */
export function writeRequest(bytes: Buffer, start: number, argv: readonly string[]): number {
  let at = writeHeader(bytes, start, ARRAY, argv.length);
  for (let i = 0; i < argv.length; i++) at = writeBulk(bytes, at, argv[i] as string);
  return at;
}
