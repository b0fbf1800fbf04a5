/** Plans the step that adds a new node to a running cluster. */

import { isSettled } from '../../cluster/model/merge.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { containsKeys, type NodeRef, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys } from './traits.ts';

/** Connects the node with the members, which already know each other. */
export interface Join {
  readonly kind: 'join';
  readonly node: NodeRef;
  readonly members: readonly NodeRef[];
}

export const joinKind: StepKind<Join> = {
  schema: ({ node, nodes }) => ({ node, members: nodes }),
  describe: ({ node, members }) =>
    say`connect ${mention(node)} to the ${counted(members.length, 'node')} of the cluster, and wait until all know each other`,
  // A member that has left need not know the new node.
  needs: ({ node }) => [node],
  outsiders: ({ node }) => [node],
  whyNot({ node, members }, topology) {
    const found = nodeById(topology, node.id);
    const view = found?.view;
    if (found === undefined || view === undefined) return [];
    const known = idsKnownTo(topology, members);
    if (known.has(node.id)) return [];
    if (view.lines.some((line) => line.id !== node.id && isSettled(line) && !known.has(line.id)))
      return [say`${mention(found)} has joined another cluster since.`];
    return containsKeys(found);
  },
  rights: ({ node }) => on([node], 'cluster|meet'),
  changes: ({ node }) => [node.id],
  discards: () => [{ by: 'meeting', reconnects: false }],
  predict: ({ node }, roles) => roles.add(node),
  isDone: ({ node }, { topology }) => topology.nodes.length > 1 && nodeById(topology, node.id) !== undefined,
  ...carriesNoKeys,
};

function idsKnownTo(topology: Topology, members: readonly NodeRef[]): Set<string> {
  const lines = members.flatMap(({ id }) => nodeById(topology, id)?.view?.lines ?? []);
  return new Set(lines.filter(isSettled).map(({ id }) => id));
}
