/** Holds batches back on masters that other clients use: measures each master, and applies controller.ts. */
import type { NodeClient } from '../../client/node-client.ts';
import type { Occupancy } from '../../client/occupancy.ts';
import { type Clock, delay } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { type InfoFields, parseInfo } from '../../protocol/text/info.ts';
import { type Control, decide, shareOf, startControl, withDemand } from './controller.ts';
import { othersMs } from './demand.ts';

const sampleEveryMs = 100;
/** At the start and while the share is falling, since clients wait until it is right. */
const sampleSoonMs = 20;
/** A master that has had no batch for this long is no longer part of the work. */
const forgetAfterMs = 1000;

interface Master {
  readonly client: NodeClient;
  control: Control;
  sample: { readonly atMs: number; readonly statistics: InfoFields } | undefined;
  /** Infinity while a sample is being taken. */
  nextSampleMs: number;
  usedMs: number;
  /** The last of the batches that wait; they go in their order. */
  queue: Promise<void> | undefined;
}

export class Throttle {
  readonly #clock: Clock;
  readonly #maxLoad: () => number;
  readonly #masters = new Map<Occupancy, Master>();
  readonly #ownCommands = new Set<string>();
  #givesWayOn: readonly Master[] = [];
  #isSuspended = false;
  /** Called when `givesWayOn` has changed. */
  onChange: () => void = () => {};

  /** `maxLoad`: the largest share of a busy master's time, from 0 to 1. */
  constructor(clock: Clock, maxLoad: () => number) {
    this.#clock = clock;
    this.#maxLoad = maxLoad;
  }

  /** The masters on which trib takes less time than it could. */
  get givesWayOn(): Address[] {
    return this.#givesWayOn.map(({ client }) => client.address);
  }

  /** Names further commands that trib sends, which are then not taken for those of other clients. */
  sends(...commands: readonly string[]): void {
    for (const command of commands) this.#ownCommands.add(command.toLowerCase());
  }

  givesWayTo({ occupancy }: NodeClient): boolean {
    return this.#givesWayOn.some(({ client }) => client.occupancy === occupancy);
  }

  /** Waits until the master may get a batch, or the operator interrupts. Never throws. */
  async giveWay(client: NodeClient, signal: AbortSignal | undefined): Promise<void> {
    if (this.#isSuspended) return;
    const master = this.#masterOf(client);
    if (master.queue === undefined && this.#restMs(master) === 0) return;
    const turn = this.#wait(master, master.queue, signal);
    master.queue = turn;
    await turn;
    if (master.queue === turn) master.queue = undefined;
  }

  /** Runs work that must not wait, and does not charge later batches for it. */
  async suspended<T>(work: () => Promise<T>): Promise<T> {
    const wasSuspended = this.#isSuspended;
    this.#isSuspended = true;
    try {
      return await work();
    } finally {
      this.#isSuspended = wasSuspended;
      for (const [{ totalMs }, master] of this.#masters)
        master.control = { ...master.control, ownMs: totalMs, ownAtBatchMs: totalMs };
      this.#report();
    }
  }

  #masterOf(client: NodeClient): Master {
    const { occupancy } = client;
    let master = this.#masters.get(occupancy);
    if (master === undefined) {
      const control = startControl(occupancy.totalMs);
      const asked = client.beside('load');
      master = { client: asked, control, sample: undefined, nextSampleMs: 0, usedMs: 0, queue: undefined };
      this.#masters.set(occupancy, master);
    }
    return master;
  }

  async #wait(master: Master, earlier: Promise<void> | undefined, signal: AbortSignal | undefined) {
    await earlier;
    while (signal?.aborted !== true && !this.#isSuspended) {
      const restMs = this.#restMs(master);
      if (restMs === 0) return;
      await delay(this.#clock, Math.min(Math.ceil(restMs), sampleEveryMs));
    }
  }

  /** A result of 0 counts as a batch that was sent. */
  #restMs(master: Master): number {
    const [nowMs, maxLoad] = [this.#clock.monotonicMs(), this.#maxLoad()];
    master.usedMs = nowMs;
    if (nowMs >= master.nextSampleMs) void this.#sample(master);
    const { control, restMs } = decide(master.control, nowMs, master.client.occupancy.totalMs, maxLoad);
    master.control = control;
    return restMs;
  }

  /** A master that does not answer keeps its share: the work itself deals with the failure. */
  async #sample(master: Master): Promise<void> {
    master.nextSampleMs = Number.POSITIVE_INFINITY;
    const [reply] = await master.client.pipeline([['INFO', 'commandstats']]).catch((error: unknown) => {
      if (error instanceof TribError) return [];
      throw error;
    });
    const atMs = this.#clock.monotonicMs();
    const { sample: before } = master;
    master.nextSampleMs = atMs + sampleEveryMs;
    if (!Buffer.isBuffer(reply)) return;
    const statistics = parseInfo(reply.toString());
    master.sample = { atMs, statistics };
    if (before === undefined) {
      master.nextSampleMs = atMs + sampleSoonMs;
      return;
    }
    // A few commands in a short period are not a load.
    const periodMs = Math.max(atMs - before.atMs, sampleEveryMs);
    const demand = othersMs(before.statistics, statistics, this.#ownCommands) / periodMs;
    const share = shareOf(master.control, this.#maxLoad());
    master.control = withDemand(master.control, atMs, demand);
    if (shareOf(master.control, this.#maxLoad()) < share) master.nextSampleMs = atMs + sampleSoonMs;
    this.#report();
  }

  #report(): void {
    const sinceMs = this.#clock.monotonicMs() - forgetAfterMs;
    const now = [...this.#masters.values()].filter(
      ({ control, usedMs }) => usedMs > sinceMs && shareOf(control, this.#maxLoad()) < 1,
    );
    const before = this.#givesWayOn;
    this.#givesWayOn = now;
    if (now.length !== before.length || now.some((master, index) => master !== before[index]))
      this.onChange();
  }
}
