/**
 * Sends batches of keys with RESTORE to the masters of their slots until each key is settled, and follows slots that
 * move meanwhile. Overwrites nothing unless requested: a key that already exists is compared, and reported if it
 * differs. Source: https://redis.io/commands/restore, Redis cluster.c restoreCommand.
 */

import { type Command, ConnectionLost, type Reply, ReplyError, refusal } from '../../client/command.ts';
import { TribError } from '../../core/errors.ts';
import { escapeBytes } from '../../core/escape.ts';
import { isSameObject, objectOfPayload } from '../../protocol/rdb/raw-object.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import { isBulkTooLong } from '../../protocol/text/request-limit.ts';
import {
  isBusyKeyError,
  isOutOfMemory,
  isRefusedForNow,
  isUnreadablePayload,
} from '../../protocol/text/server-replies.ts';
import type { StepContext } from '../../runtime/context.ts';
import { outOfMemory } from '../../runtime/guards/stops.ts';
import { redirectionIn, type SlotOwners } from '../../survey/slot-owners.ts';
import { refuseOversized } from '../../transfer/migrate/oversized.ts';
import { Patience } from '../../transfer/migrate/patience.ts';

/** Size of a pipeline to one master. */
export const batchBytes = 256 * 1024;
/** Tolerated difference of expiry times, since time passes between the queries. */
const ttlToleranceMs = 1000;

/** A database on a master. */
interface Place {
  readonly address: Address;
  readonly db: number;
}

/** A key with its RESTORE command. */
export interface Entry {
  readonly db: number;
  readonly key: Buffer;
  readonly slot: number;
  readonly payload: Buffer;
  /** Unix ms; -1 without a time to live. */
  readonly expireAtMs: number;
  readonly command: Command;
}

export interface KeysWritten {
  written: number;
  /** Keys that existed with the same value and time to live. */
  already: number;
  /** Keys that existed with another value or time to live. */
  readonly differing: Buffer[];
}

export class KeySender {
  readonly result: KeysWritten = { written: 0, already: 0, differing: [] };
  readonly #context: StepContext;
  readonly #owners: SlotOwners;
  #isStopped = false;

  constructor(owners: SlotOwners, context: StepContext) {
    this.#owners = owners;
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
      await Promise.all(this.#byPlace(left, round).map(([place, group]) => this.#send(place, group, round)));
      if (round.again.length < left.length) patience.renew();
      left = round.again;
      if (left.length === 0 || this.#isStopped) return;
      if (round.reason === '' && rounds === 0) continue;
      if (patience.isOver()) throw gaveUp(patience.waitedMs, round.reason);
      if (round.node !== undefined)
        this.#context.emit({ type: 'retrying', node: round.node, reason: round.reason });
      await patience.pause();
      // The failed node may no longer be the master.
      if (round.reason !== '') await this.#owners.refresh().catch(() => {});
    }
  }

  #byPlace(entries: readonly Entry[], round: Round): [Place, Entry[]][] {
    const groups = new Map<string, [Place, Entry[]]>();
    for (const entry of entries) {
      const owner = this.#owners.of(entry.slot);
      if (owner === undefined) {
        round.retry(entry, `slot ${entry.slot} has no master`);
        continue;
      }
      const place = { address: owner, db: entry.db };
      const group = groups.get(nameOf(place));
      if (group === undefined) groups.set(nameOf(place), [place, [entry]]);
      else group[1].push(entry);
    }
    return [...groups.values()];
  }

  async #send(place: Place, entries: readonly Entry[], round: Round): Promise<void> {
    const replies = await this.#ask(
      place,
      entries.map(({ command }) => command),
      round,
      entries,
    );
    if (replies === undefined) {
      for (const entry of entries) round.retry(entry, round.reason);
      return;
    }
    const busy: Entry[] = [];
    let written = 0;
    for (const [index, entry] of entries.entries()) {
      const reply = replies[index] ?? null;
      if (!(reply instanceof ReplyError)) written++;
      else if (isBusyKeyError(reply.message)) busy.push(entry);
      else if (reply.code === 'ASK') written += await this.#sendAsking(place, entry, reply, round);
      else this.#judge(place, entry, reply, round);
    }
    if (written > 0) this.#reportWritten(place.address, written);
    if (busy.length > 0) await this.#compare(place, busy, round);
  }

  /** Sends the entry to the node that imports the slot. Returns 1 if it was written. */
  async #sendAsking(
    { address: owner, db }: Place,
    entry: Entry,
    redirected: ReplyError,
    round: Round,
  ): Promise<number> {
    const address = redirectionIn(redirected.message, owner)?.address;
    if (address === undefined) throw refusal(owner, entry.command, redirected);
    const target = { address, db };
    const replies = await this.#ask(target, [['ASKING'], entry.command], round, [entry]);
    const reply = replies?.[1] ?? null;
    if (replies === undefined) round.retry(entry, round.reason);
    else if (!(reply instanceof ReplyError)) return 1;
    else if (isBusyKeyError(reply.message)) await this.#compareSome(target, [entry], round, true);
    else this.#judge(target, entry, reply, round);
    return 0;
  }

  /** Undefined if the node is unreachable at present. `written`: the entries that the commands write. */
  async #ask(
    { address, db }: Place,
    commands: readonly Command[],
    round: Round,
    written: readonly Entry[] = [],
  ): Promise<readonly Reply[] | undefined> {
    const { pool, moveOptions, guards } = this.#context;
    const guard = written.length > 0 ? guards?.of(address) : undefined;
    try {
      // A repeated RESTORE finds the key of the first one, which is equal.
      const options = { repeatable: true, timeoutMs: moveOptions.timeoutMs };
      const transmit = (): Promise<Reply[]> =>
        pool
          .at(address, 'restore')
          .in(db)
          .pipeline(commands, options)
          .catch(async (error: unknown) => {
            if (error instanceof ConnectionLost) await this.#refuseOversized(address, written, error.message);
            throw error;
          });
      const batch = { database: db, keys: written.map(({ key }) => key) };
      const replies = await (guard?.send(batch, this.#context, transmit) ?? transmit());
      const last = replies.at(-1);
      if (last instanceof ReplyError && isBulkTooLong(last.message))
        await this.#refuseOversized(address, written, last.message);
      return replies;
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      round.reason = error.message;
      round.node = address;
      return undefined;
    }
  }

  #refuseOversized(address: Address, entries: readonly Entry[], failure: string): Promise<void> {
    const sizes = entries.map(({ key, payload }) => ({ key, bytes: payload.length }));
    return refuseOversized(this.#context.pool.at(address), sizes, failure);
  }

  /** Queues the key again after a redirection or a temporary error. Throws a TribError for others. */
  #judge({ address }: Place, entry: Entry, reply: ReplyError, round: Round): void {
    const moved = redirectionIn(reply.message, address);
    if (moved?.kind === 'MOVED') {
      this.#owners.learn(moved);
      round.retry(entry, '');
      return;
    }
    if (isRefusedForNow(reply.message)) {
      round.node = address;
      round.retry(entry, reply.message);
      return;
    }
    const name = formatAddress(address);
    const key = escapeBytes(entry.key);
    if (isOutOfMemory(reply.message)) throw outOfMemory(address, `It refused the key "${key}".`);
    if (isUnreadablePayload(reply.message)) {
      throw new TribError('failed', `${name} cannot restore the key "${key}": ${reply.message}.`, {
        hint: 'The value may come from a newer server version.',
      });
    }
    throw refusal(address, entry.command, reply);
  }

  /** Compares keys that already exist, in portions, to limit the values in memory. */
  async #compare(place: Place, entries: readonly Entry[], round: Round): Promise<void> {
    for (let start = 0; start < entries.length; ) {
      let [end, bytes] = [start, 0];
      while (end < entries.length && bytes < batchBytes) bytes += entries[end++]?.payload.length ?? 0;
      await this.#compareSome(place, entries.slice(start, end), round);
      start = end;
    }
  }

  /** `asking`: the node imports the slots of the keys. */
  async #compareSome(place: Place, entries: readonly Entry[], round: Round, asking = false): Promise<void> {
    const prefix: readonly Command[] = asking ? [['ASKING']] : [];
    const commands = entries.flatMap(({ key }) => [...prefix, ['DUMP', key], ...prefix, ['PTTL', key]]);
    const answers = await this.#ask(place, commands, round);
    const replies = asking ? answers?.filter((_, index) => index % 2 === 1) : answers;
    for (const [index, entry] of entries.entries()) {
      const [payload, ttlMs] = [replies?.[2 * index], replies?.[2 * index + 1]];
      if (payload instanceof ReplyError) this.#judge(place, entry, payload, round);
      // The key or its node has gone meanwhile.
      else if (!Buffer.isBuffer(payload)) round.retry(entry, round.reason);
      else if (this.#isSame(entry, payload, Number(ttlMs))) this.result.already++;
      else this.result.differing.push(entry.key);
    }
  }

  #isSame(entry: Entry, payload: Buffer, ttlMs: number): boolean {
    const [own, found] = [objectOfPayload(entry.payload), objectOfPayload(payload)];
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

export function nameOf({ address, db }: Place): string {
  return `${formatAddress(address)}/${db}`;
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
    hint: 'Restored keys stay in the cluster. When trib check reports no errors, resume with trib resume.',
  });
}
