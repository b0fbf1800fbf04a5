/**
 * Plans the step that allows or prevents a master without slots from becoming a replica of the master that took its
 * last one. It sets the directive cluster-allow-replica-migration.
 */
import { type NodeRef, nameOfRef, none, notShown, on, type StepKind } from './step-kind.ts';

export interface ReplicaMigration {
  readonly kind: 'replica-migration';
  readonly node: NodeRef;
  readonly allow: boolean;
}

export const replicaMigrationKind: StepKind<ReplicaMigration> = {
  schema: ({ node, flag }) => ({ node, allow: flag }),
  describe: ({ node, allow }) =>
    allow
      ? `set cluster-allow-replica-migration of ${nameOfRef(node)} back to yes`
      : `set cluster-allow-replica-migration of ${nameOfRef(node)} to no temporarily, so that it stays a master`,
  needs: ({ node }) => [node],
  whyNot: () => [],
  rights: ({ node }) => on([node], 'config|set'),
  routes: none,
  changes: none,
  discards: none,
  predict: ({ node }, roles) => roles.keepAsMaster(node.id),
  isDone: notShown,
  runs: 'together',
  pacing: 'none',
  follow: (step, masterNow) => ({ ...step, node: masterNow(step.node) }),
};
