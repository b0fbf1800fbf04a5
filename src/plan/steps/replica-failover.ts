/**
 * Plans the step that keeps nodes from being elected while they lack their master's data. It sets the directive
 * cluster-replica-no-failover.
 */

import { joinText, say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, on, type StepKind } from './step-kind.ts';
import { changesNoShard } from './traits.ts';

export interface ReplicaFailover {
  readonly kind: 'replica-failover';
  readonly nodes: readonly NodeRef[];
  /** True: wait until they are synchronized, then set it back to no. */
  readonly allow: boolean;
}

export const replicaFailoverKind: StepKind<ReplicaFailover> = {
  schema: ({ nodes, flag }) => ({ nodes, allow: flag }),
  describe({ nodes, allow }) {
    const setting = say`cluster-replica-no-failover of ${joinText(nodes.map(mention), ', ')}`;
    return allow
      ? say`set ${setting} back to no; a replica must be in sync first`
      : say`set ${setting} to yes temporarily, so that no replica is elected without its data`;
  },
  // The rest of the plan can continue without a node that has left the cluster.
  needs: () => [],
  rights: ({ nodes }) => on(nodes, 'config|set'),
  ...changesNoShard,
};
