/**
 * Collects restored keys into batches for the masters of their slots, and sends batches to all masters concurrently.
 */

import { payloadOf } from '../../protocol/rdb/raw-object.ts';
import type { RdbKey } from '../../protocol/rdb/scanner.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { takesRestoreOptions } from '../../protocol/text/server-replies.ts';
import type { StepContext } from '../../runtime/context.ts';
import type { SlotOwners } from '../../survey/slot-owners.ts';
import { batchBytes, type Entry, KeySender, type KeysWritten, nameOf } from './key-sender.ts';

/** Size of a pipeline to one master, besides `batchBytes`. */
const batchKeys = 256;
/** Sends the next batch while one is being executed. */
const batchesAtOnce = 2;

/** Unsent entries for one place, and the batches in progress. */
interface Lane {
  waiting: Entry[];
  bytes: number;
  readonly running: Set<Promise<void>>;
}

export class KeyWriter {
  readonly #context: StepContext;
  readonly #owners: SlotOwners;
  readonly #payloadVersion: number;
  readonly #sender: KeySender;
  readonly #lanes = new Map<string, Lane>();
  #failure: { readonly reason: unknown } | undefined;

  /** `payloadVersion`: the newest that every master accepts. */
  constructor(owners: SlotOwners, payloadVersion: number, context: StepContext) {
    this.#owners = owners;
    this.#payloadVersion = payloadVersion;
    this.#context = context;
    this.#sender = new KeySender(owners, context);
  }

  get result(): KeysWritten {
    return this.#sender.result;
  }

  /**
   * Queues a value that every master can read. Resolves when there is room for more. Throws the error of an earlier
   * batch.
   */
  async add(key: RdbKey): Promise<void> {
    const entry = this.#entryOf(key);
    const owner = this.#owners.of(entry.slot);
    const lane = this.#laneOf(owner === undefined ? '' : nameOf({ address: owner, db: entry.db }));
    lane.waiting.push(entry);
    lane.bytes += entry.payload.length;
    if (lane.waiting.length >= batchKeys || lane.bytes >= batchBytes) this.#dispatch(lane);
    while (lane.running.size >= batchesAtOnce) await Promise.race(lane.running);
    this.#throwFailure();
  }

  /** Resolves when everything is written. */
  async finish(): Promise<void> {
    for (const lane of this.#lanes.values()) {
      this.#dispatch(lane);
      await Promise.all(lane.running);
    }
    this.#throwFailure();
  }

  #throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure.reason;
  }

  #entryOf(restored: RdbKey): Entry {
    const { db, key, object, expireAtMs } = restored;
    const name = Buffer.from(key, 'latin1');
    const payload = payloadOf(object);
    const options = takesRestoreOptions(this.#payloadVersion)
      ? optionsOf(restored)
      : { ttl: expireAtMs === -1 ? 0 : Math.max(1, expireAtMs - this.#context.clock.nowMs()), words: [] };
    const command = ['RESTORE', name, options.ttl, payload, ...options.words];
    if (this.#context.moveOptions.replace) command.push('REPLACE');
    return { db, key: name, slot: keySlot(key), payload, expireAtMs, command };
  }

  #laneOf(name: string): Lane {
    let lane = this.#lanes.get(name);
    if (lane === undefined) {
      lane = { waiting: [], bytes: 0, running: new Set() };
      this.#lanes.set(name, lane);
    }
    return lane;
  }

  #dispatch(lane: Lane): void {
    const batch = lane.waiting;
    if (batch.length === 0) return;
    lane.waiting = [];
    lane.bytes = 0;
    const running = this.#sender
      .deliver(batch)
      .catch((reason: unknown) => {
        this.#failure ??= { reason };
        this.#sender.stop();
      })
      .finally(() => lane.running.delete(running));
    lane.running.add(running);
  }
}

/** Arguments of RESTORE for the expiry and the usage of a key. */
function optionsOf({ expireAtMs, idleSeconds, frequency }: RdbKey): {
  readonly ttl: number;
  readonly words: readonly (string | number)[];
} {
  const usage = frequency >= 0 ? ['FREQ', frequency] : idleSeconds >= 0 ? ['IDLETIME', idleSeconds] : [];
  return expireAtMs === -1 ? { ttl: 0, words: usage } : { ttl: expireAtMs, words: ['ABSTTL', ...usage] };
}
