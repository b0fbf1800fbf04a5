/** Reads the replies to SCAN. A Buffer for each name would cost more than the server needs to find it. Pure. */
import { BULK } from '../protocol/resp/write-request.ts';
import { crc16With, keySlot, SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import type { SlotSet } from '../protocol/slots/slot-set.ts';
import type { Command, Reply } from './command.ts';

const CR = 13;
const LF = 10;
const BACKSLASH = 92;
const ZERO = 48;
const BRACE = 123;
const head = /^\*2\r\n\$\d+\r\n(\d+)\r\n\*(\d+)\r\n/;
const maxHeadBytes = 64;
/** V8 does not copy a longer part of a string, so a name that is kept would keep its whole page in memory. */
const longestCopied = 12;

/** As the first command of a request, it may get its names in one Buffer, which only this file can read. */
export function packedScan(command: Command): Command {
  return Object.assign([...command], { isPacked: true });
}

/** The reply at the start of `bytes`, and where it ends. Undefined unless that is a complete reply to SCAN. */
export function readPackedScan(bytes: Buffer): { readonly reply: Reply; readonly end: number } | undefined {
  const [text, cursor = '', count] = head.exec(bytes.toString('latin1', 0, maxHeadBytes)) ?? [];
  if (text === undefined) return undefined;
  let at = text.length;
  for (let left = Number(count); left > 0; left--) {
    if (bytes[at++] !== BULK) return undefined;
    let length = 0;
    while (at < bytes.length && bytes[at] !== CR) length = length * 10 + (bytes[at++] as number) - ZERO;
    at += length + 4;
    if (length < 0 || at > bytes.length) return undefined;
  }
  return { reply: [Buffer.from(cursor), bytes.subarray(text.length, at)], end: at };
}

/** The names in the second part of a reply, in latin1. */
export function namesIn(list: Reply | undefined): string[] {
  if (!Buffer.isBuffer(list)) return (list as Buffer[]).map((name) => name.latin1Slice());
  const text = list.latin1Slice();
  const names: string[] = [];
  for (let at = 1; at < list.length;) {
    let length = 0;
    while (list[at] !== CR) length = length * 10 + (list[at++] as number) - ZERO;
    const end = at + 2 + length;
    names.push(length <= longestCopied ? text.slice(at + 2, end) : list.latin1Slice(at + 2, end));
    at = end + 3;
  }
  return names;
}

/** Names with a line feed after each. */
export interface Lines {
  readonly text: string;
  readonly length: number;
}

/** The names in these slots, if the reply is packed and none has to be escaped. Makes no string for a name without a hash tag. */
export function plainLinesIn(list: Reply | undefined, slots: SlotSet): Lines | undefined {
  if (!Buffer.isBuffer(list)) return undefined;
  const lines = Buffer.allocUnsafe(list.length);
  let [size, count] = [0, 0];
  for (let at = 1; at < list.length; at += 3) {
    let length = 0;
    while (list[at] !== CR) length = length * 10 + (list[at++] as number) - ZERO;
    at += 2;
    let end = size;
    let crc = 0;
    let hasTag = false;
    while (end < size + length) {
      const byte = list[at++] as number;
      if (!isPlainByte(byte)) return undefined;
      hasTag ||= byte === BRACE;
      crc = crc16With(crc, byte);
      lines[end++] = byte;
    }
    if (!slots.has(hasTag ? keySlot(lines.latin1Slice(size, end)) : crc % SLOT_COUNT)) continue;
    lines[end] = LF;
    size = end + 1;
    count++;
  }
  return { text: lines.latin1Slice(0, size), length: count };
}

/** Printable ASCII other than the backslash. */
export function isPlainByte(byte: number): boolean {
  return byte >= 0x20 && byte <= 0x7e && byte !== BACKSLASH;
}
