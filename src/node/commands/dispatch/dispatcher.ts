/**
 * Runs requests: looks up the command, checks in Redis's order whether it may run, then queues (transactions.ts)
 * or calls it (caller.ts).
 * Source: Redis server.c processCommand.
 */

import { error, nullArray, request } from '../../../protocol/resp/encode.ts';
import { LongReply } from '../../../protocol/resp/reply-writer.ts';
import type { CommandNode } from '../node.ts';
import { keysOf } from '../table/keys.ts';
import { BLOCKED, NO_REPLY, type Reply } from '../table/row.ts';
import { type Command, flagBits, hasWrongArity } from '../table/table.ts';
import { Caller, type CallerDeps } from './caller.ts';
import { protectedRefusal, stateRefusal, unknownCommand } from './gates.ts';
import { Holds, type PauseReason } from './holds.ts';
import { Interruption, type SuspendedCall } from './interruption.ts';
import { KeyWaiters } from './key-waiters.ts';
import { KeyspaceEvents } from './keyspace-events.ts';
import { hasMemoryLimit, memoryRefusal } from './memory-gate.ts';
import { Replay } from './replay.ts';
import type { MasterSession, QueuedCall, Session } from './session.ts';
import { Transactions } from './transactions.ts';
import { WatchTable } from './watches.ts';
import type { WriteTargets } from './write-stream.ts';

/** The command must wait for a held key or a pause. The session keeps it and calls `execute` again in `retry`. */
export const HELD = Symbol('held');

/** Commands that run immediately inside a transaction, by full name: SLOWLOG RESET is queued. */
const unqueued: ReadonlySet<string> = new Set(['exec', 'discard', 'multi', 'watch', 'quit', 'reset']);

export class Dispatcher {
  /** Session of `applyFromMaster`. Call its `reset` before a new replication stream. */
  readonly master: MasterSession;
  readonly holds: Holds;
  readonly keyWaiters: KeyWaiters;
  readonly #parts: CommandNode;
  readonly #caller: Caller;
  readonly watches = new WatchTable();
  readonly events: KeyspaceEvents;
  readonly #interruption: Interruption;
  readonly #transactions: Transactions;
  readonly #fileSession: MasterSession;
  #minReplicas = 0;

  constructor(deps: CallerDeps) {
    this.#parts = deps.parts;
    this.#caller = new Caller(deps);
    this.master = deps.master;
    this.#fileSession = deps.file;
    this.holds = new Holds(deps.parts.clock);
    this.keyWaiters = new KeyWaiters({
      clock: deps.parts.clock,
      databases: () => deps.parts.databases,
      cluster: () => deps.parts.cluster,
      keepsExpired: deps.parts.commands.has('7.2.0'),
      call: (client, command, wait, key) => this.#caller.callWaiting(client, command, wait, key),
      refusal: (client, command, argv) => this.#refusalOfWaiting(client, command, argv),
      failed: (client, command, reply) => this.#caller.countLateFailure(client, command, reply),
    });
    this.events = new KeyspaceEvents(deps.parts, this.#caller, this.watches, this.keyWaiters);
    this.#interruption = new Interruption({
      caller: this.#caller,
      apply: (argv) => this.applyFromMaster(argv),
      serveWaiting: () => this.keyWaiters.serveReady(),
    });
    this.#transactions = new Transactions({
      ...{ caller: this.#caller, interruption: this.#interruption, watches: this.watches },
      acl: () => deps.parts.acl,
    });
    const { config } = deps.parts;
    this.#watchConfig('min-replicas-to-write', () => {
      this.#minReplicas = config.number('min-replicas-to-write');
    });
  }

  #watchConfig(name: string, read: () => void): void {
    read();
    this.#parts.config.onChange(name, read);
  }

  /** Call before the requests of one read. Sets the time that they see. */
  begin(): void {
    this.#caller.begin();
  }

  /** Call after the last request of one read. */
  finish(): void {
    this.#caller.timer.settle();
  }

  /** Unix ms of the last `begin`. */
  get readAtMs(): number {
    return this.#caller.timer.readAtMs;
  }

  /** Prefetches the keys of a client's upcoming requests together. */
  prefetch(session: Session, requests: readonly (readonly string[])[]): void {
    const keys: string[] = [];
    const members: string[] = [];
    for (const argv of requests) {
      const command = this.#parts.commands.lookup(argv);
      const index = command?.likelyKeyIndex ?? 0;
      const key = index > 0 ? argv[index] : undefined;
      if (key === undefined) continue;
      keys.push(key);
      // A member follows the key, or in a sorted set its score.
      members.push(argv[command?.group === 'sorted-set' ? argv.length - 1 : index + 1] ?? '');
    }
    if (keys.length > 1) session.db.prefetch(keys, members);
  }

  /** Runs one request of a client. Call `begin` before. */
  execute(session: Session, argv: readonly string[]): Reply | typeof HELD {
    const parts = this.#parts;
    const command = parts.commands.lookup(argv);
    session.lastCommand = command;
    if (command === undefined) return this.#unknown(session, argv);
    if (hasWrongArity(command, argv.length))
      return this.#reject(
        session,
        command,
        `ERR wrong number of arguments for '${command.fullName}' command`,
      );
    const queue = session.queue;
    let bits = bitsOf(command, parts, argv);
    if ((bits & flagBits.protected) !== 0) {
      const refusal = protectedRefusal(command, session, parts);
      if (refusal !== undefined) return this.#reject(session, command, refusal);
    }
    if (!session.authenticated && parts.acl.requiresAuth && (bits & flagBits.no_auth) === 0)
      return this.#reject(session, command, 'NOAUTH Authentication required.');
    let allBits = bits;
    const isExec = queue !== undefined && command.name === 'exec';
    if (queue !== undefined) {
      if ((bits & flagBits.no_multi) !== 0)
        return this.#reject(session, command, notInTransaction(parts, command));
      if (isExec) {
        for (const call of queue) {
          const callBits = bitsOf(call.row, parts, call.argv);
          bits |= callBits;
          allBits &= callBits;
        }
      }
    }
    if (!session.user.unrestricted) {
      const refusal = parts.acl.refusal(session, command, argv);
      if (refusal !== undefined) return this.#reject(session, command, refusal);
    }
    if (parts.cluster !== undefined && session.kind !== 'master' && (command.hasKeys || isExec)) {
      const redirection = this.#route(session, command, argv, isExec ? queue : undefined, bits);
      if (redirection !== undefined) return this.#redirected(session, command, redirection, isExec);
    }
    const { replication, persistence, clientEviction, tracking } = parts;
    if (clientEviction.limitBytes > 0 && clientEviction.run(session)) return NO_REPLY;
    if (hasMemoryLimit(parts, session) && !this.#interruption.active) {
      const refusal = memoryRefusal(parts, session, command, bits);
      if (refusal !== undefined) return this.#reject(session, command, refusal);
    }
    if (tracking.clientCount > 0) tracking.enforceLimit();
    if (
      replication.role !== 'master' ||
      replication.loading ||
      persistence.loading ||
      persistence.refusal !== undefined ||
      session.kind !== 'normal' ||
      session.simulated !== undefined ||
      this.#minReplicas !== 0
    ) {
      const refusal = stateRefusal(parts, session, command, bits, allBits);
      if (refusal !== undefined) return this.#reject(session, command, refusal);
      if (persistence.refusal !== undefined && session.kind === 'master' && (bits & flagBits.write) !== 0)
        persistence.masterWrites();
    }
    const isBusy = this.#interruption.active && (bits & flagBits.allow_busy) === 0;
    // While a script is being debugged, other clients wait instead.
    if (isBusy && !this.holds.pausedFor('debugger'))
      return this.#reject(session, command, parts.scripts.busy?.refusal ?? 'BUSY Redis is busy');
    if ((this.holds.pausedWrites || this.holds.anyKey) && this.#mustWait(session, command, argv, bits)) {
      this.holds.wait(session);
      return HELD;
    }
    if (queue !== undefined && !unqueued.has(command.fullName))
      return this.#transactions.enqueue(session, queue, command, argv);
    const reply = this.#run(session, command, argv);
    if (session.asking || session.tracking !== undefined) this.#clearOneShotFlags(session, command);
    return reply;
  }

  /** Rejects a request with this error text as a gate of `execute` would, for a simulated fault. */
  fail(session: Session, command: Command | undefined, text: string): string {
    session.lastCommand = command;
    // EXEC replies with these as they are, and wraps all others.
    if (command === undefined || !/^(?:MOVED|ASK|TRYAGAIN|CROSSSLOT|CLUSTERDOWN|EXECABORT)\b/.test(text))
      return this.#reject(session, command, text);
    return this.#redirected(session, command, error(text), command.name === 'exec');
  }

  /** Since Redis 7.2, the ACL applies again when a blocked command continues. */
  #refusalOfWaiting(session: Session, command: Command, argv: readonly string[]): string | undefined {
    const { acl, commands } = this.#parts;
    if (session.user.unrestricted || !commands.has('7.2.0')) return undefined;
    const refusal = acl.refusal(session, command, argv);
    if (refusal === undefined) return undefined;
    session.blockedCall = undefined;
    return this.#reject(session, command, refusal);
  }

  #run(session: Session, command: Command, argv: readonly string[]): Reply {
    const outer = this.#caller.requester;
    this.#caller.requester = session;
    const reply = this.#caller.call(session, command, argv, true);
    if (this.keyWaiters.anyReady && !this.#interruption.active) this.keyWaiters.serveReady();
    this.#caller.requester = outer;
    // Send pending invalidations now, because the reply only comes when the client is unblocked. The reply of a
    // suspended script comes first, though.
    if (reply === BLOCKED && session.tracking !== undefined && !this.#interruption.active)
      this.#parts.tracking.sendPending(session);
    return reply;
  }

  /**
   * Clears the flags of ASKING and CLIENT CACHING, which only apply to the next command or transaction.
   * Source: networking.c resetClient.
   */
  #clearOneShotFlags(session: Session, command: Command | undefined): void {
    if (session.queue !== undefined) return;
    if (command?.name !== 'asking') session.asking = false;
    if (session.tracking !== undefined && command?.container?.name !== 'client')
      session.tracking.caching = false;
  }

  #route(
    session: Session,
    command: Command,
    argv: readonly string[],
    queue: readonly QueuedCall[] | undefined,
    bits: number,
  ): string | undefined {
    const cluster = this.#parts.cluster;
    if (cluster === undefined) return undefined;
    const writes = (bits & flagBits.write) !== 0;
    if (queue !== undefined) return cluster.route(session, queue, writes);
    if (command.keyIndex > 0)
      return cluster.routeKey(session, { row: command, argv }, argv[command.keyIndex] as string, writes);
    return cluster.route(session, [{ row: command, argv }], writes);
  }

  #redirected(session: Session, command: Command, reply: string, isExec: boolean): string {
    if (isExec) this.#transactions.discard(session);
    else if (session.queue !== undefined) session.queueBroken = true;
    command.stats.rejectedCalls++;
    this.#caller.errors.count(session, command, reply);
    this.#clearOneShotFlags(session, command);
    return reply;
  }

  #unknown(session: Session, argv: readonly string[]): Reply {
    const name = (argv[0] as string).toLowerCase();
    if (name === 'host:' || name === 'post') {
      this.#parts.log(
        'warning',
        'Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: commands to Redis. ' +
          `This is likely due to an attacker attempting to use Cross Protocol Scripting to compromise your Redis instance. Connection from ${session.address} aborted.`,
      );
      session.destroy();
      return NO_REPLY;
    }
    return this.#reject(session, undefined, unknownCommand(this.#parts.commands, argv));
  }

  /** Rejects a command with an error text that starts with its code. Rejecting EXEC discards the transaction. */
  #reject(session: Session, command: Command | undefined, text: string): string {
    if (command) command.stats.rejectedCalls++;
    let reply: string;
    if (session.queue !== undefined && command?.name === 'exec') {
      this.#transactions.discard(session);
      const isRedirection = text.startsWith('REDIRECT ');
      reply = error(
        isRedirection ? text : `EXECABORT Transaction discarded because of: ${text.replace(/^ERR /, '')}`,
      );
    } else {
      if (session.queue !== undefined) session.queueBroken = true;
      reply = error(text);
    }
    this.#caller.errors.count(session, command, reply);
    this.#clearOneShotFlags(session, command);
    return reply;
  }

  /** True if a pause or a held key delays the command. Replicas and the master never wait. */
  #mustWait(session: Session, command: Command, argv: readonly string[], bits: number): boolean {
    if (session.kind === 'replica' || session.kind === 'master') return false;
    if (this.holds.pausedAll) return true;
    const mayWrite = (bits & (flagBits.write | flagBits.may_replicate)) !== 0;
    if (this.holds.pausedWrites && mayWrite) return true;
    const isRead = (bits & flagBits.readonly) !== 0;
    if (isRead && session.takesRedirects && this.holds.pausedFor('failover') && !session.readonly)
      return true;
    if (!this.holds.anyKey) return false;
    const queue = session.queue;
    if (queue !== undefined && command.name === 'exec')
      return queue.some((call) => this.#touchesHeld(session, call.row, call.argv));
    return queue === undefined && this.#touchesHeld(session, command, argv);
  }

  /** Writes without key arguments (FLUSHALL) count too, because they affect all keys. */
  #touchesHeld(session: Session, command: Command, argv: readonly string[]): boolean {
    if (!command.hasKeys) return (command.bits & flagBits.write) !== 0;
    return keysOf(command, argv).some((key) => this.holds.isHeld(session.db.index, key));
  }

  /** The arguments of the last command, without its passwords. */
  withoutSecrets(argv: readonly string[]): readonly string[] {
    return this.#caller.withoutSecrets(argv);
  }

  exec(client: Session): Reply {
    return this.#transactions.exec(client);
  }

  /** Runs a command of a script, which has already checked its permissions. */
  callFromScript(session: Session, command: Command, argv: readonly string[], targets: WriteTargets): string {
    session.lastCommand = command;
    const reply = this.#caller.callFromScript(session, command, argv, targets);
    if (typeof reply === 'string') return reply;
    // A handler that returns BLOCKED here has ignored `mayBlock`.
    return reply instanceof LongReply ? reply.toString() : nullArray(session.resp);
  }

  /** Counts a command that a script may not call. `command` is undefined if it is unknown. */
  refusedFromScript(session: Session, command: Command | undefined, text: string): void {
    if (command !== undefined) command.stats.rejectedCalls++;
    this.#caller.errors.count(session, command, text.startsWith('-') ? text : `-ERR ${text}`);
  }

  /** Suspends the running script. Its handler then returns BLOCKED. */
  suspendCall(client: Session): SuspendedCall {
    return this.#interruption.suspend(client);
  }

  discard(client: Session): void {
    this.#transactions.discard(client);
  }

  watch(client: Session, keys: readonly string[]): void {
    for (const key of keys) this.watches.watch(client, key);
  }

  unwatch(client: Session): void {
    this.#transactions.unwatch(client);
  }

  /** Runs one request of the master's stream, SELECT, MULTI and EXEC included. Logs error replies. */
  applyFromMaster(argv: readonly string[]): void {
    if (this.#interruption.active) {
      this.#interruption.queueFromMaster(argv);
      return;
    }
    const alone = !this.#caller.busy;
    if (alone) this.begin();
    this.execute(this.master, argv);
    const { slotUsage } = this.#parts;
    if (slotUsage.enabled)
      slotUsage.ended(this.master, request(argv).length, this.master.queue !== undefined);
    if (alone) this.finish();
  }

  /** Replays the commands of one AOF file. Clients must be locked out and the write stream muted. */
  replay(): Replay {
    return new Replay(this.#parts.commands, this.#caller, this.#fileSession);
  }

  /** CLIENT UNBLOCK, or a forced end with the given error reply. False if the client is not blocked. */
  endWait(client: Session, withError: boolean, forced?: string): boolean {
    const { onUnblock, lastCommand } = client;
    if (onUnblock === undefined || lastCommand === undefined) return false;
    const own = onUnblock(withError || forced !== undefined);
    const reply = forced ?? own;
    // Before Redis 7.2, a forced end was no failure of the command.
    if (forced === undefined || this.#parts.commands.has('7.2.0'))
      this.#caller.countLateFailure(client, lastCommand, reply);
    else this.#caller.errors.count(client, lastCommand, reply);
    client.resume(reply);
    return true;
  }

  /** Call it when a blocked client gets its reply. Returns false if the command was counted before. */
  countAnswered(client: Session): boolean {
    return this.#caller.countAnswered(client);
  }

  /** The client whose request is running, also while it serves blocked clients. */
  get requester(): Session | undefined {
    return this.#caller.requester;
  }

  /** Unix ms; constant during a command, transaction or script. */
  nowMs(): number {
    return this.#caller.nowMs();
  }

  /** True while a command of the master runs. */
  get servingMaster(): boolean {
    return this.#caller.servingMaster;
  }

  /**
   * Holds back commands that name one of these keys, and later requests of their clients, until the returned
   * function is called: MIGRATE works on the keys meanwhile. The master's stream does not wait.
   */
  holdKeys(dbIndex: number, keys: readonly string[]): () => void {
    return this.holds.holdKeys(dbIndex, keys);
  }

  /** Holds back commands of clients until `untilMs`, Unix ms. Replicas are not affected. */
  pause(reason: PauseReason, what: 'write' | 'all', untilMs: number): void {
    this.holds.pause(reason, what, untilMs);
  }

  unpause(reason: PauseReason): void {
    this.holds.unpause(reason);
  }

  get writesPaused(): boolean {
    return this.holds.pausedWrites || this.#interruption.active;
  }

  pausedFor(reason: PauseReason): boolean {
    return this.holds.pausedFor(reason);
  }
}

function notInTransaction({ commands }: CommandNode, { fullName }: Command): string {
  const name = commands.answersAs('valkey-9.0.0') ? ` '${fullName}'` : '';
  return `ERR Command${name} not allowed inside a transaction`;
}

function bitsOf(command: Command, parts: CommandNode, argv: readonly string[]): number {
  return command.bitsOf === undefined ? command.bits : command.bitsOf(parts.scripts, argv, command.bits);
}
