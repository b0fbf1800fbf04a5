/** Plans the steps that connect nodes and wait until all know each other. */
import { type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';

/** Connects every node with every other. */
export interface Meet {
  readonly kind: 'meet';
  readonly nodes: readonly NodeRef[];
}

export interface WaitJoined {
  readonly kind: 'wait-joined';
  readonly nodes: readonly NodeRef[];
}

export const meetKind: StepKind<Meet> = {
  describe: ({ nodes }) => `connect ${nodes.map(nameOfRef).join(', ')} to each other`,
  needs: ({ nodes }) => nodes,
  whyNot: () => [],
};

export const waitJoinedKind: StepKind<WaitJoined> = {
  describe: ({ nodes }) => `wait until all ${nodes.length} nodes know each other`,
  needs: ({ nodes }) => nodes,
  whyNot: () => [],
};
