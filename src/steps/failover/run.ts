/**
 * Promotes replicas with CLUSTER FAILOVER. The reply OK only means that the failover has started, so this waits for
 * its result. Source: Redis cluster.c clusterHandleManualFailover.
 */

import {
  ConnectionBroke,
  ifFailed,
  ifThrown,
  ReplyError,
  reasonToWait,
  refusal,
} from '../../client/command.ts';
import { isFailing } from '../../cluster/merge.ts';
import type { NodeView } from '../../cluster/topology.ts';
import { untilAppendOnlyFile } from '../../context/append-only-file.ts';
import { joinLimits, type Outcome, type StepContext, stillWaiting } from '../../context/context.ts';
import { note } from '../../context/events.ts';
import { advice } from '../../core/advice.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { type Attempt, poll } from '../../core/poll.ts';
import type { MoveContext } from '../../move/context.ts';
import type { NodeRef } from '../../plan/plan.ts';
import type { Failover, FailoverWay, TakeOver } from '../../plan/steps/failover.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { hasBug } from '../../protocol/text/releases.ts';
import { isMasterAlready, isMasterAway, versionFrom } from '../../protocol/text/server-replies.ts';
import { askNode } from '../../survey/ask-node.ts';
import { askNodeTimeoutMs } from '../../survey/ask-settings.ts';
import { fetchNodes, isMaster, ownLineOf } from '../../survey/cluster-nodes.ts';
import { probeClientPort } from '../../transfer/migrate/probe-port.ts';
import { replicate } from '../replicate.ts';
import { waitReplicaSync } from '../wait-replica-sync.ts';
import { waitAgreement } from '../waits/wait-agreement.ts';
import { outrankIfSilent } from './outrank.ts';
import { untilRejoinDelayEnds } from './rejoin-delay.ts';

/**
 * A server gives up a manual failover after 5 s; elections take slightly longer. A busy server gets a second attempt.
 */
const attemptMs = 7000;
/** The master holds its clients back for 5 s, and a node has 2 s to show that it runs. */
const handOverMs = 3000;
/** A failover takes less unless something holds it up. */
const usualMs = 1000;
/** A new replica is known everywhere within half a node timeout; MEET speeds this up. */
const knownWithinMs = 5000;
const pauseMs = 100;

export async function failover(step: Failover, context: StepContext): Promise<Outcome> {
  const { replica, way } = step;
  const view = await askNode(context.pool, replica);
  if (isServing(view)) return 'already';
  if (way !== 'takeover') await untilKnownAsReplica(replica, view, context);
  if (way === 'manual' && hasBug(versionFrom(view), 'hands-over-only-writes'))
    await untilWritten(replica, context);
  let outranking: Promise<boolean> | undefined;
  const outrank = (): Promise<boolean> => outrankIfSilent(replica, step.master, context);
  const timer = context.clock.after(handOverMs, () => (outranking = outrank()));
  try {
    await sendFailover(replica, way, context);
    await untilPromoted(step, context);
    // Until its master has heard of the result, trib may be the only one that has. A new cluster has no writes to undo.
    if (
      way === 'manual' &&
      context.plan.operation !== 'create' &&
      !(await hasSteppedDown(step.master, context))
    )
      outranking = outrank();
    if (await outranking) await refuseOutranked(step, context);
    return 'done';
  } catch (error) {
    // It may have fallen silent in a later attempt.
    if (error instanceof TribError) await outrank();
    throw error;
  } finally {
    timer.cancel();
    await outranking;
  }
}

/** False if the master still claims its slots after `handOverMs`. */
function hasSteppedDown(master: NodeRef, { pool, clock }: StepContext): Promise<boolean> {
  const hasNoSlots = async (): Promise<boolean> => {
    const lines = await fetchNodes(pool.at(master), { timeoutMs: usualMs }).catch(ifFailed([]));
    return !ownLineOf(lines)?.slots.length;
  };
  return poll(hasNoSlots, { clock, timeoutMs: handOverMs });
}

/** A replica that returns from its silence takes itself for the master until it hears of the higher epoch. Throws a TribError. */
async function refuseOutranked({ replica, master }: Failover, context: StepContext): Promise<void> {
  await waitAgreement({ kind: 'wait-agreement', nodes: [replica, master], roles: true }, context);
  if (!isServing(await askNode(context.pool, replica)))
    throw new TribError(
      'failed',
      `${nameOfRef(replica)} was not promoted, because it fell silent during the failover.`,
    );
}

export async function takeOver(
  { node, master }: TakeOver,
  context: MoveContext,
  beforePromotion?: () => Promise<void>,
): Promise<Outcome> {
  const before = await askNode(context.pool, node);
  if (isServing(before)) return 'already';
  const joinedMs = context.clock.monotonicMs();
  try {
    await replicate({ kind: 'replicate', node, master, formerMasterId: '' }, context);
    await waitReplicaSync({ kind: 'wait-replica-sync', replica: node, master }, context);
    await refuseClosedPort(node, master, context);
    // Until then, a crash of the new master would leave its shard empty.
    await untilAppendOnlyFile(context.pool.at(node), context);
    // A bundled node that is alone does not count as a minority.
    if (!before.isBundled) await untilRejoinDelayEnds(node, joinedMs, context);
    await beforePromotion?.();
    return await failover({ kind: 'failover', replica: node, master, way: 'manual' }, context);
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
    // If the master dies, the cluster may elect this node.
    const view = await askNode(context.pool, node).catch(ifFailed(undefined));
    if (view !== undefined && hasWon(view, master)) return 'done';
    throw error;
  }
}

/** The new node has connected to its master, which does not show that replicas can connect to it. */
async function refuseClosedPort(node: NodeRef, master: NodeRef, { pool, plan }: StepContext): Promise<void> {
  if (!stepsOf(plan.steps, 'replicate').some((step) => step.master.id === node.id)) return;
  const closed = await askNode(pool, master)
    .then((view) => probeClientPort(pool, view, node, 'replication'))
    .catch(ifFailed(undefined));
  if (closed === undefined) return;
  throw new TribError(
    'unsafe',
    `${nameOfRef(master)} cannot connect to ${formatAddress(closed.address)}, so its replicas may be unable to follow that node: ${closed.cause}.`,
    { hint: `${nameOfRef(master)} is still the master. ${closed.remedy}.` },
  );
}

export function isServing(view: Pick<NodeView, 'id' | 'lines'>): boolean {
  const own = view.lines.find(({ id }) => id === view.id);
  return own?.flags.includes('master') === true && own.slots.length > 0;
}

/**
 * True if the node serves because it won an election against this master.
 *
 * A node that won an election a few seconds ago and has become a replica again still counts the old votes: it
 * promotes itself at once, with its old epoch, until the other nodes correct it. A former master that already
 * replicates the node shows the node's epoch. Source: cluster.c clusterHandleSlaveFailover (failover_auth_count),
 * clusterGenNodeDescription.
 */
export function hasWon(view: Pick<NodeView, 'id' | 'lines'>, master: Pick<NodeRef, 'id'>): boolean {
  const own = view.lines.find(({ id }) => id === view.id);
  const former = view.lines.find(({ id }) => id === master.id);
  if (!isMaster(own) || (!isServing(view) && former?.slots.length !== 0)) return false;
  return former === undefined || former.masterId === own.id || own.configEpoch > former.configEpoch;
}

/**
 * Waits until the master and the voters know the node as a replica: otherwise the master does not hand over and the
 * others do not vote. On timeout the failover itself reports the reason.
 */
async function untilKnownAsReplica(replica: NodeRef, view: NodeView, context: StepContext): Promise<void> {
  const voters = view.lines
    .filter(
      (line) =>
        line.flags.includes('master') && line.linkState === 'connected' && !isFailing(line) && line.ip !== '',
    )
    .map(({ id, ip, port, busPort }): NodeRef => ({ id, address: { host: ip, port }, busPort }));
  const limited = { ...context, joinTimeoutMs: Math.min(context.joinTimeoutMs, knownWithinMs) };
  const step = { kind: 'wait-agreement', nodes: [replica, ...voters], roles: true } as const;
  await waitAgreement(step, limited).catch(ifFailed(undefined));
}

/** By default a master sends its replicas a PING every 10 s, which counts as a write. */
const pingWithinMs = 12_000;

/**
 * Waits for the first bytes of the master's replication stream. On timeout the failover itself reports the reason.
 */
async function untilWritten(node: NodeRef, context: StepContext): Promise<void> {
  const timeoutMs = Math.min(pingWithinMs, context.joinTimeoutMs);
  const hasOffset = async () => ((await askNode(context.pool, node)).replication.offset ?? 0) > 0;
  const isWritten = await poll(hasOffset, { ...joinLimits(context), timeoutMs });
  if (!isWritten && context.signal.aborted) throw new Interrupted();
}

/** A replica refuses while its bus link to the master is being made, which takes a moment. */
const busLinkMs = 2000;

async function sendFailover(node: NodeRef, way: FailoverWay, context: StepContext): Promise<void> {
  const { pool, clock } = context;
  const command = ['CLUSTER', 'FAILOVER', ...(way === 'manual' ? [] : [way.toUpperCase()])];
  const send = async ({ count, renew }: Attempt) => {
    const [reply] = await pool.at(node).pipeline([command]).catch(ifThrown(ConnectionBroke, []));
    if (count === 1) renew();
    // The reply was lost. A second command would abandon an election that the first has started.
    if (reply === undefined) {
      const isPromoted = async () => isServing(await askNode(pool, node));
      return { reply, isEarly: !(await poll(isPromoted, { clock, timeoutMs: usualMs })) };
    }
    const isAway = reply instanceof ReplyError && isMasterAway(reply.message);
    return { reply, isEarly: isAway && (await askNode(pool, node)).masterLinkUp === true };
  };
  const { reply } = await poll(send, {
    clock,
    timeoutMs: busLinkMs,
    pauseMs,
    until: ({ isEarly }) => !isEarly,
  });
  // An earlier failover may have succeeded just now.
  if (!(reply instanceof ReplyError) || isMasterAlready(reply.message)) return;
  if (isMasterAway(reply.message)) {
    throw new TribError(
      'unsafe',
      `${formatAddress(node.address)} is not connected to its master, which therefore cannot hand over.`,
      {
        hint: 'To promote it anyway, use trib failover with --force. Writes that it has not received are lost.',
      },
    );
  }
  throw refusal(node.address, command, reply);
}

const afterElection = ` If its shard had a failover within the last four node timeouts, wait that long, then use ${advice`trib resume`}.`;
const strongerWays: Readonly<Record<FailoverWay, string>> = {
  manual: `${afterElection} To promote the replica without its master, use trib failover with --force; to skip the vote of the other masters too, with --takeover.`,
  force: `${afterElection} To skip the vote of the other masters, use --takeover instead of --force.`,
  takeover: '',
};

async function untilPromoted({ replica, master, way }: Failover, context: StepContext): Promise<void> {
  const name = formatAddress(replica.address);
  let [isMistaken, wasUnlinked, willPass, isSilent] = [false, false, false, false];
  let [attempts, maxAttempts, attemptAtMs] = [1, 2, 0];
  const giveUp = (reason: string | undefined) =>
    isSilent
      ? new TribError('timeout', `It is unknown whether ${name} was promoted: ${reason}.`, {
          hint: `See ${advice`trib check`}.`,
        })
      : new TribError('timeout', `${name} was not promoted: ${reason}.`, {
          hint: `The slots keep their owner. See ${advice`trib check`}.${strongerWays[way]}`,
        });
  // A replica that has lost an election, as right after another one, stands again after four node timeouts.
  const retryMs = 4 * (await askNodeTimeoutMs(context.pool.at(replica))) + 1000;
  const standsAgain = retryMs - 1000 <= context.joinTimeoutMs;
  const secondMs = standsAgain ? Math.max(attemptMs, retryMs) : attemptMs;
  // Each attempt makes the clients of the master wait, so there are two, and a third if a lost link has spoilt one.
  const mayRepeat = (): boolean => attempts < maxAttempts;
  const timeoutMs = (): number =>
    willPass
      ? attemptAtMs + (mayRepeat() ? secondMs : 0) + attemptMs
      : Math.min(context.joinTimeoutMs, 2 * attemptMs);
  const whyNot = async (attempt: Attempt): Promise<string | undefined> => {
    willPass = false;
    const view = await askNode(context.pool, replica).catch(reasonToWait);
    isSilent = typeof view === 'string';
    if (typeof view === 'string') return view;
    if (hasWon(view, master)) return undefined;
    const wasMistaken = isMistaken;
    isMistaken = isServing(view);
    const isUnlinked = way === 'manual' && view.masterLinkUp === false;
    if (isUnlinked) [wasUnlinked, maxAttempts] = [true, 3];
    const isOver = attempt.elapsedMs - attemptAtMs > (wasUnlinked ? attemptMs : secondMs) && !isUnlinked;
    const isDue = isOver && mayRepeat();
    if (isDue) [attempts, attemptAtMs, wasUnlinked] = [attempts + 1, attempt.elapsedMs, false];
    // After the correction by other nodes, start the failover again.
    if (isDue || (wasMistaken && !isMistaken)) await sendFailover(replica, way, context);
    const reason = whyNotYet(view, master);
    const hasMaster = view.lines.some((line) => line.id === master.id && line.linkState === 'connected');
    willPass = standsAgain && (reason === noVotes || (isUnlinked && hasMaster));
    stillWaiting(context, `${name} is not a master yet: ${reason}`);
    return reason;
  };
  let isTold = false;
  await poll(whyNot, {
    ...{ ...joinLimits(context), timeoutMs, giveUp },
    until: (reason) => reason === undefined,
    onWait: (reason, { elapsedMs }) => {
      if (!isTold && elapsedMs > usualMs) context.emit(note(`Waiting until ${name} is a master: ${reason}.`));
      isTold = elapsedMs > usualMs;
    },
  });
}

const noVotes = 'its master has not handed over, or the other masters have not voted for it';

/** The most likely reason, from the replica's own view. */
function whyNotYet(view: NodeView, master: NodeRef): string {
  if (isServing(view))
    return 'it counts the votes of an earlier election, and the other nodes do not accept it';
  const voters = view.lines.filter(({ flags, slots }) => flags.includes('master') && slots.length > 0);
  const able = voters.filter((line) => line.linkState === 'connected' && !isFailing(line));
  if (able.length <= voters.length / 2) {
    return `it reaches only ${able.length} of ${voters.length} masters with slots, which is no majority`;
  }
  if (view.masterLinkUp === false)
    return `it is not connected to its master ${formatAddress(master.address)}`;
  const ofMaster = view.lines.find(({ id }) => id === master.id);
  if (ofMaster?.slots.length === 0) return 'its master has no slots';
  return noVotes;
}
