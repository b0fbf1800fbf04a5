/** Plans the steps that connect nodes and wait until all know each other. */

import { joinText, say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys, leavesNoTrace } from './traits.ts';
import { onlyWaits } from './waits.ts';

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
  schema: ({ nodes }) => ({ nodes }),
  describe: ({ nodes }) => say`connect ${joinText(nodes.map(mention), ', ')} to each other`,
  needs: ({ nodes }) => nodes,
  rights: ({ nodes }) => on(nodes, 'cluster|meet'),
  changes: none,
  discards: () => [{ by: 'meeting', reconnects: false }],
  predict: none,
  ...leavesNoTrace,
  ...carriesNoKeys,
};

export const waitJoinedKind: StepKind<WaitJoined> = {
  schema: ({ nodes }) => ({ nodes }),
  describe: ({ nodes }) => `wait until all ${nodes.length} nodes know each other`,
  needs: ({ nodes }) => nodes,
  ...onlyWaits,
};
