/**
 * The wait for all work that grows with the data: copies, loads, saves and flushes. Its caller says when it is over. It shows
 * how far the nodes are, and times out only when none of them advances.
 */

import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { Interrupted, type TribError } from '../core/errors.ts';
import { type Attempt, defaultPauseMs, poll } from '../core/poll.ts';
import { say, type Text } from '../core/text.ts';
import { note, type TribEvent } from '../events/events.ts';
import { mention } from '../protocol/text/addresses.ts';
import { type DataProgress, longAfterMs, stoppedAfterMs } from '../protocol/text/data-progress.ts';
import { Probe } from './probe.ts';
import { type RepeatedCopy, withRepeatedCopy } from './repeated-copy.ts';
import type { Worker } from './workers.ts';

export interface Limit {
  readonly timeoutMs: number;
  /** When that time begins: with the wait, at the last advance, or after the allowance of a phase without a counter. */
  readonly from: 'start' | 'advance' | 'allowance';
}

/** A timeout that the operator has given is a deadline. Only the default follows the progress. */
export function limitOf(givenMs: number | undefined, defaultMs: number): Limit {
  return { timeoutMs: givenMs ?? defaultMs, from: givenMs === undefined ? 'allowance' : 'start' };
}

/** The join timeout. `ifGiven`: how it counts if the operator has given it. */
export function joinLimit(
  {
    joinTimeoutMs,
    isJoinTimeoutGiven,
  }: { readonly joinTimeoutMs: number; readonly isJoinTimeoutGiven: boolean },
  ifGiven: Limit['from'] = 'start',
): Limit {
  return { timeoutMs: joinTimeoutMs, from: isJoinTimeoutGiven ? ifGiven : 'allowance' };
}

/** For work that is worth waiting for as long as it advances. A short join timeout does not hurry it. */
export function stallLimit({ joinTimeoutMs }: { readonly joinTimeoutMs: number }): Limit {
  return { timeoutMs: Math.max(joinTimeoutMs, stoppedAfterMs), from: 'allowance' };
}

/** Returns the reason to keep waiting, without a full stop. */
type WhyNot = (attempt: Attempt) => Promise<Text | undefined>;

/** The part of a context that a wait needs. */
interface Waiter {
  readonly pool: ClientPool;
  readonly signal: AbortSignal;
  readonly emit: (event: TribEvent) => void;
}

/** A shorter wait sends no request of its own. */
const lookEveryMs = 1000;
/** A long wait tests its condition less often. */
const longPauseMs = 500;

export class DataWait {
  readonly #context: Waiter;
  readonly #limit: Limit;
  readonly #workers: () => readonly Worker[];
  readonly #probes = new Map<string, Probe>();
  readonly #noted = new Set<string>();
  readonly #startMs: number;
  #lookedMs: number;

  /** The time runs from now. `workers` is called before each look. */
  constructor(context: Waiter, limit: Limit, workers: () => readonly Worker[]) {
    this.#context = context;
    this.#limit = limit;
    this.#workers = workers;
    this.#startMs = this.#nowMs;
    this.#lookedMs = this.#startMs;
  }

  get elapsedMs(): number {
    return this.#nowMs - this.#startMs;
  }

  /** Like `waitFor`: "already" if there was no reason to wait. Throws `giveUp` of the last reason, or Interrupted. */
  async until(
    giveUp: (reason: Text) => TribError,
    whyNot: WhyNot,
    pauseMs = defaultPauseMs,
  ): Promise<'done' | 'already'> {
    let outcome: 'done' | 'already' = 'already';
    const reason = await this.poll((attempt) => {
      if (attempt.count > 1) outcome = 'done';
      return whyNot(attempt);
    }, pauseMs);
    if (reason === undefined) return outcome;
    throw this.#context.signal.aborted ? new Interrupted() : this.explain(giveUp(reason));
  }

  /** A copy that has started again, and has got no further since. */
  get repeatedCopy(): RepeatedCopy | undefined {
    for (const { node, master } of this.#workers()) {
      const progress = this.progressOf(node);
      if (master !== undefined && progress?.hasStartedAgain) return { node, master, starts: progress.starts };
    }
    return undefined;
  }

  /** Adds to the error of a timeout that a copy starts again and again, if one does. */
  explain(error: TribError): TribError {
    const copy = this.repeatedCopy;
    return copy === undefined ? error : withRepeatedCopy(error, copy);
  }

  /** Returns the reason that is left after a timeout or an interruption. */
  async poll(
    whyNot: WhyNot,
    pauseMs = defaultPauseMs,
    signal = this.#context.signal,
  ): Promise<Text | undefined> {
    const ask = async (attempt: Attempt) => {
      // Only an attempt that begins after the timeout is the last, so that a slow one cannot use up the time.
      const isLast = attempt.count > 1 && (await this.isOverdue());
      return { isLast, reason: await whyNot(attempt) };
    };
    const { reason } = await poll(ask, {
      clock: this.#context.pool.clock,
      signal,
      until: (answer) => answer.isLast || answer.reason === undefined,
      pauseMs: (pauses, elapsedMs) =>
        Math.max(pauseMs(pauses, elapsedMs), elapsedMs > longAfterMs && this.#current ? longPauseMs : 0),
    });
    return reason;
  }

  /** Waits for work that ends by itself, also after an interruption. `check` runs meanwhile, and may throw. */
  async during<Result>(
    work: Promise<Result>,
    giveUp: () => Error,
    check?: (attempt: Attempt) => Promise<void>,
  ): Promise<Result> {
    const ended = new AbortController();
    const whyNot: WhyNot = async (attempt) => {
      await check?.(attempt);
      if (!ended.signal.aborted) this.showProgress();
      return 'it has not ended';
    };
    const watching = this.poll(whyNot, defaultPauseMs, ended.signal).then(() =>
      ended.signal.aborted ? work : Promise.reject(giveUp()),
    );
    return Promise.race([work, watching]).finally(() => ended.abort());
  }

  /** Looks at the nodes if that is due, and returns true once the time is over. A caller with a loop of its own asks in each round. */
  async isOverdue(): Promise<boolean> {
    const { from, timeoutMs } = this.#limit;
    // A silent node must not delay the caller, so only the look before giving up is awaited.
    if (this.#nowMs >= this.#deadlineMs) {
      if (from !== 'start') await this.#look();
    } else if (this.#nowMs - this.#lookedMs >= Math.min(lookEveryMs, timeoutMs / 4)) void this.#look();
    return this.#nowMs >= this.#deadlineMs;
  }

  /** For a node that seems to have failed: true if it is only blocked, or answers again. The cluster marks a blocked node too. */
  async isAlive({ id }: Peer): Promise<boolean> {
    await this.#look();
    return this.#probes.get(id)?.isAlive === true;
  }

  progressOf({ id }: Peer): DataProgress | undefined {
    return this.#probes.get(id)?.progress;
  }

  /** Like `stillWaiting`, but shows the progress of a node in place of the reason if there is any. */
  show(reason: Text, missing = 1): Text {
    if (!this.showProgress(missing)) this.#context.emit({ type: 'waiting', missing, example: reason });
    return reason;
  }

  /** Returns false if no node is known to be at work. */
  showProgress(missing = 1): boolean {
    const current = this.#current;
    if (current === undefined) return false;
    const { emit } = this.#context;
    if (this.elapsedMs >= longAfterMs && !this.#noted.has(current.milestone)) {
      this.#noted.add(current.milestone);
      emit(note(say`Waiting: ${current.text}.`));
    }
    emit({ type: 'waiting', missing, example: current.text });
    return true;
  }

  /** The work of the first node that has any. */
  get #current(): { readonly milestone: string; readonly text: Text } | undefined {
    for (const { node } of this.#probes.size > 0 ? this.#workers() : []) {
      const progress = this.#probes.get(node.id)?.progress;
      // Under writes every replica has some lag, and the caller knows better whether that matters.
      if (progress?.phase !== undefined && progress.phase !== 'catch-up')
        return { milestone: progress.milestone, text: say`${mention(node.address)} ${progress.text ?? ''}` };
    }
    return undefined;
  }

  async #look(): Promise<void> {
    this.#lookedMs = this.#nowMs;
    const probeOf = ({ node }: Worker) =>
      this.#probes.getOrInsertComputed(node.id, () => new Probe(this.#context.pool));
    await Promise.all(this.#workers().map((worker) => probeOf(worker).look(worker)));
  }

  get #deadlineMs(): number {
    const { from, timeoutMs } = this.#limit;
    const times = Array.from(
      from === 'start' ? [] : this.#probes.values(),
      ({ progress }) => progress.advancedMs + (from === 'allowance' ? progress.allowanceMs : 0),
    );
    return Math.max(this.#startMs, ...times) + timeoutMs;
  }

  get #nowMs(): number {
    return this.#context.pool.clock.monotonicMs();
  }
}
