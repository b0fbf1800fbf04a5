/**
 * Clients blocked on keys: serves them in order and unblocks them on timeout, CLIENT UNBLOCK or redirection. Each
 * command implements its KeyWait.
 * Source: Redis blocked.c, timeout.c checkBlockedClientTimeout.
 */

import { afterLong, type Clock, type Timer } from '../../../core/clock.ts';
import type { Encoded } from '../../../protocol/resp/reply-writer.ts';
import type { Database } from '../../keyspace/database.ts';
import type { CollectionName } from '../../keyspace/value.ts';
import type { ClusterRouting } from '../node.ts';
import { UNBLOCKED } from '../table/errors.ts';
import { type Command, flagBits } from '../table/table.ts';
import type { Session } from './session.ts';

/** Describes what a blocked client waits for (BLPOP, BLMOVE, BZPOPMIN, XREAD BLOCK etc.). */
export interface KeyWait {
  /** The first key that can be served unblocks the client. */
  readonly keys: readonly string[];
  /** Keys of other types are ignored. */
  readonly type: CollectionName;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  readonly timeoutReply: string;
  /** Reply if a key is deleted (`exists` is false) or changes its type. Only XREADGROUP unblocks then. */
  deletedReply?(key: string, exists: boolean): string;
  /** The original command, for the slow log. */
  readonly argv: readonly string[];
  /**
   * Called after the command, transaction or script that wrote a key. Returns the encoded reply, or undefined to
   * stay blocked. Runs as the command of the blocked client; `context.propagateAs` propagates its writes.
   */
  serve(key: string): Encoded | undefined;
}

export interface KeyWaitersDeps {
  readonly clock: Clock;
  readonly databases: () => readonly Database[];
  readonly cluster: () => ClusterRouting | undefined;
  /** True since Redis 7.2: SWAPDB keeps expired keys. */
  readonly keepsExpired: boolean;
  /** Calls `wait.serve` as part of the client's command, which affects context, propagation and statistics. */
  call(client: Session, command: Command, wait: KeyWait, key: string): Encoded | undefined;
  /** Returns the error reply if the client may no longer run the command. */
  refusal(client: Session, command: Command, argv: readonly string[]): string | undefined;
  /** Counts the failure of a blocked command. */
  failed(client: Session, command: Command, reply: string): void;
}

interface Waiter {
  readonly client: Session;
  readonly command: Command;
  readonly db: Database;
  readonly wait: KeyWait;
  timer: Timer | undefined;
}

export class KeyWaiters {
  readonly #deps: KeyWaitersDeps;
  /** By database index, then by key; in order of arrival. */
  readonly #byKey = new Map<number, Map<string, Set<Waiter>>>();
  readonly #bySession = new Map<Session, Waiter>();
  /** Keys that may unblock clients, in the order of their writes. */
  #ready = new Map<string, { readonly dbIndex: number; readonly key: string }>();
  /** Number of clients to unblock when their key is deleted. */
  #deletedReplyCount = 0;

  constructor(deps: KeyWaitersDeps) {
    this.#deps = deps;
  }

  /** For INFO: the keys that clients wait for, and those of them whose deletion unblocks a client. */
  countKeys(): { readonly all: number; readonly untilDeleted: number } {
    const waiters = [...this.#byKey.values()].flatMap((keys) => [...keys.values()]);
    const untilDeleted = waiters.filter((of) => [...of].some(({ wait }) => wait.deletedReply !== undefined));
    return { all: waiters.length, untilDeleted: untilDeleted.length };
  }

  /** True if a client may have to be served. */
  get anyReady(): boolean {
    return this.#ready.size > 0;
  }

  /** Blocks a client. The handler must then return BLOCKED; check `context.mayBlock` first. */
  wait(client: Session, wait: KeyWait): void {
    const command = client.lastCommand;
    if (command === undefined) throw new Error('the client has not run a command');
    const waiter: Waiter = { client, command, db: client.db, wait, timer: undefined };
    if (wait.timeoutMs > 0)
      waiter.timer = afterLong(this.#deps.clock, wait.timeoutMs, () => this.#end(waiter, wait.timeoutReply));
    this.#bySession.set(client, waiter);
    if (wait.deletedReply !== undefined) this.#deletedReplyCount++;
    let keys = this.#byKey.get(client.db.index);
    if (keys === undefined) {
      keys = new Map();
      this.#byKey.set(client.db.index, keys);
    }
    for (const key of wait.keys) {
      const waiters = keys.get(key);
      if (waiters === undefined) keys.set(key, new Set([waiter]));
      else waiters.add(waiter);
    }
    client.onUnblock = (withError) => {
      this.#forget(waiter);
      return withError ? UNBLOCKED : wait.timeoutReply;
    };
  }

  /** A key may unblock clients. The database reports new and replaced keys; commands report additions to a stream. */
  ready(dbIndex: number, key: string): void {
    if (this.#bySession.size === 0 || !this.#byKey.get(dbIndex)?.has(key)) return;
    this.#ready.set(`${dbIndex} ${key}`, { dbIndex, key });
  }

  /**
   * The contents of a database are replaced, by those of `next` if it is given, so that any key may be new or deleted.
   * Since Redis 7.2, expired keys in `next` stay until a command reads them.
   */
  allReady(dbIndex: number, next?: Database): void {
    for (const key of this.#byKey.get(dbIndex)?.keys() ?? []) {
      const isExpired = next?.peekEvenExpired(key) !== undefined && next.peek(key) === undefined;
      if (!isExpired || !this.#deps.keepsExpired) this.ready(dbIndex, key);
    }
  }

  /**
   * Call after each command, transaction or script. Serving a client may make other keys ready (BLMOVE); they are
   * served after the keys that were ready before.
   */
  serveReady(): void {
    // A key that becomes ready meanwhile moves to the end, even if it is the current one.
    for (const [name, { dbIndex, key }] of this.#ready) {
      this.#ready.delete(name);
      this.#serveKey(dbIndex, key);
    }
  }

  #serveKey(dbIndex: number, key: string): void {
    const waiters = this.#byKey.get(dbIndex)?.get(key);
    const db = this.#deps.databases()[dbIndex];
    if (waiters === undefined || db === undefined) return;
    // Served clients leave the set during the iteration, which a Set allows.
    for (const waiter of waiters) {
      const { client, command, wait } = waiter;
      // Look up like a write command: this deletes an expired key and propagates the deletion.
      const value = db.lookupWrite(key)?.value;
      const isWanted = typeof value === 'object' && 'typeName' in value && value.typeName === wait.type;
      if (!isWanted) {
        if (wait.deletedReply !== undefined) this.#fail(waiter, wait.deletedReply(key, value !== undefined));
        else if (value === undefined && this.#deletedReplyCount === 0) return;
        continue;
      }
      const reply =
        this.#deps.refusal(client, command, wait.argv) ?? this.#deps.call(client, command, wait, key);
      if (reply !== undefined) this.#end(waiter, reply);
    }
  }

  /** Redirects clients blocked on slots that this node no longer serves. Called by the cron. */
  redirect(): void {
    const cluster = this.#deps.cluster();
    if (cluster === undefined) return;
    for (const waiter of [...this.#bySession.values()]) {
      const { client, command, wait } = waiter;
      const writes = (command.bits & flagBits.write) !== 0;
      const redirection = cluster.redirectBlocked(client, wait.keys[0] as string, writes);
      if (redirection !== undefined) this.#fail(waiter, redirection);
    }
  }

  close(): void {
    for (const { timer } of this.#bySession.values()) timer?.cancel();
  }

  #fail(waiter: Waiter, reply: string): void {
    this.#deps.failed(waiter.client, waiter.command, reply);
    this.#end(waiter, reply);
  }

  #end(waiter: Waiter, reply: Encoded): void {
    this.#forget(waiter);
    waiter.client.resume(reply);
  }

  #forget(waiter: Waiter): void {
    if (this.#bySession.get(waiter.client) !== waiter) return;
    this.#bySession.delete(waiter.client);
    if (waiter.wait.deletedReply !== undefined) this.#deletedReplyCount--;
    waiter.timer?.cancel();
    waiter.client.onUnblock = undefined;
    const keys = this.#byKey.get(waiter.db.index);
    for (const key of waiter.wait.keys) {
      const waiters = keys?.get(key);
      waiters?.delete(waiter);
      if (waiters?.size === 0) keys?.delete(key);
    }
  }
}
