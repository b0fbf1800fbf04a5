/** Plans the step that resets a node which has left the cluster. */

import type { NodeView } from '../../cluster/model/topology.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys, leavesNoTrace, nodeIfBlank } from './traits.ts';

export interface Reset {
  readonly kind: 'reset';
  readonly node: NodeRef;
}

/** Servers that gossip forgotten nodes would refuse the old node ID for 60 s. */
export function resetModeOf(view: NodeView): 'HARD' | 'SOFT' {
  return hasTrait(versionFrom(view), 'gossips-forgotten-nodes') ? 'HARD' : 'SOFT';
}

export const resetKind: StepKind<Reset> = {
  schema: ({ node }) => ({ node }),
  describe: ({ node }) =>
    say`reset ${mention(node)} (CLUSTER RESET), disconnect its clients (CLIENT KILL) and empty its data file (SAVE or BGREWRITEAOF) unless it is shared`,
  // The cluster no longer lists the node, so a survey cannot show whether it answers.
  needs: nodeIfBlank,
  rights: ({ node }) => on([node], 'cluster|reset'),
  changes: ({ node }) => [node.id],
  discards: ({ node }) => [{ by: 'overwriting', id: node.id }],
  predict: none,
  ...leavesNoTrace,
  ...carriesNoKeys,
};
