/**
 * Chooses the master of each replica. Pure. The aims, of which each outweighs all later ones:
 *
 * 1. No master loses its last replica, and the numbers of replicas are even.
 * 2. Each master has one replica on another host and in another zone.
 * 3. Its other replicas are on other hosts and in other zones too.
 * 4. Few replicas change their master, preferably those that lack its data or can be spared.
 *
 * Only shards with slots take part. A dead or suspected replica does not count. One that cannot be asked or
 * elected counts, but stays.
 */
import { cheapestAssignment } from '../../core/assignment.ts';
import { groupBy, minBy } from '../../core/collections.ts';
import { isGone, isUp } from '../model/node-state.ts';
import { type ClusterNode, inOrder, replicasOf, type Topology } from '../model/topology.ts';
import { isElectable, kindsOfPlaces, placeOf } from './master-spread.ts';
import type { ReplicaPlace } from './new-cluster.ts';

export type ReplicaMove = ReplicaPlace<ClusterNode>;

/** Room for one replica of a master. */
interface Seat {
  readonly master: ClusterNode;
  /** Seats of a lower level are filled first. */
  readonly level: number;
  /** It is for the replica that is farthest from the master. */
  readonly isFirst: boolean;
}

type Seating = Map<ClusterNode, Seat>;
type Cost = (node: ClusterNode, seat: Seat) => number;

const knownMoves = new WeakMap<Topology, readonly ReplicaMove[]>();

/** The replicas that need another master, each with that master. Empty if no change improves the distribution. */
export function spreadingMoves(topology: Topology): readonly ReplicaMove[] {
  return knownMoves.getOrInsertComputed(topology, () => chooseMoves(topology));
}

export function isLinked({ view }: ClusterNode): boolean {
  return view?.masterLinkUp === true;
}

export function canMove(node: ClusterNode): boolean {
  return isUp(node) && node.suspectedBy.length === 0 && isElectable(node);
}

/**
 * Each master offers seats, level by level, and the replicas take those with the lowest total cost. The cost
 * is one number whose parts work like digits: the unit of each is larger than what all replicas together can
 * save in the parts below it.
 *
 * - Aim 1: only the top level has more seats than it needs. It costs most, so the lower ones are filled
 *   first.
 * - Aims 2 and 3, `closeness`: 1 for sharing the master's host and 1 for its zone, and `weight + 1` times as
 *   much on the master's first seat.
 * - Aim 4, `copying`: nothing for staying and `weight` for a change of master. A replica that has its
 *   master's data adds 1, or 2 if no other replica has them.
 *
 * `weight` is more than twice the number of replicas, so it outweighs a 2 from each of them. `weight ** 2`,
 * which separates the three parts, outweighs their whole sum of `closeness` or of `copying`.
 */
function chooseMoves(topology: Topology): ReplicaMove[] {
  const masters = inOrder(topology).filter(({ slotCount }) => slotCount > 0);
  const replicas = masters.flatMap(({ id }) => replicasOf(topology, id)).filter(canMove);
  const kinds = kindsOfPlaces([...masters, ...replicas]);
  const weight = 2 * replicas.length + 2;
  const closeness: Cost = (node, { master, isFirst }) =>
    kinds.reduce((sum, kind) => sum + Number(placeOf(node, kind) === placeOf(master, kind)), 0) *
    (isFirst ? weight + 1 : 1);
  const spare = new Set(replicas.filter(({ masterId }) => hasSpare(topology, masterId)));
  const copying: Cost = (node, { master }) =>
    node.masterId === master.id ? 0 : weight + Number(isLinked(node)) * (spare.has(node) ? 1 : 2);
  const seats = seatsFor(replicas.length, masters, topology);
  const top = seats.at(-1)?.level;
  const seating = cheapestAssignment(
    replicas,
    seats,
    (node, seat) =>
      (Number(seat.level === top) * weight ** 2 + closeness(node, seat)) * weight ** 2 + copying(node, seat),
  );
  openRings(seating, topology, closeness, copying);
  return [...seating].flatMap(([node, { master }]) => (node.masterId === master.id ? [] : { node, master }));
}

/**
 * Returns as many whole levels as `count` replicas need, ascending. Level N has the seat for each master's
 * Nth replica, and replicas that cannot move use up the lowest levels. A master that has a replica to lose
 * gets its first seat at level 0 instead, which is always filled. So a master without replicas offers the
 * levels 1, 2, 3, one with a movable replica 0, 2, 3, and one that also has a replica that must stay 0, 3.
 */
function seatsFor(count: number, masters: readonly ClusterNode[], topology: Topology): Seat[] {
  const seats: Seat[] = [];
  for (let level = 0; seats.length < count; level++) {
    for (const master of masters) {
      const own = replicasOf(topology, master.id);
      const staying = own.filter(
        (node) => !canMove(node) && node.suspectedBy.length === 0 && !isGone(topology, node),
      ).length;
      const isFirst = level === (own.some(canMove) ? 0 : staying + 1);
      if (isFirst || level > staying + 1) seats.push({ master, level, isFirst });
    }
  }
  return seats;
}

/**
 * A ring is a group of masters that exchange their only replicas, and have none with their data meanwhile.
 * So a replica that can be spared goes first,
 * and one of the ring takes its seat, if the result is as good. That can cost one more copy.
 */
function openRings(seating: Seating, topology: Topology, closeness: Cost, copying: Cost): void {
  let donors = donorsIn(seating, topology);
  for (const [node, seat] of seating) {
    if (node.masterId === seat.master.id || !isLinked(node) || donors.has(node.masterId)) continue;
    const rise = (cost: Cost, [other, its]: [ClusterNode, Seat]): number =>
      cost(other, seat) + cost(node, its) - cost(node, seat) - cost(other, its);
    const spares = [...seating].filter((one) => donors.has(one[0].masterId) && rise(closeness, one) === 0);
    const spare = minBy(spares, (one) => rise(copying, one));
    if (spare === undefined) continue;
    seating.set(spare[0], seat).set(node, spare[1]);
    donors = donorsIn(seating, topology);
  }
}

/** IDs of the masters that can let a replica go: they have two, or get one from such a master first. */
function donorsIn(seating: Seating, topology: Topology): Set<string | undefined> {
  const byMaster = groupBy(seating, ([node]) => node.masterId);
  const donors = new Set([...byMaster.keys()].filter((id) => hasSpare(topology, id)));
  for (const id of donors) for (const [, { master }] of byMaster.get(id) ?? []) donors.add(master.id);
  return donors;
}

function hasSpare(topology: Topology, masterId = ''): boolean {
  return replicasOf(topology, masterId).filter(isLinked).length > 1;
}
