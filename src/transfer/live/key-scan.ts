/** Finds the keys that pass a filter, on several masters at once and through failovers, and reports the progress. */

import { NoSuchDatabase } from '../../client/login.ts';
import { type Lines, plainLinesIn } from '../../client/scan-page.ts';
import type { Context } from '../../context/context.ts';
import { TribError } from '../../core/errors.ts';
import { interleave } from '../../core/interleave.ts';
import type { KeyFilter } from '../../core/key-filter.ts';
import { keyProgress } from '../../events/events.ts';
import { type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { KeyName } from '../write/entries.ts';
import type { Answer, DataSet } from './data-set.ts';
import { KeyLister, namesOf, type Page } from './list-keys.ts';
import type { KeyCommand } from './pipelines.ts';
import { accepted } from './read-keys.ts';
import { retryOn } from './retry-unavailable.ts';
import { Scope } from './scope.ts';
import { allSlots } from './shard.ts';

export interface ScanRequest {
  readonly filter: KeyFilter;
  /** All by default. */
  readonly inSlots?: readonly SlotRange[] | undefined;
}

const mastersAtOnce = 4;
const reportEveryMs = 100;

/** Serves one scan. Its methods throw a TribError, or Interrupted. */
export class KeyScan {
  readonly #data: DataSet;
  readonly #filter: KeyFilter;
  readonly #context: Context;
  readonly #listers: readonly KeyLister[];
  readonly #total: number;
  #reportedMs: number;

  constructor(data: DataSet, { filter, inSlots = allSlots }: ScanRequest, context: Context) {
    this.#data = data;
    this.#filter = filter;
    this.#context = context;
    this.#reportedMs = context.clock.monotonicMs();
    const [scope, wanted] = [new Scope(filter), SlotSet.fromRanges(inSlots)];
    const shares = data.shards
      .map((shard) => ({ shard, own: wanted.within(shard.slots).ranges() }))
      .filter(({ own }) => own.length > 0);
    this.#total = scope.countIn(shares.map(({ shard }) => shard));
    this.#listers = shares.slice(0, mastersAtOnce).map((_, lane) => {
      const ofLane = shares.flatMap(({ own }, index) => (index % mastersAtOnce === lane ? own : []));
      return new KeyLister(data, scope, SlotSet.fromRanges(ofLane), filter);
    });
    data.throttle = (master, commands) => context.pace?.throttle.wait(master, context.signal, commands);
  }

  /** True if slots have moved or failed over, so that keys may have come twice. */
  get mayRepeat(): boolean {
    return this.#listers.some((lister) => lister.mayRepeat);
  }

  /** Yields what `read` returns for each batch of keys. It is repeated after a failure, and so must only read. */
  batches<T>(read: (names: KeyName[]) => T | Promise<T>): AsyncGenerator<T, void> {
    return this.#pages(async (page) => read(await this.#lasting(namesOf(page))));
  }

  /** Calls `work` once for each batch of keys, for several masters at once. If it throws, no other call is running. */
  async workOn(work: (names: KeyName[]) => Promise<void>): Promise<void> {
    async function* working(batches: AsyncGenerator<KeyName[], void>): AsyncGenerator<void, void> {
      for await (const names of batches) yield await work(names);
    }
    const read = (page: Page): Promise<KeyName[]> => this.#lasting(namesOf(page));
    const lanes = this.#listers.map((lister) => working(this.#pagesOf(lister, read)));
    for await (const _ of interleave(lanes));
  }

  /** Like `batches`, for callers that send nothing for each key. `takesLines`: plain names of database 0 may come as text. */
  names(takesLines: boolean): AsyncGenerator<KeyName[] | Lines, void> {
    if (this.#filter.noTtl) return this.batches((names) => names);
    const throttle = this.#context.pace?.throttle;
    for (const lister of this.#listers)
      lister.isIdle = (master) => throttle?.throttlesFor([master]) === false;
    return this.#pages(async (page) => {
      const asLines = takesLines && page.db === 0 && !page.scope.hasPatterns;
      return (asLines && plainLinesIn(page.list, page.slots)) || namesOf(page);
    });
  }

  /** Those of the keys whose type and time to live pass the filter now. */
  async stillPassing(names: KeyName[]): Promise<KeyName[]> {
    const { type } = this.#filter;
    return this.#lasting(type === undefined ? names : await this.#withReply(names, ['TYPE'], type));
  }

  #pages<T>(read: (page: Page) => Promise<T>): AsyncGenerator<T, void> {
    return interleave(this.#listers.map((lister) => this.#pagesOf(lister, read)));
  }

  async *#pagesOf<T>(lister: KeyLister, read: (page: Page) => Promise<T>): AsyncGenerator<T, void> {
    const { pace, signal } = this.#context;
    for (;;) {
      await pace?.untilContinued(signal);
      const page = await retryOn([this.#data], this.#context, () => lister.nextPage());
      if (page === undefined) return;
      this.#report();
      yield await retryOn([this.#data], this.#context, () => read(page));
    }
  }

  async #lasting(names: KeyName[]): Promise<KeyName[]> {
    return this.#filter.noTtl ? this.#withReply(names, ['PTTL'], '-1') : names;
  }

  async #withReply(names: KeyName[], command: KeyCommand, wanted: string): Promise<KeyName[]> {
    const answers = await this.#data.askEach(names, command);
    const replyTo = (index: number): string => String(accepted(answers[index] as Answer, ...command)[0]);
    return names.filter((_, index) => replyTo(index).toLowerCase() === wanted.toLowerCase());
  }

  #report(): void {
    const { clock, emit } = this.#context;
    if (clock.monotonicMs() - this.#reportedMs < reportEveryMs) return;
    this.#reportedMs = clock.monotonicMs();
    const done = this.#listers.reduce((sum, { scanned }) => sum + scanned, 0);
    emit(keyProgress('scan', Math.min(done, this.#total), this.#total));
  }
}

/** A wrong number must not look like an empty database. Throws a TribError ("usage") if no master has it. */
export async function requireDatabase({ shards, pool }: DataSet, { database }: KeyFilter): Promise<void> {
  if (!database) return;
  const results = await Promise.allSettled(shards.map((shard) => pool.at(shard).in(database).connect()));
  if (results.every((result) => result.status === 'rejected' && result.reason instanceof NoSuchDatabase))
    throw new TribError('usage', `The cluster has no database ${database}.`);
}

export const mayRepeatWarning =
  'Slots were open, moved or failed over during the scan, so some keys may have been listed or counted twice.';
