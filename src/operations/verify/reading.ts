/** Reads the data sets of a comparison through failovers, and reports the progress. */

import type { Context } from '../../context/context.ts';
import { keyProgress } from '../../events/events.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import { KeyLister } from '../../transfer/live/list-keys.ts';
import { retryOn } from '../../transfer/live/retry-unavailable.ts';
import type { Scope } from '../../transfer/live/scope.ts';
import type { KeyName } from '../../transfer/write/entries.ts';

const reportEveryMs = 100;

export class ComparisonReader {
  readonly #sets: readonly DataSet[];
  readonly #scope: Scope;
  readonly #context: Context;
  #done = 0;
  #reportedMs = 0;
  /** Keys of both sides together. */
  total: number;

  constructor(sets: readonly DataSet[], scope: Scope, context: Context) {
    this.#sets = sets;
    this.#scope = scope;
    this.#context = context;
    for (const data of sets)
      data.throttle = (master, commands) => context.pace?.throttle.wait(master, context.signal, commands);
    this.total = scope.countIn(sets.flatMap(({ shards }) => shards));
  }

  /** Throws a TribError, or Interrupted. */
  retry<T>(read: () => Promise<T>): Promise<T> {
    return retryOn(this.#sets, this.#context, read);
  }

  async *keysOf(data: DataSet): AsyncGenerator<KeyName[], void> {
    const lister = new KeyLister(data, this.#scope);
    const next = (): Promise<KeyName[] | undefined> => this.retry(() => lister.next());
    for (let names = await next(); names !== undefined; names = await next()) {
      yield names;
      this.count(names.length);
    }
  }

  count(keys: number): void {
    const { clock, emit } = this.#context;
    this.#done += keys;
    if (clock.monotonicMs() - this.#reportedMs < reportEveryMs) return;
    this.#reportedMs = clock.monotonicMs();
    // Each key is listed on both sides.
    const total = !this.#scope.hasPatterns ? Math.ceil(this.total / 2) : null;
    emit(keyProgress('verify', Math.ceil(this.#done / 2), total));
  }
}
