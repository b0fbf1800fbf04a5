/**
 * Reads lists of the RDB types 1 (plain), 10 (ziplist), 14 (quicklist of ziplists) and 18 (quicklist of listpacks and
 * plain elements), and writes type 18.
 * Source: Redis rdb.c rdbLoadObject, rdbSaveObject; quicklist.c _quicklistNodeAllowInsert.
 */
import { type ByteReader, BytesError, ByteWriter } from '../../core/bytes.ts';
import { readLength, writeLength } from './lengths.ts';
import { ListpackReader, ListpackWriter } from './listpack.ts';
import { readBytes, readString, writeString } from './strings.ts';
import type { RdbList } from './values.ts';
import { readZiplist } from './ziplist.ts';

/** Containers of quicklist nodes: a single large element, or a listpack. */
const PLAIN = 1;
const PACKED = 2;

/** Maximum size of a node, as with list-max-listpack-size -2. */
const NODE_BYTES = 8192;
/** Redis's estimate of an entry's size in addition to its text. */
const ENTRY_OVERHEAD_BYTES = 8;

function listOf(elements: readonly string[]): RdbList {
  if (elements.length === 0) throw new BytesError('an empty list');
  return { type: 'list', size: elements.length, elements };
}

export function readPlainList(reader: ByteReader): RdbList {
  const elements: string[] = [];
  for (let left = readLength(reader); left > 0; left--) elements.push(readString(reader));
  return listOf(elements);
}

export function readZiplistList(reader: ByteReader): RdbList {
  return listOf(readZiplist(readBytes(reader)));
}

export function readZiplistNodes(reader: ByteReader): RdbList {
  const elements: string[] = [];
  for (let left = readLength(reader); left > 0; left--)
    for (const element of readZiplist(readBytes(reader))) elements.push(element);
  return listOf(elements);
}

export function readQuicklist(reader: ByteReader): RdbList {
  const elements: string[] = [];
  for (let left = readLength(reader); left > 0; left--) {
    const container = readLength(reader);
    if (container === PLAIN) {
      const element = readString(reader);
      if (element === '') throw new BytesError('an empty plain node');
      elements.push(element);
    } else if (container === PACKED) {
      const listpack = new ListpackReader(readBytes(reader));
      while (!listpack.done) elements.push(listpack.text());
    } else throw new BytesError(`unknown container ${container} of a quicklist node`);
  }
  return listOf(elements);
}

/** Writes type 18. The number of nodes comes first, so the nodes are buffered. */
export function writeQuicklist(writer: ByteWriter, list: RdbList, compress: boolean): void {
  const nodes = new ByteWriter();
  let count = 0;
  let node: ListpackWriter | undefined;
  const close = (): void => {
    if (node === undefined) return;
    writeLength(nodes, PACKED);
    writeString(nodes, node.finish(), compress);
    count++;
  };
  for (const element of list.elements) {
    const isFull = node !== undefined && node.byteLength + element.length + ENTRY_OVERHEAD_BYTES > NODE_BYTES;
    if (node === undefined || isFull) {
      close();
      node = new ListpackWriter();
    }
    node.text(element);
  }
  close();
  writeLength(writer, count);
  writer.raw(nodes.bytes());
}
