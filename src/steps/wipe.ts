/**
 * Makes used nodes new. Soft resets separate them and delete their keys; the hard resets come last. So a new node ID
 * proves that all of it is done, and no interruption leaves a node that knows an ID which no longer exists.
 */

import type { Reply } from '../client/command.ts';
import { ReplyError, refusal } from '../client/command.ts';
import type { NodeClient, RequestOptions } from '../client/node-client.ts';
import type { ClientPool } from '../client/pool.ts';
import { isSettled } from '../cluster/model/merge.ts';
import type { NodeView } from '../cluster/model/topology.ts';
import type { StepContext, StepOutcome } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import { DataWait, joinLimit } from '../data-wait/wait.ts';
import { Conflict } from '../jobs/conflict.ts';
import { withNewIds } from '../plan/after-wipe.ts';
import type { Plan } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { idsOf } from '../plan/steps/step-kind.ts';
import type { Wipe } from '../plan/steps/wipe.ts';
import { keysByNode, wipedBy, wipesKeys } from '../plan/steps/wipe.ts';
import { mention } from '../protocol/text/addresses.ts';
import { findNodeAt, tryAskNodes } from '../survey/ask-node.ts';
import { emptyFiles } from './empty-files.ts';
import { withTimeToFlush } from './flush.ts';

export async function wipe(step: Wipe, context: StepContext): Promise<StepOutcome> {
  const { pool } = context;
  const oldIds = idsOf(wipedBy(step));
  const mayFlush = wipesKeys(step) && context.options.allowDataLoss === true;
  const giveUp = (reason: Text) => new TribError('timeout', say`Not all nodes were reset: ${reason}.`);
  let left: readonly NodeView[] = [];
  const wait = new DataWait(context, joinLimit(context), () => wipedBy(step).map((node) => ({ node })));
  // A node that is not reset yet can meet one that is.
  await wait.until(giveUp, async () => {
    const views = await tryAskNodes(pool, wipedBy(step));
    if (!Array.isArray(views)) return wait.show(views);
    left = views.filter(({ id }) => oldIds.includes(id));
    const loading = left.find(({ loadedPercent }) => loadedPercent !== undefined);
    if (loading !== undefined) return wait.show(say`${mention(loading)} is loading its data`);
    refuseUnapproved(left, oldIds, mayFlush);
    return separate(left, mayFlush, context);
  });
  await Promise.all(left.map((node) => emptyFiles(node, context)));
  await Promise.all(left.map((node) => pool.at(node).callOrFail(['CLUSTER', 'RESET', 'HARD'])));
  return left.length === 0 ? 'already' : 'done';
}

function refuseUnapproved(views: readonly NodeView[], oldIds: readonly string[], mayFlush: boolean): void {
  const hint = 'Run trib create again for a new plan.';
  const member = views.find(({ lines }) =>
    lines.some((line) => isSettled(line) && !oldIds.includes(line.id)),
  );
  if (member !== undefined)
    throw new Conflict(say`${mention(member)} has met another node since the plan was made.`, { hint });
  const keys = mayFlush ? undefined : keysByNode(views);
  if (keys !== undefined)
    throw new Conflict(say`The nodes have got keys since the plan was made: ${keys}.`, { hint });
}

/**
 * Returns undefined if all are empty and alone. Masters go first: they refuse a reset if they have just got a key, and with
 * min-replicas-to-write they need their replicas for FLUSHALL.
 */
async function separate(
  views: readonly NodeView[],
  mayFlush: boolean,
  context: StepContext,
): Promise<Text | undefined> {
  const used = views.filter(
    ({ lines, keyCount }) => lines.length > 1 || keyCount > 0 || lines[0]?.slots.length,
  );
  const masters = used.filter(({ masterLinkUp }) => masterLinkUp === undefined);
  const resets = (masters.length > 0 ? masters : used).map((node) =>
    withTimeToFlush(node, context, (options) =>
      resetSoftly(context.pool.at(node), mayFlush && masters.includes(node) && node.keyCount > 0, options),
    ),
  );
  await Promise.all(resets);
  return used[0] && say`${mention(used[0])} is still in use`;
}

async function resetSoftly(client: NodeClient, flushes: boolean, options: RequestOptions): Promise<void> {
  const reset = ['CLUSTER', 'RESET', 'SOFT'];
  if (!flushes) return void (await client.callOrFail(reset, options));
  // In a transaction, so that no client writes in between.
  const commands = [['FLUSHALL', 'ASYNC'], reset];
  const results = (await client.callAllOrFail([['MULTI'], ...commands, ['EXEC']], options)).at(-1) as Reply[];
  for (const [index, command] of commands.entries()) {
    const result = results[index];
    if (result instanceof ReplyError) throw refusal(client.address, command, result);
  }
}

/** The plan that begins with this step, with the new node IDs in its other steps. Throws a TribError. */
export async function planAfterWipe(step: Wipe, plan: Plan, pool: ClientPool): Promise<Plan> {
  const views = await Promise.all(wipedBy(step).map((node) => findNodeAt(pool, pool.addressOf(node))));
  const rest = withNewIds(plan, views);
  const [old] = stepsOf(rest.steps, 'wipe').flatMap(wipedBy);
  if (old !== undefined)
    throw new TribError('failed', say`${mention(old)} has restarted with its old files.`);
  return { ...rest, steps: [step, ...rest.steps] };
}
