/**
 * Defines a kind of step. The members that protect a cluster are required, so that a new kind does not
 * compile before it has stated each of them. Each kind has a file here, listed in kinds.ts, and one in
 * src/steps, listed in engine/step-runners.ts.
 */

import { type ClusterNode, nameOfNode, type Topology } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import type { Entries, Fields } from '../field-schemas.ts';

export interface NodeRef {
  readonly id: string;
  readonly address: Address;
  /** Port of the cluster bus. */
  readonly busPort: number;
}

type Peer = Pick<NodeRef, 'id' | 'address'>;

export interface StepKind<S> {
  /** Its fields in a plan file. */
  schema(fields: Fields): Entries<S>;
  /** Description for an operator, without a full stop: "move slots 0-99 from A to B". */
  describe(step: S): Text;
  /** Nodes that must answer for the rest of the step; none if it is done. */
  needs(step: S, topology: Topology): readonly NodeRef[];
  /** Servers that it uses although a survey of the cluster may not list them. */
  outsiders?(step: S): readonly NodeRef[];
  /** Reasons why it can no longer be executed, a sentence each; empty if it can or is done. */
  whyNot(step: S, topology: Topology): Text[];
  /** Commands without which it would stop halfway. The preflight adds those that carry the keys of its routes. */
  rights(step: S, topology: Topology): readonly Right[];
  /** The nodes to which it gives keys. */
  routes(step: S, topology: Topology): readonly StepRoute[];
  /** IDs of the nodes whose slots or membership it changes. No other run may change them meanwhile. */
  changes(step: S, topology: Topology): readonly string[];
  /** How it can overwrite the data of a node; plan/data-loss.ts counts the keys. */
  discards(step: S): readonly Discard[];
  /** Applies it to the expected roles of the nodes. */
  predict(step: S, roles: RoleChanges): void;
  /** False unless the cluster shows that it is done. */
  isDone(step: S, evidence: Evidence): boolean;
  /**
   * How it runs beside its neighbours of the same kind. "paired": as soon as its source and target are free
   * (engine/side-by-side.ts).
   */
  readonly runs: 'together' | 'alone' | 'paired';
  /** The command with which it sends or deletes keys at the pace that the operator sets. */
  readonly pacing: 'migrate' | 'restore' | 'unlink' | 'none';
  /** True if it only serves other steps, as waits do, so that it is no reason to resume a plan. */
  readonly isAuxiliary?: true;
  readonly isWait?: true;
  /**
   * Updates the step after failovers: where it means the master of a shard, it names the present one. Undefined if
   * nothing is left to do. Kinds without this method mean exactly the nodes that they name.
   */
  follow?(step: S, masterNow: (node: NodeRef) => NodeRef): S | undefined;
}

/** Commands that one server must allow, named as in ACL rules. */
export interface Right {
  readonly node: Peer;
  readonly commands: readonly string[];
}

/**
 * How a node comes to hold keys. "migrate" and "atomic": with their slots. "replicate": it becomes a replica.
 * "take-over": it becomes a replica, then the master. "promote": it is a replica and becomes the master.
 */
export type Way =
  'migrate' | 'atomic' | 'import' | 'restore' | 'sync' | 'replicate' | 'take-over' | 'promote';

/** A server outside the cluster has the `id` "", and `externalId` if the plan knows its ID. */
export interface End extends Peer {
  readonly externalId?: string | undefined;
}

interface StepRoute {
  /** "either engine": the preflight chooses between "migrate" and "atomic". */
  readonly way: Way | 'either engine';
  /** Undefined for files. */
  readonly source: End | undefined;
  readonly target: End;
}

export type Discard =
  /** The rest of its shard copies the node. A master that hands over waits until the node has all its writes. */
  | { readonly by: 'promotion'; readonly id: string; readonly isHandedOver: boolean }
  /** Other nodes delete their keys of the slots. `isCopy`: the node takes them as a copy of their master. */
  | {
      readonly by: 'assignment';
      readonly id: string;
      readonly slots: readonly SlotRange[];
      readonly isCopy?: true;
    }
  /** The node deletes its data. */
  | { readonly by: 'overwriting'; readonly id: string }
  /** Nodes learn of each other's slots. `reconnects`: replicas also find their masters again. */
  | { readonly by: 'meeting'; readonly reconnects: boolean };

/** The changes that the prediction of roles models (plan/resilience.ts). */
export interface RoleChanges {
  move(slots: readonly SlotRange[], sourceId: string, targetId: string): void;
  /** The node does not follow the last slot of its shard. */
  pin(id: string): void;
  add(node: NodeRef): void;
  remove(id: string): void;
  setMaster(id: string, masterId: string | undefined): void;
  promote(id: string, formerId: string): void;
  /** Restarts the node, if it still has this run ID. */
  restart(id: string, runId: string): void;
}

/** What shows how far an unfinished plan has come. */
export interface Evidence {
  readonly topology: Topology;
  /** Slots that are open or have no agreed owner. */
  readonly doubtful: SlotSet;
  /** True if the plan has yet to restart the node. */
  awaitsRestart(id: string): boolean;
}

/** For a member that does not concern a kind. */
export function none(): never[] {
  return [];
}

/** For `isDone` of a kind that leaves no trace in the topology. */
export function notShown(): boolean {
  return false;
}

export function slotsAreSettled(
  { slots }: { readonly slots: readonly SlotRange[] },
  { doubtful }: Evidence,
): boolean {
  return [...SlotSet.fromRanges(slots)].every((slot) => !doubtful.has(slot));
}

/** For `whyNot`: a reason if a node that has to be empty is not. */
export function containsKeys(node: ClusterNode): Text[] {
  const keys = node.view?.keyCount ?? 0;
  return keys > 0 ? [say`${mention(node)} contains ${counted(keys, 'key')} now.`] : [];
}

export function on(nodes: readonly Peer[], ...commands: string[]): Right[] {
  return nodes.map((node) => ({ node, commands }));
}

export function idsOf(nodes: readonly Pick<Peer, 'id'>[]): string[] {
  return nodes.map(({ id }) => id);
}

/** Each ID once: in the place of its first node, with the value of its last. */
export function distinctNodes(nodes: readonly NodeRef[]): NodeRef[] {
  return [...new Map(nodes.map((node) => [node.id, node])).values()];
}

/** True for a topology without nodes, which stands for a cluster where no step is done yet. */
export function isBlank({ nodes }: Topology): boolean {
  return nodes.length === 0;
}

export function refTo({ id, address, busPort }: ClusterNode): NodeRef {
  return { id, address: { host: address.host, port: address.port }, busPort };
}

export function nameOfRef(node: Pick<NodeRef, 'address'> & Partial<Pick<NodeRef, 'id'>>): string {
  return node.id ? nameOfNode(node) : formatAddress(node.address);
}
