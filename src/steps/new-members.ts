/**
 * Makes sure that the nodes which a plan has added are still in their places: before the node that they replace leaves, and at
 * the end. Other steps pass over a node that has failed, and accept any role on which all nodes agree.
 */

import { reasonToWait } from '../client/command.ts';
import { type Peer, peerOfLine } from '../client/peer.ts';
import { whyBehind } from '../cluster/model/readiness.ts';
import { lineIn, type NodeView } from '../cluster/model/topology.ts';
import { reportingWait, type StepContext, type StepOutcome } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import { DataWait, joinLimit } from '../data-wait/wait.ts';
import { workerOfPlan } from '../data-wait/workers.ts';
import { warning } from '../events/events.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { type NodeRef, nameOfRef } from '../plan/plan.ts';
import { isOfOtherShard, nodesOfShard, shardsIn } from '../plan/shards.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { mention } from '../protocol/text/addresses.ts';
import { ownLineOf } from '../protocol/text/nodes.ts';
import { askNode, isView } from '../survey/ask-node.ts';
import { askFailedIds } from '../survey/presence.ts';

const answering = { timeoutMs: 2000, waitMs: 0 };

interface Demand {
  /** Members that can report it as failed. */
  readonly askedNodes: readonly NodeRef[];
  /** It must have the data of its shard. */
  readonly needsCopy: boolean;
  /** Begins an error: "X stays in the cluster, because Y". */
  readonly subject: Text;
}

/** Waits until the nodes that replace the leaving one have the data. Throws a TribError. */
export async function untilReplaced(
  leaving: NodeRef,
  members: readonly NodeRef[],
  context: StepContext,
): Promise<StepOutcome> {
  let outcome: StepOutcome = 'already';
  for (const node of replacementsOf(leaving, context.plan)) {
    const subject = say`${mention(leaving)} stays in the cluster, because its replacement ${mention(node)}`;
    const { waited } = await untilInPlace(node, { askedNodes: members, needsCopy: true, subject }, context);
    if (waited === 'done') outcome = waited;
  }
  return outcome;
}

function replacementsOf(leaving: NodeRef, plan: StepContext['plan']): NodeRef[] {
  if (plan.operation === 'replace-node') return stepsOf(plan.steps, 'join').map(({ node }) => node);
  const shard = shardsIn(plan)
    .map(nodesOfShard)
    .find((nodes) => nodes.some(({ id }) => id === leaving.id));
  return stepsOf(plan.steps, 'replicate')
    .filter(
      ({ node, master }) =>
        shard?.some(({ id }) => id === master.id) && isOfOtherShard(node, master.id, plan),
    )
    .map(({ node }) => node);
}

/** For the end of a plan. Throws a TribError. */
export async function confirmNewMembers(context: StepContext): Promise<void> {
  const { operation, steps } = context.plan;
  const confirm = async (node: NodeRef, askedNodes: readonly NodeRef[]): Promise<void> => {
    const subject = say`${mention(node)} has joined the cluster, but`;
    const { view } = await untilInPlace(node, { askedNodes, needsCopy: false, subject }, context);
    if (operation === 'add-node') warnIfMigrated(view, context);
  };
  for (const { node, members } of operationTraits[operation].confirmsNewMembers ? stepsOf(steps, 'join') : [])
    await confirm(node, members);
}

/** The cluster can give a replica another master while it gets its first copy. */
function warnIfMigrated(view: NodeView | undefined, { plan, pool, emit }: StepContext): void {
  const [step] = stepsOf(plan.steps, 'replicate');
  const other = view && lineIn(view, ownLineOf(view.lines)?.masterId ?? '');
  if (step === undefined || other === undefined || !isOfOtherShard(other, step.master.id, plan)) return;
  const [name, wanted] = [mention(step.node), mention(step.master)];
  emit(
    warning(
      say`${name} follows ${mention(pool.addressOf(peerOfLine(other)))} instead of ${wanted}: the cluster moves spare replicas to masters that have none. To give ${wanted} one more, add another node.`,
    ),
  );
}

/** Waits for a node that restarts or copies its master, but not for one that the cluster has marked as failed. */
async function untilInPlace(
  node: NodeRef,
  { askedNodes, needsCopy, subject }: Demand,
  context: StepContext,
): Promise<{ readonly waited: StepOutcome; readonly view: NodeView | undefined }> {
  const { pool, plan } = context;
  const others = askedNodes.filter(({ id }) => id !== node.id);
  const hint = say`See: ${advice`trib check ${nameOfRef(others[0] ?? node)}`}`;
  const giveUp = (reason: Text) =>
    new TribError('timeout', say`${subject} is not ready: ${reason}.`, { hint });
  let master: Peer | undefined;
  const wait = new DataWait(context, joinLimit(context, 'advance'), () => [
    workerOfPlan(node, context, master),
  ]);
  const report = reportingWait(context, say`${mention(node)} is not ready yet`, wait);
  let view: NodeView | undefined;
  const waited = await wait.until(giveUp, async (attempt) => {
    const answer = await askNode(pool, node, answering).catch(reasonToWait);
    view = !isView(answer) ? undefined : answer;
    master = masterIn(view) ?? master;
    const isMarked = (view === undefined || needsCopy) && (await askFailedIds(others, pool)).has(node.id);
    const fault = view ? lostRole(view, plan) : isMarked && !(await wait.isAlive(node)) && 'has failed since';
    if (fault) throw new TribError('failed', say`${subject} ${fault}.`, { hint });
    const reason = !isView(answer) ? answer : whyNotReady(answer, needsCopy, isMarked);
    if (reason === undefined) return undefined;
    report(reason, attempt);
    return reason;
  });
  return { waited, view };
}

function masterIn(view: NodeView | undefined): Peer | undefined {
  const line = view && lineIn(view, ownLineOf(view.lines)?.masterId ?? '');
  return line && peerOfLine(line);
}

function whyNotReady(view: NodeView, needsCopy: boolean, isMarked: boolean): string | undefined {
  if (isMarked) return 'other nodes still report it as failed';
  const masterId = ownLineOf(view.lines)?.masterId;
  return needsCopy && masterId !== undefined ? whyBehind(view, masterId, undefined) : undefined;
}

/** A node that restarts can have an older nodes.conf, or none. */
function lostRole({ id, lines }: NodeView, { steps }: StepContext['plan']): string | undefined {
  const own = ownLineOf(lines);
  const isSuccessor = stepsOf(steps, 'take-over').some(({ node }) => node.id === id);
  if (isSuccessor && own?.masterId !== undefined) return 'is a replica now';
  if (own === undefined || own.slots.length > 0 || own.masterId !== undefined) return undefined;
  const copiers = [...stepsOf(steps, 'replicate'), ...stepsOf(steps, 'take-over')];
  if (copiers.some(({ node }) => node.id === id)) return 'is a master without slots now';
  return lines.length === 1 ? 'has forgotten the other nodes' : undefined;
}
