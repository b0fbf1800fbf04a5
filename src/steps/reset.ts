/**
 * Resets a node that has left the cluster with CLUSTER RESET, which deletes the data of a replica. Then disconnects its
 * clients and empties its files. Source: redis-cli.c clusterManagerCommandDeleteNode.
 */

import { ConnectionLost, ifFailed, ifThrown, ReplyError, refusal } from '../client/command.ts';
import type { NodeView } from '../cluster/model/topology.ts';
import type { StepOutcome } from '../context/context.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { warning } from '../events/events.ts';
import { untilTrimmed } from '../move/atomic/tasks.ts';
import type { MoveContext } from '../move/context.ts';
import type { NodeRef } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { type Reset, resetModeOf } from '../plan/steps/reset.ts';
import { idsOf } from '../plan/steps/step-kind.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoCalls } from '../protocol/text/info.ts';
import { askOtherOwners } from '../routines/file-owners.ts';
import { askNode, findNodeAt } from '../survey/ask-node.ts';
import { displacementOf, presenceOf } from '../survey/presence.ts';
import { killCommands, noteConnectedClients } from './disconnect-clients.ts';
import { emptyFiles, stopSharedSnapshots } from './empty-files.ts';
import { withTimeToFlush } from './flush.ts';
import { untilCopyIsSpare } from './spare-copy.ts';

export async function reset({ node }: Reset, context: MoveContext): Promise<StepOutcome> {
  const name = mention(node.address);
  const view = await viewOf(node, context);
  if (view === undefined) {
    const other = await displacementOf(node, context);
    const renamed = other && (await findAfterHardReset(node, context).catch(ifFailed(undefined)));
    if (renamed !== undefined) return finishEarlierReset(renamed, context);
    const message =
      other === undefined
        ? say`${name} does not answer, so it was not reset and still has the cluster's configuration. Delete its nodes.conf and its data before you start it again, or clients may write to its old slots. If it returns by itself, run CLUSTER RESET HARD on it. If it returns as a master with keys, it needs FLUSHALL first, which deletes them.`
        : say`${other.text} It was not reset.`;
    context.emit(warning(message));
    return 'already';
  }
  // A hard reset has given it another ID.
  if (view.id !== node.id || isDetached(view)) return finishEarlierReset(view, context);
  if (!knowsFormerMembers(view, context.plan)) {
    context.emit(warning(say`${name} was not reset, because it belongs to another cluster now.`));
    return 'already';
  }
  const own = view.lines.find(({ id }) => id === node.id);
  const keys = own?.masterId === undefined && view.keyCount > 0 ? await keysThatStay(node, context) : 0;
  if (keys > 0) {
    throw new TribError(
      'unsafe',
      say`${name} left the cluster but was not reset, because it is a master with ${counted(keys, 'key')}.`,
      {
        hint: 'If the keys are not needed, run FLUSHALL, then CLUSTER RESET HARD on that node.',
      },
    );
  }
  const owners = await askOtherOwners(node, context);
  await untilCopyIsSpare(node, view.lines, context, context.received);
  await stopSharedSnapshots(node, owners, context);
  const command = ['CLUSTER', 'RESET', resetModeOf(view)];
  const client = context.pool.at(node);
  // Pipelined, so that no client gets the node's slot map, which is empty now: ioredis would drop all its connections
  // and fail pending commands.
  const [reply, ...ofKills] = await withTimeToFlush(view, context, (options) =>
    client.pipeline([command, ...killCommands], { ...options, repeatable: true }),
  );
  if (reply instanceof ReplyError) throw refusal(node.address, command, reply);
  noteConnectedClients(client, ofKills, context);
  await emptyFiles(node, context, owners);
  return 'done';
}

/** False for a node that somebody else has reset and used again. A soft reset keeps its ID. */
function knowsFormerMembers({ id, lines }: NodeView, { steps }: MoveContext['plan']): boolean {
  const leavers = stepsOf(steps, 'forget');
  const members = leavers.flatMap(({ nodes }) => idsOf(nodes)).filter((one) => !idsOf(leavers).includes(one));
  return members.length === 0 || lines.some((line) => line.id !== id && members.includes(line.id));
}

function isDetached({ lines }: NodeView): boolean {
  return (
    lines.length === 1 && lines.every(({ masterId, slots }) => masterId === undefined && slots.length === 0)
  );
}

/** Empties the files of a node that is reset, since a run can end while the node still deletes its keys. */
async function finishEarlierReset(view: NodeView, context: MoveContext): Promise<StepOutcome> {
  if (isDetached(view) && view.keyCount === 0) await emptyFiles(view, context);
  return 'already';
}

/** The server at the address of the node, if it is empty and alone, and its statistics show a CLUSTER RESET. Throws a TribError. */
async function findAfterHardReset(node: NodeRef, { pool }: MoveContext): Promise<NodeView | undefined> {
  const view = await findNodeAt(pool, pool.addressOf(node));
  if (!isDetached(view) || view.keyCount > 0) return undefined;
  return infoCalls(await pool.at(view).info('commandstats')).get('cluster|reset') ? view : undefined;
}

/** Redis deletes the keys of an atomic migration after it has ended. */
async function keysThatStay(node: NodeRef, context: MoveContext): Promise<number> {
  await untilTrimmed(context.pool.at(node), context);
  return (await askNode(context.pool, node)).keyCount;
}

/** Undefined if the node does not answer. Throws a TribError if it refuses. */
async function viewOf(node: NodeRef, context: MoveContext): Promise<NodeView | undefined> {
  // The cluster has forgotten the node, so it will not mark a silent one as failed.
  if ((await presenceOf(node, context)) !== 'there') return undefined;
  return askNode(context.pool, node, { memory: true }).catch(ifThrown(ConnectionLost, undefined));
}
