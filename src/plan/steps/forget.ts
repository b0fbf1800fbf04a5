/** Plans the step that makes all other nodes forget one. */

import * as v from 'valibot';
import { nodeById } from '../../cluster/topology.ts';
import { containsKeys, isBlank, type NodeRef, none, notShown, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys } from './traits.ts';

export interface Forget {
  readonly kind: 'forget';
  /** ID of the leaving node, which may have no address. */
  readonly id: string;
  /** Its name in messages. */
  readonly name: string;
  /** The remaining nodes. */
  readonly nodes: readonly NodeRef[];
  /** True if another master serves the slots that some nodes may still list for it. */
  readonly superseded?: boolean;
}

export const forgetKind: StepKind<Forget> = {
  schema: ({ nodes, text, flag }) => ({ id: text, name: text, nodes, superseded: v.optional(flag) }),
  describe: ({ name, nodes }) =>
    `make the ${nodes.length === 1 ? 'other node' : `${nodes.length} other nodes`} forget ${name}`,
  // Nodes that are unreachable or have left need not forget it.
  needs: ({ nodes }, topology) => (isBlank(topology) ? nodes : []),
  whyNot: ({ id }, topology) => {
    const node = nodeById(topology, id);
    return node?.slotCount === 0 && node.role === 'master' ? containsKeys(node) : [];
  },
  rights: ({ nodes }) => on(nodes, 'cluster|forget'),
  changes: ({ id }) => [id],
  discards: none,
  predict: ({ id }, roles) => roles.remove(id),
  isDone: notShown,
  ...carriesNoKeys,
};
