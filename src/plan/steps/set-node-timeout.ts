/** Plans the step that sets the node timeout of one node. */

import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, type StepKind } from './step-kind.ts';
import { changesNoShard, nodeIfBlank } from './traits.ts';

export interface SetNodeTimeout {
  readonly kind: 'set-node-timeout';
  readonly node: NodeRef;
  readonly timeoutMs: number;
}

export const setNodeTimeoutKind: StepKind<SetNodeTimeout> = {
  schema: ({ node, count }) => ({ node, timeoutMs: count }),
  describe: ({ node, timeoutMs }) => say`set cluster-node-timeout of ${mention(node)} to ${timeoutMs}`,
  // An unreachable node does not prevent the change on the others; it is reported at the end.
  needs: nodeIfBlank,
  // A node that refuses is reported, and does not prevent the change on the others.
  rights: none,
  ...changesNoShard,
};
