/** Keeps a feed on every shard of the source, and finds the slots whose changes no feed has seen. */

import { NotNow } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import { createBacklog } from '../client/replication-link.ts';
import { type Attempt, growing, poll } from '../core/poll.ts';
import { say, type Text } from '../core/text.ts';
import type { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { cutOf } from '../protocol/text/history.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { closedSlots, hasBacklog, type Position, type Shard, slotsInDoubt } from '../transfer/live/shard.ts';
import { UNKNOWN_DB } from './changes.ts';
import type { FeedState } from './checkpoint.ts';
import type { WriteListener } from './feed.ts';
import { Feed } from './feed.ts';
import { identityOf, keysOn, markOfFeed } from './proof/source-loss.ts';
import { hasWrites } from './target.ts';

interface FeedListener extends WriteListener {
  /** Any key in these slots may differ. `reason` is undefined for the first copy. */
  readonly onGap: (slots: SlotSet, reason: Text | undefined) => void;
  /** The source has other processes or streams than these. Throws to stop the sync. */
  readonly onReplaced?: ((states: readonly FeedState[]) => Promise<void>) | undefined;
}

/** A replica that is further behind its master is left for the master. */
const maxBehindMs = 300;
/** The same during a cutover. */
const hurriedBehindMs = 30;
const maxWaitMs = 2000;

export class Feeds {
  readonly #source: DataSet;
  readonly #listener: FeedListener;
  #feeds: Feed[];
  /** What is read meanwhile is not copied. */
  #isComparing = false;
  /** Set for a cutover: no feed waits for a replica, or tries another one. */
  isHurried = false;

  /** `running` returns the feed that is already running for a state, if there is one. */
  constructor(
    source: DataSet,
    states: readonly FeedState[],
    listener: FeedListener,
    running?: (state: FeedState) => Feed | undefined,
  ) {
    this.#source = source;
    this.#listener = listener;
    this.#feeds = states.map((state) => running?.(state) ?? new Feed(source, state, listener));
  }

  get states(): FeedState[] {
    return this.#feeds.map(({ state }) => state);
  }

  /** Resolves when the listener has all writes that happened before the call. Throws a TribError. */
  async catchUp(): Promise<void> {
    const { pool } = this.#source;
    const idle = (await this.#source.survey()).filter(({ info }) => !hasBacklog(info));
    if (idle.length > 0) {
      await Promise.all(idle.map((shard) => createBacklog(pool.at(shard), pool.clock)));
      await this.#source.survey();
    }
    await this.#reportReplaced();
    let behind = this.#assign();
    for (const [feed] of behind) feed.triesReplicas = !this.isHurried;
    const isOver = ({ elapsedMs }: Attempt): boolean => {
      const isLate = (feed: Feed, { info }: Shard): boolean =>
        elapsedMs > (this.isHurried && feed.isInBacklog(info) ? hurriedBehindMs : maxBehindMs);
      for (const [feed, shard] of behind)
        feed.review(feed.shard ?? shard, isLate(feed, shard) && !hasReached(feed, shard));
      behind = behind.filter(([feed, shard]) => !hasReached(feed, shard));
      return behind.length === 0 || behind.some(([feed]) => feed.isLost || !feed.shard);
    };
    await poll(isOver, { clock: pool.clock, timeoutMs: maxWaitMs, pauseMs: growing(1, 10) });
    const [feed, shard] = behind[0] ?? [];
    if (feed === undefined || shard === undefined) return;
    throw (
      (feed.node === undefined && feed.failure) ||
      new NotNow(say`The replication stream of ${mention(shard.address)} is behind.`)
    );
  }

  /** Returns a function that records: all writes that the feeds have read by now are on the target. */
  mark(): () => void {
    const marks = this.#feeds.map((feed) => [feed, feed.position] as const);
    return () => {
      for (const [feed, copied] of marks) feed.state = { ...feed.state, copied };
    };
  }

  /**
   * Records that the target may get values from up to this position, so that it is noticed if a failover loses them.
   * Throws a NotNow for a stream that no feed follows.
   */
  noteRead({ id, offset }: Position): void {
    if (this.#isComparing) return;
    const feed = this.#feeds.find(({ state }) => state.read.id === id);
    if (feed === undefined) throw new NotNow('The source has a new master.');
    if (offset > feed.state.read.offset) feed.state = { ...feed.state, read: { id, offset } };
  }

  /** The node whose stream is followed for a shard. */
  nodeOf({ position }: Shard): Peer | undefined {
    return this.#feeds.find((feed) => feed.position.id === position.id)?.node;
  }

  /** Removes a feed without closing it. */
  take(isWanted: (feed: Feed) => boolean): Feed | undefined {
    const feed = this.#feeds.find(isWanted);
    this.#feeds = this.#feeds.filter((other) => other !== feed);
    return feed;
  }

  close(): void {
    for (const feed of this.#feeds) feed.close();
  }

  async #reportReplaced(): Promise<void> {
    const streams = () => String(this.#source.shards.map(({ position }) => position.id));
    const before = streams();
    const isReplaced = this.#feeds.some(
      ({ shard, state }) => !shard || identityOf(shard).runId !== state.runId,
    );
    if (!isReplaced && this.#feeds.length === this.#source.shards.length) return;
    this.#isComparing = true;
    try {
      await this.#listener.onReplaced?.(this.states);
    } finally {
      this.#isComparing = false;
    }
    if (streams() !== before) throw new NotNow('The source has a new master.');
  }

  #assign(): (readonly [Feed, Shard])[] {
    const { shards } = this.#source;
    const kept = new Map(
      this.#feeds.flatMap((feed) => (feed.shard && !feed.isLost ? [[feed.shard, feed]] : [])),
    );
    const ended = this.#feeds.filter((feed) => ![...kept.values()].includes(feed));
    if (ended.length > 0 || kept.size < shards.length) {
      const slots = slotsInDoubt([...kept].map(([shard, { state }]) => [shard, state.slots]));
      this.#listener.onGap(slots, this.#feeds.length === 0 ? undefined : reasonOf(ended, shards));
    }
    for (const feed of ended) feed.close();
    const pairs = shards.map((shard) => {
      const { position } = shard;
      const present = { slots: closedSlots(shard), keys: keysOn(this.#source, shard), ...identityOf(shard) };
      const first = { ...present, copied: { ...position, db: UNKNOWN_DB }, read: position };
      const feed = kept.get(shard) ?? new Feed(this.#source, first, this.#listener);
      feed.state = { ...feed.state, ...present, read: { ...feed.state.read, id: position.id } };
      return [feed, shard] as const;
    });
    this.#feeds = pairs.map(([feed]) => feed);
    return pairs;
  }
}

function hasReached({ node, position }: Feed, shard: Shard): boolean {
  return node !== undefined && position.id === shard.position.id && position.offset >= shard.position.offset;
}

function reasonOf(ended: readonly Feed[], shards: readonly Shard[]): Text {
  if (ended.length === 0) return 'The source has another shard';
  const idle = shards.find((one) =>
    ended.some((feed) => !feed.shard && hasWrites(one, markOfFeed(feed.state))),
  );
  if (idle !== undefined && cutOf(idle.info) === undefined)
    return say`${mention(idle.address)} has freed its unused backlog (repl-backlog-ttl)`;
  const shard = ended.find(({ isLost }) => isLost)?.shard;
  if (shard === undefined)
    return 'No master of the source continues the replication stream that trib followed';
  return say`The backlog of ${mention(shard.address)} (repl-backlog-size) no longer has the writes that trib missed`;
}
