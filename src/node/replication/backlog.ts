/**
 * Replication backlog: the latest part of the replication stream, for partial syncs and for replicas that are still
 * receiving their RDB. Written bytes never change, so sockets can hold views of them. As in Redis, the first byte
 * of a stream has offset 1.
 * Source: replication.c feedReplicationBuffer, incrementalTrimReplicationBacklog.
 */

import { request } from '../../protocol/resp/encode.ts';
import { requestBoundBytes, writeRequest } from '../../protocol/resp/write-request.ts';

interface Block {
  /** Offset of the first byte. */
  readonly offset: number;
  readonly bytes: Buffer;
  used: number;
}

const MIN_BLOCK_BYTES = 16 * 1024;

export class Backlog {
  #capacityBytes: number;
  #blocks: Block[] = [];
  #endOffset: number;
  #heldBytes = 0;
  /** Data from this offset on must not be dropped. */
  #pinnedOffset = Number.POSITIVE_INFINITY;

  /** `endOffset`: offset of the last byte before the backlog. `capacityBytes`: repl-backlog-size. */
  constructor(endOffset: number, capacityBytes: number) {
    this.#endOffset = endOffset;
    this.#capacityBytes = capacityBytes;
  }

  /** Offset of the last byte. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** Offset of the first available byte; `endOffset` + 1 if empty. */
  get firstOffset(): number {
    return this.#blocks[0]?.offset ?? this.#endOffset + 1;
  }

  get length(): number {
    return this.#endOffset + 1 - this.firstOffset;
  }

  /** Allocated memory. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** True if the backlog can serve the stream from `offset`. */
  reaches(offset: number): boolean {
    return offset >= this.firstOffset && offset <= this.#endOffset + 1;
  }

  /** Appends a latin1 string, or a copy of bytes. */
  append(data: string | Uint8Array): void {
    for (let from = 0; from < data.length;) {
      const block = this.#blockWithRoom(data.length - from);
      const count = Math.min(data.length - from, block.bytes.length - block.used);
      if (typeof data === 'string') {
        const piece = count === data.length ? data : data.slice(from, from + count);
        block.bytes.latin1Write(piece, block.used, count);
      } else {
        block.bytes.set(data.subarray(from, from + count), block.used);
      }
      block.used += count;
      from += count;
      this.#endOffset += count;
    }
    this.#trim();
  }

  /** Appends a command, encoded as a request. */
  appendRequest(argv: readonly string[]): void {
    const block = this.#blocks.at(-1);
    if (block === undefined || block.used + requestBoundBytes(argv) > block.bytes.length) {
      this.append(request(argv));
      return;
    }
    const end = writeRequest(block.bytes, block.used, argv);
    this.#endOffset += end - block.used;
    block.used = end;
  }

  /** Views of all bytes from `offset` on, which must be available. */
  from(offset: number): Uint8Array[] {
    const views: Uint8Array[] = [];
    for (let at = this.#blocks.length - 1; at >= 0; at--) {
      const block = this.#blocks[at] as Block;
      const start = Math.max(0, offset - block.offset);
      if (start < block.used) views.push(block.bytes.subarray(start, block.used));
      if (block.offset <= offset) break;
    }
    return views.reverse();
  }

  /** The last `count` bytes at most, as latin1; undefined if empty. */
  lastBytes(count: number): string | undefined {
    if (this.length === 0) return undefined;
    const views = this.from(Math.max(this.firstOffset, this.#endOffset + 1 - count));
    return Buffer.concat(views).latin1Slice();
  }

  /** Keeps all data from `offset` on, regardless of the capacity. Infinity unpins. */
  pin(offset: number): void {
    this.#pinnedOffset = offset;
    this.#trim();
  }

  resize(capacityBytes: number): void {
    this.#capacityBytes = capacityBytes;
    this.#trim();
  }

  #blockWithRoom(wantedBytes: number): Block {
    const last = this.#blocks.at(-1);
    if (last !== undefined && last.used < last.bytes.length) return last;
    // Small relative to the capacity, so that dropping a block loses little history.
    const limit = Math.max(MIN_BLOCK_BYTES, Math.floor(this.#capacityBytes / 16));
    const size = Math.min(limit, Math.max(MIN_BLOCK_BYTES, wantedBytes));
    const block = { offset: this.#endOffset + 1, bytes: Buffer.allocUnsafeSlow(size), used: 0 };
    this.#blocks.push(block);
    this.#heldBytes += size;
    return block;
  }

  /** Drops the oldest blocks beyond the capacity, unless pinned. */
  #trim(): void {
    let dropped = 0;
    for (; dropped < this.#blocks.length - 1; dropped++) {
      const next = this.#blocks[dropped + 1] as Block;
      const left = this.#endOffset + 1 - next.offset;
      if (left < this.#capacityBytes || next.offset > this.#pinnedOffset) break;
      this.#heldBytes -= (this.#blocks[dropped] as Block).bytes.length;
    }
    if (dropped > 0) this.#blocks.splice(0, dropped);
  }
}
