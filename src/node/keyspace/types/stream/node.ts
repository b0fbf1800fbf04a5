/**
 * A node of a stream: consecutive entries, and the size that they have in Redis's listpack. Its size and number of
 * entries decide when it is full. Approximate trimming removes only whole nodes. Deleted entries stay marked until
 * all entries of the node are deleted.
 * Source: Redis t_stream.c streamAppendItem, streamTrim, streamIteratorRemoveEntry.
 */
import { integerBytes } from '../../../../protocol/rdb/listpack.ts';
import { entryBytes, nodeHeaderBytes } from '../../../../protocol/rdb/stream-nodes.ts';
import type { RdbStreamEntry, RdbStreamNode } from '../../../../protocol/rdb/values.ts';
import { compareIds, type StreamId, type Uint64 } from '../../../../protocol/text/stream-id.ts';
import { Counted, textBytes } from '../memory.ts';
import { firstFrom } from './id-list.ts';

/** Measured in V8: a node with its ID, names and arrays, and the places of an entry's ID and of each value. */
const NODE_BYTES = 480;
const ID_BYTES = 20;
const VALUE_BYTES = 10;

/** An entry that is not deleted. Read-only for other modules. */
export type StreamEntry = Pick<RdbStreamEntry, 'id' | 'names' | 'values'>;

export class StreamNode extends Counted implements RdbStreamNode {
  readonly id: StreamId;
  readonly names: readonly string[];
  /**
   * The two numbers of each ID, and the values of all entries. An object for each entry would take four times the memory
   * and slow down XADD, because the garbage collector moves every new object that is kept.
   */
  readonly #ids: Uint64[] = [];
  readonly #values: string[] = [];
  /** Field names that differ from the node's, by the index of their entry. */
  #otherNames: Map<number, readonly string[]> | undefined;
  /** Where the values of each entry start; undefined while all entries have as many as the node has names. */
  #starts: number[] | undefined;
  /** Number of entries that are not deleted. */
  live = 0;
  /** All entries before this index are deleted. */
  #firstLive = 0;
  /** Indexes of the other deleted entries. */
  #deleted: Set<number> | undefined;
  /** Size of the listpack without its two counters; undefined until first needed. */
  #bytes: number | undefined;

  /** Creates an empty node with the ID and field names of its first entry. */
  constructor(id: StreamId, names: readonly string[]) {
    super(NODE_BYTES + textsBytes(names));
    this.id = id;
    this.names = names;
  }

  static from({ id, names, entries }: RdbStreamNode): StreamNode {
    const node = new StreamNode(id, names);
    for (const entry of entries) {
      if (entry.deleted) node.#markDeleted(node.#size);
      else node.live++;
      node.#push(entry);
    }
    return node;
  }

  /** Number of entries, deleted ones included. */
  get #size(): number {
    return this.#ids.length / 2;
  }

  /** All entries, deleted ones included. */
  get entries(): RdbStreamEntry[] {
    const entries: RdbStreamEntry[] = [];
    for (let at = 0; at < this.#size; at++)
      entries.push({ ...this.#entry(at), deleted: this.#isDeleted(at) });
    return entries;
  }

  /** ID of the first entry, deleted or not; undefined if the node is empty. The same applies to `lastId`. */
  get firstId(): StreamId | undefined {
    return this.#size === 0 ? undefined : this.#id(0);
  }

  get lastId(): StreamId | undefined {
    return this.#size === 0 ? undefined : this.#id(this.#size - 1);
  }

  #id(at: number): StreamId {
    return { ms: this.#ids[2 * at] as Uint64, seq: this.#ids[2 * at + 1] as Uint64 };
  }

  #entry(at: number): StreamEntry {
    const names = this.#otherNames?.get(at) ?? this.names;
    const start = this.#starts?.[at] ?? at * names.length;
    return { id: this.#id(at), names, values: this.#values.slice(start, start + names.length) };
  }

  #isDeleted(at: number): boolean {
    return at < this.#firstLive || this.#deleted?.has(at) === true;
  }

  #markDeleted(at: number): void {
    this.#deleted ??= new Set();
    this.#deleted.add(at);
  }

  get bytes(): number {
    return this.#bytesOfAll() + integerBytes(this.live) + integerBytes(this.#size - this.live);
  }

  #bytesOfAll(): number {
    if (this.#bytes === undefined) {
      this.#bytes = nodeHeaderBytes(this.names);
      for (let at = 0; at < this.#size; at++) this.#bytes += entryBytes(this, this.#entry(at));
    }
    return this.#bytes;
  }

  /** True if an entry with this many bytes of text fits. `maxEntries` 0 means unlimited. */
  takes(addedBytes: number, maxBytes: number, maxEntries: number): boolean {
    if (maxEntries > 0 && this.#size >= maxEntries) return false;
    return this.bytes + addedBytes < maxBytes;
  }

  /** Appends an entry. */
  add(entry: StreamEntry): void {
    // Compute this first: #bytesOfAll would otherwise count the new entry too.
    this.#bytes = this.#bytesOfAll() + entryBytes(this, entry);
    this.#push(entry);
    this.live++;
  }

  /** Counts the entry's memory, which is only freed with the node. */
  #push({ id, names, values }: StreamEntry): void {
    let bytes = ID_BYTES + VALUE_BYTES * values.length + textsBytes(values);
    if (names !== this.names) {
      this.#otherNames ??= new Map();
      this.#otherNames.set(this.#size, names);
      bytes += textsBytes(names);
      if (names.length !== this.names.length)
        this.#starts ??= Array.from({ length: this.#size }, (_, at) => at * this.names.length);
    }
    this.#starts?.push(this.#values.length);
    this.#ids.push(id.ms, id.seq);
    for (const value of values) this.#values.push(value);
    this.count(bytes);
  }

  /** Index of the first entry that is not before `id`. */
  #placeOf(id: StreamId): number {
    return firstFrom(id, this.#size, (at) => this.#id(at));
  }

  /** Index of the entry; undefined if it is deleted or never existed. */
  #indexOf(id: StreamId): number | undefined {
    const at = this.#placeOf(id);
    const exists = at < this.#size && compareIds(this.#id(at), id) === 0 && !this.#isDeleted(at);
    return exists ? at : undefined;
  }

  find(id: StreamId): StreamEntry | undefined {
    const at = this.#indexOf(id);
    return at === undefined ? undefined : this.#entry(at);
  }

  /** Returns true if the entry existed. */
  delete(id: StreamId): boolean {
    const at = this.#indexOf(id);
    if (at === undefined) return false;
    this.#markDeleted(at);
    this.live--;
    return true;
  }

  /** Deletes the first `count` entries, but none from `end` on. Returns their number. */
  deleteFirst(count: number, end: StreamId | undefined): number {
    let deleted = 0;
    for (; this.#firstLive < this.#size; this.#firstLive++) {
      const at = this.#firstLive;
      if (deleted === count || (end !== undefined && compareIds(this.#id(at), end) >= 0)) break;
      if (!this.#isDeleted(at)) deleted++;
    }
    this.live -= deleted;
    return deleted;
  }

  /** Entries from `id` on, in order. */
  *from(id: StreamId): IterableIterator<StreamEntry> {
    for (let at = Math.max(this.#firstLive, this.#placeOf(id)); at < this.#size; at++)
      if (!this.#isDeleted(at)) yield this.#entry(at);
  }

  /** Entries up to `id`, in reverse order. */
  *backFrom(id: StreamId): IterableIterator<StreamEntry> {
    for (let at = Math.min(this.#size - 1, this.#placeOf(id)); at >= this.#firstLive; at--)
      if (!this.#isDeleted(at) && compareIds(this.#id(at), id) <= 0) yield this.#entry(at);
  }
}

function textsBytes(texts: readonly string[]): number {
  let bytes = 0;
  for (const text of texts) bytes += textBytes(text);
  return bytes;
}
