/** Divides listed keys into requests, by their sizes. It asks for the sizes of the next keys while the first ones move. */

import { NotNow } from '../../client/command.ts';
import { sumOf } from '../../core/collections.ts';
import { outcomeIgnored } from '../../core/expected-errors.ts';
import type { Measured } from '../../transfer/migrate/key-sizes.ts';
import type { SendableKeys, SizeGuard } from '../../transfer/migrate/size-guard.ts';
import type { KeysOfSlot } from './batch-log.ts';
import type { DrainEnds, Listed } from './drain-ends.ts';

/** Lists are measured together until they have this many keys. */
const measuredAtOnce = 1000;

/** The keys of one MIGRATE. */
export interface Batch extends KeysOfSlot {
  readonly listed: Listed;
}

/** The batches of one request. They are of one database. */
export interface Cut {
  readonly batches: readonly Batch[];
  readonly sendable: SendableKeys;
}

/** These limits follow the speed and the load of the masters. */
export interface CutLimits {
  readonly batchKeys: number;
  readonly pauseMs: number;
  /** True if one request may have MIGRATE commands with these numbers of keys. */
  fitTogether(counts: readonly number[]): boolean;
}

/** A list with its sizes. The keys before `next` are in a request. */
interface Waiting {
  readonly listed: Listed;
  readonly sizes: Measured;
  next: number;
}

export class Cutter {
  readonly #guard: SizeGuard;
  readonly #ends: DrainEnds;
  readonly #unmeasured: Listed[];
  #measured: Waiting[] = [];
  #measuring: Promise<Waiting[]> | undefined;

  /** The lists are of one database, and none is empty. */
  constructor(lists: readonly Listed[], guard: SizeGuard, ends: DrainEnds) {
    this.#unmeasured = [...lists];
    this.#guard = guard;
    this.#ends = ends;
    this.#measureMore();
  }

  /** Takes the keys for one request, and notes those that must stay. Undefined if none are left. Throws a TribError. */
  async next(limits: CutLimits): Promise<Cut | undefined> {
    try {
      return await this.#next(limits);
    } catch (error) {
      // A source refuses sizes while the cluster is down. If a dead target is the cause, this throws the error that names it.
      if (error instanceof NotNow) await this.#ends.target.pipeline([['PING']], { repeatable: true });
      throw error;
    }
  }

  async #next(limits: CutLimits): Promise<Cut | undefined> {
    const batches: Batch[] = [];
    let sendable: SendableKeys | undefined;
    for (let first = await this.#first(); first !== undefined; first = await this.#first()) {
      const { listed, sizes, next } = first;
      const { slot, database, keys } = listed;
      const wanted = Math.min(keys.length - next, limits.batchKeys);
      const counts = [...batches.map((batch) => batch.keys.length), wanted];
      // A slot is not divided to fill a request.
      if (sendable !== undefined && (wanted < keys.length || !limits.fitTogether(counts))) break;
      const cut = await this.#guard.cut(sizes, next, next + wanted, limits.pauseMs, sendable);
      if (sendable !== undefined && cut.count < keys.length) break;
      if (cut.count > 0) batches.push({ slot, database, keys: keys.slice(next, next + cut.count), listed });
      if (cut.count > 0) sendable = cut;
      if (cut.stays !== undefined)
        listed.staying.set(cut.stays.key.latin1Slice(), { ...cut.stays, database });
      first.next += cut.count + (cut.stays === undefined ? 0 : 1);
      if (first.next === keys.length) this.#measured.shift();
    }
    return sendable && { batches, sendable };
  }

  async #first(): Promise<Waiting | undefined> {
    if (this.#measured.length === 0 && this.#measuring !== undefined) {
      this.#measured = await this.#measuring;
      this.#measureMore();
    }
    return this.#measured[0];
  }

  #measureMore(): void {
    const lists: Listed[] = [];
    while (this.#unmeasured.length > 0 && sumOf(lists, ({ keys }) => keys.length) < measuredAtOnce)
      lists.push(this.#unmeasured.shift() as Listed);
    const [first] = lists;
    this.#measuring =
      first &&
      this.#guard
        .measure(
          lists.map(({ keys }) => keys),
          first.database,
        )
        .then((all) => lists.map((listed, at) => ({ listed, sizes: all[at] as Measured, next: 0 })));
    // The move may stop before it needs these sizes.
    void outcomeIgnored(this.#measuring);
  }
}
