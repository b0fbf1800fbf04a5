/** Finds groups of nodes that are apart, and the masters that would lose their keys if the groups joined. Pure. */

import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { connectedGroups } from '../addresses/separation.ts';
import { isFailing, settledLineIn } from '../model/merge.ts';
import { isUp } from '../model/node-state.ts';
import { type ClusterNode, distinctViews, lineIn, type Topology, viewsOf } from '../model/topology.ts';
import { hasAllWritesOf, keysOf } from './copies.ts';

/** Two masters that claim the same slots and do not exchange their claims. */
interface Rivals {
  readonly winner: ClusterNode;
  /** Deletes its keys of the slots when it learns of the winner's claim. */
  readonly loser: ClusterNode;
  readonly slots: SlotSet;
  /** False if the winner is known to have all data of the loser. */
  readonly losesData: boolean;
}

export interface Sides {
  /** Groups without a working link between them, the one with the most masters first. One if all are connected. */
  readonly partitions: readonly (readonly ClusterNode[])[];
  /** Groups of nodes that know each other. */
  readonly memberships: readonly (readonly ClusterNode[])[];
  /** True if a node does not know another that answers. */
  readonly hasForgotten: boolean;
  readonly rivals: readonly Rivals[];
}

/** `haveMoved`: the nodes look for each other at old addresses. Within the node timeout, none reports that as a failure. */
export function findSides(topology: Topology, haveMoved = false): Sides {
  const nodes = topology.nodes.filter(isUp);
  if (distinctViews(viewsOf(topology)).every((view) => nodes.every((node) => reaches({ view }, node))))
    return {
      partitions: [nodes],
      memberships: [nodes],
      hasForgotten: false,
      rivals: haveMoved ? rivalsAmong(nodes, true) : [],
    };
  const votes = (group: readonly ClusterNode[]): number =>
    group.filter(({ slotCount }) => slotCount > 0).length;
  return {
    partitions: partitionsOf(nodes).sort((a, b) => votes(b) - votes(a) || b.length - a.length),
    memberships: connectedGroups(nodes, (a, b) => knows(a, b) && knows(b, a)),
    hasForgotten: nodes.some((node) => nodes.some((other) => !knows(node, other))),
    rivals: rivalsAmong(nodes, haveMoved),
  };
}

/**
 * The word of one end is enough for a link, since peers report a master as failing for a while after it has returned. But a
 * node that has just restarted suspects nobody yet, so its word does not join groups that have lost each other.
 */
function partitionsOf(nodes: readonly ClusterNode[]): ClusterNode[][] {
  const loose = connectedGroups(nodes, (a, b) => reaches(a, b) || reaches(b, a));
  return loose.flatMap((group) => {
    const parts = connectedGroups(
      group,
      (a, b) => (reaches(a, b) || reaches(b, a)) && !suspects(a, b) && !suspects(b, a),
    );
    const areApart = parts.some((part) =>
      group.some((a) => !part.includes(a) && part.some((b) => hasLost(a, b) && suspects(b, a))),
    );
    return areApart ? parts : [group];
  });
}

function suspects({ view }: ClusterNode, { id }: ClusterNode): boolean {
  const line = view && lineIn(view, id);
  return line !== undefined && isFailing(line);
}

/** The flag "fail" outlasts the failure, so it counts only without a link. The first answer clears "fail?". */
function hasLost({ view }: ClusterNode, { id }: ClusterNode): boolean {
  const line = view && lineIn(view, id);
  if (line === undefined || !isFailing(line)) return false;
  return !line.flags.includes('fail') || line.linkState !== 'connected';
}

/** The other nodes that learn of a change of this one. */
export function peersOf(topology: Topology, node: ClusterNode): ClusterNode[] {
  return topology.nodes.filter(
    (other) => other.id !== node.id && isUp(other) && knows(other, node) && reaches(node, other),
  );
}

function knows({ view }: ClusterNode, { id }: ClusterNode): boolean {
  return settledLineIn(view, id) !== undefined;
}

/** Ignores the state of the link, which is down for a moment after each restart and MEET. */
function reaches({ view }: Pick<ClusterNode, 'view'>, { id }: ClusterNode): boolean {
  const line = settledLineIn(view, id);
  return line !== undefined && !isFailing(line) && !line.flags.includes('noaddr');
}

function rivalsAmong(nodes: readonly ClusterNode[], areApart: boolean): Rivals[] {
  // Of two masters with the same epoch, the one with the smaller ID takes a new epoch.
  const masters = nodes
    .filter(({ slotCount }) => slotCount > 0)
    .sort((a, b) => b.configEpoch - a.configEpoch || (a.id < b.id ? -1 : 1));
  return masters.flatMap((winner, index) => {
    const claimed = SlotSet.fromRanges(winner.slots);
    return masters.slice(index + 1).flatMap((loser) => {
      if (!areApart && reaches(loser, winner) && knows(winner, loser)) return [];
      const slots = claimed.within(loser.slots);
      const losesData = keysOf(loser) > 0 && !hasAllWritesOf(winner, loser);
      return slots.size === 0 ? [] : [{ winner, loser, slots, losesData }];
    });
  });
}

/** For work that must not let the two meet. */
export function rivalry({ winner, loser }: Rivals, seeds: string): TribError {
  return new TribError(
    'unsafe',
    say`${mention(winner)} has replaced ${mention(loser)}, which does not know that, and would delete its ${counted(keysOf(loser), 'key')} if they met.`,
    {
      hint: say`No node was reconnected. To see the copies and how to keep them: ${advice`trib check ${seeds}`}`,
    },
  );
}
