/**
 * Connects nodes with CLUSTER MEET. In a small cluster every pair is connected, which avoids rounds of gossip; in a
 * large one each node meets those 1, 2, 4, ... places before it, and gossip connects the rest.
 */

import type { Peer } from '../../client/peer.ts';
import type { StepContext } from '../../context/context.ts';
import type { Meet, NodeRef } from '../../plan/plan.ts';
import { listingOf, type Means, type Meeting, type Pair, sendMeets } from '../../routines/meets.ts';
import { type Group, meetingPoints } from './addresses.ts';
import { meetItself } from './own-address.ts';

const maxNodesInPairs = 16;

export async function meet({ nodes }: Meet, context: StepContext): Promise<'done' | 'already'> {
  if (nodes.length === 1) {
    await meetItself(nodes[0] as NodeRef, context);
    return 'done';
  }
  const pairs: Pair[] = [];
  for (const [index, node] of nodes.entries()) {
    for (let back = 1; back <= index; back = nodes.length <= maxNodesInPairs ? back + 1 : back * 2) {
      pairs.push([node, nodes[index - back] as Peer]);
    }
  }
  const views = await Promise.all(nodes.map((node) => listingOf(node, context)));
  await connect(pairs, { nodes, views }, context);
  const haveMet = views.every(({ lines }) => nodes.every(({ id }) => lines.some((line) => line.id === id)));
  return haveMet ? 'already' : 'done';
}

/** Connects pairs that lack a link. A pair of which neither may be met is left to gossip. Throws a TribError. */
export async function connect(
  pairs: readonly Pair[],
  group: Group,
  context: Means,
  waitMs?: number,
): Promise<void> {
  if (pairs.length === 0) return;
  const points = await meetingPoints(group, context.pool);
  const meetings = pairs.flatMap(([one, other]): Meeting[] => {
    const [there, back] = [points.get(other.id), points.get(one.id)];
    if (there !== undefined) return [[one, there]];
    return back === undefined ? [] : [[other, back]];
  });
  await sendMeets(meetings, context, { repeatable: true, waitMs });
}
