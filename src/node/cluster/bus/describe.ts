/**
 * Describes nodes as text for CLUSTER NODES, CLUSTER INFO and nodes.conf.
 * Source: Redis 7.0 cluster.c clusterGenNodeDescription, clusterGenNodesDescription, representClusterNodeFlags.
 */
import { MESSAGE_TYPES, nodeFlag } from '../../../protocol/bus/wire.ts';
import { formatNodeLine, type NodeFlag, type NodeLine } from '../../../protocol/text/nodes.ts';
import type { BusCore, BusStats } from './bus-core.ts';
import type { ClusterNode } from './cluster-node.ts';
import type { ClusterState } from './cluster-state.ts';

/** In the order of CLUSTER NODES. */
export const flagWords: readonly (readonly [number, NodeFlag])[] = [
  [nodeFlag.myself, 'myself'],
  [nodeFlag.master, 'master'],
  [nodeFlag.replica, 'slave'],
  [nodeFlag.pfail, 'fail?'],
  [nodeFlag.fail, 'fail'],
  [nodeFlag.handshake, 'handshake'],
  [nodeFlag.noaddr, 'noaddr'],
  [nodeFlag.nofailover, 'nofailover'],
];

/** `address`: what to show to a client, which depends on its protocol. */
export function describeNode(
  state: ClusterState,
  node: ClusterNode,
  address: Pick<NodeLine, 'ip' | 'port'> = node,
): NodeLine {
  const isMyself = node === state.myself;
  const openSlots = (open: ReadonlyMap<number, ClusterNode>): NodeLine['migrating'] =>
    isMyself ? [...open].map(([slot, other]) => ({ slot, nodeId: other.id })) : [];
  return {
    id: node.id,
    ip: address.ip,
    port: address.port,
    busPort: node.busPort,
    hostname: node.hostname,
    flags: flagWords.filter(([flag]) => node.has(flag)).map(([, word]) => word),
    masterId: node.master?.id,
    pingSentMs: node.pingSentMs,
    pongReceivedMs: node.pongReceivedMs,
    configEpoch: epochOf(node),
    linkState: node.link !== undefined || isMyself ? 'connected' : 'disconnected',
    slots: node.slots.ranges(),
    migrating: openSlots(state.migrating),
    // A slot open in both directions is shown as migrating only.
    importing: openSlots(state.importing).filter(({ slot }) => !state.migrating.has(slot)),
  };
}

/** A replica shows its master's epoch. */
function epochOf(node: ClusterNode): number {
  return (node.isReplica ? node.master?.configEpoch : undefined) ?? node.configEpoch;
}

/** The text of CLUSTER NODES: one line per node, each with a line break. */
export function nodesText(
  state: ClusterState,
  addressOf = (node: ClusterNode): Pick<NodeLine, 'ip' | 'port'> => node,
): string {
  return state.nodes
    .map((node) => `${formatNodeLine(describeNode(state, node, addressOf(node)))}\n`)
    .join('');
}

/** "name:value" each, without line breaks. */
export function infoLines({ state, stats }: BusCore, withNewer: boolean): string[] {
  let [assigned, failing, suspected] = [0, 0, 0];
  for (const { slots, failed, timedOut } of state.nodes) {
    assigned += slots.size;
    if (failed) failing += slots.size;
    else if (timedOut) suspected += slots.size;
  }
  return [
    `cluster_state:${state.ok ? 'ok' : 'fail'}`,
    `cluster_slots_assigned:${assigned}`,
    `cluster_slots_ok:${assigned - failing - suspected}`,
    `cluster_slots_pfail:${suspected}`,
    `cluster_slots_fail:${failing}`,
    ...(withNewer ? failureLines(state) : []),
    `cluster_known_nodes:${state.nodeCount}`,
    `cluster_size:${state.size}`,
    `cluster_current_epoch:${state.currentEpoch}`,
    `cluster_my_epoch:${epochOf(state.myself)}`,
    ...messageLines(stats.sent, 'sent'),
    ...messageLines(stats.received, 'received'),
    ...(withNewer ? byteLines(stats) : []),
    `total_cluster_links_buffer_limit_exceeded:${stats.linksOverLimit}`,
  ];
}

function failureLines({ nodes }: ClusterState): string[] {
  const count = (has: (node: ClusterNode) => boolean): number => nodes.filter(has).length;
  return [
    `cluster_nodes_pfail:${count((node) => node.timedOut)}`,
    `cluster_nodes_fail:${count((node) => node.failed)}`,
    `cluster_voting_nodes_pfail:${count((node) => node.timedOut && node.votes)}`,
    `cluster_voting_nodes_fail:${count((node) => node.failed && node.votes)}`,
  ];
}

function byteLines({ bytes }: BusStats): string[] {
  return [
    `cluster_stats_bytes_sent:${bytes.sent}`,
    `cluster_stats_bytes_received:${bytes.received}`,
    `cluster_stats_pubsub_bytes_sent:${bytes.publishSent}`,
    `cluster_stats_pubsub_bytes_received:${bytes.publishReceived}`,
    'cluster_stats_module_bytes_sent:0',
    'cluster_stats_module_bytes_received:0',
  ];
}

function messageLines(counts: readonly number[], direction: string): string[] {
  const lines = MESSAGE_TYPES.map((type, index) => ({ type, count: counts[index] ?? 0 }))
    .filter(({ count }) => count > 0)
    .map(({ type, count }) => `cluster_stats_messages_${type}_${direction}:${count}`);
  const total = counts.reduce((sum, count) => sum + count, 0);
  return [...lines, `cluster_stats_messages_${direction}:${total}`];
}
