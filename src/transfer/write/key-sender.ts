/**
 * Sends batches of keys with RESTORE to the masters of their slots until each key is settled, and follows slots that
 * move meanwhile. Overwrites nothing unless requested: a key that already exists is compared, and reported if it
 * differs. Source: https://redis.io/commands/restore, Redis cluster.c restoreCommand.
 */

import {
  ConnectionBroke,
  ConnectionLost,
  NotNow,
  type Reply,
  ReplyError,
  refusal,
} from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import type { StepContext } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { allEnded } from '../../core/all-ended.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { type Attempt, poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { outOfMemory } from '../../guards/stops.ts';
import { hasEitherForm, withLengthForm } from '../../protocol/rdb/back-lengths.ts';
import { unlessMalformed } from '../../protocol/rdb/malformed.ts';
import { isExpiringHash } from '../../protocol/rdb/objects.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { isBulkTooLong } from '../../protocol/text/request-limit.ts';
import { hasShortLengths } from '../../protocol/text/server-bugs.ts';
import { isBusyKeyError, isOutOfMemory, isUnreadablePayload } from '../../protocol/text/server-replies.ts';
import type { KeyRouter } from '../../survey/key-router.ts';
import {
  type Copy,
  type CopyDifference,
  differenceBetween,
  transferToleranceMs,
} from '../copy-difference.ts';
import { swapDatabase } from '../live/from-db.ts';
import { nameOfKey } from '../live/scope.ts';
import { transferPauseMs, transferTimeoutMs } from '../migrate/migrate.ts';
import { refuseOversized } from '../migrate/oversized.ts';
import { commandsOfReading, readCopies } from '../read-copies.ts';
import type { ServerClock } from '../server-clock.ts';
import {
  bytesOf,
  commandOf,
  type Encoding,
  type Entry,
  encodeEntries,
  groupByPlace,
  writingLane,
} from './entries.ts';
import { LeftKeys } from './left-keys.ts';

/** Size of a pipeline to one master. */
export const batchBytes = 256 * 1024;

/** A database on a master. */
interface Place {
  readonly node: Peer;
  readonly db: number;
}

export interface Destination extends Encoding {
  readonly router: KeyRouter;
  /** The database of the masters that gets the entries of database 0. */
  readonly toDb?: number | undefined;
  /** Unix ms on the master whose clock is furthest ahead, if that may be later than `nowMs`. */
  readonly latestMs?: () => number;
  /** Receives the keys whose values a master cannot read. */
  readonly onUnreadable: (entry: Entry, reply: string) => void;
}

export class KeysWritten {
  written = 0;
  deleted = 0;
  /** Keys that existed with the same value and time to live. */
  already = 0;
  /** Those of them that an attempt without a reply may have written. */
  unconfirmed = 0;
  /** Keys that existed with another value or time to live. */
  readonly differing = new LeftKeys();
  /** Keys that existed with other bytes, which proves nothing for their type. */
  readonly uncompared = new LeftKeys();
}

export class KeySender {
  readonly result = new KeysWritten();
  readonly #context: StepContext;
  readonly #destination: Destination;
  readonly #unanswered = new WeakSet<Entry>();
  #isStopped = false;

  constructor(destination: Destination, context: StepContext) {
    this.#destination = destination;
    this.#context = context;
  }

  /** Ends the batches in progress after their present attempt. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Resolves when every entry is settled. Throws a TribError. */
  async deliver(entries: readonly Entry[]): Promise<void> {
    const { clock, signal, emit } = this.#context;
    let left = entries;
    let hasFailed = false;
    const isOver = (): boolean => left.length === 0 || this.#isStopped;
    const sendLeft = async ({ renew }: Attempt): Promise<Round> => {
      // The failed node may no longer be the master.
      if (hasFailed) await this.#destination.router.tryRefresh();
      const round = new Round();
      await this.#attempt(left, round);
      if (round.again.length < left.length) renew();
      left = round.again;
      hasFailed = round.reason !== '';
      if (hasFailed && signal.aborted && !isOver()) throw new Interrupted();
      return round;
    };
    // The first redirections are followed at once.
    const send = async (attempt: Attempt): Promise<Round> => {
      const round = await sendLeft(attempt);
      return attempt.count === 1 && !hasFailed && !isOver() ? sendLeft(attempt) : round;
    };
    await poll(send, {
      clock,
      pauseMs: transferPauseMs,
      timeoutMs: ({ cause }) => transferTimeoutMs(this.#context, cause),
      until: isOver,
      onWait: ({ node, reason }) => node && emit({ type: 'retrying', node, reason }),
      giveUp: ({ reason }, waitedMs) =>
        new TribError(
          'timeout',
          `Keys could not be written for ${Math.round(waitedMs / 1000)} s: ${reason}`,
          {
            hint: this.#context.pool.options.standalone
              ? 'The keys that were written stay on the server. Continue when it accepts writes.'
              : say`The keys that were written stay in the cluster. Continue when ${advice`trib check`} reports no errors.`,
          },
        ),
    });
  }

  async #attempt(entries: readonly Entry[], round: Round): Promise<void> {
    const { router, toDb } = this.#destination;
    const sent = groupByPlace(entries, ({ key }) => router.of(keySlot(key))).map(async ([node, group]) => {
      if (node !== undefined)
        return this.#send({ node, db: swapDatabase(group[0]?.db ?? 0, toDb) }, group, round);
      for (const entry of group) round.retry(entry, `slot ${keySlot(entry.key)} has no master`);
    });
    await allEnded(sent);
  }

  async #send(place: Place, entries: readonly Entry[], round: Round): Promise<void> {
    const replies = await round.reach(place.node, this.#write(place, entries, false));
    if (replies === undefined) {
      for (const entry of entries) round.retry(entry, round.reason);
      return;
    }
    const busy: Entry[] = [];
    let written = 0;
    let index = 0;
    for (const entry of entries) {
      const reply = replies[index++] ?? null;
      if (!(reply instanceof ReplyError)) written += this.#count(entry, reply);
      else if (isBusyKeyError(reply.message)) busy.push(entry);
      else if (reply.code === 'ASK') written += await this.#sendAsking(place, entry, reply, round);
      else this.#judge(place, entry, reply, round);
    }
    this.result.written += written;
    if (written > 0) this.#context.emit({ type: 'keys-written', target: place.node.address, keys: written });
    if (busy.length > 0) await this.#compare(place, busy, round);
  }

  /** Returns 1 if the entry was written. */
  #count({ object }: Entry, reply: Reply): number {
    if (object !== undefined) return 1;
    this.result.deleted += Number(reply);
    return 0;
  }

  /** Sends the entry to the node that imports the slot. Returns 1 if it was written. */
  async #sendAsking(
    { node: owner, db }: Place,
    entry: Entry,
    redirected: ReplyError,
    round: Round,
  ): Promise<number> {
    const node = this.#destination.router.follow(redirected.message, owner)?.node;
    if (node === undefined) {
      round.retry(entry, redirected.message);
      return 0;
    }
    const target = { node, db };
    const replies = await round.reach(node, this.#write(target, [entry], true));
    const [asked, reply = null] = replies ?? [];
    if (asked instanceof ReplyError && !asked.isPassing) throw refusal(node.address, ['ASKING'], asked);
    if (replies === undefined) round.retry(entry, round.reason);
    else if (!(reply instanceof ReplyError)) return this.#count(entry, reply);
    else if (isBusyKeyError(reply.message)) await this.#compareSome(target, [entry], round, true);
    else this.#judge(target, entry, reply, round);
    return 0;
  }

  /** Masters of one cluster can differ in the form of listpacks that they read. Throws a TribError. */
  async #inFormOf(node: Peer, entries: readonly Entry[]): Promise<readonly Entry[]> {
    const converted = (isShort: boolean): readonly Entry[] =>
      entries.map((entry) => {
        const { object } = entry;
        const fitting = object && unlessMalformed(object, () => withLengthForm(object, isShort));
        return fitting === object ? entry : { ...entry, object: fitting };
      });
    // A master can be upgraded during a sync, so it is asked each time. Few values have such an entry.
    if (!entries.some(({ object }) => object && unlessMalformed(false, () => hasEitherForm(object))))
      return entries;
    return converted(hasShortLengths(await this.#context.pool.at(node).info('server')));
  }

  /** `asking`: ASKING precedes each command. Throws a TribError. */
  async #write({ node, db }: Place, entries: readonly Entry[], asking: boolean): Promise<readonly Reply[]> {
    const { pool, moveOptions, guards, pace, clock, crashes } = this.#context;
    await crashes.before(pool.at(node));
    pace?.throttle.noteOwn(pool.at(node), ['UNLINK', 'PTTL']);
    const commands = encodeEntries(await this.#inFormOf(node, entries), this.#destination, asking);
    let sentMs = 0;
    const transmit = (): Promise<Reply[]> => {
      sentMs = clock.monotonicMs();
      return pool
        .at(node, writingLane)
        .in(db)
        .pipeline(commands, { timeoutMs: moveOptions.timeoutMs })
        .catch(async (error: unknown) => {
          if (error instanceof ConnectionBroke) for (const entry of entries) this.#unanswered.add(entry);
          if (error instanceof ConnectionLost) await this.#refuseOversized(node, entries, error.message);
          throw error;
        });
    };
    const batch = { database: db, keys: entries.map(({ key }) => key) };
    const replies = await guards.of(node).send(batch, this.#context, transmit);
    if (!asking) this.#spotCheck({ node, db }, entries, replies, sentMs);
    const last = replies.at(-1);
    if (last instanceof ReplyError && isBulkTooLong(last.message))
      await this.#refuseOversized(node, entries, last.message);
    return replies;
  }

  #spotCheck(
    { node, db }: Place,
    entries: readonly Entry[],
    replies: readonly Reply[],
    sentMs: number,
  ): void {
    const { guards, clock } = this.#context;
    const { spotCheck } = guards.of(node);
    const picked = spotCheck
      .pick(entries)
      .filter((entry) => entry.object !== undefined && String(replies[entries.indexOf(entry)]) === 'OK');
    // If the clock of the server is unknown, it counts from 0.
    const nowMs = Math.max((this.#destination.latestMs ?? this.#destination.nowMs)(), clock.nowMs());
    const sample = picked.map(({ key, object, expireAtMs }) => ({
      database: db,
      key: Buffer.from(key, 'latin1'),
      expiresMs: expireAtMs === -1 ? Number.POSITIVE_INFINITY : sentMs + expireAtMs - nowMs,
      mayLoseFields: object !== undefined && isExpiringHash(object.type),
    }));
    spotCheck.expect(sample, sentMs);
  }

  #refuseOversized(node: Peer, entries: readonly Entry[], failure: string): Promise<void> {
    const sizes = entries.map((entry) => ({ key: Buffer.from(entry.key, 'latin1'), bytes: bytesOf(entry) }));
    return refuseOversized(this.#context.pool.at(node), sizes, failure);
  }

  /** Queues the key again after a redirection or a temporary error. Throws a TribError for others. */
  #judge({ node }: Place, entry: Entry, reply: ReplyError, round: Round, command = commandOf(entry)): void {
    const { address } = node;
    const moved = this.#destination.router.follow(reply.message, node);
    if (moved?.kind === 'MOVED') {
      round.retry(entry, moved.node === undefined ? reply.message : '');
      return;
    }
    if (reply.isPassing || moved !== undefined) {
      round.node = address;
      round.cause = reply;
      round.retry(entry, reply.message);
      return;
    }
    const key = nameOfKey(entry);
    if (isOutOfMemory(reply.message)) throw outOfMemory(address, `it refused the key "${key}".`);
    if (!isUnreadablePayload(reply.message)) throw refusal(address, [command], reply);
    this.#destination.onUnreadable(entry, reply.message);
  }

  /** Compares keys that already exist, in portions, to limit the values in memory. */
  async #compare(place: Place, entries: readonly Entry[], round: Round): Promise<void> {
    for (let start = 0; start < entries.length;) {
      let [end, bytes] = [start, 0];
      while (end < entries.length && bytes < batchBytes) bytes += bytesOf(entries[end++] as Entry);
      await this.#compareSome(place, entries.slice(start, end), round);
      start = end;
    }
  }

  /** `asking`: the node imports the slots of the keys. */
  async #compareSome(place: Place, entries: readonly Entry[], round: Round, asking = false): Promise<void> {
    const { pool, pace, clock } = this.#context;
    const { node, db } = place;
    pace?.throttle.noteOwn(pool.at(node), commandsOfReading);
    const keys = entries.map(({ key }) => Buffer.from(key, 'latin1'));
    const found = await round.reach(node, readCopies(pool.at(node, writingLane).in(db), keys, asking, clock));
    for (const [index, entry] of entries.entries()) {
      const copy = found?.copies[index];
      if (copy !== undefined && 'error' in copy) this.#judge(place, entry, copy.error, round, copy.command);
      // The key or its node has gone meanwhile.
      else if (found === undefined || copy?.object === undefined) round.retry(entry, round.reason);
      else this.#countExisting(entry, differenceFrom(entry, copy, found.serverClock));
    }
  }

  #countExisting(entry: Entry, difference: CopyDifference | undefined): void {
    if (difference === undefined && this.#unanswered.has(entry)) this.result.unconfirmed++;
    if (difference === undefined) this.result.already++;
    else this.result[difference === 'undecided' ? 'uncompared' : 'differing'].add(nameOfKey(entry));
  }
}

/** Throws a TribError if the expiries cannot be compared. */
function differenceFrom(
  entry: Entry,
  copy: Copy,
  { nowMs, unknown }: ServerClock,
): CopyDifference | undefined {
  if (unknown !== undefined && entry.expireAtMs !== -1 && copy.expireAtMs !== -1) throw unknown;
  // Its slot may have moved since it was written.
  return differenceBetween(entry, copy, { nowMs: nowMs(), toleranceMs: transferToleranceMs });
}

/** Entries that one attempt leaves for the next. */
class Round {
  readonly again: Entry[] = [];
  /** Reason for the retry; "" after a redirection. */
  reason = '';
  cause: unknown;
  node: Address | undefined;

  retry(entry: Entry, reason: string): void {
    this.again.push(entry);
    if (reason !== '') this.reason = reason;
  }

  /** Undefined if the node is unreachable at present. */
  async reach<T>(node: Peer, request: Promise<T>): Promise<T | undefined> {
    try {
      return await request;
    } catch (error) {
      if (!(error instanceof ConnectionLost || error instanceof NotNow)) throw error;
      this.reason = error.message;
      this.cause = error.cause;
      this.node = node.address;
      return undefined;
    }
  }
}
