/** Plans the step that turns a replica into a master without slots. */
import { type NodeRef, nameOfRef, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys, leavesNoTrace } from './traits.ts';

/** The replica discards its data, which its master keeps. */
export interface Release {
  readonly kind: 'release';
  readonly node: NodeRef;
  /** The other nodes, with which it has to reconnect. */
  readonly members: readonly NodeRef[];
}

export const releaseKind: StepKind<Release> = {
  schema: ({ node, nodes }) => ({ node, members: nodes }),
  describe: ({ node }) => `make the replica ${nameOfRef(node)} a master without slots`,
  needs: ({ node }) => [node],
  rights: ({ node }) => on([node], 'cluster|reset', 'cluster|meet'),
  changes: ({ node }) => [node.id],
  discards: ({ node }) => [{ by: 'overwriting', id: node.id }],
  predict: ({ node }, roles) => roles.setMaster(node.id, undefined),
  ...leavesNoTrace,
  ...carriesNoKeys,
};
