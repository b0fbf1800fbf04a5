/**
 * Keeps a target equal to a source, in rounds. The replication streams only tell which keys have changed; a round
 * copies the present state of these keys. That can be repeated safely, so after any failure the round is repeated.
 *
 * Invariant: a key that differs is in `changes`, in a slot that awaits a pass, or in a write that is still ahead in a
 * stream. The checkpoint satisfies it too: it has the slots of the names that `changes` has spilled.
 */

import { tmpdir } from 'node:os';
import type { StepContext } from '../context/context.ts';
import { adviceKey } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { Interrupted } from '../core/errors.ts';
import { outcomeIgnored } from '../core/expected-errors.ts';
import { reasonOf } from '../core/file-errors.ts';
import { poll } from '../core/poll.ts';
import { say, type Text } from '../core/text.ts';
import { note, warning } from '../events/events.ts';
import type { SyncKeys } from '../plan/steps/sync-keys.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import type { Address } from '../protocol/text/addresses.ts';
import { retryUnavailable } from '../transfer/live/retry-unavailable.ts';
import { allSlots } from '../transfer/live/shard.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import type { Bridge } from './bridge.ts';
import { Changes, inDatabases, type Rescan } from './changes.ts';
import type { Checkpoint, FeedState, Progress } from './checkpoint.ts';
import { Copier } from './copier.ts';
import type { Ends } from './ends.ts';
import { Feeds } from './feeds.ts';
import { copyLibraries } from './functions.ts';
import type { Inspection } from './inspect.ts';
import { cannotKeepUp, KeepingUp } from './keeping-up.ts';
import { Obstacles } from './obstacles.ts';
import { LeftOutDatabases } from './other-databases.ts';
import { Pass } from './pass.ts';
import { OwnCopies } from './proof/own-copies.ts';
import { refuseSourceLoss } from './proof/source-loss.ts';
import type { Watch } from './proof/watch.ts';
import { countWrites, type WriteCount } from './proof/write-counts.ts';
import { type Recording, recordRescan, recordWrite } from './recorder.ts';
import { KeyReplay } from './replay.ts';
import { Series } from './series.ts';
import type { TakenOver } from './take-over.ts';
import { Target } from './target.ts';
import type { Usage } from './usage.ts';
import { followUsage } from './watch-usage.ts';

const never = Number.NEGATIVE_INFINITY;
const deferredPauseMs = 20;

export class Syncer {
  readonly ends: Ends;
  readonly changes: Changes;
  readonly obstacles = new Obstacles((message) => this.#warn(message));
  /** Undefined if the source is a cluster, or has no stream. */
  readonly usage: Usage | undefined;
  /** Undefined unless the sync has taken /0 for database 0 alone. */
  readonly leftOut: LeftOutDatabases | undefined;
  readonly #step: SyncKeys;
  readonly awaitedSnapshots = new Set<string>();
  readonly #context: StepContext;
  readonly #checkpoint: Checkpoint;
  readonly #feeds: Feeds | undefined;
  readonly #target: Target;
  readonly #large = new KeyReplay();
  readonly #keepingUp: KeepingUp;
  readonly #series: Series;
  readonly #recording: Recording;
  readonly #warnings = new Set<string>();
  /** Every database that was seen in use on the source. */
  readonly #databases = new Set<number>();
  readonly #saved: Progress | undefined;
  #copies: OwnCopies | undefined;
  #libraries = new Set<string>();
  /** The states from which the inspection has looked for losses of the source. */
  #inspectedFeeds: readonly FeedState[] = [];
  #pass: Pass | undefined;
  #leftKeys: readonly KeyName[];
  #cutover: Progress['cutover'];
  #syncedMs = never;
  #deleted = 0;
  #isFollowing = false;
  #hasEnded = false;
  /** Ignores the pace, while the clients of the source wait. */
  isUrgent = false;
  /** Called with the keys that a round has copied because they had changed. */
  onCopied: (names: readonly KeyName[]) => void = () => {};

  /** Reads the streams from the `saved` progress on. Call `begin` before the first round. */
  constructor(
    { request: step, ends, checkpoint, admission }: Inspection,
    context: StepContext,
    bridge?: Bridge,
  ) {
    const { saved } = admission;
    this.ends = ends;
    this.#step = step;
    this.#context = context;
    this.#checkpoint = checkpoint;
    this.#saved = saved;
    this.changes = new Changes(checkpoint.dir ?? tmpdir(), (message) => this.#warn(message));
    this.#keepingUp = new KeepingUp(this.changes, (rates) =>
      context.emit(warning(cannotKeepUp(rates, typeof context.pace?.limits.keysPerSecond === 'number'))),
    );
    this.#series = new Series(ends, context);
    this.#cutover = saved?.cutover;
    this.#target = new Target(ends.target, saved?.marks ?? [], context);
    const { copy = [], sweep = [], keys = [] } = saved?.left ?? {};
    this.#leftKeys = keys;
    this.changes.addOverdue(keys);
    const slots = { copy: SlotSet.fromRanges(copy), sweep: SlotSet.fromRanges(sweep) };
    this.changes.addSlots({ ...slots, sinceMs: never });
    this.usage = step.readsStream ? followUsage(ends, saved?.usage, context.emit) : undefined;
    this.leftOut = step.zeroMeans === 'alone' ? new LeftOutDatabases(ends, this.#warn.bind(this)) : undefined;
    const parts = { changes: this.changes, large: this.#large, series: this.#series, usage: this.usage };
    this.#recording = { ...parts, leftOut: this.leftOut, scope: ends.scope, warn: this.#warn.bind(this) };
    const listener = {
      onWrite: recordWrite.bind(undefined, this.#recording),
      onGap: this.#onGap.bind(this),
      onReplaced: context.options.allowDataLoss ? undefined : this.#onReplaced.bind(this),
    };
    const running = (state: FeedState) => bridge?.continue(state, listener);
    if (step.readsStream) this.#feeds = new Feeds(ends.source, saved?.feeds ?? [], listener, running);
    else this.#onGap(SlotSet.fromRanges(allSlots), undefined);
    for (const data of [ends.source, ends.target])
      data.throttle = (master, commands) =>
        this.isUrgent ? undefined : context.pace?.throttle.wait(master, context.signal, commands);
  }

  get cutover(): Progress['cutover'] {
    return this.#cutover;
  }

  /** Monotonic time up to which the target has all writes of the source. */
  get syncedMs(): number {
    return this.#syncedMs;
  }

  get deleted(): number {
    return this.#deleted;
  }

  /** Until now, nothing is saved: the target may have data of others. */
  begin({ isContinued, ledger, libraries }: TakenOver, watch: Watch): void {
    const { ends, obstacles } = this;
    this.#copies = new OwnCopies({ ends, watch, ledger, target: this.#target, obstacles }, this.#context);
    this.#copies.lost.addAll(SlotSet.fromRanges(this.#saved?.lost ?? []));
    this.#libraries = new Set(libraries);
    ends.source.onRead = (position) => this.#feeds?.noteRead(position);
    if (isContinued || this.#saved === undefined) return;
    this.#inspectedFeeds = this.#saved.feeds;
    this.#onGap(SlotSet.fromRanges(allSlots), undefined);
  }

  get copies(): OwnCopies {
    return this.#copies as OwnCopies;
  }

  /** True while slots of the target are searched for writes of others. */
  get isComparing(): boolean {
    return this.#copies?.hasGaps === true;
  }

  /** True while whole slots are being copied or compared, or spilled names wait. */
  get hasBulkWork(): boolean {
    return this.#rescans.length > 0;
  }

  /** Resolves when the target has all writes that happened before the call. Throws a TribError, or Interrupted. */
  async catchUp(): Promise<void> {
    const { clock } = this.#context;
    if (!this.isUrgent) this.copyMovedSlots(0);
    const goalMs = clock.monotonicMs();
    await poll(() => this.round(), {
      clock,
      pauseMs: () => (this.hasBulkWork ? 0 : deferredPauseMs),
      until: () => this.#syncedMs >= goalMs,
    });
  }

  /** Throws a TribError, or Interrupted. */
  round(): Promise<void> {
    return retryUnavailable(this.#context, this.#step.source[0] as Address, () => this.#round());
  }

  /** Schedules the slots that have moved on the target, once none has moved for `quietMs`: each pass scans the source. */
  copyMovedSlots(quietMs: number): void {
    const { moved, movedMs } = this.#target;
    if (moved.size === 0 || this.#context.clock.monotonicMs() < movedMs + quietMs) return;
    recordRescan(this.#recording, moved, new SlotSet(), this.changes.heardMs);
    moved.clear();
  }

  /** From now on, a replica of the source that is behind or silent is left for its master at once. */
  stopWaitingForReplicas(): void {
    if (this.#feeds !== undefined) this.#feeds.isHurried = true;
  }

  /** Repeats reads outside a round until they succeed. A round in between adopts new masters. */
  retry<T>(read: () => Promise<T>): Promise<T> {
    return retryUnavailable(this.#context, this.#step.source[0] as Address, async (isRepeated) => {
      if (isRepeated) await this.#round();
      return read();
    });
  }

  saveCutover(stage: Progress['cutover']): void {
    this.#cutover = stage;
    this.#save();
  }

  /** Throws a TribError ("unsafe") if others have written to the target by now. */
  checkTarget(): Promise<void> {
    this.copies.doubtUnwatched();
    return this.retry(() => this.#checkTarget(true));
  }

  /** Adds to the error that ends the sync the writes of others that it may have overwritten. */
  async withRaces(error: unknown): Promise<unknown> {
    return (await this.#copies?.withRaces(error)) ?? error;
  }

  /** Records that the first copy is complete, so that a cutover may take over. */
  saveFollowing(): void {
    this.#isFollowing = true;
    this.#save();
  }

  /** Call this after the last round. */
  async saveEnd(): Promise<void> {
    this.#hasEnded = true;
    if (this.#copies === undefined) return;
    if (this.#cutover === 'done') this.#save(await countWrites(this.ends.source));
    // After a cutover that ran out of time, a round may still write.
    else if (!this.isUrgent && !this.copies.hasGaps)
      this.#save(await this.copies.countOwnWrites(() => this.#checkTarget(false)));
  }

  close(): void {
    this.#feeds?.close();
    this.changes.close();
  }

  async #checkTarget(isHurried: boolean): Promise<void> {
    await this.#target.check((lost) => this.#onNewTarget(lost));
    await this.copies.check(isHurried);
  }

  async #round(): Promise<void> {
    const { changes } = this;
    const context = this.isUrgent ? { ...this.#context, pace: undefined } : this.#context;
    await context.pace?.untilContinued(context.signal);
    if (!this.hasBulkWork && !this.isUrgent) this.copies.doubtUnwatchedIfDue();
    const startMs = context.clock.monotonicMs();
    await (this.#feeds?.catchUp() ?? this.ends.source.survey());
    await this.leftOut?.check();
    await this.#checkTarget(this.isUrgent);
    if (!this.copies.allowsEdits) this.#large.distrust();
    changes.heardMs = startMs;

    const markCopied = this.#feeds?.mark();
    const names = changes.takeKeys();
    const copiesFunctions = changes.functions && this.#step.functions;
    changes.functions = false;
    const parts = {
      source: this.ends.source,
      target: this.#target,
      large: this.#large,
      obstacles: this.obstacles,
      copies: this.copies,
      series: this.#series,
    };
    const copier = new Copier({ ...parts, beforeWrite: () => this.#save() }, context);
    try {
      if (copiesFunctions) await this.#copyFunctions();
      // Changes are never held back for other clients: a sync that cannot keep up with them never ends.
      const update = async (): Promise<void> =>
        this.#update(await this.#series.withDestinations(names), copier);
      await (context.pace?.throttle.suspended(update) ?? update());
      await this.#presentPass()?.advance({
        ...this.ends,
        feeds: this.#feeds,
        large: this.#large,
        copier,
        context,
        awaited: this.awaitedSnapshots,
      });
      await copier.finish();
      await this.#series.createRules();
      await this.#target.confirm(copier.hasWritten || copiesFunctions);
      if (context.signal.aborted) throw new Interrupted();
    } catch (error) {
      // No write of this round may arrive during the next one.
      copier.dropUnsent();
      await outcomeIgnored(copier.finish());
      changes.addOverdue(names.concat(this.#pass?.undo() ?? []), this.#syncedMs);
      changes.functions ||= copiesFunctions;
      this.#large.distrust();
      throw error;
    } finally {
      this.#deleted += copier.deleted;
    }

    markCopied?.();
    this.#commit(startMs, copier);
    // After the commit, so that the next run does not take an emptied queue for one that never arrived.
    this.copies.refuseTaken();
  }

  #commit(startMs: number, { deferred }: Copier): void {
    this.#series.confirm();
    this.#pass?.confirm();
    if (this.#pass?.isComplete === true) this.#pass = undefined;
    this.changes.confirm();
    for (const { db, key, copiedMs } of deferred) this.changes.addKey(db, key, copiedMs);
    this.#leftKeys = [...deferred.map(({ db, key }) => ({ db, key })), ...this.obstacles.keys];
    this.#syncedMs = Math.min(
      startMs,
      ...this.#rescans.map(({ sinceMs }) => sinceMs),
      ...deferred.map(({ copiedMs }) => copiedMs),
    );
    this.copies.ledger.confirm();
    if (!this.hasBulkWork) this.copies.lost.clear();
    if (!this.isUrgent) this.#trySaving(() => this.copies.ledger.compact());
    this.#save();
  }

  async #update(changed: readonly KeyName[], copier: Copier): Promise<void> {
    const { source, target, scope } = this.ends;
    if (changed.length === 0) return;
    // After the changes were taken: a former owner still serves reads for a moment, but lacks the newest writes.
    await source.survey();
    for (const db of [...source.databases, ...target.databases]) this.#databases.add(db);
    const databases = [...this.#databases].filter((db) => scope.hasDatabase(db));
    const names = inDatabases(changed, databases);
    const { clock } = this.#context;
    this.#keepingUp.begin(names.length, clock.monotonicMs());
    await copier.update(names, this.#databases.size === 1, (keys) =>
      this.#keepingUp.advance(keys, clock.monotonicMs()),
    );
    this.onCopied(names);
  }

  async #copyFunctions(): Promise<void> {
    this.obstacles.ofFunctions = await copyLibraries(this.ends, this.#libraries, () => this.#save());
    for (const message of this.obstacles.ofFunctions) this.#warn(message);
  }

  #presentPass(): Pass | undefined {
    if (this.#pass === undefined && this.changes.rescan !== undefined) {
      this.#pass = new Pass(this.changes.rescan, this.ends);
      this.changes.rescan = undefined;
      // The target lacks them, so no pass would notice that the source has deleted them.
      this.changes.addOverdue(this.obstacles.keys);
    }
    return this.#pass;
  }

  get #rescans(): Rescan[] {
    return [this.#pass?.rescan, this.changes.rescan, ...this.changes.spilled].filter(
      (rescan) => rescan !== undefined,
    );
  }

  #onReplaced(states: readonly FeedState[]): Promise<void> {
    const isExplained = (name: KeyName): boolean => this.changes.has(name);
    const search = { ...this.#context, ends: this.ends, checkpoint: this.#checkpoint, isExplained };
    return refuseSourceLoss(states, this.#inspectedFeeds, search);
  }

  #onNewTarget(lost: SlotSet | undefined): void {
    this.changes.functions = true;
    if (lost === undefined) return;
    this.copies.lost.addAll(lost);
    this.#onGap(lost, 'A master of the target has changed, and may lack keys');
  }

  #onGap(slots: SlotSet, reason: Text | undefined): void {
    this.changes.functions = true;
    if (slots.size === 0) return;
    this.usage?.skip();
    this.leftOut?.onGap();
    this.#syncedMs = never;
    recordRescan(this.#recording, slots, slots, never);
    if (reason !== undefined)
      this.#context.emit(note(say`${reason}. Copying ${counted(slots.size, 'slot')} again.`));
  }

  #save(writes?: readonly WriteCount[]): void {
    const slotsTo = (what: 'copy' | 'sweep') => this.#rescans.flatMap((rescan) => rescan[what].ranges());
    // After the fence has stopped this run, the files belong to another.
    if (this.#copies === undefined || this.#context.pool.gateway.gate?.expiry !== undefined) return;
    const { ledger, edited, lost } = this.#copies;
    const kept = this.#saved?.zeroMeans === 'all' ? 'all' : undefined;
    const { functions } = this.#step;
    const follower = { jobId: this.#context.jobId, functions, hasCopied: this.#isFollowing };
    this.#trySaving(() => {
      this.#checkpoint.save({
        feeds: this.#feeds?.states ?? [],
        marks: this.#target.marks,
        left: {
          copy: [...slotsTo('copy'), ...this.#target.moved.ranges()],
          sweep: slotsTo('sweep'),
          keys: this.#leftKeys,
        },
        usage: this.usage?.saved,
        cutover: this.#cutover,
        follower: this.#step.until === 'stopped' && !this.#hasEnded ? follower : undefined,
        writes,
        ledger: ledger.state,
        edits: edited.counts,
        lost: lost.ranges(),
        libraries: [...this.#libraries],
        zeroMeans: this.leftOut === undefined ? kept : 'alone',
      });
      ledger.save();
    });
  }

  #trySaving(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.#warn(
        `Cannot save the progress in ${this.#checkpoint.dir}: ${reasonOf(error)}. Another run will not know the keys of the target as its copies, nor of a cutover. To save it elsewhere, use --state-dir.`,
      );
    }
  }

  #warn(message: Text): void {
    if (!this.#warnings.has(adviceKey(message))) this.#context.emit(warning(message));
    this.#warnings.add(adviceKey(message));
  }
}
