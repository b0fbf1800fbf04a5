/** Matches the nodes of a layout with the nodes found, and decides what each of them must become. Pure. */

import {
  type ClusterNode,
  inOrder,
  nodeById,
  type Silence,
  type Topology,
} from '../../cluster/model/topology.ts';
import {
  isAt,
  type LaidOut,
  type Layout,
  type LayoutNode,
  layOut,
  type Present,
} from '../../cluster/placement/layout.ts';
import type { ReplicaPlace } from '../../cluster/placement/new-cluster.ts';
import type { TribError } from '../../core/errors.ts';
import type { Weighted } from '../../plan/balance.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { JoiningNode } from '../add-node/plan.ts';

export interface Unreached extends Silence {
  readonly failure?: TribError;
}

/** Nodes found at the addresses of a layout. */
export interface Found {
  /** The cluster to which some of the nodes belong; undefined if none of them has slots. */
  readonly cluster: Topology | undefined;
  /** Nodes that answer but are not in the cluster. */
  readonly joiningNodes: readonly JoiningNode[];
  /** Addresses that do not answer and are not in the cluster. */
  readonly silences: readonly Unreached[];
  /** Node IDs by the address in the layout. */
  readonly ids: ReadonlyMap<string, string>;
}

/** What the nodes must become. Masters are listed as they will be after the failovers. */
export interface Roster {
  readonly laidOut: LaidOut;
  readonly nodeOf: (node: LayoutNode) => ClusterNode | undefined;
  /** Like `nodeOf`, but undefined for a node outside the cluster. */
  readonly memberOf: Roster['nodeOf'];
  /** IDs of the masters of the layout. */
  readonly masterIds: ReadonlySet<string>;
  /** Nodes of the cluster that the layout does not list. */
  readonly extras: readonly ClusterNode[];
  /** Replicas to promote in place of their masters. */
  readonly failovers: readonly { readonly replica: ClusterNode; readonly master: ClusterNode }[];
  /** Replicas that become additional masters, without a failover. */
  readonly released: readonly ClusterNode[];
  /** Masters with their weights; weight 0 for those that lose all slots. */
  readonly holders: readonly Weighted[];
}

/** Throws a TribError ("usage") if the numbers of the layout cannot be met. `prune`: extra nodes lose their slots. */
export function rosterOf(layout: Layout, found: Found, prune: boolean): Roster {
  const { cluster } = found;
  const nodes = new Map(layout.nodes.map((node) => [node, clusterNodeOf(node, found)]));
  const nodeOf = (node: LayoutNode): ClusterNode | undefined => nodes.get(node);
  const memberOf = (node: LayoutNode) => cluster && nodeById(cluster, nodeOf(node)?.id ?? '');
  const laidOut = layOut(layout, (node) => {
    const member = memberOf(node);
    return member && presentOf(member, layout, nodeOf);
  });
  const listed = new Set([...nodes.values()].map((node) => node?.id));
  const extras = cluster === undefined ? [] : inOrder(cluster).filter(({ id }) => !listed.has(id));
  const masters = laidOut.masters.flatMap((node) => {
    const own = nodeOf(node);
    return own === undefined ? [] : [{ node: own, weight: node.weight }];
  });
  const masterIds = new Set(masters.map(({ node }) => node.id));
  const failovers: { replica: ClusterNode; master: ClusterNode }[] = [];
  const released: ClusterNode[] = [];
  const holders = masters.map(({ node, weight }): Weighted => {
    if (node.role === 'master') return { node, weight };
    const master = cluster && nodeById(cluster, node.masterId ?? '');
    const isFree =
      master?.role === 'master' &&
      master.slotCount > 0 &&
      !masterIds.has(master.id) &&
      !failovers.some((other) => other.master.id === master.id);
    if (!isFree) {
      released.push(node);
      return { node: { ...node, role: 'master', masterId: undefined }, weight };
    }
    failovers.push({ replica: node, master });
    const { slots, slotCount, migrating, importing } = master;
    return {
      node: { ...node, role: 'master', masterId: undefined, slots, slotCount, migrating, importing },
      weight,
    };
  });
  holders.push(...drained(laidOut, nodeOf, prune ? extras : [], failovers));
  return { laidOut, nodeOf, memberOf, masterIds, extras, failovers, released, holders };
}

/** Masters with slots that become replicas or leave, without a failover that takes the slots. */
function drained(
  { replicas }: LaidOut,
  nodeOf: Roster['nodeOf'],
  leaving: readonly ClusterNode[],
  failovers: Roster['failovers'],
): Weighted[] {
  const demoted = replicas.flatMap(({ node }) => nodeOf(node) ?? []);
  return [...demoted, ...leaving]
    .filter(({ role, slotCount }) => role === 'master' && slotCount > 0)
    .filter(({ id }) => !failovers.some(({ master }) => master.id === id))
    .map((node) => ({ node, weight: 0 }));
}

function clusterNodeOf(node: LayoutNode, { cluster, joiningNodes, ids }: Found): ClusterNode | undefined {
  const id = ids.get(formatAddress(node.address));
  const known = cluster === undefined || id === undefined ? undefined : nodeById(cluster, id);
  return known ?? joiningNodes.find((joiningNode) => joiningNode.node.id === id)?.node;
}

function presentOf(own: ClusterNode, layout: Layout, nodeOf: Roster['nodeOf']): Present {
  return {
    role: own.role,
    hasSlots: own.slotCount > 0,
    master: layout.nodes.find((other) => own.masterId !== undefined && nodeOf(other)?.id === own.masterId),
  };
}

/** Each replica of the layout with its master, as far as both were found. */
export function replicasIn({
  laidOut,
  nodeOf,
}: Pick<Roster, 'laidOut' | 'nodeOf'>): ReplicaPlace<ClusterNode>[] {
  return laidOut.replicas.flatMap((place) => {
    const [node, master] = [nodeOf(place.node), nodeOf(place.master)];
    return node === undefined || master === undefined ? [] : [{ node, master }];
  });
}

/** The layout node that should be the master of this one; undefined for masters. */
export function wantedMasterOf({ laidOut }: Roster, node: LayoutNode): LayoutNode | undefined {
  return laidOut.replicas.find((place) => isAt(place.node, node.address))?.master;
}
