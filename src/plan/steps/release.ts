/** Plans the step that turns a replica into a master without slots. */

import { type ClusterNode, nodeById } from '../../cluster/model/topology.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasBug } from '../../protocol/text/releases.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import { type NodeRef, notShown, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys } from './traits.ts';

/** The replica discards its data, which its master keeps. */
export interface Release {
  readonly kind: 'release';
  readonly node: NodeRef;
  /** The other nodes, with which it has to reconnect. */
  readonly members: readonly NodeRef[];
}

/** True for a replica that would be a second master in the shard of its former one, where CLUSTER SHARDS hides its slots. */
export function keepsShardId({ role, view }: ClusterNode): boolean {
  return role === 'replica' && view !== undefined && hasBug(versionFrom(view), 'keeps-shard-id');
}

export function needsNewId(node: NodeRef): Text {
  return say`${mention(node)} needs a new node ID to become a master, which a saved plan cannot know: apply the topology file itself.`;
}

export const releaseKind: StepKind<Release> = {
  schema: ({ node, nodes }) => ({ node, members: nodes }),
  describe: ({ node }) => say`make the replica ${mention(node)} a master without slots`,
  needs: ({ node }) => [node],
  rights: ({ node }) => on([node], 'cluster|reset', 'cluster|meet'),
  changes: ({ node }) => [node.id],
  discards: ({ node }) => [{ by: 'overwriting', id: node.id }],
  predict: ({ node }, roles) => roles.setMaster(node.id, undefined),
  whyNot({ node }, topology) {
    const found = nodeById(topology, node.id);
    return found !== undefined && keepsShardId(found) ? [needsNewId(node)] : [];
  },
  isDone: notShown,
  ...carriesNoKeys,
};
