/**
 * Tables of the cluster as this node sees it: nodes, slot owners, open slots and epochs. Keeps them consistent with
 * each other; makes no decisions and sends nothing.
 * Source: Redis 7.0 cluster.h struct clusterState; cluster.c "CLUSTER node API", "Slots management".
 */
import { nodeFlag } from '../../../protocol/bus/wire.ts';
import { SLOT_COUNT } from '../../../protocol/slots/key-slot.ts';
import { SlotSet } from '../../../protocol/slots/slot-set.ts';
import type { ClusterNode } from './cluster-node.ts';

export class ClusterState {
  readonly #nodes = new Map<string, ClusterNode>();
  #list: ClusterNode[] = [];
  readonly #owners: (ClusterNode | undefined)[] = new Array(SLOT_COUNT).fill(undefined);
  readonly #myself: ClusterNode;

  currentEpoch = 0;
  lastVoteEpoch = 0;
  ok = false;
  /** Masters with at least one slot. */
  size = 1;
  /** Open slots of this node, with the target or source node. */
  readonly migrating = new Map<number, ClusterNode>();
  readonly importing = new Map<number, ClusterNode>();
  /** Slots of atomic migrations to this node's shard that are still running. */
  atomicImports = new SlotSet();
  /** Changes whenever a slot gets another owner, or none. */
  ownersVersion = 0;
  /** Slots that their owner no longer claims and that no other node claims yet. */
  readonly notClaimed = new SlotSet();
  /** Called for each slot that this node's shard loses, even temporarily. */
  onRelease: ((slot: number) => void) | undefined;

  constructor(myself: ClusterNode) {
    this.#myself = myself;
    this.addNode(myself);
  }

  get myself(): ClusterNode {
    return this.#myself;
  }

  get nodeCount(): number {
    return this.#nodes.size;
  }

  /**
   * In the order in which they became known. The array is replaced, not changed, when nodes are added or removed.
   */
  get nodes(): readonly ClusterNode[] {
    return this.#list;
  }

  node(id: string): ClusterNode | undefined {
    return this.#nodes.get(id);
  }

  addNode(node: ClusterNode): void {
    if (this.#nodes.has(node.id)) throw new Error(`node ${node.id} is already known`);
    this.#nodes.set(node.id, node);
    this.#list = [...this.#list, node];
  }

  rename(node: ClusterNode, id: string): void {
    if (this.#nodes.has(id)) throw new Error(`node ${id} is already known`);
    this.#nodes.delete(node.id);
    node.id = id;
    this.#nodes.set(id, node);
  }

  /** Forgets a node: unassigns its slots, closes its links and detaches its replicas. */
  deleteNode(node: ClusterNode): void {
    this.deleteSlotsOf(node);
    for (const open of [this.migrating, this.importing]) {
      for (const [slot, other] of open) if (other === node) open.delete(slot);
    }
    for (const other of this.#list) other.failReports.delete(node);
    for (const replica of node.replicas) replica.master = undefined;
    if (node.master !== undefined) this.detachReplica(node.master, node);
    this.#nodes.delete(node.id);
    this.#list = this.#list.filter((other) => other !== node);
    node.link?.close();
    node.inboundLink?.close();
  }

  owner(slot: number): ClusterNode | undefined {
    return this.#owners[slot];
  }

  /** True if the slot is unassigned, or its owner no longer claims it. */
  isUnclaimed(slot: number): boolean {
    return this.#owners[slot] === undefined || this.notClaimed.has(slot);
  }

  /** False if the slot already has an owner. */
  addSlot(node: ClusterNode, slot: number): boolean {
    if (this.#owners[slot] !== undefined) return false;
    this.#owners[slot] = node;
    this.ownersVersion++;
    node.slots.add(slot);
    if (node.slots.size === 1) this.#markFirstSlot(node);
    return true;
  }

  /** A master's first slot makes it a target of replica migration, unless the cluster has no replicas at all. */
  #markFirstSlot(node: ClusterNode): void {
    if (this.#list.some((other) => other.isMaster && other.replicas.length > 0))
      node.mark(nodeFlag.migrateTo, true);
  }

  /**
   * False if the slot had no owner. Clears the `notClaimed` mark: Redis 7.0 keeps it for the next owner, and then
   * gives the slot to any late packet that claims it, however low its epoch (fixed in 7.2).
   */
  deleteSlot(slot: number): boolean {
    const owner = this.#owners[slot];
    if (owner === undefined) return false;
    if (owner === this.#myself || owner === this.#myself.master) this.onRelease?.(slot);
    this.#owners[slot] = undefined;
    this.ownersVersion++;
    this.notClaimed.delete(slot);
    owner.slots.delete(slot);
    return true;
  }

  deleteSlotsOf(node: ClusterNode): void {
    for (const slot of [...node.slots]) this.deleteSlot(slot);
  }

  /**
   * Gives all slots of a master to its replica. Separate from `deleteSlot` and `addSlot`, because a failover with
   * thousands of slots must not take long: the old master accepts writes until it learns of it.
   */
  inheritSlots(from: ClusterNode, promotedReplica: ClusterNode): void {
    const owners = this.#owners;
    this.ownersVersion++;
    for (const { first, last } of from.slots.ranges()) owners.fill(promotedReplica, first, last + 1);
    promotedReplica.slots.addAll(from.slots);
    for (const slot of this.notClaimed) if (from.slots.has(slot)) this.notClaimed.delete(slot);
    from.slots.clear();
    this.#markFirstSlot(promotedReplica);
  }

  closeAllSlots(): void {
    this.migrating.clear();
    this.importing.clear();
  }

  attachReplica(master: ClusterNode, replica: ClusterNode): void {
    replica.master = master;
    if (master.shardId !== '') replica.shardId = master.shardId;
    if (master.replicas.includes(replica)) return;
    master.replicas.push(replica);
    master.replicas.sort((a, b) => (a.id < b.id ? -1 : 1));
    master.mark(nodeFlag.migrateTo, true);
  }

  detachReplica(master: ClusterNode, replica: ClusterNode): void {
    replica.master = undefined;
    const index = master.replicas.indexOf(replica);
    if (index < 0) return;
    master.replicas.splice(index, 1);
    if (master.replicas.length === 0) master.mark(nodeFlag.migrateTo, false);
  }

  /** Majority of the masters with slots. */
  get quorum(): number {
    return Math.floor(this.size / 2) + 1;
  }

  /** The greatest epoch known to this node. */
  get greatestEpoch(): number {
    return this.#list.reduce((greatest, node) => Math.max(greatest, node.configEpoch), this.currentEpoch);
  }
}
