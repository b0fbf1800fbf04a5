/**
 * Makes sure that the masters whose keys a node has, in memory or in old files, still run, right before a step takes that node out
 * of its shard. The preflight can be minutes old by then, and the node may have the only copy of what a dead master had.
 */

import { ifSilent } from '../client/command.ts';
import { peerOfLine } from '../client/peer.ts';
import { isUp } from '../cluster/model/node-state.ts';
import { nodeById, type Topology } from '../cluster/model/topology.ts';
import { reportingWait, type StepOutcome, waitFor, watchElection } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import type { MoveContext } from '../move/context.ts';
import { reviewMaster } from '../move/recovery/review.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { type NodeRef, nameOfRef } from '../plan/plan.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { isMaster, ownLineOf } from '../protocol/text/nodes.ts';
import { fetchNodes } from '../survey/cluster-nodes.ts';

const answering = { timeoutMs: 2000 };

/** IDs of the replicas whose master is down. The rule `best-copy` decides about these. */
export function orphansIn(topology: Topology): Set<string> {
  const orphans = topology.nodes.filter(({ masterId, view }) => {
    const master = nodeById(topology, masterId ?? '');
    const isMarked = view?.lines.some(({ id, flags }) => id === masterId && flags.includes('fail'));
    return masterId !== undefined && (master === undefined || !isUp(master) || isMarked);
  });
  return new Set(orphans.map(({ id }) => id));
}

/**
 * Waits until its master and the owners of `moved` answer, or have been replaced. `seen`: the node's CLUSTER NODES of just now.
 * Throws a TribError if no successor comes, if the node itself is elected, or if its master has restarted and lacks keys.
 */
export async function untilCopyIsSpare(
  node: NodeRef,
  seen: readonly NodeLine[],
  context: MoveContext,
  moved = new SlotSet(),
): Promise<StepOutcome> {
  const isReplica = ownLineOf(seen)?.masterId !== undefined;
  if (context.orphans.has(node.id) || (!isReplica && moved.size === 0)) return 'already';
  const name = nameOfRef(node);
  let lines = seen;
  const giveUp = (reason: Text) =>
    new TribError('timeout', say`${mention(name)} keeps its data, which may be the only copy: ${reason}.`, {
      hint: say`Do not stop it. See: ${advice`trib check ${name}`}`,
    });
  const isElectionOver = watchElection(context.clock);
  const report = reportingWait(context, say`a master is down, so the copy on ${mention(name)} may be needed`);
  return waitFor(context, giveUp, async (attempt) => {
    if (attempt.count > 1) lines = await fetchNodes(context.pool.at(node), answering).catch(ifSilent(lines));
    const own = ownLineOf(lines);
    if (isReplica && isMaster(own) && own.slots.length > 0) throw electedMeanwhile(name);
    const masters = lines.filter(
      (line) =>
        line !== own &&
        line.slots.length > 0 &&
        (line.id === own?.masterId || moved.within(line.slots).size > 0),
    );
    const reasons = await Promise.all(
      masters.map((master) => whyDown(master, master.id === own?.masterId ? name : undefined, context)),
    );
    const reason = reasons.find((one) => one !== undefined);
    if (reason === undefined) return undefined;
    // A master that has returned keeps the mark for a while.
    if (
      isElectionOver(
        masters.some(({ flags, linkState }) => flags.includes('fail') && linkState !== 'connected'),
      )
    )
      throw giveUp(reason);
    report(reason, attempt);
    return reason;
  });
}

/** A master that is cut off from the cluster may still answer trib. `replica`: the name of the node if it is one of this master. Throws a TribError. */
async function whyDown(
  master: NodeLine,
  replica: string | undefined,
  context: MoveContext,
): Promise<Text | undefined> {
  const { pool, journal } = context;
  const peer = peerOfLine(master);
  const address = mention(pool.addressOf(peer));
  const name = replica === undefined ? say`the target ${address}` : say`its master ${address}`;
  if (master.flags.includes('fail')) return say`the cluster has marked ${name} as failed`;
  const info = await pool.at(peer).info('default', answering).catch(ifSilent(undefined));
  if (info === undefined) return say`${name} does not answer`;
  if (replica === undefined && !journal.isUnsaved(master.id)) return undefined;
  await reviewMaster(master.id, info, context, true);
  const owned = SlotSet.fromRanges(master.slots);
  // A repair is what follows a loss.
  if (
    !operationTraits[context.plan.operation].followsLosses &&
    journal.lossReports.some(({ slots }) => owned.within(slots).size > 0)
  )
    throw new TribError(
      'failed',
      say`${replica ? mention(replica) : 'The node'} keeps its data, because ${name} may lack keys.`,
    );
  return undefined;
}

export function electedMeanwhile(name: string): TribError {
  return new TribError(
    'unsafe',
    say`${mention(name)} has been elected master meanwhile, so it stays in its shard.`,
    {
      hint: say`Do not stop it. See: ${advice`trib check ${name}`}`,
    },
  );
}
