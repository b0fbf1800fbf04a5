/** Measures the load of other clients on one master, and holds trib's batches for it back (controller.ts). */
import { ifFailed } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { type Clock, delay, within } from '../core/clock.ts';
import { type InfoFields, parseInfo } from '../protocol/text/info.ts';
import { type Traffic, trafficBetween, usageBetween } from './client-load.ts';
import {
  type Control,
  decide,
  isIdleLoad,
  isLightLoad,
  shareOf,
  startControl,
  weightOf,
  withClientLoad,
  withOwnTime,
  withoutDebt,
} from './controller.ts';

const questions = ['commandstats', 'errorstats'].map((section) => ['INFO', section]);
const sampleEveryMs = 100;
/** While trib throttles already, and its share is steady. */
const sampleSteadyMs = 200;
const steadyChange = 0.05;
/** At the start and while the share is falling, since clients wait until it is right. */
const sampleSoonMs = 20;
/** A measurement may be this old, and may take this long: a master that hangs must not delay its failover. */
const measureWithinMs = 500;
/** A master that has had no batch for this long is no longer part of the work. */
const forgetAfterMs = 2500;
/** After this time, a command that trib has stopped sending counts as client load again. */
const ownForMs = 5000;
/** A master counts as used for this long after the last request of an application. */
const trafficLastsMs = 5000;
/** A light load needs some time to show in the statistics. */
const shortestWatchMs = 40;
const noticeableMs = 1000;

/** Ends a rest, when it is read next. */
export type Stop = Pick<AbortSignal, 'aborted'> | undefined;

export interface Watcher {
  readonly clock: Clock;
  /** The largest share of a busy master's time, from 0 to 1. */
  maxLoad(): number;
  /** The client load from which a master is busy. */
  busyLoad(): number;
  onSample(): void;
}

export class WatchedMaster {
  readonly client: NodeClient;
  /** Applications read from its replicas, where an open slot hurts as much as commands with several keys. */
  hasReaders = false;
  /** False under a light load, and after a single slow command. */
  slowsDown = false;
  readonly #watcher: Watcher;
  /** Commands that trib has sent and that applications use too, with the last time. */
  readonly #own = new Map<string, number>();
  #control: Control;
  #sample: { readonly atMs: number; readonly statistics: InfoFields; readonly waitedMs: number } | undefined;
  /** The latest statistics, also of the preflight. */
  #statistics: InfoFields | undefined;
  /** For how long the statistics have shown no application. A master that trib does not watch stays as it was. */
  #quietMs = Number.POSITIVE_INFINITY;
  #notedMs = 0;
  #firstNotedMs: number | undefined;
  /** Stays set, since TRYAGAIN becomes rare once trib has reacted to it. */
  #hasSeenSeveralKeys = false;
  #sampling: Promise<void> | undefined;
  #nextSampleMs = 0;
  #measuredMs = Number.NEGATIVE_INFINITY;
  #usedMs = 0;
  #busySinceMs: number | undefined;
  /** Atomic migrations in progress. The statistics of a target count their commands like those of clients. */
  #migrations = 0;
  /** The last of the batches that wait; they go in their order. */
  #queue: Promise<void> | undefined;

  constructor(client: NodeClient, watcher: Watcher) {
    this.client = client.beside('load');
    this.#watcher = watcher;
    this.#control = startControl(client.occupancy.totalMs);
  }

  /** The share of its time that trib takes. */
  get share(): number {
    return shareOf(this.#control, this.#watcher.maxLoad(), this.#watcher.busyLoad());
  }

  get hasLightLoad(): boolean {
    return isLightLoad(this.#control);
  }

  get hasNoClients(): boolean {
    // Statistics count only if they include trib's own INFO, because otherwise they do not cover all
    // commands.
    const isKnown = this.#nowMs - this.#measuredMs < measureWithinMs && this.#statistics?.has('cmdstat_info');
    return isKnown === true && this.traffic === 'none' && isIdleLoad(this.#control);
  }

  get isInUse(): boolean {
    return this.#migrations > 0 || this.#nowMs - this.#usedMs < forgetAfterMs;
  }

  get traffic(): Traffic {
    if (this.hasReaders) return 'several keys';
    if (this.#quietMs > trafficLastsMs) return 'none';
    return this.#hasSeenSeveralKeys ? 'several keys' : 'single keys';
  }

  noteStatistics(statistics: InfoFields): void {
    const traffic = trafficBetween(this.#statistics ?? statistics, statistics, this.#own);
    if (traffic !== 'none') this.#quietMs = 0;
    else if (this.#statistics !== undefined) this.#quietMs += this.#nowMs - this.#notedMs;
    this.#statistics = statistics;
    this.#notedMs = this.#nowMs;
    this.#firstNotedMs ??= this.#notedMs;
    this.#hasSeenSeveralKeys ||= traffic === 'several keys';
  }

  /** Resolves when `traffic` is up to date. */
  async look(): Promise<void> {
    const earlyMs = this.#firstNotedMs === undefined ? 0 : this.#firstNotedMs + shortestWatchMs - this.#nowMs;
    if (earlyMs > 0) await delay(this.#watcher.clock, Math.ceil(earlyMs));
    await within(this.#watcher.clock, measureWithinMs, this.#takeSample());
  }

  noteOwn(commands: Iterable<string>): void {
    for (const command of commands) this.#own.set(command.toLowerCase(), this.#nowMs);
  }

  forgiveDebt(): void {
    this.#control = withoutDebt(this.#control, this.client.occupancy.totalMs);
  }

  /** Resolves when the master may get a batch, or `signal` is aborted. */
  async admit(signal: Stop, longestRestMs: number): Promise<void> {
    if (this.#queue === undefined && this.#restMs(longestRestMs) === 0) return;
    const turn = this.#rest(this.#queue, signal, longestRestMs);
    this.#queue = turn;
    await turn;
    if (this.#queue === turn) this.#queue = undefined;
  }

  /** Resolves when the client load is known as well as it can be. */
  async measure(): Promise<void> {
    this.#usedMs = this.#nowMs;
    if (this.#usedMs - this.#measuredMs < measureWithinMs || this.#migrations > 0) return;
    const { clock } = this.#watcher;
    const twice = async (): Promise<void> => {
      const ageMs = this.#usedMs - (this.#sample?.atMs ?? Number.NEGATIVE_INFINITY);
      await this.#takeSample();
      // A recent sample serves as the first of the two.
      if (ageMs >= sampleSoonMs && ageMs < measureWithinMs) return;
      await delay(clock, sampleSoonMs);
      await this.#takeSample();
    };
    await within(clock, measureWithinMs, twice());
  }

  /** `weight`: the part of the time that counts as trib's, from 0 to 1. */
  async duringMigration<T>(weight: number, migrate: () => Promise<T>): Promise<T> {
    const startMs = this.#nowMs;
    this.#migrations++;
    try {
      return await migrate();
    } finally {
      this.#migrations--;
      this.#usedMs = this.#nowMs;
      this.client.occupancy.addMs(weight * (this.#usedMs - startMs));
      this.#sample = undefined;
      this.#statistics = undefined;
      this.#measuredMs = Number.NEGATIVE_INFINITY;
    }
  }

  get #nowMs(): number {
    return this.#watcher.clock.monotonicMs();
  }

  async #rest(earlier: Promise<void> | undefined, signal: Stop, longestRestMs: number) {
    await earlier;
    while (signal?.aborted !== true) {
      const restMs = this.#restMs(longestRestMs);
      if (restMs === 0) return;
      await delay(this.#watcher.clock, Math.min(Math.ceil(restMs), sampleSoonMs));
    }
  }

  /** A result of 0 counts as a batch that was sent. */
  #restMs(longestRestMs: number): number {
    const nowMs = this.#nowMs;
    this.#usedMs = nowMs;
    if (nowMs >= this.#nextSampleMs) void this.#takeSample();
    const limits = { maxLoad: this.#watcher.maxLoad(), busyLoad: this.#watcher.busyLoad(), longestRestMs };
    const { control, restMs } = decide(this.#control, nowMs, this.client.occupancy.totalMs, limits);
    this.#control = control;
    return restMs;
  }

  /** A master that does not answer keeps its share: the work itself deals with the failure. */
  #takeSample(): Promise<void> {
    this.#sampling ??= this.client
      .pipeline(questions)
      .catch(ifFailed([]))
      .then((replies) => {
        this.#sampling = undefined;
        this.#nextSampleMs = this.#nowMs + sampleEveryMs;
        if (Buffer.isBuffer(replies[0]) && this.#migrations === 0) this.#add(parseInfo(replies.join('\n')));
      });
    return this.#sampling;
  }

  #add(statistics: InfoFields): void {
    const [before, share, atMs] = [this.#sample, this.share, this.#nowMs];
    const { occupancy } = this.client;
    this.noteStatistics(statistics);
    this.#sample = { atMs, statistics, waitedMs: occupancy.waitedMs };
    if (before !== undefined) {
      const periodMs = Math.max(atMs - before.atMs, sampleSoonMs);
      const { othersMs, slowMs, ownMs } = usageBetween(before.statistics, statistics, this.#own);
      const control = withOwnTime(this.#control, occupancy.waitedMs - before.waitedMs, ownMs);
      this.#control = withClientLoad(control, atMs, othersMs / periodMs, slowMs / periodMs);
      occupancy.weight = weightOf(control);
      this.#measuredMs = atMs;
      const isBusy = this.share < (1 + this.#watcher.maxLoad()) / 2;
      this.#busySinceMs = isBusy ? (this.#busySinceMs ?? atMs) : undefined;
      this.slowsDown = atMs - (this.#busySinceMs ?? atMs) >= noticeableMs;
      for (const [command, sentMs] of this.#own) if (sentMs < atMs - ownForMs) this.#own.delete(command);
    }
    const change = this.share / share - 1;
    if (share < 1 && Math.abs(change) < steadyChange) this.#nextSampleMs = atMs + sampleSteadyMs;
    if (before === undefined || change < (share < 1 ? -steadyChange : 0))
      this.#nextSampleMs = atMs + sampleSoonMs;
    this.#watcher.onSample();
  }
}
