/**
 * Waits until all nodes agree about the owner of every slot and, with `roles`, about the masters of replicas.
 *
 * A node reports its state with the next regular packet, which may take half the node timeout. A MEET transmits it at
 * once, so in a new cluster nodes with outdated views get one. In a running cluster this is not done, since it costs
 * a connection; there a node that takes slots announces them itself.
 */

import { ifFailed, ifThrown, reasonToWait } from '../../client/command.ts';
import { describeLink, missingAmong } from '../../cluster/addresses/links.ts';
import { slotDisagreement } from '../../cluster/model/readiness.ts';
import { allAgreeAboutSlots, lineIn, type NodeView, slotSignature } from '../../cluster/model/topology.ts';
import {
  reportingWait,
  type StepContext,
  type StepOutcome,
  stillWaiting,
  watchElection,
} from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { filterAsync } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { DataWait, joinLimit } from '../../data-wait/wait.ts';
import { workerOfPlan } from '../../data-wait/workers.ts';
import type { NodeRef, WaitAgreement } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { NodesParser } from '../../protocol/text/many-nodes.ts';
import { ownLineOf } from '../../protocol/text/nodes.ts';
import { introduce } from '../../routines/meets.ts';
import { askNode } from '../../survey/ask-node.ts';
import { askFailedIds } from '../../survey/presence.ts';

/** Time before the first MEET, and between further ones. */
const nudgeAfterMs = 30;
const nudgePauseMs = 400;

export async function waitAgreement(step: WaitAgreement, context: StepContext): Promise<StepOutcome> {
  let nextNudgeMs = nudgeAfterMs;
  let nudged = false;
  // Most releases do not show their view while they load.
  let unanswered: readonly NodeRef[] = [];
  const wait = new DataWait(context, joinLimit(context), () =>
    unanswered.map((node) => workerOfPlan(node, context)),
  );
  let silence: Text = '';
  const report = reportingWait(context, () => say`not all nodes answer: ${silence}`, wait);
  const refuseOutage = watchOutage(context);
  const giveUp = (reason: Text) =>
    new TribError('timeout', say`The nodes do not agree: ${reason}.`, {
      hint: say`To see the differences, use ${advice`trib check`}.`,
    });
  return wait.until(giveUp, async (attempt) => {
    const { elapsedMs } = attempt;
    const { nodes, views } = await queryRelevant(step.nodes, context);
    unanswered = Array.isArray(views) ? [] : nodes;
    if (!Array.isArray(views)) {
      await refuseOutage(nodes);
      silence = views;
      report(views, attempt);
      return views;
    }
    const outdated = outdatedPairs(views, { ...step, nodes });
    const [example] = outdated;
    if (example === undefined) {
      if (!allAgreeAboutSlots(views)) return slotDisagreement(views);
      // MEET to a known node closes its old link; the other node opens a new one right after.
      const broken = nudged && missingAmong(views, nodes).find(({ why }) => why === 'disconnected');
      return broken ? describeLink(broken) : undefined;
    }
    if (step.roles && elapsedMs >= nextNudgeMs) {
      nextNudgeMs = elapsedMs + nudgePauseMs;
      nudged = true;
      // A node that does not know the other may have been told to forget it, and a MEET would add it again.
      const acquainted = outdated.filter(([told, other]) => knows(views, other, told));
      await introduce(acquainted, context);
    }
    const [told, viewer] = example;
    const reason = say`${mention(viewer.address)} does not know the state of ${mention(told.address)} yet`;
    return stillWaiting(context, reason, outdated.length);
  });
}

/** The result throws a TribError once a master has been marked as failed for longer than an election takes. A move waits for its masters. */
function watchOutage({ plan, pool, clock }: StepContext): (nodes: readonly NodeRef[]) => Promise<void> {
  const isElectionOver = watchElection(clock);
  return async (nodes) => {
    if (stepsOf(plan.steps, 'move-slots').length > 0) return;
    const failedIds = await askFailedIds(nodes, pool);
    const failed = nodes.find(({ id }) => failedIds.has(id));
    if (isElectionOver(failed !== undefined) && failed !== undefined)
      throw new TribError(
        'timeout',
        say`${mention(failed.address)} has failed, and no replica has replaced it.`,
        {
          hint: say`Its slots are not served. See ${advice`trib check`}.`,
        },
      );
  };
}

/**
 * Queries all nodes, except dead ones that have no slots, and those that were removed. A text is a reason
 * to wait.
 */
async function queryRelevant(
  all: readonly NodeRef[],
  { pool, plan, learned }: StepContext,
): Promise<{ readonly nodes: NodeRef[]; readonly views: NodeView[] | Text }> {
  const parser = new NodesParser();
  const asked = all.map((node) => ({ node, view: askNode(pool, node, { parser, waitMs: 0 }) }));
  // A node that does not answer may take long to time out; the first that answers already knows which have failed.
  const first = await Promise.any(asked.map(({ view }) => view)).catch(ifThrown(AggregateError, undefined));
  const counting = await filterAsync(asked, async ({ node, view }) => {
    const line = first && lineIn(first, node.id);
    // It has died, and was removed after the plan was made.
    if (first !== undefined && first.lines.length > 1 && line === undefined)
      return view.then(() => true, ifFailed(false));
    if (line?.slots.length !== 0) return true;
    if (line.flags.includes('fail')) return false;
    // A former target learns nothing about the slots that it still imports, until its shard is reunited.
    if (!learned.replaced.has(node.id)) return true;
    return view.then(({ lines }) => ownLineOf(lines)?.importing.length === 0, ifFailed(true));
  });
  const views = await Promise.all(counting.map(({ view }) => view)).catch(reasonToWait);
  const nodes = counting.map(({ node }) => node);
  if (!Array.isArray(views)) return { nodes, views };
  const joining = stepsOf(plan.steps, 'join').map(({ node }) => node.id);
  const removed = views.map((view) => !joining.includes(view.id) && wasRemoved(view, views));
  return { nodes: nodes.filter((_, at) => !removed[at]), views: views.filter((_, at) => !removed[at]) };
}

/** True for a node without slots that all others have forgotten, as after another run has removed it. */
function wasRemoved(view: NodeView, views: readonly NodeView[]): boolean {
  if (lineIn(view, view.id)?.slots.length !== 0) return false;
  if (views.some((other) => other !== view && lineIn(other, view.id) !== undefined)) return false;
  return views.some((other) => other !== view && other.lines.some(({ slots }) => slots.length > 0));
}

/**
 * Pairs of nodes of which the second has an outdated view of the first: of its slots or, with `roles`, its master.
 */
function outdatedPairs(views: readonly NodeView[], { nodes, roles }: WaitAgreement): [NodeRef, NodeRef][] {
  return nodes.flatMap((node, index) => {
    const own = summaryOf(views[index], node.id, roles);
    return nodes
      .filter((_, other) => summaryOf(views[other], node.id, roles) !== own)
      .map((other): [NodeRef, NodeRef] => [node, other]);
  });
}

function knows(views: readonly NodeView[], node: NodeRef, other: NodeRef): boolean {
  const view = views.find(({ id }) => id === node.id);
  return view !== undefined && lineIn(view, other.id) !== undefined;
}

/** What a view reports about a node, in comparable form. */
function summaryOf(view: NodeView | undefined, id: string, roles: boolean): string {
  const line = view && lineIn(view, id);
  if (line === undefined) return '';
  return `${slotSignature([line])} ${roles ? (line.masterId ?? '') : ''}`;
}
