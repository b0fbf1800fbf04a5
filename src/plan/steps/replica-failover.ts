/**
 * Plans the step that keeps nodes from being elected while they lack their master's data. It sets the directive
 * cluster-replica-no-failover.
 */
import { type NodeRef, nameOfRef, on, type StepKind } from './step-kind.ts';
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
    const names = nodes.map(nameOfRef).join(', ');
    const [they, have, their] = nodes.length === 1 ? ['it', 'has', 'its'] : ['they', 'have', 'their'];
    return allow
      ? `wait until ${names} ${have} the data of ${their} master, then set cluster-replica-no-failover back to no`
      : `set cluster-replica-no-failover of ${names} to yes until ${they} ${have} the data of ${their} new master`;
  },
  // The rest of the plan can continue without a node that has left the cluster.
  needs: () => [],
  rights: ({ nodes }) => on(nodes, 'config|set'),
  ...changesNoShard,
};
