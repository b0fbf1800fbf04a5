/** Plans the step that gives a new node a unique config epoch. */

import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, on, type StepKind } from './step-kind.ts';
import { changesNoShard } from './traits.ts';

export interface SetConfigEpoch {
  readonly kind: 'set-config-epoch';
  readonly node: NodeRef;
  readonly epoch: number;
}

export const setConfigEpochKind: StepKind<SetConfigEpoch> = {
  schema: ({ node, count }) => ({ node, epoch: count }),
  describe: ({ node, epoch }) => say`set the config epoch of ${mention(node)} to ${epoch}`,
  needs: ({ node }) => [node],
  rights: ({ node }) => on([node], 'cluster|set-config-epoch'),
  ...changesNoShard,
};
