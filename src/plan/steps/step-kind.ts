/**
 * Defines a kind of step: how it is described, which nodes it needs, why it can no longer be executed, and how it
 * changes after a failover. Each kind has a file here, listed in kinds.ts, and one in src/steps, listed
 * in engine/executor.ts.
 */
import type { ClusterNode, Topology } from '../../cluster/topology.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';

export interface NodeRef {
  readonly id: string;
  readonly address: Address;
  /** Port of the cluster bus. */
  readonly busPort: number;
}

export interface StepKind<S> {
  /** Description for an operator, without a full stop: "move slots 0-99 from A to B". */
  describe(step: S): string;
  /** Nodes that must answer for the rest of the step; none if it is done. */
  needs(step: S, topology: Topology): readonly NodeRef[];
  /** Reasons why it can no longer be executed, a sentence each; empty if it can or is done. */
  whyNot(step: S, topology: Topology): string[];
  /**
   * Updates the step after failovers: where it means the master of a shard, it names the present one. Undefined if
   * nothing is left to do. Kinds without this method mean exactly the nodes that they name.
   */
  follow?(step: S, masterNow: (node: NodeRef) => NodeRef): S | undefined;
}

/** True for a topology without nodes, which stands for a cluster where no step is done yet. */
export function isBlank({ nodes }: Topology): boolean {
  return nodes.length === 0;
}

export function refTo({ id, address, busPort }: ClusterNode): NodeRef {
  return { id, address: { host: address.host, port: address.port }, busPort };
}

export function nameOfRef({ address }: Pick<NodeRef, 'address'>): string {
  return formatAddress(address);
}
