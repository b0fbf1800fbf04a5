/**
 * Runs a workload on a cluster or a single server, and verifies its keys afterwards. Uses no client code of
 * trib.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '../../../src/core/errors.ts';
import { type Random, seededRandom } from '../../../src/core/random.ts';
import { objectOfPayload } from '../../../src/protocol/rdb/raw-object.ts';
import { alarmsIn } from '../clients/ordinary.ts';
import { RawConnection, type RawReply } from '../clients/raw-connection.ts';
import { until } from '../servers/servers.ts';
import { type Copy, compareCopies } from './copies.ts';
import { slotTags } from './slot-tags.ts';
import { type Command, type Word, type Workload, workloads } from './workloads.ts';

export interface Place {
  /** Any nodes of the cluster. They must allow DEBUG. */
  readonly ports: readonly number[];
  /** The slots that get keys. */
  readonly slots: readonly number[];
  readonly connect?: (port: number) => Promise<RawConnection>;
  /** The name of DEBUG, if it is renamed. */
  readonly debug?: string;
}

/** A healthy cluster can refuse a command with these during a move or a failover. */
const refusals = /^(TRYAGAIN|CLUSTERDOWN|NOREPLICAS|LOADING|MASTERDOWN|UNBLOCKED|READONLY|OOM)\b/;
const MAX_ATTEMPTS = 3000;
const RETRY_MS = 10;
const CACHE_BYTES = 2_000_000;

/**
 * True of any data: a busy machine is slow, an import counts its keys, and a backup has keys that have
 * expired since.
 */
const facts = /Throttling|^\*\*\* Importing \d+ keys|Not compared: .* of the backup, expired by/;
const evictions = /(?:it will|may) evict keys|Keys: .* [1-9]\d* (?:evicted|on the source,)/;

/** Returns the workloads whose commands a server has. */
export async function workloadsOn(call: (...words: string[]) => Promise<RawReply>): Promise<Workload[]> {
  const found: Workload[] = [];
  for (const workload of workloads) {
    const [info] = (await call('COMMAND', 'INFO', workload.needs ?? 'SET')) as RawReply[];
    if (info !== null) found.push(workload);
  }
  return found;
}

export class WorkloadClient implements AsyncDisposable {
  /** The error that has ended the steps. */
  readonly failures: string[] = [];
  readonly #workload: Workload;
  readonly #place: Place;
  readonly #random: Random;
  readonly #tags: readonly string[];
  readonly #connections = new Map<number, Promise<RawConnection>>();
  /** By hash tag. */
  readonly #owners = new Map<string, number>();
  /** The hash tag of each lasting key, by its name in latin1. */
  readonly #lasting = new Map<string, string>();
  /**
   * The acknowledged members of a set in each slot. It has no expiry, and a later write cannot hide a lost
   * one.
   */
  readonly #receipts = new Map<string, string[]>();
  #loaded: ReadonlyMap<string, Copy> = new Map();
  #isRunning = false;
  #hasSeenOom = false;
  #running: Promise<void> | undefined;

  constructor(workload: Workload, place: Place, seed: number) {
    this.#workload = workload;
    this.#place = place;
    this.#random = seededRandom(seed);
    const tags = slotTags();
    this.#tags = place.slots.map((slot) => `{${tags[slot]}}`);
  }

  /** Writes the lasting keys, and what a few steps leave. */
  async load({ withFragile = true } = {}): Promise<void> {
    await this.loadLasting({ withFragile });
    for (let round = 0; round < 3; round++) await this.#inEachSlot((tag) => this.#step(tag));
  }

  async loadLasting({ withFragile = true } = {}): Promise<void> {
    await this.#inEachSlot(async (tag) => {
      const fragile = withFragile ? (this.#workload.fragile?.(tag) ?? []) : [];
      for (const command of [...this.#workload.lasting(tag, this.#random), ...fragile]) {
        await this.#send(tag, command);
        this.#lasting.set(latin1(keyIn(command, tag)), tag);
      }
    });
    this.#loaded = await this.#readLasting();
  }

  /** Limits the memory of the masters that have the slots, and writes until each of them evicts keys. */
  async fillMemory(): Promise<void> {
    for (const port of new Set(this.#owners.values())) {
      const limit = (await this.#infoNumber(port, 'used_memory')) + CACHE_BYTES;
      await this.#ask(port, ['CONFIG', 'SET', 'maxmemory-policy', 'volatile-lru']);
      await this.#ask(port, ['CONFIG', 'SET', 'maxmemory', limit]);
      const own = this.#tags.filter((tag) => this.#owners.get(tag) === port);
      while ((await this.#infoNumber(port, 'evicted_keys')) === 0)
        await Promise.all(own.map((tag) => this.#step(tag)));
    }
  }

  /**
   * Leaves keys in each slot that have expired and are not deleted, and throws if there are none. Their
   * masters stop deleting such keys in the background. SCAN and most reads delete them, so call this before
   * each command.
   */
  async leaveExpiredKeys(): Promise<void> {
    const { debug = 'DEBUG' } = this.#place;
    const { expiring, evicts = false } = this.#workload;
    const leave = async (tag: string): Promise<boolean> => {
      const commands = expiring(tag);
      const keys = commands.map((command) => keyIn(command, tag));
      // Finds the node that takes new keys, which is the target if the slot is open.
      const { port } = await this.#route(tag, ['EXISTS', `absent${tag}`]);
      await this.#ask(port, [debug, 'SET-ACTIVE-EXPIRE', 0]);
      for (const command of commands) await this.#send(tag, command);
      await this.#untilLater(port);
      const found = await this.#pipeline(
        port,
        keys.map((key) => [debug, 'OBJECT', key]),
      );
      return found.every((reply) => String(reply).startsWith('Value at'));
    };
    // Redis 7.0 reads its clock twice in PEXPIRE, and deletes the key at once if a millisecond ends in
    // between.
    const kept = await this.#inEachSlot(
      async (tag) => (await leave(tag)) || (await leave(tag)) || leave(tag),
    );
    // A full master can evict them, too.
    if (evicts ? !kept.includes(true) : kept.includes(false))
      throw new Error(`Only ${kept.filter(Boolean).length} of ${kept.length} slots have expired keys.`);
  }

  /** Takes a step in a random slot after each pause, until `stop`. */
  start(pauseMs: number): void {
    this.#isRunning = true;
    const run = async (): Promise<void> => {
      while (this.#isRunning) {
        await this.#step(this.#tags[this.#random.below(this.#tags.length)] as string);
        await pause(pauseMs);
      }
    };
    this.#running = run().catch((error) => void this.failures.push(messageOf(error)));
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await this.#running;
  }

  /** Sends all further commands to another cluster, which should have a copy of the keys. */
  switchTo(port: number): void {
    for (const tag of this.#tags) this.#owners.set(tag, port);
  }

  /**
   * Describes failed commands, lost writes, and lasting keys that have changed. Call it after `stop`.
   * MIGRATE sends the remaining time to live, so an expiry may move by `driftMs`.
   */
  async differences(driftMs = 5000): Promise<string[]> {
    const found = await this.#readLasting();
    const expected = [...this.#loaded].filter(
      ([key, { expireAtMs }]) => this.#workload.evicts !== true || expireAtMs === -1 || found.has(key),
    );
    const lost = await this.#inEachSlot(async (tag) => {
      const members = new Set(
        ((await this.#send(tag, ['SMEMBERS', `receipts${tag}`])) as Buffer[]).map(String),
      );
      const lacking = (this.#receipts.get(tag) ?? []).filter((receipt) => !members.has(receipt));
      return lacking.length === 0 ? [] : [`receipts${tag} lacks ${lacking.length} writes`];
    });
    return [...this.failures, ...lost.flat(), ...compareCopies(new Map(expected), found, driftMs)];
  }

  /** Returns the warnings, retries and refusals in the output of trib that this workload does not justify. */
  alarmsIn(output: string): string[] {
    const { evicts = false } = this.#workload;
    const isJustified = (line: string): boolean =>
      facts.test(line) ||
      (evicts && evictions.test(line)) ||
      // The buffer of an atomic migration can take all that a small cache may evict.
      (evicts && this.#hasSeenOom && / has refused \d+ writes? with OOM/.test(line));
    return alarmsIn(output).filter((line) => !isJustified(line));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    for (const opened of await Promise.allSettled(this.#connections.values()))
      if (opened.status === 'fulfilled') opened.value.close();
  }

  #inEachSlot<Result>(work: (tag: string) => Promise<Result>): Promise<Result[]> {
    return Promise.all(this.#tags.map(work));
  }

  async #step(tag: string): Promise<void> {
    for (const command of this.#workload.step(tag, this.#random)) await this.#send(tag, command);
    const receipt = this.#random.hex(12);
    await this.#send(tag, ['SADD', `receipts${tag}`, receipt]);
    this.#receipts.set(tag, [...(this.#receipts.get(tag) ?? []), receipt]);
  }

  async #readLasting(): Promise<Map<string, Copy>> {
    const copies = new Map<string, Copy>();
    const read = async ([name, tag]: readonly [string, string]): Promise<void> => {
      const key = Buffer.from(name, 'latin1');
      // A key that is evicted between the two has no payload.
      const leftMs = Number(await this.#send(tag, ['PTTL', key]));
      const expireAtMs = leftMs < 0 ? leftMs : Date.now() + leftMs;
      const payload = await this.#send(tag, ['DUMP', key]);
      const object = Buffer.isBuffer(payload) ? objectOfPayload(payload) : undefined;
      if (object !== undefined) copies.set(name, { object, expireAtMs });
    };
    await Promise.all([...this.#lasting].map(read));
    return copies;
  }

  /** Waits until the server's clock is past an expiry of one millisecond. */
  async #untilLater(port: number): Promise<void> {
    const nowMs = async (): Promise<number> => {
      const [seconds, micros] = (await this.#ask(port, ['TIME'])) as Buffer[];
      return Number(seconds) * 1000 + Number(micros) / 1000;
    };
    const expiredMs = (await nowMs()) + 2;
    await until(async () => (await nowMs()) > expiredMs, 'keys to expire');
  }

  async #infoNumber(port: number, name: string): Promise<number> {
    return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(String(await this.#ask(port, ['INFO'])))?.[1]);
  }

  async #send(tag: string, command: Command): Promise<RawReply> {
    return (await this.#route(tag, command)).reply;
  }

  /**
   * Follows redirections, and repeats a command after a refusal or a lost connection. Throws any other error.
   */
  async #route(tag: string, command: Command): Promise<{ reply: RawReply; port: number }> {
    const { ports } = this.#place;
    let port = this.#owners.get(tag) ?? (ports[0] as number);
    let asking: Command[] = [];
    for (let attempt = 1; ; attempt++) {
      const replies = await this.#pipeline(port, [...asking, command]).catch(() => undefined);
      const reply = replies === undefined ? new Error('TRYAGAIN after a lost connection') : replies.at(-1);
      if (!(reply instanceof Error)) {
        if (asking.length === 0) this.#owners.set(tag, port);
        return { reply: reply ?? null, port };
      }
      this.#hasSeenOom ||= reply.message.startsWith('OOM');
      const [, kind, next] = /^(MOVED|ASK) \d+ .*:(\d+)$/.exec(reply.message) ?? [];
      if (attempt === MAX_ATTEMPTS || (kind === undefined && !refusals.test(reply.message)))
        throw new Error(`${command[0]} in the slot of ${tag} has failed on ${port}: ${reply.message}`);
      // Two nodes can name each other for a moment.
      if (kind === undefined || attempt > 2) await pause(RETRY_MS);
      port = Number(next ?? ports[attempt % ports.length]);
      asking = kind === 'ASK' ? [['ASKING']] : [];
    }
  }

  /** Throws an error reply. */
  async #ask(port: number, command: Command): Promise<RawReply> {
    const [reply = null] = await this.#pipeline(port, [command]);
    if (reply instanceof Error) throw reply;
    return reply;
  }

  async #pipeline(port: number, commands: readonly Command[]): Promise<RawReply[]> {
    const { connect = RawConnection.open } = this.#place;
    const opening = this.#connections.get(port) ?? connect(port);
    this.#connections.set(port, opening);
    try {
      return await (await opening).pipeline(commands);
    } catch (error) {
      if (this.#connections.get(port) === opening) this.#connections.delete(port);
      throw error;
    }
  }
}

const latin1 = (word: Word): string => (Buffer.isBuffer(word) ? word.toString('latin1') : String(word));

/** The key of a command is its first word with the hash tag. */
function keyIn(command: Command, tag: string): Word {
  return command.find((word) => latin1(word).includes(tag)) as Word;
}
