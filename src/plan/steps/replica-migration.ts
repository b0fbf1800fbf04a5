/**
 * Plans the step that allows or prevents a master without slots from becoming a replica of the master that took its
 * last one. It sets the directive cluster-allow-replica-migration.
 */
import { type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';

export interface ReplicaMigration {
  readonly kind: 'replica-migration';
  readonly node: NodeRef;
  readonly allow: boolean;
}

export const replicaMigrationKind: StepKind<ReplicaMigration> = {
  describe: ({ node, allow }) =>
    allow
      ? `set cluster-allow-replica-migration of ${nameOfRef(node)} back to yes`
      : `set cluster-allow-replica-migration of ${nameOfRef(node)} to no temporarily, so that it stays a master`,
  needs: ({ node }) => [node],
  whyNot: () => [],
  follow: (step, masterNow) => ({ ...step, node: masterNow(step.node) }),
};
