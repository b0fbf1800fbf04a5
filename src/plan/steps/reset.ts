/** Plans the step that resets a node which has left the cluster. */
import { isBlank, type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';

export interface Reset {
  readonly kind: 'reset';
  readonly node: NodeRef;
}

export const resetKind: StepKind<Reset> = {
  describe: ({ node }) => `make ${nameOfRef(node)} forget the cluster (CLUSTER RESET SOFT)`,
  // The cluster no longer lists the node, so a survey cannot show whether it answers.
  needs: ({ node }, topology) => (isBlank(topology) ? [node] : []),
  whyNot: () => [],
};
