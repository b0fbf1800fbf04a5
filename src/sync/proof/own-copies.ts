/**
 * Keeps a running sync from destroying what others write to its target. Every key that the watch reports, and every slot
 * that it has missed, is compared with the source and the ledger before the sync writes again.
 */

import { ifExpected, ifFailed, ifThrown, NotNow } from '../../client/command.ts';
import { explains } from '../../cluster/settings/eviction.ts';
import type { StepContext } from '../../context/context.ts';
import { within } from '../../core/clock.ts';
import { inChunks } from '../../core/collections.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { outcomeIgnored } from '../../core/expected-errors.ts';
import { keyLines } from '../../core/key-lines.ts';
import { joinText } from '../../core/text.ts';
import { warning } from '../../events/events.ts';
import { isStream } from '../../protocol/rdb/fingerprint.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { absentFrom } from '../../transfer/live/read-keys.ts';
import { idOfKey, nameOfKey } from '../../transfer/live/scope.ts';
import { allSlots } from '../../transfer/live/shard.ts';
import type { Entry, KeyName } from '../../transfer/write/entries.ts';
import { sparingOthers } from '../databases.ts';
import type { Ends } from '../ends.ts';
import type { Obstacles } from '../obstacles.ts';
import type { Target } from '../target.ts';
import { Comparison, compareKeys } from './comparison.ts';
import { echoesRestore } from './echo.ts';
import { type Edit, EditedKeys } from './edited-keys.ts';
import { askEvictions, hidesEvictions } from './evictions.ts';
import { type Excuses, Judge, latestTime } from './judge-differences.ts';
import type { Ledger } from './ledger.ts';
import { OthersWrote, othersWrote, replaceHint } from './losses.ts';
import { compareLevels, jobsTaken, type Queue } from './queues.ts';
import { changesByItself, hasExpired, mayHaveBeenEvicted, stateOf } from './verdict.ts';
import type { Watch } from './watch.ts';
import { countWrites, type WriteCount } from './write-counts.ts';

/** Where servers do not report changes, full comparisons get this share of the time. */
const restPerComparison = 20;
const minRestMs = 2000;
const lastCountMs = 3000;
const keysAtOnce = 10_000;
const raceHint = 'Stop the clients that write to the target before you sync again.';
const evictionsLookAlike =
  'An eviction looks the same, and the INFO of the target does not report evictions. If no client writes to it, give it more memory.';
const echoWarning =
  'A module of the target reports each copied key as changed, so trib reads each again. That is slower, and misses a write of another client at the moment of a copy.';

interface Parts {
  readonly ends: Ends;
  readonly watch: Watch;
  readonly ledger: Ledger;
  readonly target: Target;
  readonly obstacles: Obstacles;
}

export class OwnCopies {
  readonly ledger: Ledger;
  readonly edited: EditedKeys;
  /** Slots in which the target has lost writes that the sync has not repeated yet. */
  readonly lost = new SlotSet();
  readonly #ends: Ends;
  readonly #watch: Watch;
  readonly #target: Target;
  readonly #obstacles: Obstacles;
  readonly #context: StepContext;
  #comparing: { readonly slots: SlotSet; readonly comparison: Comparison; readonly judge: Judge } | undefined;
  #judging: Promise<unknown> = Promise.resolve();
  /** The number of surveys of the target before the last two checks. */
  #surveys: readonly [number, number] = [1, 1];
  #groupUses = 0;
  #restsUntilMs = 0;
  /** Other databases are written over other connections, so the watch reports the sync's own writes too. */
  #usesDatabases = false;
  /** The IDs of the masters whose modules have that effect. */
  readonly #echoing = new Set<string>();
  /** The queues from which workers have taken jobs, by `idOfKey`. */
  readonly #taken = new Map<string, KeyName>();

  /** The target must have only copies now, apart from what `watch` has. */
  constructor({ ends, watch, ledger, target, obstacles }: Parts, context: StepContext) {
    this.#ends = ends;
    this.#watch = watch;
    this.ledger = ledger;
    this.edited = new EditedKeys(ends.target, ledger);
    this.#target = target;
    this.#obstacles = obstacles;
    this.#context = context;
  }

  /** False if the target may have changes that the next `check` will not find. */
  get isWatched(): boolean {
    return this.#watch.refusal === undefined && this.#groupUses === this.#watch.groupUses;
  }

  /** True if the next `check` has whole slots to compare. */
  get hasGaps(): boolean {
    return this.#comparing !== undefined || this.#watch.gaps.size > 0;
  }

  /**
   * A key that is updated by commands has no fingerprint, so that is allowed only while the target reports other
   * clients' writes.
   */
  get allowsEdits(): boolean {
    return this.#watch.refusal === undefined;
  }

  /** Lets the next `check` compare all keys if servers may have left changes unreported. */
  doubtUnwatched(): void {
    if (this.isWatched) return;
    this.#groupUses = this.#watch.groupUses;
    this.#watch.gaps.addAll(SlotSet.fromRanges(allSlots));
  }

  /** Like `doubtUnwatched`, unless the last comparison was too recent. */
  doubtUnwatchedIfDue(): void {
    if (this.#context.clock.monotonicMs() > this.#restsUntilMs) this.doubtUnwatched();
  }

  /**
   * Begins a round. No write may be on its way, and `lost` must be up to date. Throws a TribError: "unsafe" if others
   * have written. `isHurried`: clients wait, so leave out what only a later run needs.
   */
  async check(isHurried: boolean): Promise<void> {
    this.refuseTaken();
    const { surveys, shards, pool } = this.#ends.target;
    for (const shard of shards) this.#context.pace?.throttle.noteOwn(pool.at(shard), ['SUBSCRIBE']);
    const keepEvidence = isHurried || !this.allowsEdits ? undefined : await this.edited.collectEvidence();
    await this.#watch.catchUp();
    await this.#judgeReported();
    await this.#compareGaps();
    this.ledger.nextRound();
    keepEvidence?.(this.#watch.groupUses > 0);
    this.#surveys = [this.#surveys[1], surveys];
  }

  /**
   * Call this at the end of a run: the write counts of the target spare the next one a comparison of all keys. Undefined
   * if they may include writes of other clients. `check` looks for such writes.
   */
  countOwnWrites(check: () => Promise<void>): Promise<WriteCount[] | undefined> {
    const { target } = this.#ends;
    const { clock } = target.pool;
    const deadlineMs = clock.monotonicMs() + lastCountMs / 2;
    const count = async (): Promise<WriteCount[] | undefined> => {
      this.edited.end();
      for (;;) {
        const writes = await countWrites(target);
        const isUntouched = await check().then(() => true, ifThrown(OthersWrote, false));
        if (!isUntouched) await this.#fingerprintUntouched();
        if (!this.isWatched || this.hasGaps) return undefined;
        if (this.edited.isEmpty || clock.monotonicMs() > deadlineMs) return isUntouched ? writes : undefined;
      }
    };
    // The next run finds what has stopped this check.
    const isLeft = (error: unknown): boolean => error instanceof TribError || error instanceof Interrupted;
    return within(clock, lastCountMs, count().catch(ifExpected(isLeft, undefined)));
  }

  /** After a stop for the writes of others: lets the next run recognise the large keys that they have left alone. */
  async #fingerprintUntouched(): Promise<void> {
    const keepEvidence = await this.edited.collectEvidence();
    await this.#watch.catchUp();
    if (this.hasGaps || !this.isWatched) return;
    this.ledger.nextRound();
    keepEvidence(
      this.#watch.groupUses > 0,
      (name) => this.#watch.changed.has(name.key) || this.#taken.has(idOfKey(name)),
    );
  }

  /** Call this, and save the ledger, before values are written. Returns the queues among them. Throws like `check`. */
  async beforeWriting(entries: readonly Entry[]): Promise<Queue[]> {
    const streams = entries.filter(({ object }) => !object || isStream(object));
    if (this.#watch.refusal !== undefined) await this.#judgePresent(entries);
    // Ask again for uses of consumer groups: the count from the start of the round predates the changes that it copies.
    else if (streams.length > 0 && (await this.#watch.hasGroupUses(streams)))
      await this.#judgePresent(streams);
    await this.#judgeBeforeWrite(entries);
    const queues: Queue[] = [];
    for (const entry of entries) {
      const state = stateOf(entry);
      this.ledger.record(entry, state);
      const { db, key, expireAtMs } = entry;
      if (state.queue) queues.push({ db, key, expireAtMs, type: state.queue.type, level: state.queue.level });
    }
    this.edited.forget(entries);
    return queues;
  }

  /** Call this in the round that has written the queues. `areDelivered`: none was left unsent. Throws a TribError. */
  async afterWriting(queues: readonly Queue[], areDelivered: boolean): Promise<void> {
    if (queues.length === 0 || !(await this.#watch.mayHaveWorkers())) return;
    const { target } = this.#ends;
    const { changed, unknown } = await compareLevels(target, queues);
    // No master has reported them, so only their fingerprints decide.
    for (const { key } of [...changed, ...unknown])
      if (!this.#watch.changed.has(key)) this.#watch.changed.set(key, '');
    if (changed.length === 0 || !areDelivered) return;
    const evictions = await askEvictions(target);
    const suspects = changed.filter(({ expireAtMs }) => !explains(evictions, expireAtMs !== -1));
    if (suspects.length === 0) return;
    await this.#target.refuseNewMasters();
    // The fingerprints miss a job that a worker of the source has taken too: both sides are equal then.
    const writes = this.ledger.historyOf(suspects, 'round');
    for (const [index, queue] of suspects.entries()) {
      // Two values of one key can arrive in either order.
      const isOnlyValue = (writes[index] ?? []).filter(({ kind }) => kind !== 'edited').length <= 1;
      if (isOnlyValue && !hasExpired(queue, latestTime(target))) this.#taken.set(idOfKey(queue), queue);
    }
  }

  /** Throws like `check` if `afterWriting` has found that jobs were taken. */
  refuseTaken(): void {
    if (this.#taken.size > 0) throw jobsTaken([...this.#taken.values()]);
  }

  /** Like `beforeWriting`, for commands that change a part of a key. */
  async beforeEditing(edits: readonly Edit[]): Promise<void> {
    if (!this.allowsEdits) await this.#judgePresent(edits.filter((edit) => !this.edited.has(edit)));
    await this.#judgeBeforeWrite(edits);
    this.edited.record(edits);
  }

  /** Throws like `check` unless the keys are copies. */
  async judge(names: readonly KeyName[], isReported?: Excuses['isReported']): Promise<void> {
    const judge = this.#newJudge(isReported);
    for (const some of inChunks(names, keysAtOnce))
      for await (const keys of compareKeys(this.#ends, some)) await judge.add(keys);
    await this.#refuseLosses(judge);
  }

  /** For an error that ends the sync, when no write is on its way any more. Adds the keys that it may have overwritten. */
  async withRaces(error: unknown): Promise<unknown> {
    if (!(error instanceof OthersWrote)) return error;
    await this.#watch.catchUp().catch(ifFailed(undefined));
    const finding = this.#reportedAmong(this.#watch.changed).then((keys) => this.#racedAmong(keys));
    const raced = (await finding.catch(ifFailed([]))).filter((name) => !this.#taken.has(idOfKey(name)));
    const mayBeEvictions = await hidesEvictions(this.#ends.target).catch(ifFailed(false));
    if (raced.length === 0 && !mayBeEvictions) return error;
    const heading = 'trib has copied these keys at the same moment, and may have overwritten such a write:';
    const message = joinText([
      error.text,
      ...(raced.length === 0 ? [] : [heading, ...keyLines(raced.map(nameOfKey))]),
      ...(mayBeEvictions ? [evictionsLookAlike] : []),
    ]);
    return new OthersWrote(message, error.remedies);
  }

  #newJudge(isReported?: Excuses['isReported']): Judge {
    const isRefused = (name: KeyName): boolean => this.#obstacles.has(name);
    const excuses = { older: this.lost, gone: this.lost, areEditsOwn: true, mayBeShifted: true };
    return new Judge(this.ledger, this.#ends.target, () => ({ ...excuses, isRefused, isReported }));
  }

  async #refuseLosses(judge: Judge): Promise<void> {
    await judge.finish();
    if (judge.losses.isEmpty) return;
    // A master that has lost writes during this round is not in `lost` yet.
    await this.#target.refuseNewMasters();
    const [{ losses }, { scope, source }] = [judge, this.#ends];
    const hint = sparingOthers(replaceHint, scope.selection, losses.databases, source.databases);
    throw losses.refusal(losses.cause, hint);
  }

  /** For keys that are about to be overwritten, and whose changes would not have been reported. */
  async #judgePresent(names: readonly KeyName[]): Promise<void> {
    const missing = new Set(await absentFrom(this.#ends.target, names));
    await this.judge(names.filter((name) => !missing.has(name)));
  }

  async #judgeBeforeWrite(names: readonly KeyName[]): Promise<void> {
    this.refuseTaken();
    await this.#judgeReported();
    if (this.hasGaps) throw new NotNow('The target may have changes that it has not reported.');
    this.#usesDatabases ||= names.some(({ db }) => db !== 0);
  }

  /** One at a time: several snapshots are written at once, and each must wait for the verdict on its keys. */
  #judgeReported(): Promise<void> {
    const judging = this.#judging.then(async () => {
      const { changed } = this.#watch;
      if (changed.size === 0) return;
      this.#watch.changed = new Map();
      try {
        await this.#judgeChanged(changed);
      } catch (error) {
        for (const [key, master] of changed) this.#watch.changed.set(key, master);
        throw error;
      }
    });
    this.#judging = outcomeIgnored(judging);
    return judging;
  }

  async #judgeChanged(changed: ReadonlyMap<string, string>): Promise<void> {
    const { source, target, scope } = this.#ends;
    const reported = await this.#reportedAmong(changed);
    const databases = [...new Set([0, ...source.databases, ...target.databases])];
    const names = databases
      .filter((db) => scope.hasDatabase(db))
      .flatMap((db) => Array.from(changed.keys(), (key) => ({ db, key })));
    for (const { key } of await this.edited.changedByExpiry(names)) reported.delete(key);
    await this.judge(names, ({ key }) => reported.has(key));
    if ((await this.#racedAmong(reported)).length > 0) throw new OthersWrote(othersWrote, raceHint);
  }

  /** The keys whose change neither the sync nor a migration explains. */
  async #reportedAmong(changed: ReadonlyMap<string, string>): Promise<Set<string>> {
    const { target, scope } = this.#ends;
    const shards = await target.survey();
    const open = new Set(shards.flatMap(({ migrating, importing }) => [...migrating, ...importing]));
    // Decide before any request: a redirection would update the router, but not the record of moved slots.
    const reported = new Set<string>();
    // Reports are ignored if the target has other databases, because a report does not name its database and
    // other applications may use those.
    const isShared = target.databases.some((db) => !scope.hasDatabase(db));
    for (const [key, master] of this.#usesDatabases || isShared ? [] : changed) {
      const slot = keySlot(key);
      const isMoving = open.has(slot) || target.hasMoved(slot, this.#surveys[0]);
      if (!isMoving && target.router.of(slot)?.id === master) reported.add(key);
    }
    return reported;
  }

  /** A report can arrive after the sync has overwritten the key, which then looks like any copy. */
  async #racedAmong(reported: ReadonlySet<string>): Promise<KeyName[]> {
    const { target } = this.#ends;
    if (target.databases.some((db) => db !== 0)) return [];
    const ownerOf = ({ key }: KeyName): string => target.router.of(keySlot(key))?.id ?? '';
    const isTelling = (name: KeyName): boolean => !this.#echoing.has(ownerOf(name));
    const names = Array.from(reported, (key) => ({ db: 0, key })).filter(isTelling);
    const writes = this.ledger.historyOf(names, 'round');
    const written = names.filter((_, index) => writes[index]?.length !== 0);
    const histories = this.ledger.historyOf(written, 'state');
    const suspects = written
      .map((name, index) => ({ name, history: histories[index] ?? [] }))
      .filter(({ history }) => !changesByItself(history, latestTime(target)));
    if (suspects.length === 0) return [];
    const evictions = await askEvictions(target);
    // Keys that may have been evicted are skipped. The target may have evicted one just before this round
    // deleted it or removed its expiry.
    const raced = suspects.flatMap(({ name, history }) =>
      mayHaveBeenEvicted(history, evictions) ? [] : name,
    );
    for (const shard of target.shards.filter(({ id }) => raced.some((name) => ownerOf(name) === id))) {
      if (!(await echoesRestore(target.pool, shard))) continue;
      if (this.#echoing.size === 0) this.#context.emit(warning(echoWarning));
      this.#echoing.add(shard.id);
    }
    return raced.filter(isTelling);
  }

  async #compareGaps(): Promise<void> {
    const { clock, signal } = this.#context;
    const { gaps } = this.#watch;
    while (this.hasGaps) {
      const startMs = clock.monotonicMs();
      if (this.#comparing === undefined) {
        const slots = gaps.copy();
        this.#comparing = { slots, comparison: new Comparison(this.#ends, slots), judge: this.#newJudge() };
        gaps.clear();
      }
      const { slots, comparison, judge } = this.#comparing;
      while (await comparison.advance((keys) => judge.add(keys))) if (signal.aborted) throw new Interrupted();
      this.#comparing = undefined;
      await this.#refuseLosses(judge).catch((error: unknown) => {
        gaps.addAll(slots);
        throw error;
      });
      await this.#watch.catchUp();
      await this.#judgeReported();
      const endMs = clock.monotonicMs();
      this.#restsUntilMs = endMs + Math.max(minRestMs, restPerComparison * (endMs - startMs));
    }
  }
}
