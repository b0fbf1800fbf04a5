/**
 * Runs atomic slot migrations between one pair of masters: starts them, reports progress, cancels them if the
 * operator interrupts, and explains failures.
 */

import { type Command, ifFailed, ifThrown, NotNow, type Reply, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { isWaitedFor } from '../../client/waiting.ts';
import { clientPortRemedy } from '../../cluster/addresses/paths.ts';
import { uninterruptible, waitFor } from '../../context/context.ts';
import { withFlag } from '../../core/advice.ts';
import { within } from '../../core/clock.ts';
import { roughly } from '../../core/duration.ts';
import { TribError } from '../../core/errors.ts';
import { type Attempt, poll } from '../../core/poll.ts';
import { say, type Text } from '../../core/text.ts';
import { nameOfEnds, note } from '../../events/events.ts';
import type { HandOver, MoveAttempt } from '../../losses/evidence/records.ts';
import { type SlotRange, SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { parseInfo } from '../../protocol/text/info.ts';
import { ownsAll } from '../../protocol/text/nodes.ts';
import { isPermanentRefusal, mayHaveLostWrites, migrationLists } from '../../protocol/text/server-replies.ts';
import {
  isConnecting,
  isUnderWay,
  keysSent,
  parseMigrations,
  type SlotMigration,
} from '../../protocol/text/slot-migrations.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import type { MoveContext } from '../context.ts';
import { EndChanged, type Ends, refuseRestarted } from '../ends.ts';
import { reviewMigrations } from '../recovery/review.ts';
import { blocksToDelete } from './deletion-time.ts';
import type { AtomicDialect } from './dialects.ts';
import {
  AtomicMigrationFailed,
  askMishaps,
  explainFailure,
  type Mishaps,
  migrationDenied,
  migrationFailure,
  refuseOtherDatabases,
  refuseOtherFormat,
  reportedFailure,
  stalledHandOver,
} from './failure.ts';
import { ImportErrors } from './import-errors.ts';
import { failureOfSource, watchSource } from './source-watch.ts';
import { StallWatch } from './stall-watch.ts';
import { cancelTask, clearEarlierTasks, overlaps, untilIdle } from './tasks.ts';

const shortestPauseMs = 10;
const longestPauseMs = 100;
/** The end of a migration is noticed late by at most this share of its time. */
const lateShare = 0.03;
/** Many keys take their time, so their migration is asked less often from its start. */
const forKeys = { keysPerMs: 2000, longestMs: 40 };
/** For a target without a memory limit, where only a stalled replica is to be found. */
const checkTargetEveryMs = 250;
/** Redis retries a failed migration until it is cancelled; trib cancels it after this time. */
const retryingMs = 30_000;
/** If packets are dropped, servers wait for the connection until repl-timeout. */
const connectMs = 5000;
/** A replica of the target that is behind, and receives nothing for this time, has stopped following. */
const stalledMs = 1500;

export class AtomicMover {
  readonly #dialect: AtomicDialect;
  readonly #ends: Ends;
  readonly #attempt: MoveAttempt;
  readonly #context: MoveContext;
  readonly #starter: NodeClient;
  readonly #list: Command;
  /** Keys in the slots of the whole move, and of finished migrations. */
  readonly #keys = { total: 0, moved: 0 };
  #lastProgress = '';
  #mishaps: Mishaps = { overruns: 0, busy: '' };
  /** Set when the running migration cannot bring all keys. It is then cancelled. */
  #obstacle: TribError | undefined;
  /** Of the running migration. */
  #errors: ImportErrors;
  #blockedMs = 0;

  constructor(
    dialect: AtomicDialect,
    ends: Ends,
    attempt: MoveAttempt,
    context: MoveContext,
    totalKeys: number,
  ) {
    this.#attempt = attempt;
    this.#dialect = dialect;
    this.#ends = ends;
    this.#context = context;
    this.#starter = ends[dialect.starter];
    this.#list = migrationLists[dialect.brand].command;
    this.#keys.total = totalKeys;
    this.#errors = new ImportErrors(ends);
  }

  /** For how long the starting node was silent at the end of the last migration. */
  get blockedMs(): number {
    return this.#blockedMs;
  }

  /** Migrations in progress on the starting node. */
  async underWay(): Promise<SlotMigration[]> {
    return this.#ownOf(await this.#listAt(this.#starter)).filter(isUnderWay);
  }

  /** Starts a migration. Throws an AtomicMigrationFailed if the server refuses. */
  async start(slots: readonly SlotRange[]): Promise<SlotMigration> {
    if (this.#dialect.brand === 'valkey')
      [this.#mishaps] = await Promise.all([askMishaps(this.#ends), refuseOtherDatabases(this.#ends, slots)]);
    await refuseOtherFormat(this.#ends, slots);
    this.#obstacle = undefined;
    this.#errors = new ImportErrors(this.#ends);
    const obstacle = await this.#errors.check(slots);
    if (obstacle !== undefined) throw obstacle;
    if (this.#dialect.way === 'exclusive') await untilIdle(this.#ends, this.#context);
    await refuseRestarted(this.#ends);
    const failure =
      this.#dialect.starter === 'target'
        ? failureOfSource(this.#ends, await fetchNodes(this.#ends.target))
        : undefined;
    if (failure !== undefined) throw failure;
    // Not repeatable: the server would refuse the repetition because of the first command.
    const command = this.#dialect.start(this.#ends.step, slots);
    const { journal } = this.#context;
    // A small migration can reach its hand-over before the reply arrives.
    journal.setHandOver({ ...this.#handOverOf({ id: this.#attempt.id, slots }), slots, isUnanswered: true });
    const [before, started, after] = await this.#starter.pipeline([this.#list, command, this.#list]);
    if (started instanceof ReplyError) {
      journal.endHandOver(this.#attempt.id);
      throw migrationDenied(this.#ends, slots, started.message);
    }
    const known = new Set(this.#ownOf(before).map(({ id }) => id));
    const listed = isWaitedFor(after) ? await this.#listAt(this.#starter) : after;
    const migration = this.#ownOf(listed).find(
      ({ id, slots: its }) => !known.has(id) && its[0]?.first === slots[0]?.first,
    );
    if (migration !== undefined) journal.setHandOver(this.#handOverOf(migration));
    journal.endHandOver(this.#attempt.id);
    if (migration === undefined)
      throw migrationFailure(this.#ends, slots, 'the server does not list the migration');
    return migration;
  }

  /**
   * Waits until the target owns the slots; `keys`: number of keys in them. Returns false if the migration was
   * cancelled because the operator interrupted. Throws an AtomicMigrationFailed after a failed migration has ended.
   */
  async finish(started: SlotMigration, keys: number): Promise<boolean> {
    const { journal } = this.#context;
    const handOver = this.#handOverOf(started);
    journal.setHandOver(handOver);
    const ended = await this.#untilEnded(started, keys);
    this.#report(ended, ended.progress === 'done' ? keys : 0);
    // The target decides. Whatever a source says, that may have taken the slots.
    if (ended.progress !== 'done' && this.#dialect.starter === 'target') journal.endHandOver(started.id);
    if (mayHaveLostWrites(ended.message)) {
      journal.setHandOver({ ...handOver, isInDoubt: true });
      throw await this.#afterLateHandOver(ended);
    }
    if (ended.progress !== 'done' && this.#obstacle !== undefined) {
      if (this.#obstacle instanceof AtomicMigrationFailed) await this.#untilCleanedUp(started);
      throw this.#obstacle;
    }
    if (ended.progress === 'cancelled' && this.#context.signal.aborted) return false;
    if (ended.progress !== 'done') throw await this.#failure(ended);
    await this.#untilOwned(started.slots);
    // Redis's target calls it a success even if the source has ended its pause long before.
    if (this.#dialect.starter === 'target' || ended.state !== 'success')
      await reviewMigrations(this.#context, { handOvers: [handOver] });
    else journal.endHandOver(started.id);
    this.#keys.moved += keys;
    return true;
  }

  /** After `finish`. Throws a KeysDropped if the target has refused writes of the migration, or another TribError. */
  refuseDroppedWrites({ slots }: SlotMigration): Promise<void> {
    return this.#errors.refuseDroppedWrites(slots);
  }

  /** An earlier run may have recorded it. */
  #handOverOf({ id, slots }: Pick<SlotMigration, 'id' | 'slots'>): HandOver {
    const { source, sourceReplicas } = this.#attempt;
    const earlier = this.#context.journal.handOvers.find((one) => one.id === id);
    return (
      earlier ?? {
        id,
        brand: this.#dialect.brand,
        slots,
        source,
        sourceReplicas,
        target: this.#ends.step.target,
      }
    );
  }

  async #untilCleanedUp({ slots }: SlotMigration): Promise<void> {
    await this.untilTargetIsClean(SlotSet.fromRanges(slots));
    await clearEarlierTasks(this.#ends, this.#context);
  }

  /** Waits until the target has deleted the data of failed migrations: before that it refuses to open slots. */
  async untilTargetIsClean(slots: SlotSet, context = this.#context): Promise<void> {
    if (this.#dialect.starter === 'target') return;
    const { source, target } = this.#ends;
    let known: Set<string> | undefined;
    const giveUp = ({ state }: SlotMigration) =>
      new TribError(
        'timeout',
        say`${mention(target.address)} is still cleaning up an earlier migration from ${mention(source.address)} (${state}).`,
        { hint: 'Run the command again in a minute.' },
      );
    await waitFor(context, giveUp, async () => {
      const imports = parseMigrations(this.#dialect.brand, await this.#listAt(target)).filter(
        (migration) =>
          migration.operation === 'import' && isUnderWay(migration) && overlaps(migration, slots),
      );
      if (imports.length > 0) known ??= new Set((await this.underWay()).map(({ id }) => id));
      return imports.find(({ id }) => known?.has(id) !== true);
    });
  }

  async #listAt(client: NodeClient): Promise<Reply> {
    const [reply = null] = await client.pipeline([this.#list], { repeatable: true });
    if (reply instanceof ReplyError) throw migrationDenied(this.#ends, this.#ends.step.slots, reply.message);
    return reply;
  }

  /** Migrations in the list that this node started. */
  #ownOf(reply: unknown): SlotMigration[] {
    const operation = this.#dialect.starter === 'source' ? 'export' : 'import';
    try {
      return parseMigrations(this.#dialect.brand, reply).filter((entry) => entry.operation === operation);
    } catch (cause) {
      throw new TribError(
        'failed',
        say`${mention(this.#starter.address)} replied to ${this.#list.join(' ')} in an unknown format.`,
        { cause, hint: withFlag('Use --engine migrate.', '--engine migrate') },
      );
    }
  }

  #untilEnded(started: SlotMigration, keys: number): Promise<SlotMigration> {
    const { clock, signal, emit } = this.#context;
    let isCancelled = false;
    let connectingSinceMs = 0;
    let retryingSinceMs: number | undefined;
    let ofSource: TribError | undefined;
    const watches =
      this.#dialect.starter === 'target'
        ? watchSource(this.#ends, started, this.#context, (obstacle) => (ofSource ??= obstacle))
        : [];
    const stalls = new StallWatch(this.#ends, this.#context);
    const isHopeless = ({ message }: SlotMigration): boolean => {
      if (isPermanentRefusal(message)) return true;
      if (retryingSinceMs === undefined)
        emit({
          type: 'retrying',
          node: this.#starter.address,
          reason: message,
          waitsFor: say`${mention(this.#starter.address)} to retry its atomic migration`,
        });
      retryingSinceMs ??= clock.monotonicMs();
      return clock.monotonicMs() - retryingSinceMs > retryingMs;
    };
    const follow = async ({ elapsedMs }: Attempt): Promise<SlotMigration> => {
      const askedMs = clock.monotonicMs();
      const migration = await this.#askProgress(started, keys);
      // On average, the silence has begun in the middle of the pause before this request.
      this.#blockedMs =
        clock.monotonicMs() - askedMs - this.#starter.occupancy.roundTripMs + pauseAfter(elapsedMs, keys) / 2;
      if (!isUnderWay(migration)) return migration;
      await this.#checkTarget(started, keys, pauseAfter(elapsedMs, keys));
      if (isCancelled) return migration;
      this.#obstacle ??= ofSource ?? this.#ifStalled(started, await stalls.stalledMs(migration));
      if (!isConnecting(migration)) connectingSinceMs = elapsedMs;
      else if (elapsedMs - connectingSinceMs > connectMs) this.#obstacle ??= this.#notConnected(started);
      isCancelled = signal.aborted || this.#obstacle !== undefined;
      const hasFailed = !isCancelled && migration.progress === 'retrying' && isHopeless(migration);
      if (isCancelled || hasFailed) await this.#cancel(migration);
      return hasFailed ? { ...migration, progress: 'failed' } : migration;
    };
    return poll(follow, {
      clock,
      pauseMs: (_, elapsedMs) => pauseAfter(elapsedMs, keys),
      until: (migration) => !isUnderWay(migration),
    }).finally(() => {
      for (const watch of watches) watch.stop();
    });
  }

  async #cancel(migration: SlotMigration): Promise<void> {
    if (!(this.#obstacle instanceof EndChanged))
      await this.#dialect.cancel(this.#ends, migration, this.#context.clock);
    // A source that has failed would only hold this up.
    else if (await cancelTask(this.#ends.target, migration.id))
      this.#context.emit(note(say`${this.#obstacle.text} trib has cancelled its atomic migration.`));
  }

  #ifStalled({ slots }: SlotMigration, stalledMs: number | undefined): AtomicMigrationFailed | undefined {
    if (stalledMs === undefined) return undefined;
    const reason = `nothing has advanced for ${roughly(stalledMs)}, so trib has cancelled the migration`;
    const advice =
      'See the log and the disk of the source. If its child process hangs, kill that. Then try again.';
    return migrationFailure(this.#ends, slots, reason, { code: 'timeout', advice, allowsMigrate: false });
  }

  #notConnected({ slots }: SlotMigration): AtomicMigrationFailed {
    const { starter } = this.#dialect;
    const reason = `the ${starter} got no connection to the ${starter === 'source' ? 'target' : 'source'} within ${connectMs / 1000} s`;
    return migrationFailure(this.#ends, slots, reason, { advice: `${clientPortRemedy}.` });
  }

  async #askProgress(started: SlotMigration, keys: number): Promise<SlotMigration> {
    const asking = this.#starter.callAllOrFail([this.#list, ['INFO', 'persistence']], { repeatable: true });
    const [list, persistence] = (await unlessLoading(asking).catch((error) =>
      this.#explainSilence(error, started),
    )) ?? [[]];
    const migration = this.#ownOf(list).find(({ id }) => id === started.id);
    if (migration === undefined) {
      // A source that gave away its last slot becomes a replica, and forgets its migrations.
      if (await this.#isOwned(started.slots)) return { ...started, progress: 'done' };
      throw migrationFailure(this.#ends, started.slots, 'the server no longer lists the migration');
    }
    const sent = isUnderWay(migration)
      ? keysSent(migration, parseInfo(String(persistence)), keys)
      : undefined;
    if (sent !== undefined) this.#report(migration, sent);
    return migration;
  }

  /** A source that is silent after the hand-over is probably deleting keys. The move then continues if it returns. */
  async #explainSilence(error: unknown, { slots }: SlotMigration): Promise<never> {
    const isSilent =
      blocksToDelete(this.#dialect.brand) && error instanceof TribError && error.code === 'timeout';
    if (!isSilent || !(await this.#isOwned(slots).catch(ifFailed(false)))) throw error;
    const { source, target } = this.#ends.step;
    throw new EndChanged(
      say`${mention(source)} has not answered since ${mention(target)} took slots ${slotList(slots)}. It may still be deleting their keys.`,
    );
  }

  /** Sets `#obstacle`. */
  async #checkTarget({ slots }: SlotMigration, keys: number, limitMs: number): Promise<void> {
    const { clock, guards } = this.#context;
    const guard = keys > 0 ? guards.of(this.#ends.target) : undefined;
    // A target that is busy must not delay the cancel after Ctrl-C.
    if (guard?.isCheckDue(checkTargetEveryMs) === true)
      await within(clock, limitMs, guard.check().catch(ifFailed(undefined)));
    this.#obstacle ??= guard?.overflow ?? (await this.#errors.check(slots));
    // The target would take the slots with keys that only it has.
    if ((guard?.stalledMs ?? 0) > stalledMs)
      this.#obstacle ??= migrationFailure(
        this.#ends,
        slots,
        'a replica of the target has stopped following it',
        { passesWith: 'stall' },
      );
  }

  /** `sent`: number of this migration's keys on the target. */
  #report(migration: SlotMigration, sent: number): void {
    const done = this.#keys.moved + sent;
    const { state, remainingBytes = 0 } = migration;
    const progress = `${done} ${state} ${remainingBytes}`;
    if (progress === this.#lastProgress) return;
    this.#lastProgress = progress;
    const { source, target } = this.#ends;
    this.#context.emit({
      type: 'progress',
      of: nameOfEnds({ source: source.address, target: target.address }),
      unit: 'keys',
      done,
      total: this.#keys.total,
      state,
      remainingBytes,
    });
  }

  async #failure(ended: SlotMigration): Promise<TribError> {
    const { source, target } = this.#ends;
    const said = ended.message === '' ? ended.state : ended.message;
    // The target has ended the migration, but the source keeps its task.
    if (this.#dialect.starter === 'target') await cancelTask(source, ended.id);
    if (ended.progress === 'cancelled') {
      const advice = 'Another client cancelled the migration.';
      return reportedFailure(this.#ends, ended.slots, said, { advice, allowsMigrate: false });
    }
    if (this.#dialect.starter === 'target') return reportedFailure(this.#ends, ended.slots, said);
    await this.untilTargetIsClean(SlotSet.fromRanges(ended.slots));
    const [reply, mishaps] = await Promise.all([this.#listAt(target), askMishaps(this.#ends)]);
    const other = parseMigrations(this.#dialect.brand, reply).find(({ id }) => id === ended.id);
    return explainFailure(this.#ends, ended, other, this.#mishaps, mishaps);
  }

  /** Valkey's source has let the target take the slots, and has ended its pause before it saw that happen. */
  async #afterLateHandOver({ slots }: SlotMigration): Promise<TribError> {
    // Even after Ctrl-C, since the target may still take the slots.
    await this.untilTargetIsClean(SlotSet.fromRanges(slots), uninterruptible(this.#context));
    const isOwned = await this.#isOwned(slots);
    if (isOwned) await this.#untilOwned(slots);
    await reviewMigrations(this.#context);
    if (!isOwned) return stalledHandOver(this.#ends, slots);
    return new EndChanged(say`${mention(this.#ends.step.target)} has stalled at the hand-over.`);
  }

  /** True if the target reports that it owns the slots. */
  async #isOwned(slots: readonly SlotRange[]): Promise<boolean> {
    const { target, step } = this.#ends;
    return ownsAll(await fetchNodes(target), step.target.id, SlotSet.fromRanges(slots));
  }

  /** Waits until both nodes report the target as owner of the slots. */
  async #untilOwned(slots: readonly SlotRange[]): Promise<void> {
    const { source, target, step } = this.#ends;
    const giveUp = (reason: Text) => migrationFailure(this.#ends, slots, reason);
    await waitFor(uninterruptible(this.#context), giveUp, async () => {
      const views = await Promise.all([fetchNodes(target), unlessLoading(fetchNodes(source))]);
      const lacks = views.findIndex(
        (lines) => lines && !ownsAll(lines, step.target.id, SlotSet.fromRanges(slots)),
      );
      if (lacks < 0) return undefined;
      const { address } = lacks === 0 ? target : source;
      return say`${mention(address)} does not list the target as their owner`;
    });
  }
}

function pauseAfter(elapsedMs: number, keys: number): number {
  const firstMs = Math.min(keys / forKeys.keysPerMs, forKeys.longestMs);
  return Math.min(Math.max(shortestPauseMs, firstMs, elapsedMs * lateShare), longestPauseMs);
}

/** Undefined if the node is loading: a source that gave away its last slot loads the data of the target. */
function unlessLoading<T>(answer: Promise<T>): Promise<T | undefined> {
  return answer.catch(ifThrown(NotNow, undefined));
}
