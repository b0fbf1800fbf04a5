/**
 * Plans the step that allows or prevents a node from becoming a replica of the master that takes the last slot of its
 * shard. It sets the directive cluster-allow-replica-migration.
 */

import * as v from 'valibot';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys, leavesNoTrace } from './traits.ts';

export interface ReplicaMigration {
  readonly kind: 'replica-migration';
  readonly node: NodeRef;
  readonly allow: boolean;
  /**
   * ID of the master that gives up its slots, if the step only spares the node a full synchronization. It then means
   * exactly this node, and the plan can continue without it. Otherwise it means the master of a shard, which must stay one.
   */
  readonly emptiedId?: string;
  /** The node of `emptiedId` is being replaced, and this member of its shard must not move to a master without replicas meanwhile. */
  readonly replaces?: boolean;
}

export const replicaMigrationKind: StepKind<ReplicaMigration> = {
  schema: ({ node, flag, text }) => ({
    node,
    allow: flag,
    emptiedId: v.optional(text),
    replaces: v.optional(flag),
  }),
  describe({ node, allow, emptiedId = node.id, replaces }) {
    const setting = say`cluster-allow-replica-migration of ${mention(node)}`;
    if (allow) return say`set ${setting} back to yes`;
    const ofReplica = replaces ? 'stays in its shard' : 'keeps its master when that has no slots left';
    const effect = emptiedId === node.id && !replaces ? 'stays a master' : ofReplica;
    return say`set ${setting} to no temporarily, so that it ${effect}`;
  },
  needs: ({ node, emptiedId }) => (emptiedId === undefined ? [node] : []),
  rights: ({ node }) => on([node], 'config|set'),
  changes: none,
  discards: none,
  predict: ({ node }, roles) => roles.pin(node.id),
  ...leavesNoTrace,
  ...carriesNoKeys,
  follow: (step, masterNow) =>
    step.emptiedId === undefined ? { ...step, node: masterNow(step.node) } : step,
};
