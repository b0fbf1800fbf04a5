/** Plans the step that turns a replica into a master without slots. */
import { type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';

/** The replica discards its data, which its master keeps. */
export interface Release {
  readonly kind: 'release';
  readonly node: NodeRef;
  /** The other nodes, with which it has to reconnect. */
  readonly members: readonly NodeRef[];
}

export const releaseKind: StepKind<Release> = {
  describe: ({ node }) => `make the replica ${nameOfRef(node)} a master without slots`,
  needs: ({ node }) => [node],
  whyNot: () => [],
};
