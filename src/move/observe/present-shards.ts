/** Asks the present masters what has become of an attempt's target, and looks for its keys. Changes nothing. */

import { type Command, ifFailed, isAbsent, type Reply, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { peerOfLine } from '../../client/peer.ts';
import type { Context } from '../../context/context.ts';
import { groupBy } from '../../core/collections.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import type { Batch, Found, JournalKey } from '../../losses/evidence/records.ts';
import { type MoveAttempt, membersOf, type ServerStats } from '../../losses/evidence/records.ts';
import type { Activity } from '../../losses/judge/batches.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { DUMP_FOOTER_BYTES } from '../../protocol/rdb/dump.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { ShardChange } from '../../protocol/text/history.ts';
import { changeOf, fateOfWrites, isIntact, isSameRun, readingOf } from '../../protocol/text/history.ts';
import { hasAppendOnlyFile, type InfoFields } from '../../protocol/text/info.ts';
import { isMaster } from '../../protocol/text/nodes.ts';
import { maxReplyBytes, replyLimitSetting } from '../../protocol/text/request-limit.ts';
import { crashesAtExpiry } from '../../protocol/text/server-bugs.ts';
import { isRedirection } from '../../protocol/text/server-replies.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import { infoOnceLoaded } from '../../survey/once-loaded.ts';
import { askInfo, fullInfo, transfersOf } from '../../survey/removals.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import { EndChanged } from '../ends.ts';
import type { Masters } from '../journal/attempt.ts';
import { isHalfMoved, type Move, readStates, type SlotState, type Views } from '../protocol.ts';
import { refuseAny } from '../slot-commands.ts';
import { askActivity, askFormer, formerWithinMs, isOfOtherStream } from './activity.ts';

export interface Looking extends Pick<Context, 'pool' | 'clock' | 'joinTimeoutMs'> {
  /** For a plan: a cluster that is down hides its keys, and is not waited for. */
  readonly isPreview?: boolean;
}

interface Shown {
  readonly views: Views;
  readonly sourceInfo: InfoFields | undefined;
  /** Undefined if the target's shard is gone. */
  readonly targetInfo: InfoFields | undefined;
  readonly change: ShardChange;
  /** The present master may have copied the target after that had restarted from its files. */
  readonly isCopyOfRestarted: boolean;
  /** The target has save points or hides them, so that it may have saved at a clean shutdown. */
  readonly maySave: boolean;
  /** See `maxReplyBytes`, of the target. */
  readonly maxReplyBytes: number;
}

/**
 * Finds out how the server's shard has changed; `info` is from its present master. Waits briefly for a replaced master
 * to become a replica, so that a planned failover is recognized.
 */
export async function askChange(
  stats: ServerStats,
  master: Pick<NodeClient, 'id'>,
  info: InfoFields | undefined,
  context: Looking,
): Promise<ShardChange> {
  if (stats.id === master.id) return changeOf(stats, info);
  const former = await poll(() => askFormer(stats, context), {
    clock: context.clock,
    timeoutMs: formerWithinMs,
    until: (answer) => answer?.get('role') !== 'master' || !isSameRun(stats, answer),
  });
  return changeOf(stats, info, { former });
}

/** The two shards of an attempt as they are after a failure, with methods to look up its keys there. */
export class PresentShards {
  readonly attempt: MoveAttempt;
  readonly masters: Masters;
  readonly shown: Shown;
  readonly stateOf: (slot: number) => SlotState;
  readonly #context: Looking;

  private constructor(attempt: MoveAttempt, masters: Masters, shown: Shown, context: Looking) {
    this.attempt = attempt;
    this.masters = masters;
    this.shown = shown;
    // Treat every member as a former master: any replica may have been one for a moment.
    const formerIds = [...idsOf(membersOf(attempt)), ...(masters.step.formerIds ?? [])];
    const move = { ...masters.step, formerIds };
    this.stateOf =
      attempt.isReturn === true ? statesOfReturn(move, shown.views) : readStates(move, shown.views);
    this.#context = context;
  }

  /** Reads INFO and CLUSTER NODES of both masters. Throws a TribError if the target does not answer, unless it `isGone`. */
  static async of(attempt: MoveAttempt, masters: Masters, context: Looking): Promise<PresentShards> {
    const { source, target, isGone = false } = masters;
    const [sourceInfo, targetInfo, ofSource, ofTarget] = await Promise.all([
      askInfo(source),
      isGone ? undefined : infoOnceLoaded(target, fullInfo),
      fetchNodes(source, { repeatable: true, waitMs: 0 }).catch(ifFailed([])),
      isGone ? [] : fetchNodes(target),
    ]);
    const change = await askChange(attempt.target, target, targetInfo, context);
    const views = { source: ofSource, target: ofTarget };
    const isCopyOfRestarted =
      target.id !== attempt.target.id &&
      isOfOtherStream(change, attempt) &&
      !isSameRun(attempt.target, await askFormer(attempt.target, context));
    const hasCopies = attempt.engine === 'durable' && !isGone;
    const settings = hasCopies ? await askSettings(target, ['save', replyLimitSetting]) : undefined;
    const shown = {
      ...{ views, sourceInfo, targetInfo, change, isCopyOfRestarted },
      maySave: settings?.get('save') !== '',
      maxReplyBytes: maxReplyBytes(settings),
    };
    return new PresentShards(attempt, masters, shown, context);
  }

  /**
   * Throws an EndChanged if the target has restarted or failed over since the shards were read, because the lookups then
   * prove nothing. Throws another TribError if it does not answer.
   */
  async refuseChanged(): Promise<void> {
    const { targetInfo } = this.shown;
    const { target } = this.masters;
    if (targetInfo !== undefined && !isIntact(readingOf(targetInfo), await target.info()))
      throw new EndChanged(say`${mention(target.address)} has failed over or restarted.`);
  }

  /** True if the target has restarted from a snapshot, which may be from a time when it had the slots of the attempt before. */
  mayHaveOldCopies({ target, isReturn }: MoveAttempt): boolean {
    const { targetInfo, change, isCopyOfRestarted } = this.shown;
    if (targetInfo === undefined || hasAppendOnlyFile(targetInfo) || change.is === 'restarted empty')
      return false;
    if (fateOfWrites({ to: target }, change) === 'kept') return false;
    const isReloaded = this.masters.target.id === target.id && !isSameRun(target, targetInfo);
    const { sent = 0, atomic = 0 } = target.transfers ?? {};
    return (isReloaded || isCopyOfRestarted) && (isReturn === true || sent + atomic > 0);
  }

  /** True for a slot that neither belongs to the target's shard nor is on its way there. */
  isAway(slot: number): boolean {
    return ['stable', 'foreign'].includes(this.stateOf(slot));
  }

  /** True if the keys of the batch may have left the target before it failed. Then clients may have deleted them elsewhere. */
  mayHaveLeft(batch: Batch): boolean {
    const { source } = this.attempt;
    const { sourceInfo, change } = this.shown;
    if (!this.isAway(batch.slot) || this.masters.isGone === true) return false;
    if (this.stateOf(batch.slot) === 'foreign') return fateOfWrites(batch, change) !== 'lost';
    // The slot is back on the source. That need not be a roll-back: a repair also closes slots whose moved keys are all
    // lost.
    if (sourceInfo === undefined || !isIntact(source, sourceInfo))
      return fateOfWrites(batch, change) !== 'lost';
    return transfersOf(sourceInfo).received !== (source.transfers?.received ?? 0);
  }

  /** True if clients may have reached the slot in the target's shard since the failure, or between two failures. */
  isServed(slot: number): boolean {
    const { change, sourceInfo } = this.shown;
    const isOnlyFailure =
      change.cut !== undefined &&
      !isOfOtherStream(change, this.attempt) &&
      isIntact(this.attempt.source, sourceInfo);
    return !(isOnlyFailure && ['importing', 'half-open'].includes(this.stateOf(slot)));
  }

  /** The master that should have the keys which have left the source. */
  holderOf(slot: number): NodeClient | undefined {
    const { source, target, isGone } = this.masters;
    if (this.stateOf(slot) === 'stable') return source;
    if (this.stateOf(slot) !== 'foreign' && isGone !== true) return target;
    const { views } = this.shown;
    const owner = [...views.target, ...views.source].find(
      (line) => isMaster(line) && line.slots.some(({ first, last }) => first <= slot && slot <= last),
    );
    return owner && this.#context.pool.at(peerOfLine(owner));
  }

  /**
   * Looks up where each key of a batch is. Asks the source first, so that a queued MIGRATE cannot hide a key from both
   * lookups.
   */
  async find({ slot, database, keys, isSent }: Batch): Promise<Found[]> {
    const { sourceInfo } = this.shown;
    const isShared = this.attempt.isReturn === true || isHalfMoved(this.stateOf(slot));
    // Do not ask a source whose release would crash on an expired key.
    const mayAsk = isShared && sourceInfo !== undefined && !crashesAtExpiry(sourceInfo);
    const times = await this.send(
      this.masters.source.in(database),
      mayAsk ? keys.flatMap(({ name }) => [['ASKING'], ['PTTL', name]]) : [],
    );
    const questions = keys.flatMap(({ name, copy }) => [['ASKING'], [copy ? 'DUMP' : 'PTTL', name]]);
    const replies = await this.send(this.holderOf(slot)?.in(database), questions);
    const nowMs = this.#context.clock.nowMs();
    // A source that has not failed has deleted each key that the target has acknowledged.
    const isDeleted = isSent && isIntact(this.attempt.source, sourceInfo);
    return keys.map((key, index) => {
      const time = times[2 * index + 1];
      if (typeof time === 'number' && time !== -2) return isDeleted ? 'elsewhere' : 'on the source';
      const hasLeft =
        !isShared || isSent || time === -2 || (time instanceof ReplyError && isRedirection(time.message));
      const found = foundIn(replies[2 * index + 1], key, nowMs);
      if (found === 'present' && isDeleted && this.isAway(slot)) return 'elsewhere';
      return found === 'absent' && !hasLeft ? 'unseen' : found;
    });
  }

  /** The keys of each slot on the source, while that owns it, and on its holder. Throws a TribError. */
  async count(slots: readonly number[]): Promise<Map<number, number>> {
    const shared = slots.filter((slot) => isHalfMoved(this.stateOf(slot)));
    const counts =
      shared.length === 0 ? new Map<number, number>() : await countKeysBySlot(this.masters.source, shared);
    for (const [holder, own] of groupBy(slots, (slot) => this.holderOf(slot)))
      for (const [slot, keys] of holder === undefined ? [] : await countKeysBySlot(holder, own))
        counts.set(slot, (counts.get(slot) ?? 0) + keys);
    return counts;
  }

  activity(): Promise<Activity> {
    return askActivity(this, this.#context);
  }

  /**
   * Sends the commands, and repeats them while the cluster is down, as right after a restart. Returns other error
   * replies. Throws a TribError.
   */
  async send(client: NodeClient | undefined, commands: readonly Command[]): Promise<Reply[]> {
    if (client === undefined || commands.length === 0) return [];
    const { clock, joinTimeoutMs, isPreview } = this.#context;
    const ask = () => client.pipeline(commands, { repeatable: true });
    if (isPreview === true) return ask().catch(ifFailed([]));
    const mustWait = (reply: Reply): boolean =>
      reply instanceof ReplyError && reply.isPassing && !isRedirection(reply.message);
    const replies = await poll(ask, {
      clock,
      timeoutMs: joinTimeoutMs,
      until: (all) => !all.some(mustWait),
    });
    refuseAny(
      client,
      commands,
      replies.map((reply) => (mustWait(reply) ? reply : null)),
    );
    return replies;
  }
}

/** Interprets the lookup of one key: the reply to DUMP if the key has a copy, and otherwise to PTTL. */
function foundIn(reply: Reply | undefined, { copy }: JournalKey, nowMs: number): Found {
  const valueIn = (payload: Buffer): Buffer => payload.subarray(0, -DUMP_FOOTER_BYTES);
  if (Buffer.isBuffer(reply))
    return copy && valueIn(reply).equals(valueIn(copy.payload)) ? 'same' : 'present';
  if (typeof reply === 'number' && reply !== -2) return 'present';
  if (copy !== undefined && copy.expireAtMs > 0 && copy.expireAtMs <= nowMs) return 'expired';
  return reply === -2 || isAbsent(reply) ? 'absent' : 'unseen';
}

/** Reads the slot states of a roll-back. Ignores IMPORTING and MIGRATING, because the keys belong on the owner either way. */
function statesOfReturn(move: Move, { source, target }: Views): (slot: number) => SlotState {
  const closed = (lines: Views['source']) => lines.map((line) => ({ ...line, importing: [], migrating: [] }));
  const stateOf = readStates(move, { source: closed(source), target: closed(target) });
  return (slot) => (stateOf(slot) === 'unclaimed' ? 'released' : stateOf(slot));
}
