/**
 * Keeps a MIGRATE that has timed out from undoing later writes. Its source closes the connection, but TCP still delivers what
 * was sent, and the target would restore keys that clients have deleted since. So nothing more is sent from that source until the
 * target no longer lists the connection. Killing it would not do: one that has delivered nothing looks like an idle application.
 *
 * A source that a replica has replaced may stay cut off for long, and its open slots cannot wait. Its connection is killed.
 */

import { type Reply, ReplyError } from '../client/command.ts';
import type { KeyList } from '../client/key-list.ts';
import type { NodeClient } from '../client/node-client.ts';
import { type Clock, delay } from '../core/clock.ts';
import { counted } from '../core/counted.ts';
import { escapeKey } from '../core/escape.ts';
import { growing, poll } from '../core/poll.ts';
import { say } from '../core/text.ts';
import { doubtWarning, type TribEvent } from '../events/events.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { hostOfClient, type ListedClient, parseClients } from '../protocol/text/client-list.ts';
import { hasNotConnected } from '../protocol/text/server-replies.ts';

const limitMs = 30_000;
/** A server keeps the connection of a MIGRATE for ten seconds. */
const keptMs = 9000;
/** Two runs of the cluster's cron, in which a target that has hung also accepts what has queued up. */
const afterBreakMs = 200;
const maxNames = 10;
const beforeKeys = new Set(['NULL', 'auth', 'select']);
const withKeys = new Set(['restore', 'restore-asking']);

interface Caller {
  readonly emit: (event: TribEvent) => void;
  /** Aborted when a replica has replaced an end of the move. */
  readonly lost?: AbortController | undefined;
}

interface Former {
  readonly address: Address;
  /** As the target lists it. */
  readonly ip: string | undefined;
}

interface Abandoned {
  /** When the first of these commands was sent. */
  readonly sentMs: number;
  readonly keys: Buffer[];
  waiting?: Promise<void> | undefined;
}

/** For one target. Sources are named by their address. */
export class LateKeys {
  readonly #clock: Clock;
  readonly #abandoned = new Map<string, Abandoned>();
  /** When each source has last used the connection that it keeps. */
  readonly #usedMs = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes each reply to MIGRATE, in order. */
  note(source: NodeClient, keys: KeyList, reply: Reply | undefined, sentMs: number): void {
    const name = formatAddress(source.address);
    if (String(reply) === 'OK') this.#usedMs.set(name, sentMs);
    if (!(reply instanceof ReplyError) || reply.code !== 'IOERR') return;
    this.#usedMs.delete(name);
    if (hasNotConnected(reply.message)) return;
    const abandoned = this.#abandoned.getOrInsertComputed(name, () => ({ sentMs, keys: [] }));
    for (const key of keys.toBuffers()) abandoned.keys.push(key);
  }

  /** Warns, with the names of the keys, if they can still arrive at the limit. Throws a TribError if the target does not answer. */
  async untilNoneCanArrive(source: NodeClient, target: NodeClient, caller: Caller): Promise<void> {
    const name = formatAddress(source.address);
    for (let next = this.#abandoned.get(name); next !== undefined; next = this.#abandoned.get(name)) {
      const abandoned = next;
      abandoned.waiting ??= this.#wait(name, abandoned, target, caller).finally(() => {
        abandoned.waiting = undefined;
      });
      await abandoned.waiting;
      if (caller.lost?.signal.aborted === true) return;
    }
  }

  /**
   * Closes the connections over which replaced masters have sent keys, also if their MIGRATE has never replied. Warns of the keys
   * that can still arrive. Throws a TribError if the target does not answer.
   */
  async disconnect(formers: readonly Former[], target: NodeClient, { emit }: Caller): Promise<void> {
    const [list] = await target.pipeline([['CLIENT', 'LIST']], { repeatable: true });
    const clients = list instanceof ReplyError ? undefined : parseClients(String(list));
    // Another source on that host opens a new connection when it needs one.
    const idle = (clients ?? []).filter(
      ({ name, command, address, idleSeconds }) =>
        name === '' &&
        withKeys.has(command) &&
        idleSeconds > 1 &&
        formers.some(({ ip }) => ip === hostOfClient(address)),
    );
    const kills = idle.map(({ id }) => ['CLIENT', 'KILL', 'ID', id]);
    const replies = kills.length === 0 ? [] : await target.pipeline(kills, { repeatable: true });
    const left = clients?.filter((client) => replies[idle.indexOf(client)] !== 1);
    for (const source of formers.map(({ address }) => formatAddress(address))) {
      const abandoned = this.#abandoned.get(source);
      this.#abandoned.delete(source);
      this.#usedMs.delete(source);
      if (abandoned === undefined) continue;
      const isGone = left && this.#areOthers(left, new Set(left.map(({ id }) => id)), abandoned);
      if (isGone !== true) emit(canArrive(source, target, abandoned.keys, isGone === undefined));
    }
  }

  async #wait(source: string, abandoned: Abandoned, target: NodeClient, caller: Caller): Promise<void> {
    const clock = this.#clock;
    const count = abandoned.keys.length;
    await target.pipeline([['PING']], { repeatable: true });
    await delay(clock, afterBreakMs);
    let ids: Set<string> | undefined;
    const isGone = async (): Promise<boolean | undefined> => {
      const [list] = await target.pipeline([['CLIENT', 'LIST']], { repeatable: true });
      if (list instanceof ReplyError) return undefined;
      const clients = parseClients(String(list));
      ids ??= new Set(clients.map(({ id }) => id));
      return this.#areOthers(clients, ids, abandoned);
    };
    const reason = say`a MIGRATE from ${mention(source)} has broken off, and its keys can still arrive`;
    const result = await poll(isGone, {
      ...{ clock, signal: caller.lost?.signal, timeoutMs: limitMs, pauseMs: growing(50, 1000) },
      until: (found) => found !== false,
      onWait: (_, { count: tries }) =>
        tries === 3 &&
        caller.emit({
          type: 'retrying',
          node: target.address,
          reason,
          waitsFor: say`keys that may still be on their way to ${mention(target.address)}`,
        }),
    });
    // The next attempt of the move deals with them.
    if (result === false && caller.lost?.signal.aborted === true) return;
    // Those of commands that have failed meanwhile need another look.
    const keys = abandoned.keys.splice(0, count);
    if (abandoned.keys.length === 0) this.#abandoned.delete(source);
    if (result !== true) caller.emit(canArrive(source, target, keys, result === undefined));
  }

  /** True if none of the connections that existed at the first look (`ids`) can be the abandoned one. */
  #areOthers(clients: readonly ListedClient[], ids: ReadonlySet<string>, { sentMs }: Abandoned): boolean {
    const nowMs = this.#clock.monotonicMs();
    const unnamed = clients.filter(({ name }) => name === '');
    const isUnused = ({ id, command, ageSeconds }: ListedClient): boolean =>
      ids.has(id) && beforeKeys.has(command) && (ageSeconds - 1) * 1000 <= nowMs - sentMs;
    const used = unnamed.filter(({ command }) => withKeys.has(command));
    const kept = [...this.#usedMs.values()].filter((usedMs) => nowMs - usedMs < keptMs);
    return !unnamed.some(isUnused) && (used.length <= kept.length || !used.some(({ id }) => ids.has(id)));
  }
}

function canArrive(
  source: string,
  target: NodeClient,
  keys: readonly Buffer[],
  isDenied: boolean,
): TribEvent {
  const why = isDenied ? 'denies CLIENT LIST' : 'may still have its connection';
  const names = [...keys.slice(0, maxNames).map(escapeKey), ...(keys.length > maxNames ? ['...'] : [])];
  return doubtWarning(
    'late-keys',
    say`A MIGRATE from ${mention(source)} has broken off, and ${mention(target.address)} ${why}. If it arrives late, it can bring back the old values of ${counted(keys.length, 'key')}: ${names.join(', ')}`,
  );
}
