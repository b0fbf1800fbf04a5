/** Plans the step that makes all other nodes forget one. */

import * as v from 'valibot';
import { isGone } from '../../cluster/model/node-state.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { mastersOf, nodeById } from '../../cluster/model/topology.ts';
import { countServedSlots } from '../../cluster/outages/impact.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import { counted } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { mention } from '../../protocol/text/addresses.ts';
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
  /** It was chosen because it is dead, so it stays if it returns. */
  readonly onlyIfFailed?: boolean;
}

/** A sentence, if one of them may have the only copy of some keys. */
export function whyDeadNodesStay(topology: Topology): string | undefined {
  const unserved = SLOT_COUNT - countServedSlots(topology);
  if (unserved > 0)
    return `${counted(unserved, 'slot is', 'slots are')} not served, and a dead node may have the keys.`;
  const isMoving = mastersOf(topology).some((master) => openSlotsOf(master).length > 0);
  return isMoving ? besideMove : undefined;
}

export const besideMove = 'A move of slots is not finished, and a dead node may have some of its keys.';

export const forgetKind: StepKind<Forget> = {
  schema: ({ nodes, text, flag }) => ({
    id: text,
    name: text,
    nodes,
    superseded: v.optional(flag),
    onlyIfFailed: v.optional(flag),
  }),
  describe: ({ name, nodes }) =>
    say`make the ${nodes.length === 1 ? 'other node' : `${nodes.length} other nodes`} forget ${mention(name)}`,
  // Nodes that are unreachable or have left need not forget it.
  needs: ({ nodes }, topology) => (isBlank(topology) ? nodes : []),
  whyNot: ({ id, name, onlyIfFailed }, topology) => {
    const node = nodeById(topology, id);
    if (onlyIfFailed && node !== undefined)
      return isGone(topology, node)
        ? [whyDeadNodesStay(topology) ?? []].flat()
        : [say`${mention(name)} is running again.`];
    return node?.slotCount === 0 && node.role === 'master' ? containsKeys(node) : [];
  },
  rights: ({ nodes }) => on(nodes, 'cluster|forget'),
  changes: ({ id }) => [id],
  discards: none,
  predict: ({ id }, roles) => roles.remove(id),
  isDone: notShown,
  ...carriesNoKeys,
};
