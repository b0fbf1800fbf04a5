/** Answers the questions of other trib processes about this run (running-jobs.ts). */

import { hostname } from 'node:os';
import type { ClientPool } from '../client/pool.ts';
import type { Topology } from '../cluster/model/topology.ts';
import { answeringMasters } from '../cluster/slots/slot-facts.ts';
import type { Clock } from '../core/clock.ts';
import type { TribEvent } from '../events/events.ts';
import type { RunningJob } from '../plan/job-reports.ts';
import type { Plan } from '../plan/plan.ts';
import { kindOf } from '../plan/steps/kinds.ts';
import type { Pace } from '../throttle/pace.ts';
import { JobProgress } from './job-progress.ts';
import { JobListener } from './listener.ts';
import type { Answer, PaceChange, Question } from './messages.ts';

export interface JobContext {
  readonly pool: ClientPool;
  readonly clock: Clock;
  /** Distinguishes this run from others. */
  readonly jobId: string;
}

export class Job {
  readonly #context: JobContext;
  readonly #pace: Pace;
  readonly #progress: JobProgress;
  #plan: Plan | undefined;
  #startedAt = '';
  #listener: JobListener | undefined;

  constructor(context: JobContext, pace: Pace) {
    this.#pace = pace;
    this.#context = context;
    this.#progress = new JobProgress(context.clock);
  }

  saw(event: TribEvent): void {
    if (event.type === 'planned') this.#plan = event.plan;
    this.#progress.saw(event);
  }

  close(): void {
    this.#listener?.close();
    this.#listener = undefined;
  }

  get isAnnounced(): boolean {
    return this.#listener !== undefined;
  }

  /** Resolves when other processes can find this run, or the masters have refused that. */
  async announce(topology: Topology): Promise<void> {
    if (this.isAnnounced) return;
    const { pool, clock } = this.#context;
    this.#startedAt ||= new Date(clock.nowMs()).toISOString();
    this.#listener = new JobListener(pool, (question) => this.#answer(question));
    await this.#listener.listen(answeringMasters(topology));
  }

  #answer({ change }: Question): Answer {
    const notes = change === undefined ? [] : this.#change(change);
    return { job: this.#describe(), slots: this.#progress.slotsOfPlan, notes };
  }

  #change(change: PaceChange): string[] {
    const steps = this.#plan?.steps ?? [];
    if (!steps.some((step) => kindOf(step).pacing !== 'none'))
      return ['This job does not move keys between masters, so it cannot be paused or throttled.'];
    // A run with --engine atomic ignores a rate, because only MIGRATE would obey it.
    const isAtomic = this.#plan?.options.engine === 'atomic';
    const { keysPerSecond: _, ...withoutRate } = change;
    this.#pace.change(isAtomic ? withoutRate : change);
    const noPause = `A ${this.#plan?.operation} does not use MIGRATE, so --max-pause does not apply to it.`;
    if (this.#isWithoutMigrate) return change.maxPauseMs === undefined ? [] : [noPause];
    return isAtomic || this.#progress.isByServers ? notesForServers(change) : [];
  }

  get #isWithoutMigrate(): boolean {
    return this.#plan?.steps.some((step) => ['restore', 'unlink'].includes(kindOf(step).pacing)) ?? false;
  }

  #describe(): RunningJob {
    const { slots, keys, keysPerSecond } = this.#progress;
    return {
      id: this.#context.jobId,
      operation: this.#plan?.operation ?? 'reshard',
      startedAt: this.#startedAt,
      host: hostname(),
      pid: process.pid,
      ...{ slots, keys, keysPerSecond },
      limits: { ...this.#pace.limits, ...(this.#isWithoutMigrate && { maxPauseMs: null }) },
      givesWayOn: this.#pace.throttle.throttledOn,
    };
  }
}

/** Limitations of a change during atomic migration. */
export function notesForServers({ paused, keysPerSecond, maxPauseMs, maxLoadPercent }: PaceChange): string[] {
  return [
    ...(paused === true
      ? [
          'The servers migrate the slots atomically: the running migration continues, but no other is started.',
        ]
      : []),
    ...(typeof keysPerSecond === 'number' || maxPauseMs !== undefined
      ? ['The servers migrate the slots atomically: --rate and --max-pause apply only to MIGRATE.']
      : []),
    ...(maxLoadPercent === undefined
      ? []
      : ['The servers migrate the slots atomically: --max-load applies from the next migration.']),
  ];
}
