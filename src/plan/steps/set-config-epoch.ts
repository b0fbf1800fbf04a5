/** Plans the step that gives a new node a unique config epoch. */
import { type NodeRef, nameOfRef, on, type StepKind } from './step-kind.ts';
import { changesNoShard } from './traits.ts';

export interface SetConfigEpoch {
  readonly kind: 'set-config-epoch';
  readonly node: NodeRef;
  readonly epoch: number;
}

export const setConfigEpochKind: StepKind<SetConfigEpoch> = {
  schema: ({ node, count }) => ({ node, epoch: count }),
  describe: ({ node, epoch }) => `set the config epoch of ${nameOfRef(node)} to ${epoch}`,
  needs: ({ node }) => [node],
  rights: ({ node }) => on([node], 'cluster|set-config-epoch'),
  ...changesNoShard,
};
