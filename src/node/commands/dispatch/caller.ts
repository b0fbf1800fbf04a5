/**
 * Calls the handler of a command that passed all checks, then updates counters, propagation, slow log and MONITOR.
 * Also provides the time that the command sees.
 * Source: Redis server.c call.
 */

import { error, isError } from '../../../protocol/resp/encode.ts';
import { type Encoded, ReplyTooLongError } from '../../../protocol/resp/reply-writer.ts';
import type { Stats } from '../../config/stats.ts';
import type { CommandNode, KeyTracking } from '../node.ts';
import { BLOCKED, type Handler, type Reply } from '../table/row.ts';
import { type Command, type CommandStats, flagBits } from '../table/table.ts';
import { CallContext } from './call-context.ts';
import { CallTimer } from './call-timer.ts';
import { ErrorCounter } from './error-counter.ts';
import type { SuspendedCall } from './interruption.ts';
import type { KeyWait } from './key-waiters.ts';
import type { MasterSession, Session } from './session.ts';
import type { SlotUsage } from './slot-usage.ts';
import type { WriteStream, WriteTargets } from './write-stream.ts';

/** Upper bound for a brief command. */
const briefMicroseconds = 1000;

/** Receives events of commands for MONITOR, the slow log and LATENCY. */
export interface Observer {
  /** True if a client runs MONITOR. */
  monitoring(): boolean;
  monitor(session: Session, argv: readonly string[]): void;
  /** Threshold of the slow log in microseconds; Infinity disables it. */
  slowFromMicroseconds(): number;
  slow(session: Session, argv: readonly string[], microseconds: number): void;
  /** Threshold of LATENCY events in microseconds; Infinity disables them. */
  delayFromMicroseconds(): number;
  delay(event: string, microseconds: number): void;
}

export interface CallerDeps {
  readonly parts: CommandNode;
  readonly stats: Stats;
  readonly propagation: WriteStream;
  readonly observer: Observer;
  /** Session of the replication stream from the master. */
  readonly master: MasterSession;
  /** Session for commands from an AOF file. */
  readonly file: MasterSession;
}

/** V8 limits the length of a string to 24 bytes less than Redis's largest string. */
const REPLY_TOO_LONG = error('ERR reply exceeds the maximum of 512 MB');

function isTooLong(thrown: unknown): boolean {
  if (thrown instanceof ReplyTooLongError) return true;
  if (!(thrown instanceof Error)) return false;
  return (
    thrown.message === 'Invalid string length' || ('code' in thrown && thrown.code === 'ERR_STRING_TOO_LONG')
  );
}

function redact(argv: readonly string[], redacted: readonly number[] | undefined): readonly string[] {
  return redacted === undefined ? argv : argv.map((arg, i) => (redacted.includes(i) ? '(redacted)' : arg));
}

export class Caller {
  readonly timer: CallTimer;
  readonly errors: ErrorCounter;
  readonly #deps: CallerDeps;
  readonly #parts: CommandNode;
  readonly #stats: Stats;
  readonly #propagation: WriteStream;
  readonly #context: CallContext;
  readonly #tracking: KeyTracking;
  readonly #slotUsage: SlotUsage;
  /** The client whose request is running, including everything that it triggers. */
  requester: Session | undefined;
  /** Number of nested calls. */
  #depth = 0;
  /** True if per-command timing can be skipped for brief commands. */
  #skipTiming = true;

  constructor(deps: CallerDeps) {
    this.#deps = deps;
    this.#parts = deps.parts;
    this.#stats = deps.stats;
    this.#propagation = deps.propagation;
    this.#tracking = deps.parts.tracking;
    this.#slotUsage = deps.parts.slotUsage;
    this.timer = new CallTimer(deps.parts.clock);
    this.errors = new ErrorCounter(deps.parts);
    this.#context = new CallContext(deps.parts, deps.master, deps.parts.commands.rows[0] as Command);
    const { config } = deps.parts;
    const read = (): void => {
      this.timer.tracksLatency = config.flag('latency-tracking');
    };
    read();
    config.onChange('latency-tracking', read);
  }

  /** True while a command runs. */
  get busy(): boolean {
    return this.#depth > 0;
  }

  /** Unix ms. Constant during a command, transaction or script. */
  nowMs(): number {
    return this.#depth > 0 ? this.#context.nowMs : this.#parts.clock.nowMs();
  }

  get servingMaster(): boolean {
    return this.#depth > 0 && this.#context.client.kind === 'master';
  }

  /** The client of the running command. For commands of a script, the script's session. */
  get author(): Session | undefined {
    return this.#depth > 0 ? this.#context.client : undefined;
  }

  /** Runs a command that passed all checks. Calls nest for the commands of a transaction. */
  call(session: Session, command: Command, argv: readonly string[], mayBlock: boolean): Reply {
    const context = this.#context;
    const stats = this.#stats;
    const outerClient = context.client;
    const outerRow = context.row;
    const outerArgv = context.argv;
    const outerMayBlock = context.mayBlock;
    const outerRewritten = context.rewritten;
    const timer = this.timer;
    const brief = command.brief && this.#depth === 0 && this.#skipTiming;
    if (!brief) timer.settle();
    const startedMs = timer.markMs;
    context.client = session;
    context.row = command;
    context.argv = argv;
    context.resp = session.resp;
    context.mayBlock = mayBlock && session.kind !== 'master';
    context.rewritten = undefined;
    context.redacted = undefined;
    context.errorIsCounted = false;
    if (this.#depth === 0) context.nowMs = timer.unixMs();
    const dirtyBefore = stats.dirty;
    const dbIndex = session.db.index;
    this.#depth++;
    this.#propagation.enter();
    if (this.#slotUsage.enabled && command.hasKeys) this.#slotUsage.called(command, argv);
    let reply: Reply;
    try {
      reply = (command.handler as Handler<CallContext>)(context, argv);
    } catch (thrown) {
      reply = this.#crashed(command, thrown);
    }
    const failed = typeof reply === 'string' && isError(reply);
    const rewritten = context.rewritten as (readonly string[])[] | undefined;
    if (this.#propagation.wanted && command.name !== 'exec') {
      if (rewritten !== undefined) for (const own of rewritten) this.#propagation.feed(dbIndex, own);
      else if (stats.dirty > dirtyBefore) this.#propagation.feed(dbIndex, argv);
    }
    if (this.#tracking.clientCount > 0)
      this.#trackKeys(session, command, argv, outerClient, outerRow, outerArgv);
    this.#depth--;
    this.#propagation.leave((command.bits & flagBits.touches_arbitrary_keys) === 0);
    const redacted = context.redacted as number[] | undefined;
    context.client = outerClient;
    context.row = outerRow;
    context.argv = outerArgv;
    context.mayBlock = outerMayBlock;
    context.rewritten = outerRewritten;
    if (failed) {
      command.stats.failedCalls++;
      if (!context.errorIsCounted) this.errors.count(session, command, reply as string);
    }
    const blocked = reply === BLOCKED && this.#depth === 0;
    if (!blocked) stats.commandsProcessed++;
    if (brief) timer.brief(command.stats);
    else {
      this.#recordCall(session, command, argv, redacted, startedMs, blocked);
      this.#updateSkipTiming();
    }
    return reply;
  }

  /**
   * Tracks the keys that a command reads. Before Redis 7.2, if a script reads any key, its client tracks all keys
   * passed to the script.
   * Source: server.c call.
   */
  #trackKeys(
    session: Session,
    command: Command,
    argv: readonly string[],
    outerClient: Session,
    outerRow: Command,
    outerArgv: readonly string[],
  ): void {
    // For EVAL_RO and similar commands, the commands inside the script decide.
    if ((command.bits & flagBits.readonly) === 0 || command.group === 'scripting') return;
    if (!session.isScript) this.#tracking.recordReads(session, command, argv);
    else if (this.#parts.commands.has('7.2.0')) this.#tracking.recordReads(outerClient, command, argv);
    else this.#tracking.recordReads(outerClient, outerRow, outerArgv);
  }

  /** Runs a command of a script; `targets` selects whether the AOF and replicas receive its writes. */
  callFromScript(session: Session, command: Command, argv: readonly string[], targets: WriteTargets): Reply {
    if (targets === 3) return this.call(session, command, argv, false);
    const outer = this.#propagation.targets;
    this.#propagation.targets = targets;
    try {
      return this.call(session, command, argv, false);
    } finally {
      this.#propagation.targets = outer;
    }
  }

  /** Suspends the running command. It keeps its time and stays open until `leave`. */
  suspend(): { readonly command: Command; leave(): void } & Pick<SuspendedCall, 'run' | 'updateTime'> {
    const context = this.#context;
    const { client, row: command, argv } = context;
    let { nowMs } = context;
    // Enter twice, so that the stream counts as nested between the parts and no snapshot starts in the middle.
    this.#propagation.enter();
    this.#propagation.enter();
    return {
      command,
      run: (part) => {
        const outerClient = context.client;
        const outerRequester = this.requester;
        this.requester = client;
        context.client = client;
        context.row = command;
        context.argv = argv;
        context.resp = client.resp;
        context.mayBlock = false;
        context.nowMs = nowMs;
        // Propagate only the commands inside the script, not the script itself.
        context.rewritten = [];
        this.begin();
        this.#depth++;
        try {
          part();
        } finally {
          this.#depth--;
          context.client = outerClient;
          this.requester = outerRequester;
          this.timer.settle();
        }
      },
      updateTime: () => {
        nowMs = this.#parts.clock.nowMs();
      },
      leave: () => {
        this.#propagation.leave();
        this.#propagation.leave();
      },
    };
  }

  /**
   * Runs `serve` for a blocked client as part of its command. Never nested. Returns undefined if
   * the client stays blocked.
   * Source: blocked.c serveClientsBlockedOnListKey, updateStatsOnUnblock.
   */
  callWaiting(session: Session, command: Command, wait: KeyWait, key: string): Encoded | undefined {
    const context = this.#context;
    const { timer } = this;
    timer.settle();
    const startedMs = timer.markMs;
    const outerClient = context.client;
    context.client = session;
    context.row = command;
    context.resp = session.resp;
    context.rewritten = undefined;
    context.nowMs = timer.unixMs();
    this.#depth++;
    this.#propagation.enter();
    let reply: Encoded | undefined;
    try {
      reply = wait.serve(key);
    } catch (thrown) {
      reply = this.#crashed(command, thrown);
    }
    const rewritten = context.rewritten as (readonly string[])[] | undefined;
    for (const own of rewritten ?? []) this.#propagation.feed(session.db.index, own);
    this.#depth--;
    this.#propagation.leave();
    context.client = outerClient;
    if (reply === undefined) return undefined;
    if (typeof reply === 'string' && isError(reply)) this.countLateFailure(session, command, reply);
    const microseconds = timer.since(startedMs);
    if (session.blockedCall !== undefined) session.blockedCall.microseconds += microseconds;
    else command.stats.microseconds += microseconds;
    if (this.#slotUsage.enabled) this.#slotUsage.served(session, microseconds);
    const { observer } = this.#deps;
    if (microseconds >= observer.slowFromMicroseconds())
      observer.slow(session, wait.argv, Math.trunc(microseconds));
    if (microseconds >= observer.delayFromMicroseconds()) observer.delay('command-unblocking', microseconds);
    return reply;
  }

  /**
   * Runs a command from an AOF file without counting or propagating it; the write stream is muted.
   * Source: aof.c loadSingleAppendOnlyFile.
   */
  replay(session: Session, command: Command, argv: readonly string[]): Reply {
    const context = this.#context;
    this.timer.begin();
    context.client = session;
    context.row = command;
    context.resp = session.resp;
    context.mayBlock = false;
    context.rewritten = undefined;
    context.redacted = undefined;
    context.nowMs = this.timer.unixMs();
    this.#depth++;
    try {
      return (command.handler as Handler<CallContext>)(context, argv);
    } catch (thrown) {
      return this.#crashed(command, thrown);
    } finally {
      this.#depth--;
    }
  }

  /** The arguments of the last command, without its passwords. */
  withoutSecrets(argv: readonly string[]): readonly string[] {
    return redact(argv, this.#context.redacted);
  }

  /** Starts the first request of newly received data. */
  begin(): void {
    this.timer.begin();
    this.#updateSkipTiming();
  }

  #updateSkipTiming(): void {
    const { observer } = this.#deps;
    this.#skipTiming =
      !observer.monitoring() &&
      !this.#slotUsage.enabled &&
      observer.slowFromMicroseconds() >= briefMicroseconds;
  }

  /** Updates the command's statistics, the slow log, LATENCY and MONITOR. */
  #recordCall(
    session: Session,
    command: Command,
    argv: readonly string[],
    redacted: readonly number[] | undefined,
    startedMs: number,
    blocked: boolean,
  ): void {
    const microseconds = this.timer.since(startedMs);
    if (blocked) this.#countBlocked(session, command.stats, microseconds);
    else this.timer.record(command.stats, microseconds);
    if (this.#slotUsage.enabled && this.#depth === 0) this.#slotUsage.took(microseconds);
    const observer = this.#deps.observer;
    if (microseconds >= observer.delayFromMicroseconds())
      observer.delay((command.bits & flagBits.fast) !== 0 ? 'fast-command' : 'command', microseconds);
    const slow =
      microseconds >= observer.slowFromMicroseconds() && (command.bits & flagBits.skip_slowlog) === 0;
    if (!observer.monitoring() && !slow) return;
    const shown = redact(argv, redacted);
    if (observer.monitoring() && (command.bits & (flagBits.skip_monitor | flagBits.admin)) === 0)
      observer.monitor(session, shown);
    if (slow && !blocked) observer.slow(session, shown, Math.trunc(microseconds));
  }

  /** Since Redis 7.2, a command that blocks its client counts as a call once it is answered. */
  #countBlocked(session: Session, stats: CommandStats, microseconds: number): void {
    if (session.kind !== 'master' && this.#parts.commands.has('7.2.0')) {
      session.blockedCall = { stats, microseconds };
      return;
    }
    this.#stats.commandsProcessed++;
    this.timer.record(stats, microseconds);
  }

  /** Counts the command that had blocked the client. Returns false if it was counted before. */
  countAnswered(session: Session): boolean {
    const call = session.blockedCall;
    if (call === undefined) return false;
    session.blockedCall = undefined;
    this.#stats.commandsUnblocked++;
    this.timer.record(call.stats, call.microseconds);
    return true;
  }

  #crashed(command: Command, thrown: unknown): string {
    if (isTooLong(thrown)) return REPLY_TOO_LONG;
    const text = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
    this.#parts.log('warning', `The command '${command.fullName}' failed unexpectedly: ${text}`);
    return error('ERR internal error, see the server log');
  }

  /**
   * Counts the failure of a command that had blocked its client.
   * Source: blocked.c updateStatsOnUnblock.
   */
  countLateFailure(session: Session, command: Command, reply: string): void {
    // Before Redis 7.2, CLIENT UNBLOCK made a failure of a timeout, too.
    const failed = isError(reply);
    if (failed || !this.#parts.commands.has('7.2.0')) command.stats.failedCalls++;
    if (failed) this.errors.count(session, command, reply);
  }
}
