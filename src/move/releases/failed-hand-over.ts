/**
 * A Valkey source that is handing over yields to its target whatever their epochs, and deletes its keys. If that target has failed,
 * and its successor lacks the slots, the source has the only complete copy: the target may return from a snapshot. The source would
 * keep the slots anyway when its pause ends, so trib ends that at once.
 */

import { ifFailed, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { isFailing } from '../../cluster/model/merge.ts';
import { within } from '../../core/clock.ts';
import { isMaster } from '../../protocol/text/nodes.ts';
import { isHandingOver, type SlotMigration } from '../../protocol/text/slot-migrations.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import { cancelAllExports, runningExports } from '../atomic/dialects.ts';
import type { MoveContext } from '../context.ts';
import type { Ends } from '../ends.ts';
import { findServed } from '../observe/migration.ts';

/** It may be the source that has failed. */
const sourceWithinMs = 200;

/** `promotedIds`: the nodes that may have replaced the target. False if the source is still handing over. Throws a TribError. */
export async function endFailedHandOver(
  source: NodeClient,
  promotedIds: readonly string[],
): Promise<boolean> {
  // The successor has announced all its slots with its promotion. If these were among them, the export has ended.
  const lines = await fetchNodes(source);
  const running = await runningExports(source);
  if (!running.some(isHandingOver)) return true;
  const hasFailedHandOver = ({ targetId }: SlotMigration): boolean =>
    lines.some((line) => line.id === targetId && isFailing(line) && line.slots.length === 0);
  // Valkey can only cancel all exports.
  if (
    !running.every(hasFailedHandOver) ||
    !lines.some((line) => promotedIds.includes(line.id) && isMaster(line))
  )
    return false;
  const [reply] = await source.pipeline([cancelAllExports], { repeatable: true });
  // With a higher epoch, a source that still hands over would make the target yield too, and both would delete the keys.
  if (reply instanceof ReplyError) return false;
  await source.pipeline([['CLUSTER', 'BUMPEPOCH']], { repeatable: true });
  return true;
}

/** For an attempt that has failed. The next one comes only after a survey that waits for the failed target. */
export async function endFailedHandOverAtOnce(
  { step, targetReplicas, lost }: Ends,
  context: MoveContext,
): Promise<void> {
  const { pool, clock, atomic, journal } = context;
  if (!lost.signal.aborted || atomic?.dialect !== 'valkey') return;
  const handOvers = journal.handOvers.filter(({ target }) => target.id === step.target.id);
  if (handOvers.length === 0 || (await findServed(handOvers, context)) !== undefined) return;
  const promotedIds = targetReplicas.flatMap(({ id }) => id ?? []);
  const quickPool = pool.withoutRetries();
  await within(
    clock,
    sourceWithinMs,
    endFailedHandOver(quickPool.at(step.source), promotedIds).catch(ifFailed(false)),
  );
  quickPool.close();
}
