/** Collects keys into batches for the masters of their slots, and sends batches to all masters concurrently. */

import type { Peer } from '../../client/peer.ts';
import type { StepContext } from '../../context/context.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { bytesOf, type Entry } from './entries.ts';
import { batchBytes, type Destination, KeySender, type KeysWritten } from './key-sender.ts';

/** Size of a pipeline to one master, besides `batchBytes`. Its guard may ask for less. */
const batchKeys = 500;
/** Sends the next batches while one is being executed. */
const batchesAtOnce = 3;
const maxRunningBytes = 16_000_000;

/** Unsent entries for one master, and the batches in progress. */
interface Lane {
  readonly owner: Peer | undefined;
  maxKeys: number;
  waiting: Entry[];
  bytes: number;
  readonly running: Set<Promise<void>>;
}

/** Two entries for one key may be written in either order, unless `finish` is between them. */
export class KeyWriter {
  readonly result: KeysWritten;
  readonly #context: StepContext;
  readonly #router: Destination['router'];
  readonly #sender: KeySender;
  readonly #lanes = new Map<Peer | undefined, Lane>();
  /** The masters that have got a batch since the last `drain`. */
  readonly #served = new Set<Peer>();
  #runningBytes = 0;
  #failure: { readonly reason: unknown } | undefined;

  constructor(destination: Destination, context: StepContext) {
    this.#router = destination.router;
    this.#context = context;
    this.#sender = new KeySender(destination, context);
    this.result = this.#sender.result;
  }

  /** Queues a value that every master can read. If it returns false, wait for `drain` before the next. */
  add(entry: Entry): boolean {
    const lane = this.#laneOf(this.#router.of(keySlot(entry.key)));
    lane.waiting.push(entry);
    lane.bytes += bytesOf(entry);
    if (lane.waiting.length < lane.maxKeys && lane.bytes < batchBytes) return true;
    this.#dispatch(lane);
    if (lane.owner !== undefined) this.#served.add(lane.owner);
    return false;
  }

  /** Gives way to other clients, and resolves when there is room for more. Throws the error of an earlier batch. */
  async drain(): Promise<void> {
    const { pace, pool, signal } = this.#context;
    const served = [...this.#served];
    this.#served.clear();
    for (const master of served) await pace?.throttle.wait(pool.at(master), signal);
    for (const { running } of this.#lanes.values())
      while (running.size >= (this.#runningBytes > maxRunningBytes ? 1 : batchesAtOnce))
        await Promise.race(running);
    this.#throwFailure();
  }

  /** Forgets the entries that are in no batch yet. */
  dropUnsent(): void {
    for (const lane of this.#lanes.values()) [lane.waiting, lane.bytes] = [[], 0];
  }

  /** Resolves when everything is written. If it throws, nothing is in progress any more. */
  async finish(): Promise<void> {
    for (const lane of this.#lanes.values()) this.#dispatch(lane);
    for (const { running } of this.#lanes.values()) await Promise.all(running);
    this.#throwFailure();
  }

  #throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure.reason;
  }

  #laneOf(owner: Peer | undefined): Lane {
    let lane = this.#lanes.get(owner);
    if (lane === undefined) {
      lane = { owner, maxKeys: this.#maxKeysFor(owner), waiting: [], bytes: 0, running: new Set() };
      this.#lanes.set(owner, lane);
    }
    return lane;
  }

  #maxKeysFor(owner: Peer | undefined): number {
    return Math.min(batchKeys, (owner && this.#context.guards.of(owner).maxBatchKeys) ?? batchKeys);
  }

  #dispatch(lane: Lane): void {
    const { waiting, bytes } = lane;
    lane.waiting = [];
    lane.bytes = 0;
    if (waiting.length === 0 || this.#failure !== undefined) return;
    lane.maxKeys = this.#maxKeysFor(lane.owner);
    this.#runningBytes += bytes;
    const running = this.#sender
      .deliver(waiting)
      .catch((reason: unknown) => {
        this.#failure ??= { reason };
        this.#sender.stop();
      })
      .finally(() => {
        this.#runningBytes -= bytes;
        lane.running.delete(running);
      });
    lane.running.add(running);
  }
}
