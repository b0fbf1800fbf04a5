/** Gives access to the keys of a cluster or server while its masters fail over and its slots move. */

import { type Command, type Commands, NotNow, type Reply, ReplyError } from '../../client/command.ts';
import { NoSuchDatabase } from '../../client/login.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { allEnded } from '../../core/all-ended.ts';
import { outcomeIgnored } from '../../core/expected-errors.ts';
import { type Attempt, poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import type { CrashWatch } from '../../guards/crash-watch.ts';
import { keySlot, SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { type Address, mention, sameAddress } from '../../protocol/text/addresses.ts';
import { type DatabaseKeys, infoDatabases, parseInfo } from '../../protocol/text/info.ts';
import { isRedirection } from '../../protocol/text/server-replies.ts';
import { KeyRouter } from '../../survey/key-router.ts';
import type { ClockOffset } from '../clock-warnings.ts';
import { aheadOf, clockOf } from '../server-clock.ts';
import { groupByPlace, type KeyName, writingLane } from '../write/entries.ts';
import { swapDatabase, swapInInfo } from './from-db.ts';
import { type KeyCommand, type KeyRequest, pipelineOf, pipelineWithKeys, replication } from './pipelines.ts';
import { type Finder, type Layout, type Position, positionIn, type Shard } from './shard.ts';

/** Where and when commands were executed: after `from` and before `to` in the stream of a master. */
export interface Moment {
  readonly address: Address;
  readonly from: Position;
  readonly to: Position;
}

export interface Answer {
  /** Empty if the master lacks the database. */
  readonly replies: readonly Reply[];
  readonly moment: Moment;
}

interface Request extends KeyRequest {
  importer: Peer | undefined;
  answer: Answer | undefined;
}

type Encoder = (requests: readonly KeyRequest[]) => Commands;

const maxRedirections = 10;

export class DataSet {
  /** Its requests fail at once if a node is gone. */
  readonly pool: ClientPool;
  readonly router = new KeyRouter(() => this.survey());
  readonly #crashes: CrashWatch;
  readonly #find: Finder;
  /** For each slot the nodes that may have its keys, and the last survey at which these changed. */
  #holders: string[] = [];
  readonly #changedAt = new Uint32Array(SLOT_COUNT);
  #signature = '';
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<readonly Shard[]> | undefined;
  layout!: Layout;
  surveys = 0;
  /** This database and database 0 swap their numbers: in the names of keys, in `databases` and in the INFO of shards. */
  readonly chosenDb: number;
  /** The clock of each master at the last survey. */
  clocks: readonly ClockOffset[] = [];
  /** Called before the replies of a master are used. May throw. */
  onRead: (position: Position) => void = () => {};

  /** Called by `beforeBatch`. */
  throttle: (master: NodeClient, commands: Iterable<string>) => Promise<void> | undefined = () => undefined;

  /** Takes over `pool`. Call `survey` next, as open.ts does. */
  constructor(pool: ClientPool, crashes: CrashWatch, find: Finder, chosenDb: number) {
    this.#crashes = crashes;
    this.chosenDb = chosenDb;
    this.pool = pool;
    this.#find = find;
  }

  get shards(): readonly Shard[] {
    return this.layout.shards;
  }

  /** The databases that had keys at the last survey. */
  get databases(): number[] {
    return [
      ...new Set(this.shards.flatMap(({ info }) => infoDatabases(info).map(({ database }) => database))),
    ];
  }

  /** The keys of each master at the last survey, by the numbers that the servers use. For messages. */
  get realDatabases(): DatabaseKeys[] {
    return this.shards
      .flatMap(({ info }) => infoDatabases(info))
      .map(({ database, keys }) => ({ database: this.swap(database), keys }));
  }

  /** Turns the number of a database here into that on the servers, and back. */
  swap(db: number): number {
    return swapDatabase(db, this.chosenDb);
  }

  /** The time by which the servers let keys expire; 0 if they do not report it. */
  get nowMs(): number {
    return this.#timeBy(this.clocks[0]) ?? 0;
  }

  /** The time by which one master lets keys expire; undefined if it does not report it. */
  nowMsOn(master: Address): number | undefined {
    return this.#timeBy(this.clocks.find(({ address }) => sameAddress(address, master)) ?? this.clocks[0]);
  }

  #timeBy(offset: ClockOffset | undefined): number | undefined {
    return offset?.aheadMs === undefined ? undefined : this.pool.clock.nowMs() + offset.aheadMs;
  }

  /** Queries the masters; the result is never older than the call. Throws a TribError. */
  survey(): Promise<readonly Shard[]> {
    this.#next ??= this.#running.then(() => {
      const surveying = this.#survey();
      this.#next = undefined;
      this.#running = outcomeIgnored(surveying);
      return surveying;
    });
    return this.#next;
  }

  /** `surveys`: an earlier value of the field. */
  hasMoved(slot: number, surveys: number): boolean {
    return (this.#changedAt[slot] ?? 0) > surveys;
  }

  /**
   * Runs commands for each key on its master, and follows redirections. With `once`, for writes, none is executed twice.
   * Throws a TribError; after a ConnectionLost it is unknown which commands were executed.
   */
  ask<Name extends KeyName>(
    names: readonly Name[],
    commandsFor: (key: Buffer, name: Name) => readonly Command[],
    once = false,
  ): Promise<Answer[]> {
    const requests = names.map((name) => requestOf(name, commandsFor(Buffer.from(name.key, 'latin1'), name)));
    return this.#run(requests, pipelineOf, once);
  }

  /** Like `ask`, but faster: the commands are the same for all keys. */
  askEach(names: readonly KeyName[], ...commands: readonly KeyCommand[]): Promise<Answer[]> {
    const requests = names.map((name) => requestOf(name, commands));
    return this.#run(requests, (group) => pipelineWithKeys(group, commands), false);
  }

  /** Awaited before keys are listed, read or written on a master, with the names of the commands. Throws a TribError. */
  async beforeBatch(master: NodeClient, commands: Iterable<string>): Promise<void> {
    await this.throttle(master, commands);
    await this.#crashes.before(master);
  }

  close(): void {
    this.pool.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #survey(): Promise<readonly Shard[]> {
    const startMs = this.pool.clock.nowMs();
    const found = await this.#find(this.layout);
    const swapped = (shard: Shard): Shard => ({ ...shard, info: swapInInfo(shard.info, this.chosenDb) });
    this.layout = this.chosenDb === 0 ? found : { ...found, shards: found.shards.map(swapped) };
    this.surveys++;
    const { shards, lines, nodes } = this.layout;
    const importers = new Map(shards.flatMap(({ id, importing }) => importing.map((slot) => [slot, id])));
    this.router.update({ masters: shards, lines, reached: nodes, importers });
    const signature = JSON.stringify(shards.map(({ id, slots, importing }) => [id, slots, importing]));
    if (signature !== this.#signature) this.#mapSlots(shards);
    this.#signature = signature;
    await this.#readClocks(shards, startMs);
    return shards;
  }

  /** `startMs`: our time before the INFO of the shards was requested. */
  async #readClocks(shards: readonly Shard[], startMs: number): Promise<void> {
    const { clock } = this.pool;
    this.clocks = await Promise.all(
      shards.map(async (shard) => {
        const client = this.pool.at(shard);
        const aheadMs = aheadOf(await clockOf(client, shard.info, clock), startMs, clock);
        return { address: client.address, aheadMs };
      }),
    );
  }

  #mapSlots(shards: readonly Shard[]): void {
    const holders = new Array<string>(SLOT_COUNT);
    for (const { id, slots } of shards)
      for (const { first, last } of slots) holders.fill(id, first, last + 1);
    for (const { id, importing } of shards) for (const slot of importing) holders[slot] += ` ${id}`;
    for (let slot = 0; slot < SLOT_COUNT; slot++)
      if (holders[slot] !== this.#holders[slot]) this.#changedAt[slot] = this.surveys;
    this.#holders = holders;
  }

  async #run(requests: readonly Request[], encode: Encoder, once: boolean): Promise<Answer[]> {
    let left = requests;
    const sendLeft = async ({ count }: Attempt): Promise<boolean> => {
      if (count > maxRedirections + 1) throw new NotNow('The masters disagree about the owner of a slot.');
      const groups = groupByPlace(
        left,
        ({ key, importer }) => importer ?? (this.router.of(keySlot(key)) as Peer),
      );
      await allEnded(groups.map(([node, group]) => this.#send(node, group, encode, once)));
      left = left.filter(({ answer }) => answer === undefined);
      return left.length === 0;
    };
    // The first redirection is followed at once.
    await poll(sendLeft, { clock: this.pool.clock, pauseMs: (pauses) => (pauses === 0 ? 0 : pauses + 1) });
    return requests.map(({ answer }) => answer as Answer);
  }

  async #send(node: Peer, requests: readonly Request[], encode: Encoder, once: boolean): Promise<void> {
    const client = this.pool.at(node, once ? writingLane : '');
    const { address } = client;
    await this.beforeBatch(client, namesIn(requests));
    const all = await client
      .in(this.swap(requests[0]?.db ?? 0))
      .pipeline(encode(requests))
      .catch((error: unknown) => {
        if (error instanceof NoSuchDatabase) return client.pipeline([replication]);
        throw error;
      });
    const moment = { address, from: masterAt(address, all[0]), to: masterAt(address, all.at(-1)) };
    this.onRead(moment.to);
    let at = 1;
    for (const request of requests) {
      const isAsking = request.importer !== undefined;
      const own = all.slice(at, at + request.commands.length * (isAsking ? 2 : 1));
      at += own.length;
      const replies = isAsking ? own.filter((_, index) => index % 2 === 1) : own;
      const refused = replies.find(isNotExecuted);
      if (refused === undefined) request.answer = { replies, moment };
      else this.#redirect(request, node, refused, !once || replies.every(isNotExecuted));
    }
  }

  #redirect(request: Request, from: Peer, { message }: ReplyError, mayRepeat: boolean): void {
    const redirection = this.router.follow(message, from);
    if (redirection?.node === undefined || !mayRepeat)
      throw new NotNow(say`${mention(from.address)} replied: ${message}`);
    request.importer = redirection.kind === 'ASK' ? redirection.node : undefined;
  }
}

function requestOf({ db, key }: KeyName, commands: readonly Command[]): Request {
  return { db, key, commands, importer: undefined, answer: undefined };
}

function namesIn(requests: readonly Request[]): Set<string> {
  const names = new Set<string>();
  let previous: readonly Command[] | undefined;
  for (const { commands } of requests) {
    if (commands !== previous) for (const [name] of commands) names.add(String(name));
    previous = commands;
  }
  return names;
}

function isNotExecuted(reply: Reply): reply is ReplyError {
  return reply instanceof ReplyError && (isRedirection(reply.message) || reply.isPassing);
}

/** Parses INFO replication. Throws a NotNow unless it is that of a master. */
export function masterAt(address: Address, reply: Reply | undefined): Position {
  const info = parseInfo(String(reply));
  if (info.get('role') === 'master') return positionIn(info);
  const why = reply instanceof ReplyError ? `replied: ${reply.message}` : 'is no longer a master.';
  throw new NotNow(say`${mention(address)} ${why}`);
}
