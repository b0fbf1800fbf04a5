/** Defines the context that an operation passes down to its steps, and how they wait. */

import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import type { Topology } from '../cluster/model/topology.ts';
import type { Hint } from '../core/advice.ts';
import { anySignal } from '../core/any-signal.ts';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { type Attempt, poll } from '../core/poll.ts';
import type { Random } from '../core/random.ts';
import { say, type Text, withDetails } from '../core/text.ts';
import { note, type TribEvent } from '../events/events.ts';
import type { CrashWatch } from '../guards/crash-watch.ts';
import type { Guards } from '../guards/guards.ts';
import type { Job } from '../jobs/job.ts';
import type { MoveOptions, NodeRef, Plan, Shard, Step } from '../plan/plan.ts';
import type { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { ServerVersion } from '../protocol/text/server-replies.ts';
import type { Pace } from '../throttle/pace.ts';
import type { Learned } from './learned.ts';
import type { Observer } from './observer.ts';
import type { OperationOptions } from './options.ts';
import type { Restarts } from './restart-options.ts';
import type { RulesInTransit } from './rules-in-transit.ts';

/**
 * What an operation passes down: the caller's options, the services that were opened for the run, and what the run has
 * learned. Code that copies a context only narrows it, with its own signal, time limit or listener, or with fewer rights.
 */
export interface Context<Options extends OperationOptions = OperationOptions> extends Services {
  readonly options: Options;
  readonly learned: Learned;
}

interface Services {
  readonly pool: ClientPool;
  readonly clock: Clock;
  readonly random: Random;
  readonly emit: (event: TribEvent) => void;
  /** Resolves when the caller has handled the emitted events. */
  readonly handled: () => Promise<void>;
  /** Aborted when the caller aborts or stops reading the events: finish work in progress, start nothing new. */
  readonly signal: AbortSignal;
  /** How long nodes may take to know each other, to agree and to serve clients. */
  readonly joinTimeoutMs: number;
  /** False for the default, which a wait for data exceeds while it advances. */
  readonly isJoinTimeoutGiven: boolean;
  /** ID of this run among the running jobs. */
  readonly jobId: string;
  /** Answers other trib processes once the run has locked its nodes. */
  readonly job: Job;
  /** Undefined for work that neither a pause nor the throttle may hold up. */
  readonly pace: Pace | undefined;
  readonly crashes: CrashWatch;
  readonly observer: Observer;
  /** Time since the operation began. */
  readonly elapsedMs: () => number;
}

/** Only a running plan has this, so no key moves without guards. */
export interface StepContext extends Context {
  readonly plan: Pick<Plan, 'operation' | 'steps' | 'shards'>;
  readonly moveOptions: MoveOptions;
  readonly guards: Guards;
  readonly failovers: Failovers;
  readonly restarts: Restarts;
  /** IDs of the replicas whose master was down at the preflight already. */
  readonly orphans: ReadonlySet<string>;
  /** The slots that the plan moves, or has moved in an earlier run. */
  readonly received: SlotSet;
  /** Set if slots move by atomic migration. */
  readonly atomic?: Atomic | undefined;
  /** Set if a source can have time series. */
  readonly rulesInTransit?: RulesInTransit | undefined;
  /** For concurrent steps: the turn to wait for before slots move. */
  readonly turn?: Turn | undefined;
}

/** "already": a step or a wait found nothing left to do. */
export type StepOutcome = 'done' | 'already';

/** The engine that the preflight has chosen. */
export interface Atomic {
  readonly dialect: ServerVersion['brand'];
  /** True if MIGRATE may move the slots that the servers refuse to migrate. */
  readonly mayFallBack: boolean;
  /**
   * These slots are so large that their deletion could cause a failover, or their target has keys in them.
   */
  readonly slotsForMigrate?: readonly number[];
}

/** What a step needs in order to continue after a failover. */
export interface Failovers {
  /** Calls `onReplaced` when a replica of `shards` has replaced a master of the step. The result stops watching. */
  watch(step: Step, shards: readonly Shard[], onReplaced: () => void): () => void;
  /** The cluster once no election is expected for the masters of the step. Throws a TribError. */
  surveyFor(step: Step, context: StepContext): Promise<Topology>;
  /**
   * Until the plan ends, has a replica elected if the master restarts without keys that this replica has. It is to take
   * `slots`. With an append only file, only if the voters refuse that replica after a failure.
   */
  protect(shard: Shard, runId: string, slots: SlotSet, hasAppendOnlyFile?: boolean): void;
  /** Waits for that decision about this run of the master. Resolves with true if a replica was elected. */
  demotes(master: NodeRef, runId: string): Promise<boolean>;
  /**
   * After a failure, waits for an election, and returns the step with the present masters: the same object if they
   * have not changed, undefined if nothing is left to do. Throws a TribError only if a failover was undone.
   */
  followFailure<S extends Step>(step: S, context: StepContext): Promise<S | undefined>;
}

export const defaultJoinTimeoutMs = 60_000;
/** A master that is marked as failed has a successor after this time, unless the election has failed. */
const electionMs = 10_000;

/** The result takes whether a master is marked as failed now, and is true once that has lasted for longer than an election. */
export function watchElection(clock: Clock): (hasFailed: boolean) => boolean {
  let sinceMs: number | undefined;
  return (hasFailed) => {
    sinceMs = hasFailed ? (sinceMs ?? clock.monotonicMs()) : undefined;
    return sinceMs !== undefined && clock.monotonicMs() - sinceMs >= electionMs;
  };
}

/** For `poll`: the usual limits of a wait for the cluster. */
export function joinLimits({ clock, signal, joinTimeoutMs }: Context) {
  return { clock, signal, timeoutMs: joinTimeoutMs, triesAfterTimeout: true };
}

/**
 * Polls until `whyNot` has no reason to keep waiting; "already" if it had none at once. Throws `giveUp` of the last
 * reason after the join timeout, and Interrupted if the operator interrupts.
 */
export async function waitFor<Reason>(
  context: Context,
  giveUp: (reason: Reason) => Error,
  whyNot: (attempt: Attempt) => Promise<Reason | undefined>,
): Promise<StepOutcome> {
  let hasWaited = false;
  await poll(whyNot, {
    ...joinLimits(context),
    until: (reason) => reason === undefined,
    onWait: () => (hasWaited = true),
    giveUp: (reason) => giveUp(reason as Reason),
  });
  return hasWaited ? 'done' : 'already';
}

const reportAfterMs = 1000;

/** Shows the operator one of the `missing` things that a wait is for, and returns it. */
export function stillWaiting({ emit }: Pick<Context, 'emit'>, example: Text, missing = 1): Text {
  emit({ type: 'waiting', missing, example });
  return example;
}

/** The `waitsFor` of a master that does not answer. */
export function answerOrFailover(master: Peer, { shards = [] }: Pick<Plan, 'shards'>): Text {
  const hasReplica = shards.some((shard) => shard.master.id === master.id && shard.replicas.length > 0);
  return say`${mention(master.address)} to answer${hasReplica ? ', or for its replica to take over' : ''}`;
}

/** An `onWait` for a wait without a limit. After a second it shows the state, and says it once in a pipe too. */
export function reportingWait(
  context: Pick<Context, 'emit'>,
  given: Text | (() => Text),
  wait?: { show(reason: Text): Text },
): (answer: unknown, attempt: Attempt) => void {
  let isReported = false;
  return (_, { elapsedMs }) => {
    if (elapsedMs <= reportAfterMs) return;
    const state = typeof given === 'function' ? given() : given;
    if (wait === undefined) stillWaiting(context, state);
    else wait.show(state);
    if (!isReported) context.emit(note(say`Waiting: ${state}.`));
    isReported = true;
  };
}

/** Held by a running step. */
export interface Turn {
  /** Resolves when the step may move slots in this way, after conflicting steps have ended. */
  take(way: 'migrate' | 'atomic' | 'exclusive'): Promise<void>;
}

/** For work that must be finished although the operator has interrupted. It still ends with the lock, since no request passes then. */
export function uninterruptible<Given extends Context>(context: Given): Given {
  return { ...context, signal: anySignal(context.pool.gateway.gate?.signal) };
}

const maxShown = 10;

/** The error of a wait that has ended with these reasons. */
export function notReady(heading: string, reasons: readonly Text[], hint?: Hint): TribError {
  const more = reasons.length > maxShown ? [`and ${reasons.length - maxShown} more`] : [];
  const message = withDetails(heading, [...reasons.slice(0, maxShown), ...more]);
  return new TribError('timeout', message, { hint });
}

/** Returns the context with some options changed, as for a repair that is not saved. */
export function withOptions<Given extends Context>(
  context: Given,
  changes: Partial<Given['options']>,
): Given {
  return { ...context, options: { ...context.options, ...changes } };
}
