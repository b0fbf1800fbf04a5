/**
 * Compares the copies of a shard's data. Pure.
 *
 * Offsets can be compared only within one replication history. A node that restarted without its data, or from an append
 * only file, has a new replication ID; then only the numbers of keys are left to compare.
 */

import { sumOf } from '../../core/collections.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { isAlone } from '../model/node-state.ts';
import {
  type ClusterNode,
  lineIn,
  mastersOf,
  type NodeView,
  nodeById,
  type Topology,
} from '../model/topology.ts';

/** A smaller lag is normal under load. */
export const tolerableLagBytes = 1_000_000;
/** So is a lag of this share of the keys. */
const tolerableKeyShare = 0.01;

export function keysOf({ view }: ClusterNode): number {
  return view?.keyCount ?? 0;
}

/** Keys of these slots on a node whose keys were counted by slot; 0 for other nodes. */
export function keysIn({ view }: ClusterNode, slots: SlotSet): number {
  return sumOf(view?.keysBySlot ?? [], ([slot, keys]) => (slots.has(slot) ? keys : 0));
}

/** The offset that a node has reached in each history that it remembers, the present one first. */
function historiesOf({ view }: ClusterNode): Map<string, number> {
  const { id, offset = 0, former } = view?.replication ?? {};
  const histories = new Map<string, number>();
  if (id !== undefined) histories.set(id, offset);
  if (former !== undefined) histories.set(former.id, Math.min(former.offset, offset));
  return histories;
}

/** Bytes by which `node` is behind `other`, negative if it is ahead. Undefined if they share no history. */
export function lagBehind(node: ClusterNode, other: ClusterNode): number | undefined {
  const own = historiesOf(node);
  for (const [id, offset] of historiesOf(other)) {
    const reached = own.get(id);
    if (reached !== undefined) return offset - reached;
  }
  return undefined;
}

/** The keys of all masters. A master that has not yet noticed its failover has the same keys as its successor. */
export function totalKeys(topology: Topology): number {
  const promoted = mastersOf(topology).filter(({ view }) => view?.replication.former !== undefined);
  const isReplaced = (node: ClusterNode): boolean =>
    promoted.some(
      (promotedReplica) =>
        promotedReplica.configEpoch > node.configEpoch &&
        promotedReplica.view?.replication.former?.id === node.view?.replication.id &&
        (node.slotCount === 0 || promotedReplica.slots[0]?.first === node.slots[0]?.first),
    );
  return sumOf(mastersOf(topology), (node) => (isReplaced(node) ? 0 : keysOf(node)));
}

/** True if `node` has applied every write that `other` has. */
export function hasAllWritesOf(node: ClusterNode, other: ClusterNode): boolean {
  const { id = '', offset = 0 } = other.view?.replication ?? {};
  // A replica that has never received a write reports 0 or 1, whatever its full synchronization contained.
  return offset > 1 && (historiesOf(node).get(id) ?? -1) >= offset;
}

/** True for a replica that has been connected to a master since it started. */
export function hasSynced({ view }: ClusterNode): boolean {
  return view?.masterLinkUp === true || (view?.replication.downSeconds ?? -1) >= 0;
}

/** True if lag or expiry cannot explain the difference. */
function hasFarFewerKeys(node: ClusterNode, other: ClusterNode): boolean {
  return keysOf(node) < keysOf(other) / 2;
}

/** The keys of a detached replica, without those that may have expired, or are known to have moved away. */
export function unexpiredKeys(replica: NodeView | undefined, master: NodeView | undefined): number {
  if (replica?.liveKeys !== undefined) return replica.liveKeys;
  return (replica?.keyCount ?? 0) - Math.min(replica?.expiry?.volatile ?? 0, master?.expiry?.expired ?? 0);
}

/** True if lag and expiry do not explain why a detached replica has more keys than its master. */
export function hasKeysBeyond(replica: NodeView, master: NodeView): boolean {
  return unexpiredKeys(replica, master) * (1 - tolerableKeyShare) > master.keyCount;
}

/** Sorts copies of the same slots, the best first. Of equal ones, those that may be elected come first. */
export function rankCopies(copies: readonly ClusterNode[]): ClusterNode[] {
  return copies.toSorted((a, b) => {
    const ahead = Number(hasAllWritesOf(b, a)) - Number(hasAllWritesOf(a, b));
    if (ahead !== 0) return ahead;
    if (hasFarFewerKeys(a, b) || hasFarFewerKeys(b, a)) return keysOf(b) - keysOf(a);
    // What a node loaded from its disk may be of any age.
    const behind = lagBehind(a, b) ?? Number(hasSynced(b)) - Number(hasSynced(a));
    const barred = Number(a.flags.includes('nofailover')) - Number(b.flags.includes('nofailover'));
    return behind || keysOf(b) - keysOf(a) || barred;
  });
}

/** A lower bound of the keys that are lost if `kept` overwrites `discarded`. Ordinary replication lag counts as 0. */
export function keysLost(kept: ClusterNode, discarded: ClusterNode): number {
  const missing = keysOf(discarded) - keysOf(kept);
  if (missing <= 0 || hasAllWritesOf(kept, discarded)) return 0;
  const lagBytes = lagBehind(kept, discarded);
  if (lagBytes === undefined) return missing;
  const own = kept.view?.replication.downSeconds ?? -1;
  const other = discarded.view?.replication.downSeconds ?? -1;
  const keptUp =
    kept.view?.masterLinkUp === true ||
    (own >= 0 && other >= 0 && own - other <= 1 && !hasFarFewerKeys(kept, discarded));
  const isOrdinary =
    (keptUp && lagBytes <= tolerableLagBytes) || missing <= keysOf(discarded) * tolerableKeyShare;
  return isOrdinary ? 0 : missing;
}

/** The master at the end of a chain of replicas. Undefined if the chain is a loop or ends at an unknown node. */
export function rootOf(topology: Topology, node: ClusterNode): ClusterNode | undefined {
  const seen = new Set<ClusterNode>();
  let current: ClusterNode | undefined = node;
  while (current?.role === 'replica') {
    if (seen.has(current)) return undefined;
    seen.add(current);
    current = nodeById(topology, current.masterId ?? '');
  }
  return current;
}

/** The slots of a replica's master, as the replica knows them. */
export function slotsFollowedBy({ view, masterId = '' }: ClusterNode): SlotSet {
  return SlotSet.fromRanges((view && lineIn(view, masterId))?.slots ?? []);
}

/** True for a replica with the data of another shard: its former one, or one whose master has taken the address of its own. */
export function hasForeignData(topology: Topology, replica: ClusterNode): boolean {
  const { view } = replica;
  if (view?.masterLinkUp === undefined || view.replication.id === undefined) return false;
  const root = rootOf(topology, replica);
  return topology.nodes.some(
    (other) => other.slotCount > 0 && other !== root && other.view?.replication.id === view.replication.id,
  );
}

/** Nodes with keys whose role does not tell which slots these belong to. */
export function unplacedCopies(topology: Topology): ClusterNode[] {
  const members = topology.nodes.filter((node) => {
    if (keysOf(node) === 0 || node.slotCount > 0 || node.importing.length > 0) return false;
    const root = rootOf(topology, node);
    return (root?.slotCount ?? 0) === 0 && (root?.view === undefined || node.view?.masterLinkUp !== true);
  });
  // The members of another cluster have its keys, unless they share a replication history with a node of this one.
  const mayBeOurs = (node: ClusterNode): boolean =>
    isAlone(node) || topology.nodes.some((member) => lagBehind(member, node) !== undefined);
  return [...(topology.outsiders ?? []).filter((node) => keysOf(node) > 0 && mayBeOurs(node)), ...members];
}
