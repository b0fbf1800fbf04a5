/**
 * Waits for elections before a plan continues. A replica that an interrupted plan barred from elections is allowed to
 * replace its own master again. One that has come from another shard may lack the data, and stays barred.
 */

import { type ClusterNode, replicasOf, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { hasSynced } from '../../cluster/outages/copies.ts';
import { answerOrFailover, type Context, joinLimits } from '../../context/context.ts';
import type { Watch } from '../../context/observer.ts';
import { type Attempt, poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { awaitingElection } from '../../plan/follow-failovers.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { isOfOtherShard } from '../../plan/shards.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { distinctNodes, type NodeRef, refTo } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { ownLineOf } from '../../protocol/text/nodes.ts';
import { noFailover, setBack } from '../../steps/temporary-settings.ts';

/** If no election can be expected, this is the time for a supervisor to start the masters again. */
const withoutElectionMs = 10_000;
const barsEveryMs = 1000;

/** Surveys the cluster until no election is expected for the masters in `steps`, or until the timeout. */
export async function surveyAfterElections(
  resurvey: () => Promise<Topology>,
  steps: readonly Step[],
  plan: Plan,
  context: Context,
): Promise<Topology> {
  const held = new Set(
    stepsOf(plan.steps, 'replica-failover').flatMap((step) => step.nodes.map(({ id }) => id)),
  );
  const allowElection = async ({ elapsedMs }: Attempt): Promise<{ topology: Topology; isOver: boolean }> => {
    const topology = await resurvey();
    const failed = awaitingElection(steps, plan, topology);
    const [master] = failed;
    if (master === undefined || (!mayElect(master, plan, topology) && elapsedMs >= withoutElectionMs))
      return { topology, isOver: true };
    // A master that only stalls goes on to give away its last slot, and no step would bar its replicas again.
    const candidates = (master.suspectedBy.length > 0 ? replicasOf(topology, master.id) : []).filter(
      (replica) => !isOfOtherShard(replica, master.id, plan) && held.delete(replica.id),
    );
    if (context.options.dryRun !== true) await setBack(candidates, noFailover, 'no', context);
    const example = say`${mention(master)} does not answer, and no replica has been promoted yet`;
    context.emit({
      type: 'waiting',
      missing: failed.length,
      example,
      waitsFor: answerOrFailover(refTo(master), plan),
    });
    return { topology, isOver: false };
  };
  return (await poll(allowElection, { ...joinLimits(context), until: ({ isOver }) => isOver })).topology;
}

/** A master can fail just before it gives away its last slot, or its replica. The cluster is then down for as long as that is barred. */
export function watchBarredReplicas(plan: () => Plan, isDue: () => boolean, context: Context): Watch[] {
  const { steps, operation } = plan();
  const sources = stepsOf(steps, 'move-slots').map(({ source }) => source.id);
  const moved = operationTraits[operation].choosesSuccessors ? [] : stepsOf(steps, 'replicate');
  const unbar = async (node: NodeRef, lines: readonly NodeLine[]): Promise<void> => {
    const own = ownLineOf(lines);
    const formerIds = moved.flatMap((step) => (step.node.id === node.id ? step.formerMasterId : []));
    const master = lines.find(({ id }) => id === own?.masterId && [...sources, ...formerIds].includes(id));
    if (master === undefined || !own?.flags.includes('nofailover') || isOfOtherShard(node, master.id, plan()))
      return;
    if (master.flags.includes('fail') && master.slots.length > 0)
      await setBack([node], noFailover, 'no', context);
  };
  return distinctNodes(stepsOf(steps, 'replica-failover').flatMap(({ nodes }) => nodes))
    .filter(({ id }) => sources.length + moved.length > 0 && !sources.includes(id))
    .map((node) =>
      context.observer.watch(node, 'view', {
        pauseMs: () => barsEveryMs,
        isDue,
        saw: (lines) => unbar(node, lines),
      }),
    );
}

/** By default, a replica that has never had a link to its master does not stand for election. One from another shard stays barred. */
function mayElect(master: ClusterNode, plan: Plan, topology: Topology): boolean {
  const stands = (replica: ClusterNode): boolean =>
    hasSynced(replica) && !(replica.flags.includes('nofailover') && isOfOtherShard(replica, master.id, plan));
  const hasCandidate = master.suspectedBy.length === 0 || replicasOf(topology, master.id).some(stands);
  return hasCandidate && hasMajority(topology);
}

/** A master that only trib cannot reach may still vote. */
function hasMajority(topology: Topology): boolean {
  const voters = slotHolders(topology);
  const present = voters.filter(({ view, suspectedBy }) => view !== undefined || suspectedBy.length === 0);
  return present.length > voters.length / 2;
}
