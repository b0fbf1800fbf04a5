/**
 * Watches a cluster, or a group of Sentinels: queries its nodes repeatedly and yields a state after each round. Queries
 * few values every time, and the others after a change or a while, so that a watch costs a node less than one INFO per
 * second.
 */

import type { ClientPool } from '../../client/pool.ts';
import { withVolumes } from '../../cluster/checks/data-files.ts';
import type { Finding, FindingKind } from '../../cluster/findings/finding.ts';
import { findProblems, hasErrors } from '../../cluster/findings/health.ts';
import { hasAddress, mastersOf, type Topology } from '../../cluster/model/topology.ts';
import { openSlotsIn } from '../../cluster/slots/open-slots.ts';
import { openPool } from '../../context/open-pool.ts';
import type { SeededOptions } from '../../context/options.ts';
import { delay } from '../../core/clock.ts';
import { textOfError } from '../../core/errors.ts';
import { movingSlots } from '../../jobs/moving-slots.ts';
import { runningJobs } from '../../jobs/running-jobs.ts';
import type { RunningJob } from '../../plan/job-reports.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import { IsSentinel } from '../../survey/ask-node.ts';
import { withPauses } from '../../survey/pauses.ts';
import { survey } from '../../survey/survey.ts';
import { confirmedFindings } from '../check/confirm.ts';
import { checkedParts } from '../check/run.ts';
import { HotSlotReader } from './sampling/ask-hot-slots.ts';
import { askOpenSlots, MigrationReader, refresh } from './sampling/ask-moves.ts';
import { GroupWatcher } from './sampling/group-watcher.ts';
import { answerMs, Pulses } from './sampling/pulses.ts';
import type { OpenSlotKeys } from './sampling/sample.ts';
import { nextState, type WatchState } from './sampling/state.ts';

export interface WatchOptions extends SeededOptions {
  /** Time between two states. */
  readonly intervalMs: number;
  /** The first state has the findings of `check`, which can take some seconds. Otherwise later states complete them. */
  readonly checksFirst?: boolean;
}

const movesEveryMs = 2000;
const jobsEveryMs = 2000;
/** Interval of surveys: normally, with errors, and for a while after a node changed its role or stopped answering. */
const surveyEveryMs = { atRest: 15_000, withErrors: 5000, changing: 1000 } as const;
/** Number of nodes above which surveys become less frequent. */
const largeCluster = 50;

/** Runs until `signal` is aborted. Throws a TribError if no seed answers at the start. */
export async function* watch(options: WatchOptions): AsyncGenerator<WatchState, void> {
  using pool = openPool(options, {
    connectTimeoutMs: answerMs,
    replyTimeoutMs: answerMs,
    retryTimeoutMs: 0,
  });
  const { clock } = pool;
  const aborted = new Promise<void>((resolve) => {
    if (options.signal?.aborted === true) resolve();
    options.signal?.addEventListener('abort', () => resolve(), { once: true });
  });
  let watcher: Pick<Watcher, 'survey' | 'round' | 'next'> = new Watcher(pool, options);
  try {
    await Promise.race([watcher.survey(), aborted]);
  } catch (error) {
    if (!(error instanceof IsSentinel)) throw error;
    watcher = new GroupWatcher(pool, options.seeds, options.checksFirst);
    await Promise.race([watcher.survey(), aborted]);
  }
  let state: WatchState | undefined;
  while (options.signal?.aborted !== true) {
    const startMs = clock.monotonicMs();
    await Promise.race([watcher.round(state), aborted]);
    state = watcher.next(state);
    yield state;
    const restMs = Math.max(0, startMs + options.intervalMs - clock.monotonicMs());
    await Promise.race([delay(clock, restMs), aborted]);
  }
}

/** Findings that a healthy move or failover causes briefly: they count only if the next survey confirms them. */
const passing: ReadonlySet<FindingKind> = new Set([
  'broken-link',
  'disagreement',
  'multiple-owners',
  'uncovered-slots',
  'unknown-node',
]);

class Watcher {
  readonly #pool: ClientPool;
  readonly #options: WatchOptions;
  readonly #pulses: Pulses;
  readonly #migrations: MigrationReader;
  readonly #hotSlots: HotSlotReader;
  #topology: Topology | undefined;
  #findings: readonly Finding[] = [];
  #doubtful: readonly Finding[] = [];
  #idleSlots = new SlotSet();
  #openSlots: readonly OpenSlotKeys[] = [];
  #underWay: Awaited<ReturnType<MigrationReader['ask']>> = [];
  #jobs: readonly RunningJob[] = [];
  #jobsMs = Number.NEGATIVE_INFINITY;
  #surveyedMs = 0;
  #movesMs = Number.NEGATIVE_INFINITY;

  constructor(pool: ClientPool, options: WatchOptions) {
    this.#pool = pool;
    this.#options = options;
    this.#pulses = new Pulses(pool);
    this.#migrations = new MigrationReader(pool);
    this.#hotSlots = new HotSlotReader(pool);
  }

  async survey(): Promise<void> {
    this.#surveyedMs = this.#pool.clock.monotonicMs();
    const isFirst = this.#topology === undefined;
    const isCheck = isFirst && this.#options.checksFirst === true;
    const surveyed = await survey(this.#pool, this.#knownSeeds(), {
      ...checkedParts,
      migrations: isCheck,
      anyCluster: true,
      timeoutMs: answerMs,
    });
    const topology = withVolumes(surveyed, this.#options.separateVolumes);
    const findings = isCheck
      ? await this.#check(topology)
      : findProblems(await withPauses(this.#pool, topology, 'pause'));
    const before = this.#doubtful;
    this.#doubtful = findings.filter(({ kind }) => passing.has(kind));
    this.#findings = findings.filter(
      ({ kind }) => isFirst || !passing.has(kind) || before.some((finding) => finding.kind === kind),
    );
    this.#topology = topology;
  }

  async #check(topology: Topology): Promise<Finding[]> {
    const context = { pool: this.#pool, clock: this.#pool.clock };
    const findings = await confirmedFindings(context, topology, this.#options.seeds);
    const moving = SlotSet.fromRanges((await movingSlots(context, topology)).flatMap(({ slots }) => slots));
    const open = openSlotsIn(topology).flatMap(({ slots }) => slots);
    this.#idleSlots = new SlotSet(open.filter((slot) => !moving.has(slot)));
    return findings;
  }

  /** Sends the queries that are due, and waits briefly for the replies. */
  async round(state: WatchState | undefined): Promise<void> {
    const topology = this.#topology;
    if (topology === undefined) return;
    const nowMs = this.#pool.clock.monotonicMs();
    await this.#pulses.ask(topology.nodes.filter(hasAddress), ({ id }) => id);
    const further: Promise<void>[] = [];
    if (nowMs - this.#surveyedMs >= this.#surveyPauseMs())
      further.push(this.#pulses.once('survey', () => this.#surveyAgain()));
    if (nowMs - this.#movesMs >= movesEveryMs) {
      this.#movesMs = nowMs;
      further.push(this.#pulses.once('moves', () => this.#askMoves(state)));
    }
    if (nowMs - this.#jobsMs >= jobsEveryMs) {
      this.#jobsMs = nowMs;
      further.push(this.#pulses.once('jobs', () => this.#askJobs(topology)));
    }
    void this.#pulses.once('hot slots', () => this.#hotSlots.ask(topology));
    await this.#pulses.briefly(further);
    // The average of a server includes the thousands of commands that a check can send.
    if (state === undefined && this.#options.checksFirst) await this.#pulses.measureLoad(topology.nodes);
  }

  next(state: WatchState | undefined): WatchState {
    const topology = this.#topology;
    if (topology === undefined) throw new TypeError('the cluster was not surveyed');
    return nextState(state, {
      ...this.#pulses.sample,
      topology,
      findings: this.#findings,
      openSlots: this.#openSlots,
      idleSlots: state === undefined ? this.#idleSlots : undefined,
      jobs: this.#jobs,
      migrations: this.#underWay,
      hotSlots: this.#hotSlots.hottest,
    });
  }

  /** Nodes that answer come first: the seeds of the command line may be gone. */
  #knownSeeds(): readonly Address[] {
    const answering = (this.#topology?.nodes ?? []).filter(({ id }) => this.#pulses.of(id));
    const known = new Set(answering.map(({ address }) => formatAddress(address)));
    return [
      ...answering.map(({ address }) => address),
      ...this.#options.seeds.filter((seed) => !known.has(formatAddress(seed))),
    ];
  }

  #surveyPauseMs(): number {
    if (this.#pulses.isChanging) return surveyEveryMs.changing;
    const isDoubtful = hasErrors(this.#findings) || this.#doubtful.length > 0;
    // CLUSTER NODES takes longer with more nodes.
    const size = Math.max(1, (this.#topology?.nodes.length ?? 0) / largeCluster);
    return size * (isDoubtful ? surveyEveryMs.withErrors : surveyEveryMs.atRest);
  }

  async #askJobs(topology: Topology): Promise<void> {
    const masters = mastersOf(topology).filter(({ id }) => this.#pulses.of(id));
    const before = this.#jobs;
    this.#jobs = await runningJobs(this.#pool, masters);
    if (before.length > this.#jobs.length) this.#surveySoon();
  }

  /** Slots may have changed their masters. */
  #surveySoon(): void {
    this.#surveyedMs = Number.NEGATIVE_INFINITY;
  }

  async #surveyAgain(): Promise<void> {
    try {
      await this.survey();
    } catch (error) {
      this.#findings = [
        { kind: 'unreachable', severity: 'error', message: textOfError(error), nodes: [], slots: [] },
      ];
    }
  }

  async #askMoves(state: WatchState | undefined): Promise<void> {
    const before = this.#topology;
    if (before === undefined) return;
    const migrations = this.#underWay.length;
    this.#underWay = await this.#migrations.ask(before);
    if (migrations > this.#underWay.length) this.#surveySoon();
    const moving = new Set([
      ...(state?.moves ?? []).flatMap(({ sourceId, targetId }) => [sourceId, targetId]),
      ...mastersOf(before).flatMap(({ id, migrating, importing }) => {
        const isMoving = migrating.length + importing.length > 0 || this.#pulses.of(id)?.migrates;
        return isMoving ? [id, ...[...migrating, ...importing].map(({ nodeId }) => nodeId)] : [];
      }),
    ]);
    if (moving.size === 0) {
      this.#openSlots = [];
      return;
    }
    const topology = await refresh(this.#pool, before, moving);
    // A survey that ended meanwhile is more recent.
    if (this.#topology === before) this.#topology = topology;
    this.#openSlots = await askOpenSlots(this.#pool, topology);
  }
}
