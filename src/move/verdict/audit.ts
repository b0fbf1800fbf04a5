/**
 * Compares moved slots with the evidence from before a failure. Puts back the keys of which trib has copies, records what is
 * lost, and begins new evidence with the present masters.
 */

import { ifFailed } from '../../client/command.ts';
import type { Context } from '../../context/context.ts';
import { warning } from '../../context/events.ts';
import { within } from '../../core/clock.ts';
import { sumOf } from '../../core/collections.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { hasAppendOnlyFile, type InfoFields, infoNumber, parseInfo } from '../../protocol/text/info.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import { askInfo, askWrites, fullInfo } from '../../survey/removals.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import type { MoveContext } from '../context.ts';
import type { Entry } from '../journal/evidence.ts';
import type { Masters } from '../journal/leg.ts';
import { beginLeg } from '../journal/leg.ts';
import type { Damage, Leg } from '../journal/records.ts';
import { isTaken, readStates, type SlotState, type Views } from '../protocol.ts';
import { warnOfOldCopies } from '../recovery/old-copies.ts';
import { putBack } from '../recovery/put-back.ts';
import type { Activity } from './judge.ts';
import {
  isAtRisk,
  judgeAfterPutBack,
  judgeCounts,
  judgeRestartedSource,
  keptOffset,
  type Recounted,
} from './judge.ts';
import { copyFilesNow, describeDamage, describeRestartedSource, fileOf, withOldCopies } from './words.ts';

/** An atomic migration arrives as ordinary commands. These would count as removals. */
const ofAtomicImports = ['pexpireat', 'hpexpireat', 'hsetex', 'xgroup', 'xsetid', 'xclaim'];
/** A former master that hangs must not delay the move. */
const formerWithinMs = 500;

export type Auditing = Context & Pick<MoveContext, 'evidence'>;

interface Present {
  readonly sourceInfo: InfoFields | undefined;
  readonly targetInfo: InfoFields;
  readonly views: Views;
}

/** Does nothing for slots that this run has moved without a failure, unless `cause` names another. Throws a TribError. */
export async function auditSlots(
  masters: Masters,
  slots: Iterable<number>,
  context: Auditing,
  cause?: string,
): Promise<void> {
  const legs = context.evidence.unsettled(slots);
  if (legs.size === 0) return;
  const { source, target } = masters;
  const [sourceInfo, replies, ofSource, ofTarget] = await Promise.all([
    askInfo(source),
    target.callAllOrFail(fullInfo, { repeatable: true }),
    fetchNodes(source, { repeatable: true, waitMs: 0 }).catch(ifFailed([])),
    fetchNodes(target),
  ]);
  const present = {
    sourceInfo,
    targetInfo: parseInfo(replies.join('\n')),
    views: { source: ofSource, target: ofTarget },
  };
  for (const [leg, entries] of legs) {
    const isUnchanged =
      sourceInfo?.get('run_id') === leg.source.runId && isSameMaster(leg, present.targetInfo);
    if (!isUnchanged || !context.evidence.isOwn(leg) || cause !== undefined)
      await auditLeg(leg, entries, masters, present, context, cause);
  }
}

/** True if the target of the leg has been a master ever since. */
export function isSameMaster(leg: Leg, info: InfoFields | undefined): boolean {
  return (
    info?.get('run_id') === leg.target.runId &&
    info.get('role') !== 'slave' &&
    keptOffset(leg, info) === Number.POSITIVE_INFINITY
  );
}

async function auditLeg(
  leg: Leg,
  entries: readonly Entry[],
  masters: Masters,
  present: Present,
  context: Auditing,
  cause?: string,
): Promise<void> {
  const { evidence, pool, clock } = context;
  // A replica may have been the master for a moment.
  const members = [leg.source, leg.target, ...leg.sourceReplicas, ...leg.targetReplicas];
  const formerIds = [...idsOf(members), ...(masters.step.formerIds ?? [])];
  const stateOf = readStates({ ...masters.step, formerIds }, present.views);
  const wasSent = ({ slot, fromOffset }: Entry): boolean =>
    stateOf(slot) === 'stable'
      ? leg.engine !== 'atomic' && fromOffset !== undefined
      : stateOf(slot) !== 'foreign';
  // Servers can hide the keys of slots that they neither own nor import. These slots wait for the move to continue.
  const isCountable = ({ slot }: Entry): boolean => !['half-open', 'unclaimed'].includes(stateOf(slot));
  const sent = entries.filter((entry) => wasSent(entry) && isCountable(entry));
  const hasRestarted =
    masters.source.id === leg.source.id &&
    (present.sourceInfo?.get('run_id') ?? leg.source.runId) !== leg.source.runId;
  if (hasRestarted) {
    // If the target has failed too, the slots that were open are judged below.
    const isTargetIntact = isSameMaster(leg, present.targetInfo);
    const owned = entries.filter(
      ({ slot }) =>
        stateOf(slot) === 'stable' || (isTargetIntact && ['importing', 'open'].includes(stateOf(slot))),
    );
    const ofSource = judgeRestartedSource(await recount(owned, masters, stateOf, new SlotSet()));
    if (ofSource !== undefined) evidence.addDamage(describeRestartedSource(ofSource, leg));
  }
  evidence.settle(entries.filter((entry) => !wasSent(entry)));
  if (sent.length === 0) return;

  const next = await beginLeg(masters, leg.engine, context);
  const former =
    leg.target.id === masters.target.id
      ? undefined
      : await within(clock, formerWithinMs, askInfo(pool.at(leg.target)));
  const kept = keptOffset(leg, present.targetInfo, former);
  const atRisk = new SlotSet(sent.flatMap((entry) => (isAtRisk(entry, kept) ? entry.slot : [])));
  const rewritten =
    leg.engine === 'durable' && atRisk.size > 0 && evidence.mayPutBack(leg)
      ? await putBack(
          { leg, kept, slots: atRisk, stateOf, activity: await askActivity(leg, masters) },
          masters,
          context,
        )
      : undefined;
  const recounted = await recount(sent, masters, stateOf, atRisk);
  // The statistics must be newer than the counts.
  const activity = await askActivity(leg, masters);
  const verdict = rewritten
    ? judgeAfterPutBack(recounted, rewritten, activity)
    : judgeCounts(recounted, kept, activity);
  if (verdict !== undefined) {
    const moved = [...SlotSet.fromRanges(verdict.slots)].filter((slot) => isTaken(stateOf(slot)));
    const copies = hasRestarted ? sumOf((await countKeysBySlot(masters.source, moved)).values()) : 0;
    report(
      withOldCopies(describeDamage(verdict, leg, next, cause), leg, copies),
      leg,
      next,
      present.targetInfo,
      context,
    );
  }
  if (present.sourceInfo !== undefined && next.source.runId !== leg.source.runId && verdict === undefined)
    warnOfOldCopies(masters, recounted, stateOf, context);

  const toOffset = infoNumber(await masters.target.info('replication'), 'master_repl_offset');
  const renewed = recounted.map(({ slot, keys, onSource, onTarget }) => ({
    ...{ slot, keys: Math.min(keys, onSource + onTarget), fromOffset: 0 },
    toOffset: isTaken(stateOf(slot)) ? toOffset : undefined,
  }));
  evidence.record(next, renewed);
}

function report(
  found: Damage,
  leg: Leg,
  now: Leg,
  targetInfo: InfoFields,
  { evidence, emit }: Auditing,
): void {
  // A snapshot can hardly have all moved keys, even if new ones fill up the counts.
  const isFromSnapshot =
    now.target.id === leg.target.id &&
    now.target.runId !== leg.target.runId &&
    !hasAppendOnlyFile(targetInfo);
  const damage: Damage =
    found.is === 'doubt' && isFromSnapshot && leg.engine !== 'durable' ? { ...found, is: 'missing' } : found;
  const isTold = evidence.damage.some(({ is, hint }) => is !== 'doubt' && hint.includes(fileOf(leg.source)));
  if (damage.is !== 'doubt' && !isTold) emit(warning(copyFilesNow(leg)));
  evidence.addDamage(damage);
}

async function recount(
  entries: readonly Entry[],
  { source, target }: Masters,
  stateOf: (slot: number) => SlotState,
  atRisk: SlotSet,
): Promise<Recounted[]> {
  const slots = entries.map(({ slot }) => slot);
  const owned = slots.filter((slot) => !isTaken(stateOf(slot)));
  // In this order, a MIGRATE that is still queued cannot hide keys from both counts.
  const onSource = owned.length === 0 ? undefined : await countKeysBySlot(source, owned);
  const onTarget = await countKeysBySlot(target, slots);
  return entries.map((entry) => ({
    ...entry,
    onSource: onSource?.get(entry.slot) ?? 0,
    onTarget: onTarget.get(entry.slot) ?? 0,
    isAtRisk: atRisk.has(entry.slot),
  }));
}

/** The statistics of a replica include the writes of its master. Those of a target that has restarted begin at 0. */
async function askActivity(leg: Leg, { source, target }: Masters): Promise<Activity> {
  const [sourceInfo, targetInfo] = await Promise.all([askInfo(source), askInfo(target)]);
  if (sourceInfo?.get('run_id') !== leg.source.runId || targetInfo === undefined)
    return { removals: Number.POSITIVE_INFINITY, hasWrites: true };
  const before = [leg.target, ...leg.targetReplicas].find(({ runId }) => runId === targetInfo.get('run_id'));
  const isAtomic = leg.engine === 'atomic';
  const [here, there] = await Promise.all([
    askWrites(source, leg.source.counters, sourceInfo),
    askWrites(target, before?.counters ?? {}, targetInfo, isAtomic ? ofAtomicImports : []),
  ]);
  // An append only file has kept the deletions from before a restart, but no statistics show them.
  const hidesRemovals = before === undefined && target.id === leg.target.id && hasAppendOnlyFile(targetInfo);
  return {
    removals: hidesRemovals ? Number.POSITIVE_INFINITY : here.removals + there.removals,
    hasWrites: here.writes + (isAtomic ? 0 : there.writes) > 0,
  };
}
