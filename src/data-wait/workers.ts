/** Names the nodes whose progress keeps a wait going. */
import type { Peer } from '../client/peer.ts';
import { type ClusterNode, hasAddress, nodeById, type Topology } from '../cluster/model/topology.ts';
import type { Plan } from '../plan/plan.ts';
import { isOfOtherShard } from '../plan/shards.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { allowanceFor } from '../protocol/text/data-work.ts';

type Steps = Pick<Plan, 'steps' | 'shards'>;

export interface Worker {
  readonly node: Peer;
  /** The master that it copies. */
  readonly master?: Peer | undefined;
  /** The wait is for a file that it writes, not for data that it gets. */
  readonly saves?: boolean;
  /** Above 0 if trib has ordered something that may block it for this long. */
  readonly blocksMs?: number | undefined;
}

/** The nodes among these that load, are silent, or have no link to their master. */
export function workersIn(topology: Topology, nodes: readonly ClusterNode[] = topology.nodes): Worker[] {
  return nodes
    .filter(
      (node) =>
        hasAddress(node) && (node.refusal === 'loading' || !node.view || node.view.masterLinkUp === false),
    )
    .map((node) => ({ node, master: nodeById(topology, node.masterId ?? '') }));
}

/** The master of another shard that the plan gives to the node. */
export function newMasterOf(node: Peer, plan: Steps): Peer | undefined {
  return stepsOf(plan.steps, 'replicate').find(
    (step) => step.node.id === node.id && isOfOtherShard(step.node, step.master.id, plan),
  )?.master;
}

/** A node of a running plan. A replica that changes its shard may be deleting its old keys before the wait first asks it. */
export function workerOfPlan(
  node: Peer,
  { plan, restarts }: { readonly plan: Steps; readonly restarts: { readonly topology: Topology } },
  master?: Peer,
): Worker {
  const planned = newMasterOf(node, plan);
  const before = nodeById(restarts.topology, node.id);
  const staysFull =
    planned !== undefined &&
    before?.masterId !== undefined &&
    stepsOf(plan.steps, 'forget').every(({ id }) => id !== before.masterId);
  return {
    node,
    master: master ?? planned,
    blocksMs: staysFull ? allowanceFor(before.view?.keyCount ?? 0) : 0,
  };
}
