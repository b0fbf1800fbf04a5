/** Leads one run of a sync through its phases: inspecting the target, copying, following, and the cutover. */

import { ifFailed } from '../client/command.ts';
import type { StepContext } from '../context/context.ts';
import { orWithFlag } from '../core/advice.ts';
import { anySignal } from '../core/any-signal.ts';
import { delay, within } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { note, type TribEvent, warning, warningIfAccepted } from '../events/events.ts';
import type { SyncProgress } from '../plan/reports.ts';
import type { SyncKeys } from '../plan/steps/sync-keys.ts';
import { continuing } from './admit.ts';
import { audit, countDifference } from './audit.ts';
import type { Bridge } from './bridge.ts';
import { cutOver, giveUp } from './cutover.ts';
import { checkExpiries } from './cutover-checks.ts';
import { Fence } from './fence.ts';
import { HandOver } from './hand-over.ts';
import type { Inspection } from './inspect.ts';
import { SourceLock } from './lock.ts';
import type { Watch } from './proof/watch.ts';
import { countWrites, type WriteCount, wasWrittenSince } from './proof/write-counts.ts';
import { Syncer } from './syncer.ts';
import { needsInspection, takeOver } from './take-over.ts';
import { warnOfUsage } from './watch-usage.ts';

/** A key that changes all the time is copied once in a round. */
const roundMs = 100;
const reportEveryMs = 250;
const lastSurveyMs = 1000;
/** A reshard of the target counts as finished when no slot has moved for this long. */
const reshardQuietMs = 3000;

export class Sync {
  readonly #step: SyncKeys;
  readonly #context: StepContext;
  readonly #syncer: Syncer;
  readonly #inspection: Inspection;
  readonly #watch: Watch;
  readonly #handOver: HandOver | undefined;
  readonly #ended = new AbortController();
  #isContinued = false;
  #isInspecting = false;
  #written = 0;
  #phase: SyncProgress['phase'] = 'copying';

  constructor(inspection: Inspection, watch: Watch, context: StepContext, bridge?: Bridge) {
    const step = inspection.request;
    this.#step = step;
    this.#inspection = inspection;
    this.#watch = watch;
    this.#context = {
      ...context,
      signal: anySignal(this.#ended.signal, context.signal),
      joinTimeoutMs: step.until === 'stopped' ? Number.POSITIVE_INFINITY : context.joinTimeoutMs,
      emit: (event: TribEvent) => {
        if (event.type === 'keys-written') this.#written += event.keys;
        context.emit(event);
      },
    };
    const { proxyWatch } = context.pool.options;
    if (proxyWatch !== undefined && step.until === 'stopped') proxyWatch.waitsUntil = this.#context.signal;
    this.#syncer = new Syncer(inspection, this.#context, bridge);
    bridge?.close();
    const { dir } = inspection.checkpoint;
    this.#handOver = dir === undefined ? undefined : new HandOver(dir, inspection.ends.target, context);
  }

  async run(): Promise<'done'> {
    const { clock, emit } = this.#context;
    const syncer = this.#syncer;
    const { gateway } = this.#context.pool;
    const fence = new Fence(this.#inspection.checkpoint, clock);
    gateway.use(fence);
    const reporting = clock.every(reportEveryMs, () => this.#report());
    try {
      const writes = this.#step.readsStream ? undefined : await countWrites(syncer.ends.source);
      await this.#takeOver();
      // An earlier run was killed while it locked the source, so nobody was told to switch.
      if (syncer.cutover === 'begun')
        emit(warning(await giveUp(new SourceLock(syncer.ends.source), syncer, this.#context)));
      await this.#copy();
      if (this.#step.until === 'stopped') await this.#follow();
      else syncer.obstacles.refuse();
      if (this.#step.until === 'caught-up') await this.#checkCopy(writes);
      const cutover = this.#step.until === 'cutover' ? { stoppedMs: await this.#cutOver() } : null;
      emit({
        type: 'synced',
        written: this.#written,
        deleted: syncer.deleted,
        isContinued: this.#isContinued,
        ...(!this.#step.readsStream && { unfollowed: true }),
        ...(this.#step.until === 'stopped' && { handedOver: true }),
        cutover,
      });
      return 'done';
    } catch (error) {
      throw fence.expiry ?? (await syncer.withRaces(error));
    } finally {
      reporting.cancel();
      this.#ended.abort();
      syncer.close();
      if (syncer.usage !== undefined) emit({ type: 'usage-seen', ...syncer.usage.report });
      const saving = syncer.saveEnd().finally(() => {
        gateway.use(undefined);
        this.#handOver?.close();
      });
      await Promise.all([saving, this.#reportEnd()]);
    }
  }

  async #takeOver(): Promise<void> {
    const { emit } = this.#context;
    const { refusal } = this.#watch;
    if (refusal !== undefined) {
      const message = say`trib cannot watch the target for writes of others, so it compares keys instead, which is slower and can miss the last moments. ${refusal}`;
      emit(warning(message));
    }
    this.#isInspecting = needsInspection(this.#inspection.admission);
    if (this.#isInspecting) this.#report();
    const taken = await takeOver(this.#inspection, this.#context);
    this.#isInspecting = false;
    this.#isContinued = taken.isContinued;
    this.#syncer.begin(taken, this.#watch);
    if (taken.isContinued && this.#step.readsStream) emit(note(continuing));
  }

  async #copy(): Promise<void> {
    await this.#syncer.catchUp();
    // The writes during the copy.
    await this.#syncer.catchUp();
    if (this.#step.until === 'stopped' && !this.#isContinued) return;
    if ((await countDifference(this.#syncer)) === 0) return;
    this.#enter('comparing');
    await this.#audit();
  }

  /**
   * Checks the target after a copy. If trib could not follow the source, `writes` has the source's write counts from
   * before the copy. Throws a TribError.
   */
  async #checkCopy(writes: readonly WriteCount[] | undefined): Promise<void> {
    const syncer = this.#syncer;
    const { source } = syncer.ends;
    await checkExpiries(syncer.ends, (read) => syncer.retry(read));
    // Success must not be reported over the writes of others.
    await syncer.checkTarget();
    if (writes === undefined) return;
    const { emit } = this.#context;
    const { failOnDoubt = true } = this.#context.options;
    if (writes.length < source.shards.length)
      emit(
        note(
          'The source does not count its writes, so trib cannot tell whether clients wrote during the scan.',
        ),
      );
    if (!(await wasWrittenSince(writes, source))) return;
    const doubt = new TribError(
      'failed',
      'Clients wrote to the source during the scan, so the copy may lack their writes.',
      {
        reason: 'keys-in-doubt',
        hint: orWithFlag(
          'Stop them first. To accept such a copy, add --no-fail-on-doubt.',
          '--no-fail-on-doubt',
        ),
      },
    );
    emit(warningIfAccepted(!failOnDoubt, doubt));
  }

  async #audit(): Promise<void> {
    await audit(this.#syncer, this.#context);
  }

  /** Resolves only when a cutover takes over. */
  async #follow(): Promise<void> {
    const { clock } = this.#context;
    this.#syncer.saveFollowing();
    this.#enter('following');
    for (;;) {
      const nextMs = clock.monotonicMs() + roundMs;
      this.#syncer.copyMovedSlots(reshardQuietMs);
      await this.#syncer.round();
      if (await this.#handOver?.grant(this.#syncer.syncedMs)) return;
      if (!this.#syncer.hasBulkWork) await delay(clock, Math.max(0, nextMs - clock.monotonicMs()));
    }
  }

  #cutOver(): Promise<number> {
    const { usage } = this.#syncer;
    if (usage !== undefined) warnOfUsage(usage.report, 'During this sync', this.#context.emit);
    this.#enter('cutover');
    return cutOver(this.#syncer, this.#step.cutoverTimeoutMs, () => this.#audit(), this.#context);
  }

  #enter(phase: SyncProgress['phase']): void {
    this.#phase = phase;
    this.#report();
  }

  /** The account takes its count of the source from this report. */
  async #reportEnd(): Promise<void> {
    const surveying = this.#syncer.ends.source.survey().catch(ifFailed(undefined));
    this.#report((await within(this.#context.clock, lastSurveyMs, surveying)) !== undefined);
  }

  #report(isSourceKnown = true): void {
    const { syncedMs, deleted, changes, obstacles, ends } = this.#syncer;
    const { scope, source } = ends;
    const lagMs = Number.isFinite(syncedMs) ? Math.round(this.#context.clock.monotonicMs() - syncedMs) : null;
    const isComparing = this.#isInspecting || this.#syncer.isComparing;
    const isFirstCopy = this.#phase === 'copying' && !this.#isContinued && !scope.hasPatterns;
    this.#context.emit({
      type: 'sync-progress',
      phase: isComparing ? 'comparing' : lagMs === null ? 'copying' : this.#phase,
      written: this.#written,
      deleted,
      onSource: isSourceKnown && !scope.hasPatterns ? scope.countIn(source.shards) : null,
      waiting: changes.keyCount,
      refused: obstacles.keys.length,
      lagMs,
      ...(this.#syncer.awaitedSnapshots.size > 0 && { awaitsSnapshot: true }),
      total: isFirstCopy ? this.#step.keys : null,
    });
  }
}
