/** Plans the step that resets a node which has left the cluster. */
import { type NodeRef, nameOfRef, none, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys, leavesNoTrace, nodeIfBlank } from './traits.ts';

export interface Reset {
  readonly kind: 'reset';
  readonly node: NodeRef;
}

export const resetKind: StepKind<Reset> = {
  schema: ({ node }) => ({ node }),
  describe: ({ node }) => `make ${nameOfRef(node)} forget the cluster (CLUSTER RESET)`,
  // The cluster no longer lists the node, so a survey cannot show whether it answers.
  needs: nodeIfBlank,
  rights: ({ node }) => on([node], 'cluster|reset'),
  changes: ({ node }) => [node.id],
  discards: ({ node }) => [{ by: 'overwriting', id: node.id }],
  predict: none,
  ...leavesNoTrace,
  ...carriesNoKeys,
};
