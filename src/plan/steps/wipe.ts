/** Plans the step that makes used nodes new: without keys, slots or peers, and with new node IDs. */

import * as v from 'valibot';
import type { NodeView } from '../../cluster/model/topology.ts';
import { nodeById } from '../../cluster/model/topology.ts';
import { keysOf } from '../../cluster/outages/copies.ts';
import { counted } from '../../core/counted.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { idsOf, type NodeRef, none, notShown, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys } from './traits.ts';

export interface Wipe {
  readonly kind: 'wipe';
  readonly targets: readonly WipeTarget[];
}

/** A node as it was when the plan was made. */
export interface WipeTarget {
  readonly node: NodeRef;
  /** Identifies the server once it has its new node ID. */
  readonly runId: string;
  readonly keys: number;
}

export const wipeKind: StepKind<Wipe> = {
  schema: ({ node, text, count }) => ({ targets: v.array(v.object({ node, runId: text, keys: count })) }),
  describe: (step) =>
    say`reset ${joinText(wipedBy(step).map(mention), ', ')} (${wipesKeys(step) ? 'FLUSHALL, ' : ''}CLUSTER RESET HARD) and empty their data files (SAVE or BGREWRITEAOF)`,
  needs: wipedBy,
  whyNot: ({ targets }, topology) =>
    targets.flatMap(({ node, keys }) => {
      const found = nodeById(topology, node.id);
      return found?.role === 'master' && keysOf(found) > keys
        ? say`${mention(node)} has ${counted(keysOf(found), 'key')} now, and had ${keys} when the plan was made.`
        : [];
    }),
  rights: (step) =>
    on(wipedBy(step), 'cluster|reset', ...(wipesKeys(step) ? ['flushall', 'multi', 'exec'] : [])),
  changes: (step) => idsOf(wipedBy(step)),
  discards: (step) => wipedBy(step).map(({ id }) => ({ by: 'overwriting', id })),
  predict: none,
  isDone: notShown,
  ...carriesNoKeys,
};

export function wipedBy({ targets }: Wipe): NodeRef[] {
  return targets.map(({ node }) => node);
}

/** A plan that has shown no keys deletes none. */
export function wipesKeys({ targets }: Wipe): boolean {
  return targets.some(({ keys }) => keys > 0);
}

/** "10 keys on A, 1 key on B"; undefined if there are none. */
export function keysByNode(views: readonly NodeView[]): Text | undefined {
  const holders = views.filter(({ keyCount }) => keyCount > 0);
  return (
    joinText(
      holders.map((view) => say`${counted(view.keyCount, 'key')} on ${mention(view)}`),
      ', ',
    ) || undefined
  );
}
