/**
 * Manages the tasks of Redis's atomic migration. A node has one task at a time and keeps a failed one until it is
 * cancelled. After a task it deletes ("trims") the keys of slots that it does not own, and cannot receive these slots
 * meanwhile.
 */

import type { NodeClient } from '../../client/node-client.ts';
import { isFailing } from '../../cluster/model/merge.ts';
import { type StepContext, waitFor } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { note } from '../../events/events.ts';
import { SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { type InfoFields, parseInfo } from '../../protocol/text/info.ts';
import { isMaster } from '../../protocol/text/nodes.ts';
import { migrationLists, versionOf } from '../../protocol/text/server-replies.ts';
import {
  isHandingOver,
  isStuck,
  isUnderWay,
  keysToTrim,
  migrationList,
  parseMigrations,
  type SlotMigration,
} from '../../protocol/text/slot-migrations.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import type { Ends } from '../ends.ts';

export type TaskEnds = Pick<Ends, 'source' | 'target'>;

/** The running or failed task of a node. Undefined also if the node denies the query. */
export async function taskOf(client: NodeClient): Promise<SlotMigration | undefined> {
  const [reply] = await client.pipeline([migrationLists.redis.command], { repeatable: true });
  if (!Array.isArray(reply)) return undefined;
  return parseMigrations('redis', reply).find((task) => isUnderWay(task) || isStuck(task));
}

/** Returns false if the task had ended. */
export async function cancelTask(client: NodeClient, id: string): Promise<boolean> {
  return (await client.callOrFail(['CLUSTER', 'MIGRATION', 'CANCEL', 'ID', id], { repeatable: true })) === 1;
}

/**
 * The target decides. If it has just taken the slots, the source must stay paused until it learns that: a cancel
 * would let it accept writes that are then lost.
 */
export async function cancelOnBothEnds({ source, target }: TaskEnds, { id }: SlotMigration): Promise<void> {
  if (await cancelTask(target, id)) await cancelTask(source, id);
}

/**
 * Removes what earlier tasks left in the way of a move with either engine: failed tasks, untrimmed keys, and an import from a source
 * that has been replaced (source-watch.ts).
 */
export async function clearEarlierTasks(ends: Ends, context: StepContext): Promise<void> {
  const slots = SlotSet.fromRanges(ends.step.slots);
  const cancelFailed = async (client: NodeClient): Promise<void> => {
    const task = await taskOf(client);
    if (task === undefined || !overlaps(task, slots)) return;
    const isOfFormerSource = task.operation === 'import' && task.sourceId !== ends.step.source.id;
    if (isStuck(task) || isOfFormerSource) await cancelTask(client, task.id);
  };
  if (hasTasks(ends.targetInfo)) {
    await cancelFailed(ends.target);
    await untilTrimmed(ends.target, context);
  }
  if (hasTasks(ends.sourceInfo)) await cancelFailed(ends.source);
}

/** Waits for tasks that another client or an earlier run started on either end. */
export async function untilIdle({ source, target }: TaskEnds, context: StepContext): Promise<void> {
  const giveUp = ({ node, task }: { node: string; task: SlotMigration }) =>
    new TribError(
      'timeout',
      say`${mention(node)} is still busy with the atomic migration of slots ${slotList(task.slots)} (${task.state}).`,
      {
        hint: isStuck(task)
          ? say`To cancel it, run ${advice`trib fix ${node}`}`
          : 'Run the command again when it has ended.',
      },
    );
  await waitFor(context, giveUp, async () => {
    for (const client of [target, source]) {
      const task = await taskOf(client);
      if (task === undefined || !isUnderWay(task)) continue;
      if (isHandingOver(task) || !(await hasLostTarget(client, task)))
        return { node: formatAddress(client.address), task };
      await cancelTask(client, task.id);
    }
    return undefined;
  });
}

async function hasLostTarget(client: NodeClient, { targetId }: SlotMigration): Promise<boolean> {
  const line = (await fetchNodes(client)).find(({ id }) => id === targetId);
  return !isMaster(line) || isFailing(line);
}

/** Waits as long as the node makes progress. */
export async function untilTrimmed(client: NodeClient, context: StepContext): Promise<void> {
  const ask = async (): Promise<number | undefined> =>
    keysToTrim(parseInfo(String(await client.callOrFail(['CLUSTER', 'INFO'], { repeatable: true }))));
  let left = await ask();
  if (left === undefined) return;
  const node = mention(client.address);
  const message = say`Waiting until ${node} has deleted the keys that an earlier migration left there.`;
  context.emit(note(message));
  const giveUp = (keys: number) =>
    new TribError(
      'timeout',
      say`${node} has stopped deleting the keys of an earlier migration; ${keys} are left.`,
      {
        hint: 'It deletes none while its clients are paused. See its log, then run the command again.',
      },
    );
  await waitFor(context, giveUp, async ({ renew }) => {
    const before = left;
    left = await ask();
    if (left !== before) renew();
    return left;
  });
}

function hasTasks(info: InfoFields): boolean {
  return migrationList(versionOf(info)) === migrationLists.redis.command;
}

export function overlaps({ slots }: SlotMigration, others: SlotSet): boolean {
  return [...SlotSet.fromRanges(slots)].some((slot) => others.has(slot));
}
