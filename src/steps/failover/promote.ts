/**
 * Sends CLUSTER FAILOVER. The reply OK only means that the failover has started, so this waits for its result.
 * Source: Redis cluster.c clusterHandleManualFailover.
 */

import {
  type Command,
  ConnectionBroke,
  ifThrown,
  type Reply,
  ReplyError,
  reasonToWait,
  refusal,
} from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { peerOfLine } from '../../client/peer.ts';
import { isFailing } from '../../cluster/model/merge.ts';
import { lineIn, type NodeView, nodeById } from '../../cluster/model/topology.ts';
import { joinLimits, type StepContext, stillWaiting, uninterruptible } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { type Attempt, poll } from '../../core/poll.ts';
import { say, type Text } from '../../core/text.ts';
import { note } from '../../events/events.ts';
import type { NodeRef } from '../../plan/plan.ts';
import type { Failover, FailoverWay } from '../../plan/steps/failover.ts';
import { failoverCommand } from '../../plan/steps/failover.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isMaster } from '../../protocol/text/nodes.ts';
import { isMasterAlready, isMasterAway } from '../../protocol/text/server-replies.ts';
import { askNode, isView } from '../../survey/ask-node.ts';
import { askNodeTimeoutMs } from '../../survey/ask-settings.ts';
import { isBesideMaster, refuseStalledReplica, warnUnlessHeard } from './beside-master.ts';

/**
 * A server gives up a manual failover after 5 s; elections take slightly longer. A busy server gets a second attempt.
 */
const attemptMs = 7000;
/** A failover takes less unless something holds it up. */
const usualMs = 1000;
const pauseMs = 100;

/** Throws a TribError. */
export async function promote(step: Failover, context: StepContext): Promise<void> {
  const sentMs = await untilPromoted(step, await sendFailover(step, context), context);
  if (isBesideMaster(step, context)) await warnUnlessHeard(step, sentMs, context);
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

/** A replica refuses while its bus link to the master is being made, which takes a moment. */
const busLinkMs = 2000;
/** A forced failover that arrives late undoes what the master has accepted meanwhile. A timeout resets the connection. */
const forcing = { timeoutMs: 2000, waitMs: Number.POSITIVE_INFINITY };

/** Undefined if the connection broke. Throws a TribError. */
async function request(client: NodeClient, command: Command, isUrgent: boolean): Promise<Reply | undefined> {
  try {
    const asking = client.pipeline([command], isUrgent ? forcing : {});
    return (await asking.catch(ifThrown(ConnectionBroke, [])))[0];
  } catch (error) {
    if (!isUrgent || !(error instanceof TribError) || error.code !== 'timeout') throw error;
    throw new TribError('timeout', say`${error.text} It is unknown whether it takes over.`, {
      hint: say`If it does so later, it undoes the writes that it lacks. If it is frozen, kill that server instead of letting it continue. See ${advice`trib check`}.`,
      cause: error,
    });
  }
}

/** Returns the time from which the master's writes may not reach the replica. */
async function sendFailover(step: Failover, context: StepContext): Promise<number> {
  const node = step.replica;
  const { pool, clock } = context;
  const command = failoverCommand(step);
  const isUrgent = isBesideMaster(step, context);
  let sentMs = 0;
  const send = async ({ count, renew }: Attempt) => {
    sentMs = isUrgent ? await refuseStalledReplica(step, context) : clock.monotonicMs();
    const reply = await request(pool.at(node), command, isUrgent);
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
  if (!(reply instanceof ReplyError) || isMasterAlready(reply.message)) return sentMs;
  if (isMasterAway(reply.message)) {
    throw new TribError(
      'unsafe',
      say`${mention(node.address)} is not connected to its master, which therefore cannot hand over.`,
      {
        reason: 'replica-not-ready',
        hint: 'To promote it anyway, use trib failover with --force. Writes that it has not received are lost.',
      },
    );
  }
  throw refusal(node.address, command, reply);
}

function sendAgain(step: Failover, view: NodeView, context: StepContext): Promise<number> {
  refuseOtherShard(step, view, context);
  return sendFailover(step, context);
}

/** The cluster moves spare replicas to masters that have none. The command would then fail over that shard. Throws a TribError. */
export function refuseOtherShard(
  { replica, master }: Failover,
  view: NodeView,
  { restarts }: StepContext,
): void {
  const present = lineIn(view, lineIn(view, view.id)?.masterId ?? '');
  const [planned, found] = [master.id, present?.id ?? ''].map((id) => nodeById(restarts.topology, id));
  if (present === undefined || planned === undefined || found === undefined) return;
  if ((planned.masterId ?? planned.id) === (found.masterId ?? found.id)) return;
  const [name, other] = [mention(replica.address), mention(peerOfLine(present).address)];
  throw new TribError(
    'unsafe',
    say`${name} was not promoted, because it follows ${other} of another shard now.`,
    {
      hint: say`The cluster moves spare replicas to masters that have none. See ${advice`trib check`}.`,
    },
  );
}

const afterElection = say` If its shard had a failover within the last four node timeouts, wait that long, then use ${advice`trib resume`}.`;
const strongerWays: Readonly<Record<FailoverWay, Text>> = {
  manual: say`${afterElection} To promote the replica without its master, use trib failover with --force; to skip the vote of the other masters too, with --takeover.`,
  force: say`${afterElection} To skip the vote of the other masters, use --takeover instead of --force.`,
  takeover: '',
};

/** Returns that time for the last command. After Ctrl-C it sends none, but awaits the result of one that was sent. */
async function untilPromoted(step: Failover, firstSentMs: number, context: StepContext): Promise<number> {
  const { replica, master, way } = step;
  const { signal } = context;
  let sentMs = firstSentMs;
  const name = mention(replica.address);
  let [isMistaken, wasUnlinked, willPass, isSilent] = [false, false, false, false];
  let [attempts, maxAttempts, attemptAtMs] = [1, 2, 0];
  const giveUp = (reason: Text = '') =>
    isSilent
      ? new TribError('timeout', say`It is unknown whether ${name} was promoted: ${reason}.`, {
          hint: say`See ${advice`trib check`}.`,
        })
      : signal.aborted
        ? new Interrupted()
        : new TribError('timeout', say`${name} was not promoted: ${reason}.`, {
            hint: say`The slots keep their owner. See ${advice`trib check`}.${strongerWays[way]}`,
          });
  // A replica that has lost an election, as right after another one, stands again after four node timeouts.
  const retryMs = 4 * (await askNodeTimeoutMs(context.pool.at(replica))) + 1000;
  const standsAgain = retryMs - 1000 <= context.joinTimeoutMs;
  const secondMs = standsAgain ? Math.max(attemptMs, retryMs) : attemptMs;
  // Each attempt makes the clients of the master wait, so there are two, and a third if a lost link has spoilt one.
  const mayRepeat = (): boolean => attempts < maxAttempts;
  const timeoutMs = (): number => {
    if (signal.aborted) return attemptAtMs + attemptMs;
    return willPass
      ? attemptAtMs + (mayRepeat() ? secondMs : 0) + attemptMs
      : Math.min(context.joinTimeoutMs, 2 * attemptMs);
  };
  const whyNot = async (attempt: Attempt): Promise<Text | undefined> => {
    willPass = false;
    const view = await askNode(context.pool, replica).catch(reasonToWait);
    isSilent = !isView(view);
    if (!isView(view)) return view;
    if (hasWon(view, master)) return undefined;
    const wasMistaken = isMistaken;
    isMistaken = isServing(view);
    const isUnlinked = way === 'manual' && view.masterLinkUp === false;
    if (isUnlinked) [wasUnlinked, maxAttempts] = [true, 3];
    const isOver = attempt.elapsedMs - attemptAtMs > (wasUnlinked ? attemptMs : secondMs) && !isUnlinked;
    const isDue = isOver && mayRepeat() && !signal.aborted;
    if (isDue) [attempts, attemptAtMs, wasUnlinked] = [attempts + 1, attempt.elapsedMs, false];
    // After the correction by other nodes, start the failover again.
    if (isDue || (wasMistaken && !isMistaken && !signal.aborted))
      sentMs = await sendAgain(step, view, context);
    const reason = whyNotYet(view, master);
    const hasMaster = view.lines.some((line) => line.id === master.id && line.linkState === 'connected');
    willPass = standsAgain && (reason === noVotes || (isUnlinked && hasMaster));
    stillWaiting(context, say`${name} is not a master yet: ${reason}`);
    return reason;
  };
  let isTold = false;
  await poll(whyNot, {
    ...{ ...joinLimits(uninterruptible(context)), timeoutMs, giveUp },
    until: (reason) => reason === undefined,
    onWait: (reason = '', { elapsedMs }) => {
      if (!isTold && elapsedMs > usualMs)
        context.emit(note(say`Waiting until ${name} is a master: ${reason}.`));
      isTold = elapsedMs > usualMs;
    },
  });
  return sentMs;
}

const noVotes = 'its master has not handed over, or the other masters have not voted for it';

/** The most likely reason, from the replica's own view. */
function whyNotYet(view: NodeView, master: NodeRef): Text {
  if (isServing(view))
    return 'it counts the votes of an earlier election, and the other nodes do not accept it';
  const voters = view.lines.filter(({ flags, slots }) => flags.includes('master') && slots.length > 0);
  const able = voters.filter((line) => line.linkState === 'connected' && !isFailing(line));
  if (able.length <= voters.length / 2) {
    return `it reaches only ${able.length} of ${voters.length} masters with slots, which is no majority`;
  }
  if (view.masterLinkUp === false) return say`it is not connected to its master ${mention(master.address)}`;
  const ofMaster = view.lines.find(({ id }) => id === master.id);
  if (ofMaster?.slots.length === 0) return 'its master has no slots';
  return noVotes;
}
