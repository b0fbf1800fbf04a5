/**
 * Watches a cluster, or a group of Sentinels: queries its nodes repeatedly and yields a state after each round. Queries
 * few values every time, and the others after a change or a while, so that a watch costs a node less than one INFO per
 * second.
 */
import type { ClientPool } from '../../../client/pool.ts';
import type { Finding, FindingKind } from '../../../cluster/finding.ts';
import { findProblems, hasErrors } from '../../../cluster/health.ts';
import { openSlotsIn } from '../../../cluster/open-slots.ts';
import { type ClusterNode, hasAddress, mastersOf, type Topology } from '../../../cluster/topology.ts';
import { type Clock, delay } from '../../../core/clock.ts';
import { messageOf } from '../../../core/errors.ts';
import { SlotSet } from '../../../protocol/slots/slot-set.ts';
import { type Address, formatAddress } from '../../../protocol/text/addresses.ts';
import { versionFrom } from '../../../protocol/text/server-replies.ts';
import type { RunningJob } from '../../../runtime/jobs/messages.ts';
import { movingSlots } from '../../../runtime/jobs/moving-slots.ts';
import { runningJobs } from '../../../runtime/jobs/running-jobs.ts';
import { openPool } from '../../../runtime/open-pool.ts';
import type { SeededOptions } from '../../../runtime/options.ts';
import { IsSentinel } from '../../../survey/ask-node.ts';
import { withPauses } from '../../../survey/pauses.ts';
import { survey } from '../../../survey/survey.ts';
import { checkedParts } from '../../check/run.ts';
import { confirmedFindings } from '../../check/run-findings.ts';
import { HotSlotReader } from './ask-hot-slots.ts';
import { askOpenSlots, MigrationReader, refresh } from './ask-moves.ts';
import { askNode } from './ask-node.ts';
import { GroupWatcher } from './group-watcher.ts';
import { type DataSize, isPulse, type NoPulse, type OpenSlotKeys, type Pulse } from './sample.ts';
import { nextState, type WatchState } from './state.ts';

export interface WatchOptions extends SeededOptions {
  /** Time between two states. */
  readonly intervalMs: number;
  /** The first state has the findings of `check`, which can take some seconds. Otherwise later states complete them. */
  readonly checksFirst?: boolean;
}

/** Reply timeout of a node. */
const answerMs = 2000;
/** Longest wait for replies in one round, so that a slow node does not delay the state. */
const longestRoundMs = 400;
const sizeEveryMs = 4000;
const movesEveryMs = 2000;
const jobsEveryMs = 2000;
/** Interval of surveys: normally, with errors, and for a while after a node changed its role or stopped answering. */
const surveyEveryMs = { atRest: 15_000, withErrors: 5000, changing: 1000 } as const;
const changingForMs = 15_000;
/** Number of nodes above which surveys become less frequent. */
const largeCluster = 50;

/** Runs until `signal` is aborted. Throws a TribError if no seed answers at the start. */
export async function* watch(options: WatchOptions): AsyncGenerator<WatchState, void> {
  const pool = openPool(options, {
    connectTimeoutMs: answerMs,
    replyTimeoutMs: answerMs,
    patienceMs: 0,
  });
  const { clock } = pool;
  const aborted = new Promise<void>((resolve) => {
    if (options.signal?.aborted === true) resolve();
    options.signal?.addEventListener('abort', () => resolve(), { once: true });
  });
  try {
    let watcher: Pick<Watcher, 'survey' | 'round' | 'next'> = new Watcher(pool, clock, options);
    try {
      await Promise.race([watcher.survey(), aborted]);
    } catch (error) {
      if (!(error instanceof IsSentinel)) throw error;
      watcher = new GroupWatcher(pool, clock, options.seeds, options.checksFirst);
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
  } finally {
    pool.close();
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
  readonly #clock: Clock;
  readonly #seeds: readonly Address[];
  readonly #checksFirst: boolean;
  readonly #pulses = new Map<string, Pulse | NoPulse>();
  readonly #sizes = new Map<string, DataSize>();
  readonly #migrations: MigrationReader;
  readonly #hotSlots: HotSlotReader;
  /** Pending queries by purpose; none runs twice at the same time. */
  readonly #running = new Map<string, Promise<void>>();
  #topology: Topology | undefined;
  #findings: readonly Finding[] = [];
  #doubtful: readonly Finding[] = [];
  #idleSlots = new SlotSet();
  #openSlots: readonly OpenSlotKeys[] = [];
  #underWay: Awaited<ReturnType<MigrationReader['ask']>> = [];
  #jobs: readonly RunningJob[] = [];
  #jobsMs = Number.NEGATIVE_INFINITY;
  #surveyedMs = 0;
  /** Time when a node last changed its role, or stopped or started answering. */
  #changedMs = Number.NEGATIVE_INFINITY;
  #sizedMs = Number.NEGATIVE_INFINITY;
  #movesMs = Number.NEGATIVE_INFINITY;

  constructor(pool: ClientPool, clock: Clock, { seeds, checksFirst = false }: WatchOptions) {
    this.#checksFirst = checksFirst;
    this.#pool = pool;
    this.#clock = clock;
    this.#seeds = seeds;
    this.#migrations = new MigrationReader(pool);
    this.#hotSlots = new HotSlotReader(pool, clock);
  }

  async survey(): Promise<void> {
    this.#surveyedMs = this.#clock.monotonicMs();
    const isFirst = this.#topology === undefined;
    const isCheck = isFirst && this.#checksFirst;
    const topology = await survey(this.#pool, this.#knownSeeds(), {
      ...checkedParts,
      migrations: isCheck,
      anyCluster: true,
      timeoutMs: answerMs,
    });
    const findings = isCheck
      ? await this.#check(topology)
      : findProblems(await withPauses(this.#pool, topology));
    const before = this.#doubtful;
    this.#doubtful = findings.filter(({ kind }) => passing.has(kind));
    this.#findings = findings.filter(
      ({ kind }) => isFirst || !passing.has(kind) || before.some((finding) => finding.kind === kind),
    );
    this.#topology = topology;
  }

  async #check(topology: Topology): Promise<Finding[]> {
    const context = { pool: this.#pool, clock: this.#clock };
    const findings = await confirmedFindings(context, topology, this.#seeds);
    const moving = SlotSet.fromRanges((await movingSlots(context, topology)).flatMap(({ slots }) => slots));
    const open = openSlotsIn(topology).flatMap(({ slots }) => slots);
    this.#idleSlots = new SlotSet(open.filter((slot) => !moving.has(slot)));
    return findings;
  }

  /** Sends the queries that are due, and waits briefly for the replies. */
  async round(state: WatchState | undefined): Promise<void> {
    const topology = this.#topology;
    if (topology === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    const withSize = nowMs - this.#sizedMs >= sizeEveryMs;
    if (withSize) this.#sizedMs = nowMs;
    const asked = topology.nodes
      .filter(hasAddress)
      .map((node) => this.#once(node.id, () => this.#askNode(node, withSize)));
    await this.#within(Promise.all(asked));
    const further: Promise<void>[] = [];
    if (nowMs - this.#surveyedMs >= this.#surveyPauseMs())
      further.push(this.#once('survey', () => this.#surveyAgain()));
    if (nowMs - this.#movesMs >= movesEveryMs) {
      this.#movesMs = nowMs;
      further.push(this.#once('moves', () => this.#askMoves(state)));
    }
    if (nowMs - this.#jobsMs >= jobsEveryMs) {
      this.#jobsMs = nowMs;
      further.push(this.#once('jobs', () => this.#askJobs(topology)));
    }
    void this.#once('hot slots', () => this.#hotSlots.ask(topology));
    await this.#within(Promise.all(further));
  }

  next(state: WatchState | undefined): WatchState {
    const topology = this.#topology;
    if (topology === undefined) throw new TypeError('the cluster was not surveyed');
    return nextState(state, {
      atMs: this.#clock.monotonicMs(),
      unixMs: this.#clock.nowMs(),
      topology,
      findings: this.#findings,
      pulses: new Map(this.#pulses),
      sizes: new Map(this.#sizes),
      openSlots: this.#openSlots,
      idleSlots: state === undefined ? this.#idleSlots : undefined,
      jobs: this.#jobs,
      migrations: this.#underWay,
      hotSlots: this.#hotSlots.hottest,
    });
  }

  /** Nodes that answer come first: the seeds of the command line may be gone. */
  #knownSeeds(): readonly Address[] {
    const answering = (this.#topology?.nodes ?? []).filter(({ id }) => isPulse(this.#pulses.get(id)));
    const known = new Set(answering.map(({ address }) => formatAddress(address)));
    return [
      ...answering.map(({ address }) => address),
      ...this.#seeds.filter((seed) => !known.has(formatAddress(seed))),
    ];
  }

  #once(name: string, ask: () => Promise<void>): Promise<void> {
    const running = this.#running.get(name);
    if (running !== undefined) return running;
    const asking = ask().finally(() => this.#running.delete(name));
    this.#running.set(name, asking);
    return asking;
  }

  async #within(answers: Promise<unknown>): Promise<void> {
    await Promise.race([answers, delay(this.#clock, longestRoundMs)]);
  }

  async #askNode({ id, address, view }: ClusterNode, withSize: boolean): Promise<void> {
    const version = view === undefined ? undefined : versionFrom(view);
    const client = this.#pool.at({ id, address });
    const { pulse, size } = await askNode(client, this.#clock, answerMs, { version, withSize });
    const before = this.#pulses.get(id);
    const isSame = isPulse(before) ? isPulse(pulse) && pulse.role === before.role : !isPulse(pulse);
    if (before !== undefined && !isSame) this.#changedMs = this.#clock.monotonicMs();
    this.#pulses.set(id, pulse);
    if (size !== undefined) this.#sizes.set(id, size);
  }

  #surveyPauseMs(): number {
    if (this.#clock.monotonicMs() - this.#changedMs < changingForMs) return surveyEveryMs.changing;
    const isDoubtful = hasErrors(this.#findings) || this.#doubtful.length > 0;
    // CLUSTER NODES takes longer with more nodes.
    const size = Math.max(1, (this.#topology?.nodes.length ?? 0) / largeCluster);
    return size * (isDoubtful ? surveyEveryMs.withErrors : surveyEveryMs.atRest);
  }

  async #askJobs(topology: Topology): Promise<void> {
    const masters = mastersOf(topology).filter(({ id }) => isPulse(this.#pulses.get(id)));
    const before = this.#jobs;
    this.#jobs = await runningJobs(this.#pool, masters, this.#clock);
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
        { kind: 'unreachable', severity: 'error', message: messageOf(error), nodes: [], slots: [] },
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
        const answer = this.#pulses.get(id);
        const isMoving = migrating.length + importing.length > 0 || (isPulse(answer) && answer.migrates);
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
