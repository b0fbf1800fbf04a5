/**
 * Completes the wanted layout of a cluster: nodes with their roles, weights, masters and zones. Decides what the
 * layout leaves open: which nodes become masters, and which master each replica gets: on another host and in another
 * zone if possible, and its present master if nothing speaks against it. Pure.
 */

import { minBy, sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { type Address, mention, sameAddress } from '../../protocol/text/addresses.ts';
import { zoneKey } from './zone-names.ts';

export interface LayoutNode {
  readonly address: Address;
  readonly zone: string | undefined;
  /** Undefined: either role. */
  readonly role: 'master' | 'replica' | undefined;
  /** For a replica; undefined: any master. */
  readonly replicaOf: Address | undefined;
  /** For a master: its share of the slots relative to other masters. */
  readonly weight: number;
}

export interface Layout {
  /** Number of masters. Undefined: derived from `replicas`, or all nodes that are not declared replicas. */
  readonly masters: number | undefined;
  /** Minimum number of replicas per master. */
  readonly replicas: number | undefined;
  readonly nodes: readonly LayoutNode[];
}

/** The present role of a node in an existing cluster. */
export interface Present {
  readonly role: 'master' | 'replica';
  readonly hasSlots: boolean;
  /** For a replica: its master, if that is a node of the layout. */
  readonly master: LayoutNode | undefined;
}

export interface LaidOut {
  readonly masters: readonly LayoutNode[];
  readonly replicas: readonly { readonly node: LayoutNode; readonly master: LayoutNode }[];
}

export type PresentOf = (node: LayoutNode) => Present | undefined;

/** Throws a TribError ("usage") if the numbers cannot be met. */
export function layOut(layout: Layout, presentOf: PresentOf): LaidOut {
  const count = countMasters(layout);
  const fixed = layout.nodes.filter((node) => isFixedMaster(layout, node));
  const free = layout.nodes.filter((node) => isFree(layout, node));
  const chosen = chooseMasters(free, count - fixed.length, fixed, presentOf);
  const masters = layout.nodes.filter((node) => fixed.includes(node) || chosen.includes(node));
  const places = layout.nodes
    .filter((node) => !masters.includes(node))
    .map((node) => ({ node, master: masters.find((master) => isAt(master, node.replicaOf)) }));
  const replicas = placeReplicas(masters, places, presentOf);
  refuseTooFewFor(masters, replicas, layout.replicas ?? 0);
  return { masters, replicas };
}

export function isAt({ address }: LayoutNode, other: Address | undefined): boolean {
  return other !== undefined && sameAddress(address, other);
}

/** Masters may lack replicas if too many replicas are bound to others. Throws a TribError ("usage"). */
function refuseTooFewFor(
  masters: readonly LayoutNode[],
  replicas: LaidOut['replicas'],
  wanted: number,
): void {
  for (const master of masters) {
    const count = replicas.filter((place) => place.master === master).length;
    if (count >= wanted) continue;
    throw new TribError(
      'usage',
      say`${mention(master.address)} would have ${counted(count, 'replica')}, but each master needs ${wanted}.`,
    );
  }
}

/** A node that another one names as its master is a master, declared or not. */
function isFixedMaster(layout: Layout, node: LayoutNode): boolean {
  return node.role === 'master' || layout.nodes.some(({ replicaOf }) => isAt(node, replicaOf));
}

function isFree(layout: Layout, node: LayoutNode): boolean {
  return node.role === undefined && !isFixedMaster(layout, node);
}

/** Number of masters. Throws a TribError ("usage") if the layout cannot have as many. */
export function countMasters(layout: Layout): number {
  const { masters, replicas, nodes } = layout;
  const fixed = nodes.filter((node) => isFixedMaster(layout, node)).length;
  const most = fixed + nodes.filter((node) => isFree(layout, node)).length;
  const count =
    masters ?? (replicas === undefined ? most : Math.max(fixed, Math.floor(nodes.length / (replicas + 1))));
  const wanted = counted(count, 'master');
  if (count < 1) throw new TribError('usage', 'All nodes are replicas; at least one must be a master.');
  if (count < fixed)
    throw new TribError('usage', `${wanted} requested, but ${fixed} nodes are declared masters.`);
  if (count > most)
    throw new TribError('usage', `${wanted} requested, but only ${most} of the nodes can be masters.`);
  const needed = count * ((replicas ?? 0) + 1);
  if (nodes.length < needed) {
    throw new TribError(
      'usage',
      `${wanted} with ${counted(replicas ?? 0, 'replica')} each need ${needed} nodes, got ${nodes.length}.`,
    );
  }
  return count;
}

/** Masters that serve slots stay masters; the others are spread over zones and hosts. */
function chooseMasters(
  free: readonly LayoutNode[],
  count: number,
  fixed: readonly LayoutNode[],
  presentOf: PresentOf,
): LayoutNode[] {
  const costs = new Map(
    free.map((node) => {
      const present = presentOf(node);
      const rank = present?.hasSlots === true ? 0 : present?.role === 'replica' ? 2 : 1;
      return [node, rank * 1e6 + crowding(node, fixed)];
    }),
  );
  const chosen: LayoutNode[] = [];
  while (chosen.length < count) {
    const [best] = minBy(costs, ([, cost]) => cost) ?? [];
    if (best === undefined) break;
    chosen.push(best);
    costs.delete(best);
    for (const [node, cost] of costs) costs.set(node, cost + crowding(node, [best]));
  }
  return chosen;
}

/** Higher for a node that shares its zone or host with more of the others. */
function crowding(node: LayoutNode, others: readonly LayoutNode[]): number {
  return sumOf(others, (other) => (sharesZone(node, other) ? 100 : 0) + (sharesHost(node, other) ? 10 : 0));
}

/** The key of each node's zone. It is cached, because placement compares every pair of nodes. */
const zoneKeys = new WeakMap<LayoutNode, string | undefined>();

function zoneKeyOf({ zone }: LayoutNode): string | undefined {
  return zone === undefined ? undefined : zoneKey(zone);
}

export function sharesZone(a: LayoutNode, b: LayoutNode): boolean {
  return (
    a.zone !== undefined &&
    zoneKeys.getOrInsertComputed(a, zoneKeyOf) === zoneKeys.getOrInsertComputed(b, zoneKeyOf)
  );
}

function sharesHost(a: LayoutNode, b: LayoutNode): boolean {
  return a.address.host === b.address.host;
}

interface Place {
  readonly node: LayoutNode;
  /** Undefined until decided. */
  master: LayoutNode | undefined;
}

/**
 * Keeps masters that are already given, spreads the other replicas evenly, then swaps them as long as that improves
 * the result.
 */
function placeReplicas(
  masters: readonly LayoutNode[],
  given: readonly Place[],
  presentOf: PresentOf,
): { node: LayoutNode; master: LayoutNode }[] {
  const open = given.filter(({ master }) => master === undefined);
  const most = Math.ceil(given.length / masters.length);
  const presentMasters = new Map(open.map(({ node }) => [node, presentOf(node)?.master]));
  const replicas = new Map<LayoutNode | undefined, LayoutNode[]>();
  const replicasOf = (master: LayoutNode | undefined): LayoutNode[] => replicas.get(master) ?? [];
  const assign: Assign = (place, master) => {
    replicas.set(
      place.master,
      replicasOf(place.master).filter((node) => node !== place.node),
    );
    if (master !== undefined) replicas.set(master, [...replicasOf(master), place.node]);
    place.master = master;
  };
  for (const place of given) assign(place, place.master);
  const countOf = (master: LayoutNode): number => replicasOf(master).length;
  const cost: Cost = (node, master, leaving) => {
    const siblings = replicasOf(master).filter((other) => other !== node && other !== leaving);
    const away = presentMasters.get(node) === master ? 0 : 1;
    const together = (sharesZone(node, master) ? 1e6 : 0) + (sharesHost(node, master) ? 1e5 : 0);
    return together + 2 * crowding(node, siblings) + away;
  };
  for (const place of open) {
    const present = presentMasters.get(place.node);
    if (present !== undefined && masters.includes(present) && countOf(present) < most) assign(place, present);
  }
  for (const place of open) {
    if (place.master !== undefined) continue;
    const fewest = Math.min(...masters.map(countOf));
    const able = masters.filter((master) => countOf(master) === fewest);
    assign(
      place,
      minBy(able, (master) => cost(place.node, master)),
    );
  }
  level(masters, open, countOf, cost, assign);
  exchange(open, cost, assign);
  return given.flatMap(({ node, master }) => (master === undefined ? [] : [{ node, master }]));
}

/** The cost of making `node` a replica of `master`. `leaving` is a replica of that master that it would replace. */
type Cost = (node: LayoutNode, master: LayoutNode, leaving?: LayoutNode) => number;
type Assign = (place: Place, master: LayoutNode | undefined) => void;

/** Moves replicas until no master has two more than another, as far as replicas may be moved. */
function level(
  masters: readonly LayoutNode[],
  open: readonly Place[],
  countOf: (master: LayoutNode) => number,
  cost: Cost,
  assign: Assign,
): void {
  for (;;) {
    const poorest = minBy(masters, countOf);
    if (poorest === undefined) return;
    const movable = open.filter(({ master }) => countOf(master ?? poorest) > countOf(poorest) + 1);
    const best = minBy(
      movable,
      (place) => cost(place.node, poorest) - 1e9 * countOf(place.master ?? poorest),
    );
    if (best === undefined) return;
    assign(best, poorest);
  }
}

/** Swaps the masters of two replicas as long as that lowers their total cost. */
function exchange(open: readonly Place[], cost: Cost, assign: Assign): void {
  for (let improved = true; improved;) {
    improved = false;
    for (const one of open) {
      for (const other of open) {
        const [a, b] = [one.master, other.master];
        if (a === undefined || b === undefined || a === b) continue;
        const before = cost(one.node, a) + cost(other.node, b);
        if (cost(one.node, b, other.node) + cost(other.node, a, one.node) >= before) continue;
        assign(one, b);
        assign(other, a);
        improved = true;
      }
    }
  }
}

/** Warns about replicas in the zone or on the host of their master: a sentence each. */
export function placementWarnings({ replicas }: LaidOut): Text[] {
  return replicas.flatMap(({ node, master }) => {
    const [replica, ofMaster] = [mention(node.address), mention(master.address)];
    if (sharesZone(node, master))
      return [say`${replica} is in the zone of its master ${ofMaster}, ${node.zone ?? ''}.`];
    if (sharesHost(node, master)) return [say`${replica} is on the host of its master ${ofMaster}.`];
    return [];
  });
}
