/**
 * Keeps a replica that has fallen silent during a planned failover from taking the shard later. It may have won the election without
 * any node having heard of that. It would return with the highest epoch and old data, and undo all writes since.
 */

import { ifFailed, ReplyError } from '../../client/command.ts';
import { type Peer, peerOfLine } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { isFailing } from '../../cluster/merge.ts';
import type { StepContext } from '../../context/context.ts';
import { type TribEvent, warning } from '../../context/events.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { type NodeRef, nameOfRef } from '../../plan/plan.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { askNode } from '../../survey/ask-node.ts';
import { fetchNodes, isMaster, ownLineOf } from '../../survey/cluster-nodes.ts';
import { presenceOf } from '../../survey/presence.ts';
import { waitAgreement } from '../waits/wait-agreement.ts';
import { isServing } from './promote.ts';

/** The master holds its clients back for 5 s, and a node has 2 s to show that it runs. */
const handOverMs = 3000;
const answering = { timeoutMs: 1000 };

/** Runs `promote`, and raises the epoch of the master if the replica falls silent meanwhile. Throws a TribError. */
export async function withoutUnheardElection(
  step: Failover,
  context: StepContext,
  promote: () => Promise<void>,
): Promise<void> {
  // The other ways are meant to depose the master, and a new cluster has no writes to undo.
  if (step.way !== 'manual' || context.plan.operation === 'create') return promote();
  let isWarned = false;
  const onRefusal = (): void => {
    if (!isWarned) context.emit(adviseBump(step));
    isWarned = true;
  };
  const outrankNow = () => outrank(step.master, context, onRefusal);
  const outrankIfSilent = async () => (await isSilent(step.replica, context)) && outrankNow();
  let outranking: Promise<boolean> | undefined;
  const timer = context.clock.after(handOverMs, () => (outranking = outrankIfSilent()));
  try {
    await promote();
    // Until its master has heard of the result, trib may be the only one that has.
    const isOutranked = !(await hasSteppedDown(step, context)) && (await outrankNow());
    if (isOutranked || (await outranking)) await refuseOutranked(step, context);
    else if (isWarned) throw promotedUnheard(step);
  } catch (error) {
    // It may have fallen silent in a later attempt.
    if (error instanceof TribError) await outrankIfSilent();
    throw error;
  } finally {
    timer.cancel();
    await outranking;
  }
}

function adviseBump({ replica, master }: Failover): TribEvent {
  return warning(
    `${nameOfRef(replica)} may have won its election. Before it returns, run CLUSTER BUMPEPOCH on ${nameOfRef(master)}: otherwise it can take the shard with old data.`,
  );
}

function promotedUnheard({ replica, master }: Failover): TribError {
  return new TribError(
    'failed',
    `${nameOfRef(replica)} was promoted, but ${nameOfRef(master)} did not hear of that in time. Writes that it has accepted since may be lost.`,
  );
}

/** False if the master still claims its slots after `handOverMs`. */
function hasSteppedDown({ master }: Failover, { pool, clock }: StepContext): Promise<boolean> {
  const hasNoSlots = async () => !ownLineOf(await linesOf(master, pool))?.slots.length;
  return poll(hasNoSlots, { clock, timeoutMs: handOverMs });
}

async function isSilent(replica: NodeRef, context: StepContext): Promise<boolean> {
  const pool = context.pool.withoutRetries();
  return (await presenceOf(replica, { pool }, answering).finally(() => pool.close())) !== 'there';
}

/** Raises the epoch of the master if it still serves. Returns true if it has. Throws no TribError. */
async function outrank(master: NodeRef, context: StepContext, onRefusal: () => void): Promise<boolean> {
  const pool = context.pool.withoutRetries();
  try {
    const lines = await linesOf(master, pool);
    const own = ownLineOf(lines);
    if (!isMaster(own) || own.slots.length === 0 || !(await isMasterOfMajority(own, lines, pool)))
      return false;
    const [reply] = await pool
      .at(master)
      .pipeline([['CLUSTER', 'BUMPEPOCH']], answering)
      .catch(ifFailed([]));
    const isRaised = reply !== undefined && !(reply instanceof ReplyError);
    if (!isRaised) onRefusal();
    return isRaised;
  } finally {
    pool.close();
  }
}

/**
 * The master may be the one that is cut off. A higher epoch would then win the shard back from a replica that serves, so most masters
 * have to confirm that it still has its slots, and none may know better.
 */
async function isMasterOfMajority(
  own: NodeLine,
  lines: readonly NodeLine[],
  pool: ClientPool,
): Promise<boolean> {
  const others = lines.filter((line) => line !== own && isMaster(line) && line.slots.length > 0);
  const views = await Promise.all(others.map((line) => linesOf(peerOfLine(line), pool)));
  const seen = views.flatMap((view) => view.find(({ id }) => id === own.id) ?? []);
  const confirming = seen.filter((line) => !isFailing(line));
  return seen.every(({ slots }) => slots.length > 0) && confirming.length + 1 > (others.length + 1) / 2;
}

/** Empty if the node does not answer. */
function linesOf(node: Peer, pool: ClientPool): Promise<NodeLine[]> {
  return fetchNodes(pool.at(node), answering).catch(ifFailed([]));
}

/** A replica that returns from its silence takes itself for the master until it hears of the higher epoch. Throws a TribError. */
async function refuseOutranked({ replica, master }: Failover, context: StepContext): Promise<void> {
  await waitAgreement({ kind: 'wait-agreement', nodes: [replica, master], roles: true }, context);
  if (!isServing(await askNode(context.pool, replica)))
    throw new TribError(
      'failed',
      `${nameOfRef(replica)} was not promoted, because the other nodes did not hear of it in time.`,
    );
}
