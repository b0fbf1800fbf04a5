/** Finds slots about whose owner the nodes disagree, and groups them into ranges on which the same nodes agree. */

import { groupBy } from '../../core/collections.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { listRanges, rangesOf } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type Finding, finding, listNodes } from '../findings/finding.ts';
import {
  allAgreeAboutSlots,
  type ClusterNode,
  lineIn,
  mastersOf,
  type NodeView,
  nameOfId,
  ownersSeenBy,
  type Topology,
  viewsOf,
} from '../model/topology.ts';

export function findDisagreements(topology: Topology): Finding[] {
  const views = viewsOf(topology);
  if (allAgreeAboutSlots(views)) return [];
  const owners = views.map(ownersSeenBy);
  const groups = new Map<string, { opinions: readonly (string | undefined)[]; slots: number[] }>();
  for (let slot = 0; slot < SLOT_COUNT; slot++) {
    const opinions = owners.map((seen) => seen[slot]);
    if (opinions.every((opinion) => opinion === opinions[0])) continue;
    groups.getOrInsertComputed(opinions.join(), () => ({ opinions, slots: [] })).slots.push(slot);
  }
  return [...groups.values()].map(({ opinions, slots }) => {
    const ranges = rangesOf(slots);
    const message = say`Nodes disagree about slots ${listRanges(ranges)}: ${describeViews(topology, views, opinions)}.`;
    return finding('disagreement', 'error', message, views, ranges);
  });
}

/**
 * True if the views differ only because the cluster is still propagating a change. When two masters claim a slot, as
 * right after a failover, the greater epoch wins, unless the other master imports the slot and therefore ignores
 * claims. A slot that no master claims stays with its former owner in the views of the others.
 */
export function isPropagating(topology: Topology): boolean {
  const views = viewsOf(topology);
  if (allAgreeAboutSlots(views)) return false;
  const claimants = new Map<number, ClusterNode>();
  // By descending epoch: a master with a smaller epoch gives way to the first claimant.
  for (const master of mastersOf(topology).sort((a, b) => b.configEpoch - a.configEpoch)) {
    const importing = new Set(master.importing.map(({ slot }) => slot));
    for (const { first, last } of master.slots) {
      for (let slot = first; slot <= last; slot++) {
        const winner = claimants.get(slot);
        if (winner === undefined) claimants.set(slot, master);
        else if (winner.configEpoch === master.configEpoch || importing.has(slot)) return false;
      }
    }
  }
  const isClaimed = (view: NodeView): boolean =>
    ownersSeenBy(view).every((id, slot) => id === undefined || claimants.has(slot));
  const isBehind = (view: NodeView): boolean => {
    const importing = new Set(lineIn(view, view.id)?.importing.map(({ slot }) => slot));
    const owners = ownersSeenBy(view);
    return [...claimants].some(([slot, { id }]) => owners[slot] !== id && !importing.has(slot));
  };
  return views.every(isClaimed) && views.some(isBehind);
}

function describeViews(
  topology: Topology,
  views: readonly NodeView[],
  opinions: readonly (string | undefined)[],
): Text {
  const byOwner = groupBy(views.entries(), ([index]) => opinions[index]);
  return joinText(
    [...byOwner].map(([owner, reporters]) => {
      const name = owner === undefined ? 'unassigned' : say`of ${mention(nameOfId(topology, owner))}`;
      return say`${name} according to ${listNodes(reporters.map(([, view]) => view))}`;
    }),
    '; ',
  );
}
