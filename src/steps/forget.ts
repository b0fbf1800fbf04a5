/**
 * Makes all other nodes forget one: sends CLUSTER FORGET to all at once, since gossip can add the node again after 60
 * s. Includes replicas, which gossip too.
 */

import { ifSilent } from '../client/command.ts';
import { isFailing, isSettled } from '../cluster/model/merge.ts';
import { type StepContext, type StepOutcome, stillWaiting, waitFor } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import { warning } from '../events/events.ts';
import { Conflict } from '../jobs/conflict.ts';
import type { MoveContext } from '../move/context.ts';
import { type NodeRef, nameOfRef } from '../plan/plan.ts';
import type { Forget } from '../plan/steps/forget.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { ownLineOf } from '../protocol/text/nodes.ts';
import { isOwnMaster, isUnknownNode } from '../protocol/text/server-replies.ts';
import { saveConfig } from '../routines/save-config.ts';
import { fetchNodes } from '../survey/cluster-nodes.ts';
import { untilReplaced } from './new-members.ts';
import { redirectClients } from './redirect-clients.ts';
import { followsWithinMs } from './replica-failover.ts';
import { electedMeanwhile, untilCopyIsSpare } from './spare-copy.ts';

/** Reply timeout, so that a node that hangs does not delay the others. */
const replyTimeoutMs = 5000;
/** If one node takes longer to answer, the others are asked again, unless that is always so. */
const freshMs = 1000;
const maxSlowRounds = 2;

interface Answer {
  readonly node: NodeRef;
  /** Its CLUSTER NODES; undefined if it does not answer. */
  readonly lines: readonly NodeLine[] | undefined;
}

export async function forget(step: Forget, context: MoveContext): Promise<StepOutcome> {
  // Once it is forgotten, the node could join again by itself, so it redirects as a member.
  await redirectClients(step.id, context);
  let [sent, slowRounds] = [false, 0];
  const unreachable = new Set<NodeRef>();
  const leavers = stepsOf(context.plan.steps, 'forget');
  const deadIds = leavers.flatMap(({ id, onlyIfFailed }) => (onlyIfFailed ? id : []));
  const leaves = ({ id }: NodeRef): boolean => leavers.some((other) => other.id === id);
  const remaining = new Map(step.nodes.map((node) => [node.id, node]));
  const giveUp = (reason: Text) =>
    new TribError('timeout', say`${mention(step.name)} is still known to some nodes: ${reason}.`, {
      hint: say`See ${advice`trib check`}. If the node has slots, move them away with trib drain or trib del-node --drain.`,
    });
  await waitFor(context, giveUp, async ({ renew, elapsedMs }) => {
    const asked = [...remaining.values()].filter((node) => !unreachable.has(node));
    const askedMs = context.clock.monotonicMs();
    const answers = await Promise.all(asked.map((node) => ask(node, context)));
    const areOld = context.clock.monotonicMs() - askedMs > freshMs && ++slowRounds <= maxSlowRounds;
    for (const { node } of answers.filter(({ lines }) => lines === undefined)) unreachable.add(node);
    // A node that joined after the plan was made would add the forgotten node again.
    const more = nodesIn(answers).filter(
      ({ id }) => id !== step.id && !remaining.has(id) && !deadIds.includes(id),
    );
    for (const node of more) remaining.set(node.id, node);
    const knowing = answers
      .filter(({ lines }) => lines?.some(({ id }) => id === step.id))
      // A replica cannot forget its master. If it leaves too, its reset does that.
      .filter(({ node, lines = [] }) => !(leaves(node) && ownLineOf(lines)?.masterId === step.id));
    const [example] = knowing;
    // The node may send MEET to nodes that have not connected to it for a node timeout, which adds it again.
    if (example === undefined)
      return more.length === 0 && !areOld ? handshakeWith(step.name, answers) : 'not all nodes were queried';
    const own = await askLeaving(step, answers, context);
    refuseNeeded(step, knowing, own);
    const obstacle =
      leftBehindIn(step, knowing, elapsedMs, context) ??
      outdatedNodeIn(step, knowing) ??
      (own && whyNotYet(own, answers));
    const knower = formatAddress(example.node.address);
    const reason = obstacle ?? say`${mention(knower)} still knows it`;
    stillWaiting(
      context,
      obstacle ?? say`${mention(knower)} still knows ${mention(step.name)}`,
      knowing.length,
    );
    if (obstacle !== undefined) return reason;
    // Once a master has forgotten the node, it cannot be elected, so there is no way back.
    if (!sent && own !== undefined && (await untilDispensable(own, step, context)) === 'done') {
      // The wait has outdated all answers.
      unreachable.clear();
      renew();
      return reason;
    }
    sent = true;
    await Promise.all(knowing.map(({ node }) => sendForget(step, node, context)));
    return reason;
  });
  for (const node of [...unreachable].filter((one) => !leaves(one))) {
    const message = say`${mention(node)} is unreachable. When it returns, it may add ${mention(step.name)} to the cluster again; then run trib del-node again.`;
    context.emit(warning(message));
  }
  return sent ? 'done' : 'already';
}

function nodesIn(answers: readonly Answer[]): NodeRef[] {
  const lines = answers
    .flatMap((answer) => answer.lines ?? [])
    .filter((line) => isSettled(line) && line.ip !== '');
  return lines
    .filter(({ flags, port }) => !flags.includes('noaddr') && port > 0)
    .map(({ id, ip, port, busPort }) => ({ id, address: { host: ip, port }, busPort }));
}

async function ask(node: NodeRef, { pool }: StepContext): Promise<Answer> {
  const asking = fetchNodes(pool.at(node), { repeatable: true, timeoutMs: replyTimeoutMs });
  return { node, lines: await asking.catch(ifSilent(undefined)) };
}

/** Undefined for a node without an address, and for one that has failed: handshakes with it cannot succeed. */
async function askLeaving(
  step: Forget,
  answers: readonly Answer[],
  context: MoveContext,
): Promise<Answer | undefined> {
  const all = answers.flatMap((answer) => answer.lines ?? []).filter(({ id }) => id === step.id);
  const seen = all.find(({ ip, flags }) => ip !== '' && !flags.includes('noaddr'));
  if (seen === undefined || all.some(isFailing)) return undefined;
  return ask({ id: step.id, address: { host: seen.ip, port: seen.port }, busPort: seen.busPort }, context);
}

/** Throws a TribError if the node and all others agree that it has slots, or if a dead one has returned. */
function refuseNeeded(step: Forget, knowing: readonly Answer[], own: Answer | undefined): void {
  if (step.onlyIfFailed && own?.lines !== undefined)
    throw new Conflict(say`${mention(step.name)} is running again, so it stays in the cluster.`, {
      hint: say`See ${advice`trib check`}.`,
    });
  if (
    step.superseded !== true &&
    own !== undefined &&
    [own, ...knowing].every((one) => listsSlots(one, step))
  )
    throw electedMeanwhile(step.name);
}

/**
 * Why FORGET has to wait: the node still claims slots, or it is in a handshake with another. A MEET that arrives after
 * FORGET adds the node again, and moves of slots end with some (see move/releases/stale-claims.ts).
 */
function whyNotYet({ node, lines = [] }: Answer, answers: readonly Answer[]): Text | undefined {
  const name = nameOfRef(node);
  if (ownLineOf(lines)?.slots.length)
    return say`${mention(name)} does not know yet that it has been replaced`;
  return lines.every(isSettled) ? handshakeWith(name, answers) : inHandshake(name);
}

/** Waits while its shard needs the node. Throws a TribError. */
async function untilDispensable(
  { node, lines }: Answer,
  step: Forget,
  context: MoveContext,
): Promise<StepOutcome> {
  if (lines === undefined) return 'already';
  const outcome = await untilReplaced(node, step.nodes, context);
  return outcome === 'done' ? outcome : untilCopyIsSpare(node, lines, context, context.received);
}

const inHandshake = (name: string): Text =>
  say`${mention(name)} has a handshake in progress with another node`;

function handshakeWith(name: string, answers: readonly Answer[]): Text | undefined {
  const meeting = answers.flatMap(({ lines = [] }) => lines).filter((line) => !isSettled(line));
  return meeting.some(({ ip, port }) => formatAddress({ host: ip, port }) === name)
    ? inHandshake(name)
    : undefined;
}

/** A replica that was down at the step which gives it another master cannot forget its own. Throws a TribError if it stays there. */
function leftBehindIn(
  step: Forget,
  knowing: readonly Answer[],
  elapsedMs: number,
  { plan }: StepContext,
): Text | undefined {
  const moved = stepsOf(plan.steps, 'replicate').filter(({ formerMasterId }) => formerMasterId === step.id);
  const left = knowing.find(
    ({ node, lines = [] }) =>
      ownLineOf(lines)?.masterId === step.id && moved.some((one) => one.node.id === node.id),
  );
  if (left === undefined) return undefined;
  const reason = say`${mention(left.node)} was down when it was to get another master, and still follows ${mention(step.name)}`;
  if (elapsedMs < followsWithinMs) return reason;
  throw new TribError('timeout', say`${reason}.`, {
    hint: 'It answers again, so the plan can continue now.',
  });
}

/** A node with slots must not be forgotten; that it has given them up may not have propagated yet. */
function outdatedNodeIn(step: Forget, knowing: readonly Answer[]): Text | undefined {
  if (step.superseded === true) return undefined;
  const outdated = knowing.find((answer) => listsSlots(answer, step));
  return outdated && say`${mention(outdated.node.address)} still lists slots for it`;
}

function listsSlots({ lines = [] }: Answer, { id }: Forget): boolean {
  return lines.some((line) => line.id === id && line.slots.length > 0);
}

/** The next round finds out whether a node that does not answer has failed. */
async function sendForget({ id }: Forget, node: NodeRef, { pool }: StepContext): Promise<void> {
  // The node may already be forgotten, and a replica that is about to follow another master does not know that yet.
  const isExpected = (text: string): boolean => isUnknownNode(text) || isOwnMaster(text);
  const reply = await pool
    .at(node)
    .callUnless(['CLUSTER', 'FORGET', id], isExpected, {
      repeatable: true,
      timeoutMs: replyTimeoutMs,
      waitMs: Number.POSITIVE_INFINITY,
    })
    .catch(ifSilent(undefined));
  // A power failure would otherwise bring the node back.
  if (reply !== undefined) await saveConfig(pool.at(node));
}
