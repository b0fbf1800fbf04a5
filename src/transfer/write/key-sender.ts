/**
 * Sends batches of keys with RESTORE to the masters of their slots until each key is settled, and follows slots that
 * move meanwhile. Overwrites nothing unless requested: a key that already exists is compared, and reported if it
 * differs. Source: https://redis.io/commands/restore, Redis cluster.c restoreCommand.
 */

import {
  type Command,
  ConnectionLost,
  type EncodedCommands,
  type Reply,
  ReplyError,
  refusal,
} from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import { allEnded } from '../../core/all-ended.ts';
import { TribError } from '../../core/errors.ts';
import { escapeBytes } from '../../core/escape.ts';
import { isSameObject, objectOfPayload } from '../../protocol/rdb/raw-object.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import { isBulkTooLong } from '../../protocol/text/request-limit.ts';
import {
  isBusyKeyError,
  isOutOfMemory,
  isRefusedForNow,
  isUnreadablePayload,
} from '../../protocol/text/server-replies.ts';
import { Interrupted, type StepContext } from '../../runtime/context.ts';
import { outOfMemory } from '../../runtime/guards/stops.ts';
import type { KeyRouter } from '../../survey/key-router.ts';
import { refuseOversized } from '../migrate/oversized.ts';
import { Patience } from '../migrate/patience.ts';
import { bytesOf, commandOf, type Encoding, type Entry, encodeEntries, groupByPlace } from './entries.ts';

/** Size of a pipeline to one master. */
export const batchBytes = 256 * 1024;
/** Tolerated difference of expiry times, since time passes between the queries. */
const ttlToleranceMs = 1000;

/** A database on a master. */
interface Place {
  readonly node: Peer;
  readonly db: number;
}

export interface Destination extends Encoding {
  readonly router: KeyRouter;
  /** Receives the keys whose values a master cannot read. Without it, such a key is an error. */
  readonly onUnreadable?: (entry: Entry, reply: string) => void;
}

export interface KeysWritten {
  written: number;
  deleted: number;
  /** Keys that existed with the same value and time to live. */
  already: number;
  /** Keys that existed with another value or time to live. */
  readonly differing: Buffer[];
}

export class KeySender {
  readonly result: KeysWritten = { written: 0, deleted: 0, already: 0, differing: [] };
  readonly #context: StepContext;
  readonly #destination: Destination;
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
    let left = entries;
    const patience = new Patience(this.#context.clock);
    for (let rounds = 0; left.length > 0; rounds++) {
      const round = new Round();
      await this.#attempt(left, round);
      if (round.again.length < left.length) patience.renew();
      left = round.again;
      if (left.length === 0 || this.#isStopped) return;
      if (round.reason === '' && rounds === 0) continue;
      if (round.reason !== '' && this.#context.signal?.aborted === true) throw new Interrupted();
      if (patience.isOver()) throw gaveUp(patience.waitedMs, round.reason);
      if (round.node !== undefined)
        this.#context.emit({ type: 'retrying', node: round.node, reason: round.reason });
      await patience.pause();
      // The failed node may no longer be the master.
      if (round.reason !== '') await this.#destination.router.refresh().catch(() => {});
    }
  }

  async #attempt(entries: readonly Entry[], round: Round): Promise<void> {
    const { router } = this.#destination;
    const sent = groupByPlace(entries, ({ key }) => router.of(keySlot(key))).map(async ([node, group]) => {
      if (node !== undefined) return this.#send({ node, db: group[0]?.db ?? 0 }, group, round);
      for (const entry of group) round.retry(entry, `slot ${keySlot(entry.key)} has no master`);
    });
    await allEnded(sent);
  }

  #encode(entries: readonly Entry[], asking = false): EncodedCommands {
    return encodeEntries(entries, this.#destination, this.#context.clock.nowMs(), asking);
  }

  async #send(place: Place, entries: readonly Entry[], round: Round): Promise<void> {
    const replies = await this.#ask(place, this.#encode(entries), round, entries);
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
    if (written > 0) this.#reportWritten(place.node.address, written);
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
    const replies = await this.#ask(target, this.#encode([entry], true), round, [entry]);
    const reply = replies?.[1] ?? null;
    if (replies === undefined) round.retry(entry, round.reason);
    else if (!(reply instanceof ReplyError)) return this.#count(entry, reply);
    else if (isBusyKeyError(reply.message)) await this.#compareSome(target, [entry], round, true);
    else this.#judge(target, entry, reply, round);
    return 0;
  }

  /** Undefined if the node is unreachable at present. `written`: the entries that the commands write. */
  async #ask(
    { node, db }: Place,
    commands: readonly Command[] | EncodedCommands,
    round: Round,
    written: readonly Entry[] = [],
  ): Promise<readonly Reply[] | undefined> {
    const { pool, moveOptions, guards, pace } = this.#context;
    pace?.throttle.noteOwn(pool.at(node), written.length > 0 ? ['UNLINK'] : ['DUMP', 'PTTL']);
    const guard = written.length > 0 ? guards.of(node) : undefined;
    try {
      // A repeated RESTORE finds the key of the first one, which is equal.
      const options = { repeatable: true, timeoutMs: moveOptions.timeoutMs };
      const transmit = (): Promise<Reply[]> =>
        pool
          .at(node, 'restore')
          .in(db)
          .pipeline(commands, options)
          .catch(async (error: unknown) => {
            if (error instanceof ConnectionLost) await this.#refuseOversized(node, written, error.message);
            throw error;
          });
      const batch = { database: db, keys: written.map(({ key }) => key) };
      const replies = await (guard?.send(batch, this.#context, transmit) ?? transmit());
      const last = replies.at(-1);
      if (last instanceof ReplyError && isBulkTooLong(last.message))
        await this.#refuseOversized(node, written, last.message);
      return replies;
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      round.reason = error.message;
      round.node = node.address;
      return undefined;
    }
  }

  #refuseOversized(node: Peer, entries: readonly Entry[], failure: string): Promise<void> {
    const sizes = entries.map((entry) => ({ key: Buffer.from(entry.key, 'latin1'), bytes: bytesOf(entry) }));
    return refuseOversized(this.#context.pool.at(node), sizes, failure);
  }

  /** Queues the key again after a redirection or a temporary error. Throws a TribError for others. */
  #judge({ node }: Place, entry: Entry, reply: ReplyError, round: Round): void {
    const { address } = node;
    const moved = this.#destination.router.follow(reply.message, node);
    if (moved?.kind === 'MOVED') {
      round.retry(entry, moved.node === undefined ? reply.message : '');
      return;
    }
    if (isRefusedForNow(reply.message)) {
      round.node = address;
      round.retry(entry, reply.message);
      return;
    }
    const name = formatAddress(address);
    const key = escapeBytes(Buffer.from(entry.key, 'latin1'));
    if (isOutOfMemory(reply.message)) throw outOfMemory(address, `it refused the key "${key}".`);
    if (!isUnreadablePayload(reply.message)) throw refusal(address, [commandOf(entry)], reply);
    if (this.#destination.onUnreadable === undefined) {
      throw new TribError('failed', `${name} cannot restore the key "${key}": ${reply.message}.`, {
        hint: 'The value may come from a newer server version.',
      });
    }
    this.#destination.onUnreadable(entry, reply.message);
  }

  /** Compares keys that already exist, in portions, to limit the values in memory. */
  async #compare(place: Place, entries: readonly Entry[], round: Round): Promise<void> {
    for (let start = 0; start < entries.length; ) {
      let [end, bytes] = [start, 0];
      while (end < entries.length && bytes < batchBytes) bytes += bytesOf(entries[end++] as Entry);
      await this.#compareSome(place, entries.slice(start, end), round);
      start = end;
    }
  }

  /** `asking`: the node imports the slots of the keys. */
  async #compareSome(place: Place, entries: readonly Entry[], round: Round, asking = false): Promise<void> {
    const prefix: readonly Command[] = asking ? [['ASKING']] : [];
    const commands = entries
      .map(({ key }) => Buffer.from(key, 'latin1'))
      .flatMap((key) => [...prefix, ['DUMP', key], ...prefix, ['PTTL', key]]);
    const answers = await this.#ask(place, commands, round);
    const replies = asking ? answers?.filter((_, index) => index % 2 === 1) : answers;
    for (const [index, entry] of entries.entries()) {
      const [payload, ttlMs] = [replies?.[2 * index], replies?.[2 * index + 1]];
      if (payload instanceof ReplyError) this.#judge(place, entry, payload, round);
      // The key or its node has gone meanwhile.
      else if (!Buffer.isBuffer(payload)) round.retry(entry, round.reason);
      else if (this.#isSame(entry, payload, Number(ttlMs))) this.result.already++;
      else this.result.differing.push(Buffer.from(entry.key, 'latin1'));
    }
  }

  #isSame(entry: Entry, payload: Buffer, ttlMs: number): boolean {
    const [own, found] = [entry.object, objectOfPayload(payload)];
    const nowMs = this.#context.clock.nowMs();
    if (own === undefined || found === undefined || !isSameObject(own, found, nowMs)) return false;
    if (entry.expireAtMs === -1 || ttlMs < 0) return entry.expireAtMs === -1 && ttlMs < 0;
    const leftMs = entry.expireAtMs - nowMs;
    return Math.abs(leftMs - ttlMs) <= ttlToleranceMs;
  }

  #reportWritten(target: Address, keys: number): void {
    this.result.written += keys;
    this.#context.emit({ type: 'keys-written', target, keys });
  }
}

/** Entries that one attempt leaves for the next. */
class Round {
  readonly again: Entry[] = [];
  /** Reason for the retry; "" after a redirection. */
  reason = '';
  node: Address | undefined;

  retry(entry: Entry, reason: string): void {
    this.again.push(entry);
    if (reason !== '') this.reason = reason;
  }
}

function gaveUp(waitedMs: number, reason: string): TribError {
  const waited = Math.round(waitedMs / 1000);
  return new TribError('timeout', `Keys could not be written for ${waited} s: ${reason}`, {
    hint: 'The keys that were written stay in the cluster. Continue when trib check reports no errors.',
  });
}
