/** Groups the added nodes into whole shards. Those that an earlier run has given a role keep it. Pure. */

import {
  type ClusterNode,
  homeAddressOf,
  nameOfNode,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
} from '../../cluster/model/topology.ts';
import { type LayoutNode, layOut, placementWarnings } from '../../cluster/placement/layout.ts';
import { nameOfPlace, placeOf } from '../../cluster/placement/master-spread.ts';
import type { ReplicaPlace } from '../../cluster/placement/new-cluster.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, asAlternative } from '../../core/advice.ts';
import { minBy, sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { roleOf } from '../add-node/plan-rest.ts';
import { replicasIn } from '../topology/plan-roster.ts';

export interface NewShards {
  readonly masters: readonly ClusterNode[];
  readonly replicas: readonly ReplicaPlace<ClusterNode>[];
  readonly replicasEach: number;
  /** About replicas on the host or in the zone of their master. */
  readonly notes: readonly Text[];
}

/** `wanted`: replicas for each master. Throws a TribError: "usage" if the numbers do not fit, "unsafe" for a member of another shard. */
export function newShardsOf(
  cluster: Topology,
  named: readonly ClusterNode[],
  wanted: number | undefined,
): NewShards {
  const leads = ({ id, slotCount, importing }: ClusterNode): boolean =>
    slotCount > 0 || importing.length > 0 || replicasOf(cluster, id).length > 0;
  const fixed = named.filter(leads);
  const following = fixed.flatMap(({ id }) => replicasOf(cluster, id));
  const free = named.filter((node) => node.role === 'master' && !leads(node));
  const others = slotHolders(cluster).filter((node) => !fixed.includes(node));
  const replicasEach = wanted ?? usualReplicas(cluster, others.length > 0 ? others : fixed);

  const foreign = named.find((node) => node.role === 'replica' && !following.includes(node));
  // After a finished job, a replica may have migrated.
  if (foreign && (free.length > 0 || fixed.length === 0)) throw ofOtherShard(cluster, foreign);
  if (free[0] === undefined) return { masters: fixed, replicas: [], replicasEach, notes: [] };

  const lacking = sumOf(fixed, ({ id }) => Math.max(0, replicasEach - replicasOf(cluster, id).length));
  const further = (free.length - lacking) / (replicasEach + 1);
  if (further < 0 || !Number.isInteger(further))
    throw noWholeShards(cluster, free[0], free.length, replicasEach, wanted === undefined);

  const nodes = [...fixed, ...following, ...free];
  const masters = [...fixed];
  const shape = { nodes, count: fixed.length + further, replicasEach, others };
  while (masters.length < shape.count) {
    const left = free.filter((node) => !masters.includes(node));
    masters.push(minBy(left, (node) => costAsMaster(node, masters, shape)) as ClusterNode);
  }
  const found = new Map(nodes.map((node) => [layoutNodeOf(cluster, node, masters.includes(node)), node]));
  const laidOut = layOut(
    { masters: undefined, replicas: undefined, nodes: [...found.keys()] },
    () => undefined,
  );
  const replicas = replicasIn({ laidOut, nodeOf: (node) => found.get(node) });
  const [together, ...more] = placementWarnings(laidOut);
  const alike =
    more.length === 0
      ? ''
      : ` ${counted(more.length, 'other replica is', 'other replicas are')} placed like that.`;
  const notes =
    together === undefined ? [] : [say`${together}${alike} The new nodes allow no better placement.`];
  return { masters, replicas, replicasEach, notes };
}

/** The commonest number above 0: after a failover, the dead node no longer counts as a replica of its shard. */
function usualReplicas(cluster: Topology, masters: readonly ClusterNode[]): number {
  const counts = masters.map(({ id }) => replicasOf(cluster, id).length).filter((count) => count > 0);
  const highestFirst = counts.toSorted((a, b) => b - a);
  return minBy(highestFirst, (count) => -counts.filter((other) => other === count).length) ?? 0;
}

interface Shape {
  /** All nodes of the `count` new shards. */
  readonly nodes: readonly ClusterNode[];
  readonly count: number;
  readonly replicasEach: number;
  /** The masters of the other shards. */
  readonly others: readonly ClusterNode[];
}

const hostOf = (node: ClusterNode): string => homeAddressOf(node).host;
const zoneOf = (node: ClusterNode): string => placeOf(node, 'zone');

/** Above all, replicas must find a master elsewhere. Then a host or zone with few masters is better. */
function costAsMaster(node: ClusterNode, chosen: readonly ClusterNode[], shape: Shape): number {
  const costIn = (place: typeof hostOf, weight: number): number => {
    if (place(node) === '') return 0;
    const here = (nodes: readonly ClusterNode[]): number =>
      nodes.filter((other) => place(other) === place(node)).length;
    // The replicas here for which the masters elsewhere have no room.
    const stuck = (masters: number): number =>
      Math.max(0, here(shape.nodes) - masters - shape.replicasEach * (shape.count - masters));
    return weight * (stuck(here(chosen) + 1) - stuck(here(chosen))) + here([...chosen, ...shape.others]);
  };
  return costIn(hostOf, 1e8) + costIn(zoneOf, 1e4);
}

function layoutNodeOf(cluster: Topology, node: ClusterNode, isMaster: boolean): LayoutNode {
  const master = nodeById(cluster, node.masterId ?? '');
  return {
    address: homeAddressOf(node),
    zone: zoneOf(node) === '' ? undefined : nameOfPlace(node, 'zone'),
    role: isMaster ? 'master' : 'replica',
    replicaOf: master && homeAddressOf(master),
    weight: 1,
  };
}

function ofOtherShard(cluster: Topology, node: ClusterNode): TribError {
  const name = nameOfNode(node);
  return new TribError(
    'unsafe',
    say`${mention(name)} is in the cluster already, as ${roleOf(cluster, node)}.`,
    {
      reason: 'already-member',
      node: name,
      unchanged: true,
      hint: say`Use an empty node, or remove this one first: ${advice`trib del-node ${seedsOf(cluster)} ${name}`}`,
    },
  );
}

function noWholeShards(
  cluster: Topology,
  first: ClusterNode,
  count: number,
  replicas: number,
  isUsual: boolean,
): TribError {
  const shard = `a master and ${counted(replicas, 'replica')}${isUsual ? ', as the other shards have' : ''}`;
  return new TribError('usage', `${counted(count, 'new node')} cannot form whole shards of ${shard}.`, {
    reason: 'too-few-nodes',
    hint: [
      say`Give ${replicas + 1} nodes for each shard, or another number with --replicas.`,
      asAlternative(
        say`To add only a replica: ${advice`trib add-node ${nameOfNode(first)} ${seedsOf(cluster)} --replica`}`,
      ),
    ],
  });
}
