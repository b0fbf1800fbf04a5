/**
 * Sends the CLUSTER SETSLOT commands of a move in the only order that never leaves a slot without an owner: the
 * target imports and the source migrates; then the target takes the slot, and the source and the other masters learn
 * of it. Source: redis#7116, redis#9223.
 *
 * A bug of Redis 7.0 determines the details (cluster.c clusterUpdateSlotsConfigWith, owner_not_claiming_slot). If
 * SETSLOT informs a node of a slot's new owner before gossip does, the node takes the owner's next outdated packet as
 * a sign that the owner does not claim the slot, and sets a bit. A slot with this bit goes to any node that claims it
 * in a late packet, and its keys are deleted. The bit is cleared only when the owner's packets contain news. So other
 * masters learn of the new owner only from gossip; the source learns of it from SETSLOT, so that it stops claiming
 * the slot; but for the last slot of a move it learns from gossip, which clears its bits. See close.ts for when the
 * target may take slots.
 */

import {
  asFailure,
  type Command,
  ConnectionLost,
  ifFailed,
  ifThrown,
  type Reply,
  ReplyError,
  refusal,
} from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { isFailing, isSettled } from '../../cluster/merge.ts';
import { openSlotsOf } from '../../cluster/replica-slots.ts';
import type { StepContext } from '../../context/context.ts';
import { within } from '../../core/clock.ts';
import { growing, poll } from '../../core/poll.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import {
  holdsKeys,
  isNotMasterError,
  replicatesSetSlot,
  versionOf,
} from '../../protocol/text/server-replies.ts';
import { fetchNodes, fetchOwnNode, isMaster, ownLineOf, ownsAll } from '../../survey/cluster-nodes.ts';
import {
  lacksReplicas,
  refuseAny,
  sendAll,
  sendAtomically,
  sendSetSlots,
  sendUntilReplicated,
  setSlots,
  setStable,
  takeUnclaimed,
} from '../../transfer/slot-commands.ts';
import { introduce } from '../meet/run.ts';
import type { Ends } from './ends.ts';

/** Reply timeout of other masters: they learn of the change from gossip as well. */
const othersTimeoutMs = 5000;

/**
 * Opens slots on both ends, and pipelines `questions` to the source right after, so that the replies describe slots
 * that are already migrating. Opening an open slot again changes nothing.
 */
export async function openSlots(
  { step, source, target, sourceInfo, targetInfo }: Ends,
  slots: readonly number[],
  questions: readonly Command[],
): Promise<Reply[]> {
  const importing = setSlots(slots, 'IMPORTING', step.source.id);
  refuseAny(target, importing, await sendSetSlots(target, targetInfo, importing));
  const migrating = setSlots(slots, 'MIGRATING', step.target.id);
  const replies = replicatesSetSlot(sourceInfo)
    ? [
        ...(await sendSetSlots(source, sourceInfo, migrating)),
        ...(await source.pipeline(questions, { repeatable: true })),
      ]
    : await sendUntilReplicated(source, [...migrating, ...questions]);
  // No client was redirected to the target for the slots that the source refused, so it can stop importing them.
  const closing = setStable(slots.filter((_, index) => replies[index] instanceof ReplyError));
  if (closing.length > 0) refuseAny(target, closing, await target.pipeline(closing, { repeatable: true }));
  refuseAny(source, migrating, replies);
  return replies.slice(slots.length);
}

/**
 * Makes the target take the slots and announce them to the cluster. From then on it owns them.
 *
 * A node that takes a slot which it imports raises its epoch to the highest and sends its claims to all other nodes:
 * one packet per slot and node. So only the first slot (for the epoch) and the last one (for the packets) are taken
 * while importing; those between are made stable right before. The epoch comes first, since a claim with a lower
 * epoch would be reverted and the keys deleted. All commands run in one transaction: a slot that is stable on the
 * target while the source redirects clients there would cause redirection loops, even permanent ones if trib is
 * killed in between. Without a transaction, every slot is taken while importing.
 */
export async function giveToTarget(
  { step, target, targetInfo }: Ends,
  slots: readonly number[],
): Promise<void> {
  const taking = setSlots(slots, 'NODE', step.target.id);
  // A SETSLOT that waits for replicas is refused in a transaction.
  if (replicatesSetSlot(targetInfo))
    return refuseAny(target, taking, await sendSetSlots(target, targetInfo, taking));
  const commands = slots.flatMap((slot, index): Command[] => {
    const take: Command = ['CLUSTER', 'SETSLOT', slot, 'NODE', step.target.id];
    const between = index > 0 && index < slots.length - 1;
    return between ? [['CLUSTER', 'SETSLOT', slot, 'STABLE'], take] : [take];
  });
  await sendAtomically(target, commands, taking);
}

/**
 * Takes slots again that the target lost after taking them, because of a late packet of the source. No node claims
 * them then. The target's keys in them are gone. Returns these slots.
 */
export async function retakeLostSlots({ step, target }: Ends, slots: readonly number[]): Promise<number[]> {
  const lines = await fetchNodes(target);
  const own = lines.find(({ id }) => id === step.target.id);
  // Any other owner, such as a promoted replica of the target, has the keys, and would delete them.
  const owned = SlotSet.fromRanges(lines.flatMap(({ id, slots: its }) => (id === step.source.id ? [] : its)));
  const lost = slots.filter((slot) => !owned.has(slot));
  if (lost.length > 0 && isMaster(own)) await takeUnclaimed(step, target, lost);
  return lost;
}

/** A packet may wait 40 ms for an acknowledgement. Nodes that miss this limit are notified with SETSLOT. */
const busTimeoutMs = 500;
/** A node that does not answer for longer is not waited for. */
const answerTimeoutMs = 1000;

/**
 * Waits until the node learns from gossip that the target owns the slots, with a config epoch of at least `configEpoch`.
 * Returns false on timeout.
 */
export async function learnsOwner(
  node: NodeClient,
  { step }: Pick<Ends, 'step'>,
  slots: readonly number[],
  { clock }: StepContext,
  configEpoch = 0,
): Promise<boolean> {
  const knowsOwner = async (): Promise<boolean | 'no answer'> => {
    // The node may be unreachable, or loading data as a new replica.
    const lines = await fetchNodes(node, { repeatable: true, waitMs: 0 }).catch(ifFailed(undefined));
    if (lines === undefined) return 'no answer';
    const owner = lines.find(({ id }) => id === step.target.id);
    return (owner?.configEpoch ?? 0) >= configEpoch && ownsAll(lines, step.target.id, slots);
  };
  const polling = { clock, timeoutMs: busTimeoutMs, pauseMs: growing(1, busTimeoutMs) };
  return (await poll(knowsOwner, polling)) === true;
}

/**
 * Waits until the target's replicas know from its own packets that it has taken the slots, and with which config epoch.
 * The source must not give them up before: if the target fails meanwhile, the promoted replica would not claim them, or
 * an older packet of the source would take them from it, and no node would serve them.
 *
 * Redis 6 does not announce taken slots, so with `isLast` all other nodes are told too. A source without slots may become
 * a replica, and a node that hears of that first sees its slots without an owner and answers CLUSTERDOWN.
 *
 * Nodes that do not answer are added to `silent`, and not asked again: one that hangs, or that trib cannot reach, must
 * not delay every batch.
 */
export async function untilTakenIsKnown(
  ends: Pick<Ends, 'step' | 'target' | 'targetInfo'>,
  { slots, isLast }: { readonly slots: readonly number[]; readonly isLast: boolean },
  silent: Set<string>,
  context: StepContext,
): Promise<void> {
  const { step, target, targetInfo } = ends;
  const announces = hasTrait(versionOf(targetInfo), 'announces-taken-slots');
  const lines = await fetchNodes(target);
  const configEpoch = lines.find(({ id }) => id === step.target.id)?.configEpoch;
  const isReplica = ({ masterId }: NodeLine): boolean => masterId === step.target.id;
  const isThird = ({ id }: NodeLine): boolean => id !== step.source.id && id !== step.target.id;
  const listeners = lines
    .filter(isSettled)
    .filter(isLast && !announces ? isThird : isReplica)
    .filter((line) => line.linkState === 'connected' && !isFailing(line) && !silent.has(line.id));
  await Promise.all(
    listeners.map(async (line) => {
      const { id, ip, port, busPort } = line;
      const address = { host: ip, port };
      const node = context.pool.at({ id, address });
      const answerOf = async <Answer>(asking: Promise<Answer>): Promise<Answer | undefined> => {
        const answer = await within(context.clock, answerTimeoutMs, asking);
        if (answer === undefined) silent.add(id);
        return answer;
      };
      const knows = () => answerOf(learnsOwner(node, ends, slots, context, configEpoch));
      if (announces && (await knows()) !== false) return;
      if (!isReplica(line)) {
        // A node that has been reset would join the cluster again.
        const view = await answerOf(fetchNodes(node, { waitMs: 0 }).catch(ifFailed([])));
        if (!view?.some((seen) => seen.id === step.target.id)) return;
      }
      // The target sends its slots to a node that it meets.
      await introduce([[step.target, { id, address, busPort }]], context);
      await knows();
    }),
  );
}

/**
 * Closes the slots on the source. Returns those in which it has received keys again; it keeps these until they are
 * moved.
 */
export async function notifySource(
  { step, source, sourceInfo }: Ends,
  slots: readonly number[],
): Promise<number[]> {
  const commands = setSlots(slots, 'NODE', step.target.id);
  // The target owns the slots and announces them, so a source that was unreachable learns from gossip.
  const replies = await sendSetSlots(source, sourceInfo, commands).catch(ifThrown(ConnectionLost, undefined));
  if (replies === undefined) return [];
  // A source with unreachable replicas refuses the command, but gossip may have closed the slot.
  const own = replies.some(lacksReplicas) ? await fetchOwnNode(source) : undefined;
  return slots.filter((slot, index) => {
    const reply = replies[index];
    if (!(reply instanceof ReplyError) || isReplicaNow(reply)) return false;
    if (lacksReplicas(reply) && !own?.migrating.some((open) => open.slot === slot)) return false;
    if (holdsKeys(reply.message)) return true;
    throw refusal(source.address, commands[index] as Command, reply);
  });
}

/**
 * Closes moved slots that are open again or still: on a source that has restarted from an older nodes.conf, and on a
 * replica that missed a replicated SETSLOT because it needed a full synchronization.
 */
export async function closeLeftOpen(ends: Ends, moved: SlotSet, { clock }: StepContext): Promise<void> {
  const openOn = async (node: NodeClient): Promise<number[]> => {
    const asking = fetchNodes(node, { waitMs: 0 }).catch(ifFailed([]));
    const own = ownLineOf((await within(clock, answerTimeoutMs, asking)) ?? []);
    return own === undefined ? [] : openSlotsOf(own).filter((slot) => moved.has(slot));
  };
  const closeOnReplicas = async (master: NodeClient, replicas: readonly NodeClient[]): Promise<void> => {
    const open = new Set((await Promise.all(replicas.map(openOn))).flat());
    // The master replicates it, although its own slot is closed.
    if (open.size > 0) await sendAll(master, setStable([...open])).catch(ifFailed(undefined));
  };
  const [onSource] = await Promise.all([
    openOn(ends.source),
    replicatesSetSlot(ends.sourceInfo) && closeOnReplicas(ends.source, ends.sourceReplicas),
    replicatesSetSlot(ends.targetInfo) && closeOnReplicas(ends.target, ends.targetReplicas),
  ]);
  if (onSource.length > 0) await notifySource(ends, onSource);
}

/** A source without slots becomes a replica of the target, and may be loading its data. */
function isReplicaNow({ message, state }: ReplyError): boolean {
  return state === 'loading' || isNotMasterError(message);
}

/** Ensures that the other masters know the new owner of the slots. Their failures do not fail the move. */
export async function notifyOthers(
  ends: Ends,
  slots: readonly number[],
  context: StepContext,
): Promise<void> {
  const commands = setSlots(slots, 'NODE', ends.step.target.id);
  await Promise.all(
    ends.others.map(async (other) => {
      try {
        if (await learnsOwner(other, ends, slots, context)) return;
        refuseAny(other, commands, await other.pipeline(commands, { timeoutMs: othersTimeoutMs }));
      } catch (error) {
        context.emit({ type: 'retrying', node: other.address, reason: asFailure(error).message });
      }
    }),
  );
}
