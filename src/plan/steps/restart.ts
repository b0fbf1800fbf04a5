/**
 * Plans the steps of a rolling restart. They find their node by ID and decide by its present role, since addresses and
 * roles change while they run. How a node is restarted is never part of a plan.
 */

import * as v from 'valibot';
import type { Persistence } from '../../cluster/checks/restart-risks.ts';
import { type ClusterNode, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys, keepsKeysAndRoles, nodeIfBlank } from './traits.ts';

export interface Restart {
  readonly kind: 'restart';
  readonly node: NodeRef;
  /** The run ID when the plan was made. A node that reports another has been restarted. */
  readonly runId: string;
  /** Its keys without a time to live when the plan was made. */
  readonly keys: number;
  /** It was a master with slots and replicas when the plan was made. */
  readonly handsOver: boolean;
  /** The operator has accepted that clients of its shard get errors meanwhile. */
  readonly downtime: boolean;
  /** It refused clients without a password when the plan was made. */
  readonly hadPassword?: boolean;
  /** The names of its enabled users when the plan was made, unless there was only the default user. */
  readonly hadUsers?: readonly string[];
  /** How it saved its data when the plan was made, if at all. */
  readonly hadPersistence?: Persistence;
}

/** Makes a node the master of its shard again. */
export interface FailBack {
  readonly kind: 'fail-back';
  readonly node: NodeRef;
  /** One of its slots, by which the shard is recognised if its members have changed. */
  readonly slot: number;
  /** The other members of the shard. */
  readonly replicas: readonly NodeRef[];
}

export const restartKind: StepKind<Restart> = {
  schema: ({ node, text, flag, count }) => ({
    node,
    runId: text,
    keys: count,
    handsOver: flag,
    downtime: flag,
    hadPassword: v.optional(flag),
    hadUsers: v.optional(v.array(text)),
    hadPersistence: v.optional(v.picklist(['appendonly', 'save'])),
  }),
  describe: ({ node, handsOver, downtime }) =>
    say`restart ${mention(node)}${handsOver ? ' after a replica has taken over' : ''}${downtime ? ', with downtime' : ''}`,
  // A node that is restarting does not answer, so both steps wait for their node instead of requiring it.
  needs: nodeIfBlank,
  whyNot: () => [],
  // The step checks the failover itself, when it has chosen the replica.
  rights: none,
  changes: ({ node }) => [node.id],
  discards: none,
  predict: ({ node, runId }, roles) => roles.restart(node.id, runId),
  isDone: (step, { topology }) => restartedNode(step, topology) !== undefined,
  ...carriesNoKeys,
  runs: 'alone',
};

export const failBackKind: StepKind<FailBack> = {
  schema: ({ node, nodes, count }) => ({ node, slot: count, replicas: nodes }),
  describe: ({ node }) => say`make ${mention(node)} a master again`,
  needs: nodeIfBlank,
  whyNot: () => [],
  rights: ({ node, replicas }, topology) =>
    on(
      [node, ...replicas].flatMap(({ id }) => nodeById(topology, id) ?? []),
      'cluster|failover',
    ),
  changes: none,
  // Until its restart, the node is a master because it has not handed over yet.
  isDone: ({ node }, { topology, awaitsRestart }) =>
    !awaitsRestart(node.id) && nodeById(topology, node.id)?.role === 'master',
  ...keepsKeysAndRoles,
  runs: 'alone',
};

/** The node, if it answers with a new run ID. */
export function restartedNode({ node, runId }: Restart, topology: Topology): ClusterNode | undefined {
  const found = nodeById(topology, node.id);
  return found?.view !== undefined && found.view.runId !== runId ? found : undefined;
}
