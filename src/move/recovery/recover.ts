/** Resumes slots that an earlier attempt has left between two states: makes their keys reachable, and finds out what was lost. */

import { peerOfLine } from '../../client/peer.ts';
import { isFailing } from '../../cluster/model/merge.ts';
import { type HiddenKeys, oldCopiesInDoubt, thoseInDoubt } from '../../cluster/slots/old-copies.ts';
import { stillWaiting } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { isOfOtherShard, nodesOfShard, shardsIn } from '../../plan/shards.ts';
import type { MoveSlots } from '../../plan/steps/move-slots.ts';
import { idsOf, nameOfRef } from '../../plan/steps/step-kind.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { cutOf } from '../../protocol/text/history.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isMaster, ownLineOf } from '../../protocol/text/nodes.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import { untilNoneHandsOver } from '../atomic/dialects.ts';
import { clearEarlierTasks } from '../atomic/tasks.ts';
import type { MoveContext } from '../context.ts';
import { Driver } from '../driver.ts';
import { EndChanged, type Ends } from '../ends.ts';
import { outrankFormerTarget, raiseOtherTargets } from '../epochs.ts';
import { failedIn } from '../observe/target.ts';
import { isHalfMoved, isTaken, type SlotState, setSlots, type Views } from '../protocol.ts';
import { endFailedHandOver } from '../releases/failed-hand-over.ts';
import { sendAll } from '../slot-commands.ts';
import { MoveStopped } from '../stop.ts';
import { disconnectFormerSources, warnOfHungSources } from './former-source.ts';
import { warnOfHiddenKeys, warnOfOldCopies } from './hidden-keys.ts';
import { findPossibleCopies } from './possible-copies.ts';
import { reviewSlots, reviewTargets } from './review.ts';
import { refuseWhileFormerServes } from './served-twice.ts';

/** How long to wait for a former target. A supervisor restarts a server within this time; later, the operator has to act. */
const returnWithinMs = 15_000;

/**
 * Brings the slots that an earlier attempt has left between two states back onto the path of move/protocol.ts, and
 * records what the failure has cost. Updates `states`: afterwards each slot in it is "stable", "open" or "refilled".
 * Removes the slots that are released now, and those that must wait for a former target, and returns the latter. Throws
 * a TribError.
 */
export async function recover(
  ends: Ends,
  views: Views,
  states: Map<number, SlotState>,
  context: MoveContext,
): Promise<number[]> {
  const { step, source, target } = ends;
  await refuseWhileFormerServes(ends, views, states, context);

  // No replaced target that answers still serves a slot that we are about to move again.
  const doubtful = thoseInDoubt(await possibleCopiesOf(ends, views, states, context));
  for (const { slot } of doubtful) states.delete(slot);
  for (const slot of await closedWithKeys(ends, states, context)) states.set(slot, 'half-open');

  // `states` now has the slots that only looked closed as "half-open". It lacks those whose keys on the target may be
  // old copies: they stay untouched, and stop the move once the others are recovered.
  const drive = async (...from: SlotState[]): Promise<void> => {
    const slots = Array.from(states, ([slot, state]) => ({ slot, state }));
    await new Driver({ ends, from }, context).drive(slots);
    for (const { slot, state } of slots) states.set(slot, state);
  };
  const halfMoved = [...states].flatMap(([slot, state]) => (isHalfMoved(state) ? slot : []));
  if ([...states.values()].some((state) => state !== 'stable')) {
    await context.turn?.take('migrate');
    await clearEarlierTasks(ends, context);
  }

  // No task of an earlier atomic migration blocks the unfinished slots. Next, correct their owner on the target: gossip
  // does not update an importing slot, and the target considers the cluster down while it lists a failed owner.
  const seenAtSource = SlotSet.fromRanges(views.target.find(({ id }) => id === step.source.id)?.slots ?? []);
  const outdated = halfMoved.filter((slot) => !seenAtSource.has(slot));
  if (outdated.length > 0) await sendAll(target, setSlots(outdated, 'NODE', step.source.id));

  // The target now lists the present source as the owner of all half-moved slots. Expect no keys of replaced masters
  // any more, unless one was back before its successor was elected, which may then have copied it.
  const replaced = context.journal.inventories.filter(
    ({ id, keys }) => keys > 0 && step.formerIds?.includes(id) && !context.journal.hasReturned(id),
  );
  if (replaced.length > 0)
    context.journal.setInventories(replaced.map((inventory) => ({ ...inventory, keys: 0 })));
  await drive('half-open');

  // The target now imports all half-moved slots, so their keys can be looked up. Do that before the source redirects
  // clients there: they would create lost keys anew, and add new keys that look like hidden ones.
  await reviewSlots(ends, SlotSet.fromRanges(step.slots), context);
  const migrating = new Set(ownLineOf(views.source)?.migrating.map(({ slot }) => slot));
  await warnOfHiddenKeys(
    { owner: source, holder: target },
    halfMoved.filter((slot) => !migrating.has(slot)),
    context,
  );

  // Failed attempts on these slots are now judged, and the copies that may be put back are back. On
  // Valkey, outrank a former target before opening slots: each SETSLOT waits for a silent replica of the source, and
  // the former target could return meanwhile.
  const isUrgent =
    ends.traits.takesUnclaimed &&
    formerTargets(ends, views.target, context).length > 0 &&
    ![...states.values()].some((state) => isTaken(state) || state === 'refilled');
  if (isUrgent) await outrank(ends, views, context);
  await drive('importing', 'taken', 'known');

  // All half-moved slots are now open on both masters, so clients reach their keys. Those that the target had taken are
  // released, or "refilled" if the source has got a key.
  await disconnectFormerSources(ends, views.target, context);
  await warnOfHungSources(ends, halfMoved, context);
  await warnOfOldCopies(ends, halfMoved, context);

  // The target has dropped its connections from replaced sources, and the operator is warned of old values that can
  // still return. Raise the epochs unless a slot is "refilled": the source would win that one back.
  const hasFormer = formerMasters(step, views.target).length > 0;
  if (hasFormer && !isUrgent && ![...states.values()].includes('refilled'))
    await outrank(ends, views, context);

  // The slots in `states` are now recovered. Judge finished attempts too: this failure may have cost keys of earlier
  // steps, and another target may have failed while no run was watching.
  const { journal } = context;
  if (
    failedIn(ends, journal.attempts, context).length > 0 ||
    journal.attempts.some((attempt) => !journal.isOwn(attempt))
  )
    await reviewTargets(context, 'finished');
  if (doubtful.length > 0) {
    const { code, text, remedies } = oldCopiesInDoubt(target.address, source.address, doubtful);
    throw new MoveStopped(code, text, { hint: remedies });
  }

  // The move can go on, except for slots that a former target may still import, if it would take them on its return
  // (`takesUnclaimed`). That includes "stable" slots for which IMPORTING was sent: a hung server can run it late.
  const unconfirmed = [...ends.requested].filter((slot) => states.get(slot) === 'stable');
  const held =
    ends.traits.takesUnclaimed && formerTargets(ends, views.target, context).length > 0
      ? [...halfMoved, ...unconfirmed]
      : [];
  for (const [slot, state] of states) if (state === 'released' || held.includes(slot)) states.delete(slot);
  return held;
}

/**
 * Finds the slots that failovers have closed on both masters although keys had moved. They must be opened again,
 * because the target serves these keys only while it imports.
 */
async function closedWithKeys(
  ends: Ends,
  states: ReadonlyMap<number, SlotState>,
  context: MoveContext,
): Promise<number[]> {
  const { journal } = context;
  const closed = failedIn(ends, journal.attempts, context)
    .filter(({ engine }) => engine !== 'atomic')
    .flatMap((attempt) =>
      [...journal.stateOf(attempt).slots].filter((slot) => states.get(slot) === 'stable'),
    );
  return closed.length === 0 ? [] : [...(await countKeysBySlot(ends.target, closed)).keys()];
}

/**
 * Raises epochs, so that a former target cannot win slots back when it returns. If the source is in a hand-over that
 * cannot be ended, waits for it and throws an EndChanged instead: see releases/vain-hand-over.ts.
 */
async function outrank(ends: Ends, views: Views, context: MoveContext): Promise<void> {
  const { step, source } = ends;
  await context.turn?.take('exclusive');
  if (!(await endFailedHandOver(source, [step.target.id]))) {
    await untilNoneHandsOver(source, context.clock);
    throw new EndChanged(say`${mention(step.source)} has ended a hand-over.`);
  }
  await outrankFormerTarget(ends, { node: step.source, client: source }, context);
  await raiseOtherTargets(ends, formerTargets(ends, views.target, context), views.target, context);
}

/** Finds the keys on the target that may be old copies. Opening their slots would show them to clients. */
async function possibleCopiesOf(
  { source, target, sourceInfo, targetInfo }: Ends,
  views: Views,
  states: ReadonlyMap<number, SlotState>,
  { journal }: MoveContext,
): Promise<HiddenKeys[]> {
  const [ofSource, ofTarget] = [ownLineOf(views.source), ownLineOf(views.target)];
  if (ofSource === undefined || ofTarget === undefined) return [];
  const holder = { client: target, own: ofTarget, info: targetInfo };
  const owner = { client: source, own: ofSource, info: sourceInfo };
  return findPossibleCopies(holder, owner, states.keys(), journal.journaled);
}

/** Replaced masters that have not become replicas yet. */
function formerMasters({ formerIds = [] }: MoveSlots, lines: readonly NodeLine[]): NodeLine[] {
  return lines.filter(
    (line) => formerIds.includes(line.id) && isMaster(line) && !line.flags.includes('noaddr'),
  );
}

/** Returns the former masters that may still import slots of this move. The plan does not always know their shard. */
function formerTargets(
  { step, targetInfo }: Ends,
  lines: readonly NodeLine[],
  { plan }: MoveContext,
): NodeLine[] {
  const ofSource = shardsIn(plan)
    .map((shard) => idsOf(nodesOfShard(shard)))
    .filter((ids) => ids.includes(step.source.id))
    .flat();
  const isPromoted = cutOf(targetInfo) !== undefined;
  const isOfTarget = (line: NodeLine): boolean =>
    !ofSource.includes(line.id) && (isPromoted || !isOfOtherShard(line, step.target.id, plan));
  return formerMasters(step, lines).filter(isOfTarget);
}

/**
 * Waits until no former target is a master, so that the held slots can be closed: see `takesUnclaimed` in
 * move/protocol.ts. Returns false after an interruption. Throws a TribError after the timeout.
 */
export async function untilFormerTargetFollows(
  ends: Ends,
  held: readonly number[],
  context: MoveContext,
): Promise<boolean> {
  const { clock, signal, joinTimeoutMs } = context;
  const nameOf = (line: NodeLine): string => formatAddress(peerOfLine(line).address);
  const former = await poll(async () => formerTargets(ends, await fetchNodes(ends.target), context)[0], {
    ...{ clock, signal, timeoutMs: Math.min(joinTimeoutMs, returnWithinMs) },
    until: (line) => line === undefined,
    onWait: (line) =>
      line && stillWaiting(context, say`${mention(nameOf(line))} has not returned as a replica yet`),
  });
  if (former === undefined || signal.aborted) return former === undefined;
  const name = nameOf(former);
  if (!isFailing(former))
    throw new MoveStopped(
      'timeout',
      say`The move of ${nameSlots(held)} cannot end, because the former target ${mention(name)} has returned as a master.`,
      {
        hint: say`This makes it a replica, and finishes the move: ${advice`trib resume ${nameOfRef(ends.step.target)}`}`,
      },
    );
  throw new MoveStopped(
    'timeout',
    say`The move of ${nameSlots(held)} cannot end while the former target ${mention(name)} is down or cut off.`,
    {
      hint: say`Clients can use all keys meanwhile. If the slots were closed now, Valkey could make ${mention(name)} the master again when it returns, with its old data.\nStart ${mention(name)} as it is, or repair its network. If it is gone for good, remove it instead, and never start it with its old nodes.conf: ${advice`trib del-node ${nameOfRef(ends.step.target)} ${name}`}`,
    },
  );
}
