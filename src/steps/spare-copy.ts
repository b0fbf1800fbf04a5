/**
 * Makes sure that the master of a replica still runs and has its keys, right before a step takes that replica out of its shard. The preflight
 * can be minutes old by then, and the replica of a dead master may have the only copy.
 */

import { ifSilent } from '../client/command.ts';
import { peerOfLine } from '../client/peer.ts';
import { isUp } from '../cluster/node-state.ts';
import { nodeById, type Topology } from '../cluster/topology.ts';
import { electionMs, type Outcome, reportingWait, waitFor } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import type { MoveContext } from '../move/context.ts';
import { auditRestart } from '../move/verdict/restarts.ts';
import { type NodeRef, nameOfRef } from '../plan/plan.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { fetchNodes, isMaster, ownLineOf } from '../survey/cluster-nodes.ts';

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
 * Waits until the master answers, or another replica has replaced it. `seen`: the node's CLUSTER NODES of just now.
 * Throws a TribError if no successor comes, if the node itself is elected, or if the master has restarted and lacks keys.
 */
export async function untilCopyIsSpare(
  node: NodeRef,
  seen: readonly NodeLine[],
  context: MoveContext,
): Promise<Outcome> {
  if (context.orphans.has(node.id) || ownLineOf(seen)?.masterId === undefined) return 'already';
  const name = nameOfRef(node);
  let lines = seen;
  let deadAtMs = Number.POSITIVE_INFINITY;
  const giveUp = (reason: string) =>
    new TribError('timeout', `${name} keeps its data, which may be the only copy: ${reason}.`, {
      hint: `Do not stop it. See: ${advice`trib check ${name}`}`,
    });
  const report = reportingWait(context, `the master of ${name} is down, so its copy may be needed`);
  return waitFor(context, giveUp, async (attempt) => {
    if (attempt.count > 1) lines = await fetchNodes(context.pool.at(node), answering).catch(ifSilent(lines));
    const own = ownLineOf(lines);
    if (isMaster(own) && own.slots.length > 0) throw electedMeanwhile(name);
    const master = lines.find(({ id }) => id === own?.masterId);
    const reason = master?.slots.length ? await whyDown(master, name, context) : undefined;
    if (reason === undefined) return undefined;
    // A master that has returned keeps the mark for a while.
    const isDead = master?.flags.includes('fail') === true && master.linkState !== 'connected';
    deadAtMs = isDead ? Math.min(deadAtMs, attempt.elapsedMs) : Number.POSITIVE_INFINITY;
    if (attempt.elapsedMs - deadAtMs >= electionMs) throw giveUp(reason);
    report(reason, attempt);
    return reason;
  });
}

/** A master that is cut off from the cluster may still answer trib. Throws a TribError. */
async function whyDown(master: NodeLine, replica: string, context: MoveContext): Promise<string | undefined> {
  const { pool, evidence } = context;
  const peer = peerOfLine(master);
  const name = formatAddress(pool.addressOf(peer));
  if (master.flags.includes('fail')) return `the cluster has marked its master ${name} as failed`;
  const info = await pool.at(peer).info('default', answering).catch(ifSilent(undefined));
  if (info === undefined) return `its master ${name} does not answer`;
  await auditRestart(master.id, info, context, true);
  const owned = SlotSet.fromRanges(master.slots);
  // A repair is what follows a loss.
  if (context.plan.operation !== 'fix' && evidence.damage.some(({ slots }) => owned.within(slots).size > 0))
    throw new TribError('failed', `${replica} keeps its data, because its master ${name} lacks keys.`);
  return undefined;
}

export function electedMeanwhile(name: string): TribError {
  return new TribError('unsafe', `${name} has been elected master meanwhile, so it stays in its shard.`, {
    hint: `Do not stop it. See: ${advice`trib check ${name}`}`,
  });
}
