/**
 * Sends commands to one node, over the connection that connector.ts opens. A command whose reply was lost is
 * only repeated if the caller marks it as repeatable; one that the node has put off always is (waiting.ts).
 */

import { isIP } from 'node:net';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { growing, retry } from '../core/poll.ts';
import { say } from '../core/text.ts';
import { type Address, type Credentials, formatAddress, mention } from '../protocol/text/addresses.ts';
import { type InfoFields, parseInfo } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { isMaxClients } from '../protocol/text/server-replies.ts';
import { Allowance } from './allowance.ts';
import { checksName } from './certificate-names.ts';
import {
  type Command,
  type Commands,
  ConnectionBroke,
  ConnectionLost,
  ifFailed,
  NotNow,
  nameOf,
  type Reply,
  ReplyError,
  refusal,
  withoutSecrets,
} from './command.ts';
import type { Connection } from './connection.ts';
import { Connector, Link } from './connector.ts';
import { Directory } from './directory.ts';
import type { Gateway } from './gate.ts';
import { askKeyspace, lackingKeyspace } from './keyspace-section.ts';
import type { Liveness } from './liveness.ts';
import { Occupancy } from './occupancy.ts';
import type { ClientOptions } from './options.ts';
import type { Proof } from './proof.ts';
import { isWaitedFor, reasonToResend } from './waiting.ts';

export interface RequestOptions {
  /** The command has the same effect if it is executed twice, so it is repeated after a lost connection. */
  readonly repeatable?: boolean;
  /** It is sent once more if its connection breaks, as an old one does after a reboot. Repeatable commands always are. */
  readonly survivesReset?: boolean;
  /** The node is expected to block, so a FAIL flag does not end the wait for its reply. */
  readonly blocks?: boolean;
  /** Replies to INFO stay as the server has sent them, even without the section Keyspace. */
  readonly verbatim?: boolean;
  readonly timeoutMs?: number | undefined;
  /** How long the node may load or be busy, within the deadline of the operation. Default: `timeoutMs`, if given. */
  readonly waitMs?: number | undefined;
}

const loadingReplyMs = 5000;
const pingWithinMs = 1000;
/** A request is given up if its connection breaks this often in a row, although the node answers others. */
const maxBreaks = 3;
const retryPauseMs = growing(20, 500);
/** The longest retry timeout for a node that has never replied. */
const unprovenRetryMs = 1000;

/** The state that all clients of one address have in common. */
export class Capacity {
  readonly allowance = new Allowance();
  readonly occupancy = new Occupancy();
}

export interface Relations {
  /** Undefined only for discovery, which takes any server. */
  readonly proof?: Proof | undefined;
  /** The client whose connection this one uses if the node cannot spare another. */
  readonly first?: NodeClient | undefined;
  readonly link?: Link | undefined;
  readonly capacity?: Capacity | undefined;
  readonly directory?: Directory | undefined;
  readonly gateway?: Gateway | undefined;
}

export class NodeClient {
  /** The ID of its peer; "" for discovery. */
  readonly id: string;
  readonly address: Address;
  readonly allowance: Allowance;
  readonly occupancy: Occupancy;
  readonly directory: Directory;
  readonly #gateway: Gateway | undefined;
  readonly #liveness: Liveness;
  readonly #first: NodeClient;
  readonly #options: ClientOptions;
  readonly #clock: Clock;
  /** Additional connections to the same node, by purpose. */
  readonly #siblings = new Map<string, NodeClient>();
  readonly #connector: Connector;
  readonly #proof: Proof | undefined;
  readonly #link: Link;

  constructor(address: Address, options: ClientOptions, clock: Clock, relations: Relations = {}) {
    const { proof, first, link = new Link(), capacity = first ?? new Capacity() } = relations;
    this.id = proof?.peer.id ?? '';
    this.address = address;
    this.allowance = capacity.allowance;
    this.occupancy = capacity.occupancy;
    this.directory = relations.directory ?? first?.directory ?? new Directory();
    this.#gateway = relations.gateway ?? (first === undefined ? undefined : first.#gateway);
    this.#liveness = this.directory.livenessAt(address);
    this.#proof = proof;
    this.#link = link;
    this.#connector = new Connector(address, options, clock, link, proof);
    this.#first = first ?? this;
    this.#options = options;
    this.#clock = clock;
  }

  /** The credentials, if the node required them. */
  get acceptedCredentials(): Credentials | undefined {
    return this.#link.usesPassword || this.#first.#link.usesPassword ? this.#options.credentials : undefined;
  }

  get database(): number {
    return this.#options.database ?? 0;
  }

  get isStandalone(): boolean {
    return this.#options.standalone === true;
  }

  get speaksTls(): boolean {
    return this.#options.tls !== undefined;
  }

  /** What the last connection has learned from the certificate of the server. */
  get certificate(): Connection['certificateFacts'] | undefined {
    return (this.#connector.connection ?? (this.#lender ?? this).#connector.connection)?.certificateFacts;
  }

  /** The run ID of the server that the next request reaches. Throws like `pipeline`. */
  async runId(): Promise<string | undefined> {
    if (this.#connector.isOpen) return this.#connector.connection?.runId;
    return (await (this.#lender ?? this).connect()).runId;
  }

  /** Records the run ID in the last reply, so that the connection needs no further proof. */
  noteRunId(runId: string | undefined): void {
    const { connection } = this.#connector;
    if (connection !== undefined) connection.runId ??= runId;
  }

  /** Records the names in a reply of this node to CLUSTER NODES, which certificates may have. */
  noteMembers(lines: readonly NodeLine[]): void {
    if (checksName(this.#options.tls)) this.#options.names?.noteAnnounced(lines);
  }

  /**
   * Returns a client of the same node that uses another database over its own connection, so that commands cannot
   * reach the wrong database. Its requests throw a NoSuchDatabase if the database does not exist.
   */
  in(database: number): NodeClient {
    if (database === this.database) return this;
    return this.#sibling(`database ${database}`, { ...this.#options, database });
  }

  /** Returns a client of the same node with its own connection, for commands that block their connection. */
  lane(index: number): NodeClient {
    return index === 0 ? this : this.#sibling(`lane ${index}`, this.#options);
  }

  /** Returns a client of the same node with its own connection, which lasts as long as the first client. */
  beside(purpose: string): NodeClient {
    return this.#first.#sibling(purpose, this.#first.#options);
  }

  #sibling(purpose: string, options: ClientOptions): NodeClient {
    return this.#siblings.getOrInsertComputed(purpose, () => {
      const relations = { proof: this.#proof, first: this.#first };
      const client = new NodeClient(this.address, options, this.#clock, relations);
      if (this.#connector.isClosed) client.close();
      return client;
    });
  }

  /** Sends one command. Throws a ReplyError for an error reply, a TribError if there is no reply. */
  async call(command: Command, options: RequestOptions = {}): Promise<Exclude<Reply, ReplyError>> {
    const [reply = null] = await this.pipeline([command], options);
    if (reply instanceof ReplyError) throw reply;
    return reply;
  }

  /** Sends one command that must succeed. Throws a TribError for the operator, also for an error reply. */
  async callOrFail(command: Command, options: RequestOptions = {}): Promise<Exclude<Reply, ReplyError>> {
    const [reply = null] = await this.callAllOrFail([command], options);
    return reply;
  }

  /** Sends commands that must all succeed in one write. Throws like `callOrFail`, for the first error reply. */
  async callAllOrFail(
    commands: readonly Command[],
    options: RequestOptions = {},
  ): Promise<Exclude<Reply, ReplyError>[]> {
    const replies = await this.pipeline(commands, options);
    return replies.map((reply, index) => {
      if (reply instanceof ReplyError) throw refusal(this.address, commands[index] ?? [], reply);
      return reply;
    });
  }

  /** Like `callOrFail`, but returns an error reply whose text is expected. */
  async callUnless(
    command: Command,
    isExpected: (text: string) => boolean,
    options: RequestOptions = { repeatable: true },
  ): Promise<Reply> {
    const [reply = null] = await this.pipeline([command], options);
    if (reply instanceof ReplyError && !isExpected(reply.message))
      throw refusal(this.address, command, reply);
    return reply;
  }

  /** Queries one section of INFO, or the default ones. Throws like `callOrFail`. */
  async info(section?: string, options: RequestOptions = { repeatable: true }): Promise<InfoFields> {
    const command = section ? ['INFO', section] : ['INFO'];
    return parseInfo(String(await this.callOrFail(command, { ...options, survivesReset: true })));
  }

  /** Queries INFO without a proof, which most releases refuse while they load. Only for showing and awaiting that load. */
  readonly infoWhileLoading = async (): Promise<InfoFields> => {
    const options = { ...this.#options, waiting: undefined, database: 0, noTouch: false };
    using client = new NodeClient(this.address, options, this.#clock);
    return await client.info(undefined, { timeoutMs: loadingReplyMs, verbatim: true });
  };

  /** Sends all commands in one write; error replies are values. Throws a TribError if there is no reply. */
  pipeline(commands: Commands, options: RequestOptions = {}): Promise<Reply[]> {
    const { repeatable = false, timeoutMs, waitMs = timeoutMs } = options;
    const sendOnce = () => this.#pipeline(commands, timeoutMs ?? this.#options.replyTimeoutMs, options);
    const refusalIn = (replies: Reply[]) => reasonToResend(commands, replies, repeatable);
    const send = () => this.#whilePutOff(sendOnce, refusalIn, waitMs);
    // One reset says nothing about the node, so even a client without retries connects once more.
    const ifReset = (error: unknown) => (error instanceof ConnectionBroke ? send() : Promise.reject(error));
    if (!repeatable) return options.survivesReset === true ? send().catch(ifReset) : send();
    let breaks = 0;
    const sendCounted = (): Promise<Reply[]> =>
      send().catch(async (error: unknown) => {
        breaks = error instanceof ConnectionBroke ? breaks + 1 : 0;
        // One break is an old connection. A proxy also accepts and closes connections while its server is down.
        if (breaks > 1 && !(await this.#answersPing())) breaks = 0;
        throw breaks < maxBreaks ? error : this.#closedAt(commands, error);
      });
    const ifFirstReset = (error: unknown) =>
      error instanceof ConnectionBroke ? sendCounted() : Promise.reject(error);
    return retry(({ count }) => (count === 1 ? sendCounted().catch(ifFirstReset) : sendCounted()), {
      clock: this.#clock,
      timeoutMs: () => this.#retryTimeoutMs,
      pauseMs: retryPauseMs,
      // Retry only if a connection succeeded before: the node may be restarting. Otherwise, the address is probably
      // wrong.
      isTemporary: (error): error is ConnectionLost =>
        error instanceof ConnectionLost &&
        this.#link.hasConnected &&
        !this.#connector.isClosed &&
        !this.#liveness.isDown,
    });
  }

  #answersPing(): Promise<boolean> {
    return this.#pipeline([['PING']], pingWithinMs, {}).then(() => true, ifFailed(false));
  }

  #closedAt(commands: Commands, cause: unknown): TribError {
    const node = formatAddress(this.address);
    const name = 'bytes' in commands ? commands.name : nameOf(commands.at(-1) ?? []);
    return new TribError(
      'failed',
      say`${mention(node)} answers PING, but has closed the connection at ${name} ${maxBreaks} times in a row.`,
      {
        ...{ node, cause },
        hint: 'A server does that if a reply exceeds its client-output-buffer-limit for normal clients, or a request its client-query-buffer-limit. Its log says which one to raise.',
      },
    );
  }

  async #pipeline(commands: Commands, timeoutMs: number, options: RequestOptions): Promise<Reply[]> {
    const { blocks = false, verbatim = false } = options;
    try {
      const send = () => this.#send(commands, timeoutMs);
      const replies = await (blocks ? this.#liveness.whileBlocked(send) : this.#unlessDown(send));
      this.#link.hasReplied = true;
      this.#options.onReach?.(this.address, true);
      if ('bytes' in commands) return replies;
      const lacking = verbatim ? [] : lackingKeyspace(commands, replies);
      if (lacking.length > 0) await this.#unlessDown(() => this.#addKeyspace(replies, lacking, timeoutMs));
      return withoutSecrets(commands, replies);
    } catch (error) {
      // The node refused the proof, as it would have refused these commands.
      if (error instanceof TribError && error.cause instanceof ReplyError)
        return new Array<Reply>(commands.length).fill(error.cause);
      const isSilent = error instanceof TribError && (error.code === 'connect' || error.code === 'timeout');
      if (isSilent && !this.#connector.isClosed) this.#options.onReach?.(this.address, false);
      throw error;
    }
  }

  async #addKeyspace(replies: Reply[], lacking: readonly number[], timeoutMs: number): Promise<void> {
    const sender = this.#connector.isOpen ? this : (this.#lender ?? this);
    const section = await askKeyspace(await sender.#connect(timeoutMs), this.database, timeoutMs);
    for (const at of lacking)
      replies[at] = section instanceof ReplyError ? section : Buffer.from(`${replies[at]}\r\n${section}`);
  }

  /** `isRequest`: its success shows that the node answers. A process that hangs still accepts connections. */
  #unlessDown<Result>(work: () => Promise<Result>, isRequest = true): Promise<Result> {
    return this.#liveness.during(work, isRequest, this.#clock, () => {
      const node = formatAddress(this.address);
      const message = say`${mention(node)} does not answer, and the cluster has marked it as failed.`;
      return this.#connector.isOpen
        ? new TribError('timeout', message, { node })
        : new ConnectionLost(message, { node });
    });
  }

  async #send(commands: Commands, timeoutMs: number): Promise<Reply[]> {
    const lender = this.#lender;
    // An open connection may have a state, such as WATCH.
    if (lender === undefined || this.#connector.isOpen || this.allowance.take(this)) {
      try {
        return await this.#measure(await this.#connect(timeoutMs), commands, timeoutMs);
      } catch (error) {
        if (lender === undefined || !(error instanceof ConnectionLost && isMaxClients(error.message)))
          throw error;
        this.allowance.refused(this);
      }
    }
    // A timeout closes the connection, and the requests of other clients may come first.
    const sharedTimeoutMs = Math.max(timeoutMs, lender.#options.replyTimeoutMs);
    const connection = await lender.#connect(timeoutMs);
    this.#link.hasConnected = true;
    return this.#measure(connection, commands, sharedTimeoutMs);
  }

  async #measure(connection: Connection, commands: Commands, timeoutMs: number): Promise<Reply[]> {
    if (commands.length === 0) return connection.send(commands, timeoutMs);
    const sentMs = this.#clock.monotonicMs();
    const replies = await this.#write(connection, commands, timeoutMs);
    this.occupancy.add(sentMs, this.#clock.monotonicMs());
    return replies;
  }

  #write(connection: Connection, commands: Commands, timeoutMs: number): Promise<Reply[]> {
    return this.#gateway?.gate?.send(connection, commands, timeoutMs) ?? connection.send(commands, timeoutMs);
  }

  /** The client whose connection can carry the requests of this one. */
  get #lender(): NodeClient | undefined {
    if (this.#first === this || this.#connector.isClosed || this.#first.#connector.isClosed) return undefined;
    const lender = this.#first.in(this.database);
    return lender === this ? undefined : lender;
  }

  /** If a port accepts connections but has never replied, it is probably a TLS port, so retry only briefly. */
  get #retryTimeoutMs(): number {
    const { retryTimeoutMs = 10_000 } = this.#options;
    return this.#link.hasReplied ? retryTimeoutMs : Math.min(retryTimeoutMs, unprovenRetryMs);
  }

  /**
   * Returns a connection that is ready for commands. `timeoutMs` applies to the replies to AUTH, the proof and SELECT.
   * Throws a TribError: "connect", "auth", "timeout".
   */
  connect(timeoutMs?: number, waitMs = timeoutMs): Promise<Connection> {
    const connect = () => this.#connect(timeoutMs ?? this.#options.replyTimeoutMs);
    return this.untilServed(() => this.#unlessDown(connect, false), waitMs);
  }

  /** Repeats work that uses up its connection, while it throws the NotNow of a server that loads or is busy. */
  async untilServed<Result>(work: () => Promise<Result>, waitMs?: number): Promise<Result> {
    const attempt = () =>
      work().catch((error: unknown) => (error instanceof NotNow ? error : Promise.reject(error)));
    const refusalIn = (result: Result | NotNow) =>
      result instanceof NotNow && isWaitedFor(result.cause) ? result.cause : undefined;
    const result = await this.#whilePutOff(attempt, refusalIn, waitMs);
    if (result instanceof NotNow) throw result;
    return result;
  }

  /** Like `pipeline` with repeatable commands, but never on another connection: this one has a state. */
  sendOn(
    connection: Connection,
    commands: readonly Command[],
    timeoutMs: number,
    waitMs?: number,
  ): Promise<Reply[]> {
    const send = () => this.#write(connection, commands, timeoutMs);
    const refusalIn = (replies: Reply[]) => replies.find(isWaitedFor);
    return this.#whilePutOff(send, refusalIn, waitMs);
  }

  #whilePutOff<T>(ask: () => Promise<T>, refusalIn: (answer: T) => ReplyError | undefined, waitMs?: number) {
    return (
      this.#options.waiting?.repeat(this.address, ask, refusalIn, waitMs, this.infoWhileLoading) ?? ask()
    );
  }

  #connect(timeoutMs: number): Promise<Connection> {
    const expiry = this.#gateway?.gate?.expiry;
    return expiry === undefined ? this.#connector.connect(timeoutMs) : Promise.reject(expiry);
  }

  /**
   * Returns the IP address of the node, to be given to other nodes: they may resolve a name differently (localhost is
   * ::1 and 127.0.0.1). Throws like `connect`.
   */
  async remoteIp(): Promise<string> {
    const { host } = this.address;
    return isIP(host) === 0 || host === '0.0.0.0' || host === '::' ? (await this.connect()).remoteIp : host;
  }

  close(): void {
    this.#connector.close();
    this.allowance.release(this);
    for (const client of this.#siblings.values()) client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
