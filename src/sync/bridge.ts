/**
 * Keeps the writes of the source in memory while one sync hands over to another. A busy source fills its backlog in
 * less time than that takes, and the new sync would have to copy everything again.
 */

import type { DataSet } from '../transfer/live/data-set.ts';
import { UNKNOWN_DB } from './changes.ts';
import type { FeedState } from './checkpoint.ts';
import type { Effect, Write } from './effects.ts';
import type { Feed, WriteListener } from './feed.ts';
import { Feeds } from './feeds.ts';

const maxBytes = 256 * 2 ** 20;
/** The estimated memory of an argument beside its bytes. */
const bytesPerArgument = 150;

export class Bridge {
  readonly #source: DataSet;
  readonly #feeds: Feeds;
  #writes: (readonly [Write, Effect])[] = [];
  #bytes = 0;

  constructor(source: DataSet) {
    this.#source = source;
    this.#feeds = new Feeds(source, [], { onWrite: this.#keep.bind(this), onGap: () => {} });
  }

  /** True once it has given up, because the writes took too much memory. */
  get isFull(): boolean {
    return this.#bytes > maxBytes;
  }

  /** Resolves once the bridge is reading the streams of all shards. Throws a TribError. */
  open(): Promise<void> {
    return this.#feeds.catchUp();
  }

  /**
   * Replays the writes since `state` to `listener`, and returns the running feed that continues from there. Returns
   * undefined if the bridge lacks some of these writes.
   */
  continue(state: FeedState, listener: WriteListener): Feed | undefined {
    const { id, offset, db } = state.copied;
    if (this.isFull) return undefined;
    const feed = this.#feeds.take(
      ({ state: { copied }, position }) => copied.id === id && position.id === id && copied.offset <= offset,
    );
    if (feed === undefined) return undefined;
    // A stream names its database only when that changes, so the bridge may not know it.
    const onWrite = (write: Write, effect: Effect): void => {
      if (write.offset <= offset) return;
      listener.onWrite(write.db === UNKNOWN_DB ? { ...write, db: this.#source.swap(db) } : write, effect);
    };
    for (const [write, effect] of this.#writes) if (write.id === id) onWrite(write, effect);
    if (feed.position.db === UNKNOWN_DB) feed.position = { ...feed.position, db };
    feed.state = state;
    feed.listener = { onWrite };
    return feed;
  }

  /** Closes the feeds that no sync has continued. */
  close(): void {
    this.#feeds.close();
    this.#writes = [];
  }

  #keep(write: Write, effect: Effect): void {
    for (const { length } of write.args) this.#bytes += length + bytesPerArgument;
    if (this.isFull) this.close();
    else this.#writes.push([write, effect]);
  }
}
