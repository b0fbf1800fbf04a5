/** What the tests of scanner.*test.ts share. */
import { RdbFileChecksum } from '../../../src/protocol/rdb/file-checksum.ts';
import { type RdbItem, type RdbKey, RdbScanner } from '../../../src/protocol/rdb/scanner.ts';

export const seed = 20_251_121;

export function scan(file: Buffer, pieceBytes = file.length): RdbItem[] {
  const scanner = new RdbScanner();
  const items: RdbItem[] = [];
  for (let at = 0; at < file.length; at += pieceBytes)
    items.push(...scanner.feed(file.subarray(at, at + pieceBytes)));
  scanner.end();
  return items;
}

export const keysOf = (items: readonly RdbItem[]): RdbKey[] =>
  items.flatMap((item) => (item.kind === 'key' ? [item.key] : []));

export function check(file: Buffer, pieceBytes = 5): boolean {
  const checksum = new RdbFileChecksum();
  for (let at = 0; at < file.length; at += pieceBytes) checksum.feed(file.subarray(at, at + pieceBytes));
  return checksum.end();
}
