/**
 * Makes the masters of a new cluster serve at once: each replicates the node that owns its slots until it reports
 * cluster_state:ok, and is then promoted. See plan/steps/activate-masters.ts for the reason.
 */

import { ReplyError } from '../client/command.ts';
import { lineIn, type NodeView } from '../cluster/model/topology.ts';
import { type StepContext, type StepOutcome, waitFor } from '../context/context.ts';
import { filterAsync } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import type { MoveContext } from '../move/context.ts';
import type { NodeRef } from '../plan/plan.ts';
import type { ActivateMasters, Activation } from '../plan/steps/activate-masters.ts';
import { mention } from '../protocol/text/addresses.ts';
import { isUnknownNode } from '../protocol/text/server-replies.ts';
import { introduce } from '../routines/meets.ts';
import { askNode, tryAskNodes } from '../survey/ask-node.ts';
import { isServing } from './failover/promote.ts';
import { failover } from './failover/run.ts';
import { takeOver } from './failover/take-over.ts';

/**
 * Interval of MEET commands, which make nodes exchange slots and roles at once instead of with the next regular
 * packet.
 */
const nudgePauseMs = 100;
/** Longest pause of writes on the former owner, so that no client writes data that the new master would miss. */
const writePauseMs = 250;

/** Makes these nodes send their state to the polled one, if that is due. */
type Nudge = (others: readonly NodeRef[]) => Promise<void>;

export async function activateMasters(
  { masters }: ActivateMasters,
  context: MoveContext,
): Promise<StepOutcome> {
  const waiting = await filterAsync(
    masters,
    async ({ node }) => !isServing(await askNode(context.pool, node)),
  );
  // An earlier run may have promoted some of them.
  const holders = masters.map((master) => (waiting.includes(master) ? master.through : master.node));
  await Promise.all(waiting.map((master) => untilReady(master, holders, context)));
  // One after another: masters promoted at the same time would choose the same epoch.
  for (const master of waiting) await takeSlots(master, context);
  await Promise.all(masters.map((master) => untilHandedOver(master, context)));
  const owners = masters.map(({ node }) => node);
  // A former owner is about to become a replica. A node that still took it for the owner would then refuse clients.
  const untilServes = (node: NodeRef) =>
    untilSo(node, context, (view, nudge) => whyNotServing(view, owners, nudge));
  await Promise.all(owners.map(untilServes));
  return waiting.length === 0 ? 'already' : 'done';
}

/** Waits until the node replicates the owner of its slots and would serve clients. */
async function untilReady(
  { node, through }: Activation,
  holders: readonly NodeRef[],
  context: MoveContext,
): Promise<void> {
  await untilSo(node, context, async (view, nudge) => {
    if (lineIn(view, node.id)?.masterId !== through.id) {
      await context.pool.at(node).callUnless(['CLUSTER', 'REPLICATE', through.id], isUnknownNode);
      return 'it does not know the owner of its slots yet';
    }
    return whyNotServing(view, holders, nudge);
  });
}

/** Returns a reason unless the node knows the slots of all `owners` and serves. */
async function whyNotServing(
  view: NodeView,
  owners: readonly NodeRef[],
  nudge: Nudge,
): Promise<string | undefined> {
  const unknown = owners.filter(({ id }) => (lineIn(view, id)?.slots.length ?? 0) === 0);
  // Without cluster-require-full-coverage, the state is "ok" before the node knows any slot or epoch.
  if (unknown.length === 0) return view.state === 'ok' ? undefined : 'it refuses clients';
  await nudge(unknown);
  return 'it does not know the slots of all masters yet';
}

async function takeSlots({ node, through }: Activation, context: MoveContext): Promise<void> {
  if (await pausedWithoutKeys(through, context))
    await failover({ kind: 'failover', replica: node, master: through, way: 'takeover' }, context);
  // With a short node timeout the owner already serves clients, which may have written to it.
  else await takeOver({ kind: 'take-over', node, master: through }, context);
}

/** True if the node has no keys and accepts no writes for a moment. */
async function pausedWithoutKeys(node: NodeRef, { pool }: StepContext): Promise<boolean> {
  // Servers before 6.2 cannot pause writes alone.
  for (const mode of [['WRITE'], []]) {
    const pause = ['CLIENT', 'PAUSE', writePauseMs, ...mode];
    const replies = await pool.at(node).pipeline([['MULTI'], ['DBSIZE'], pause, ['EXEC']]);
    const results = replies.at(-1);
    if (!Array.isArray(results) || results[1] instanceof ReplyError) continue;
    return results[0] === 0;
  }
  return false;
}

/** Waits until the former owner knows the new one, so that it can become a replica. */
async function untilHandedOver({ node, through }: Activation, context: MoveContext): Promise<void> {
  await untilSo(through, context, async (view, nudge) => {
    if (lineIn(view, through.id)?.slots.length === 0) return undefined;
    await nudge([node]);
    return say`it does not know yet that ${mention(node)} owns its slots`;
  });
}

/** Polls the node until `whyNot` returns undefined. */
async function untilSo(
  node: NodeRef,
  context: MoveContext,
  whyNot: (view: NodeView, nudge: Nudge) => Promise<Text | undefined>,
): Promise<void> {
  let nextNudgeMs = 0;
  const giveUp = (reason: Text) =>
    new TribError('timeout', say`The cluster was created, but ${mention(node)} is not ready: ${reason}.`);
  await waitFor(context, giveUp, async ({ elapsedMs }) => {
    const views = await tryAskNodes(context.pool, [node]);
    if (!Array.isArray(views)) return views;
    const isNudged = elapsedMs >= nextNudgeMs;
    if (isNudged) nextNudgeMs = elapsedMs + nudgePauseMs;
    return whyNot(views[0] as NodeView, async (others) => {
      const pairs = others.map((other) => [other, node] as const);
      if (isNudged) await introduce(pairs, context);
    });
  });
}
