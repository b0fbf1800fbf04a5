/** Converts nodes and events to the stable data format of --json and --events. */

import { shortNames } from '../../cluster/model/node-names.ts';
import { stateOf } from '../../cluster/model/node-state.ts';
import { type ClusterNode, countSlots, inOrder, type Topology } from '../../cluster/model/topology.ts';
import { nameOfPlace } from '../../cluster/placement/master-spread.ts';
import { migrationsIn } from '../../cluster/slots/migrations.ts';
import type { TribEvent } from '../../events/events.ts';
import { type ShownEvent, shownEvent } from '../../events/shown-events.ts';
import { formatRanges } from '../../protocol/slots/slot-set.ts';
import { eventHead } from './event-head.ts';
import { groupData } from './group/data.ts';

function nodeData(node: ClusterNode, topology: Topology): Record<string, unknown> {
  return {
    id: node.id,
    host: node.address.host,
    port: node.address.port,
    busPort: node.busPort,
    hostname: node.hostname || null,
    name: shortNames(topology.nodes).get(node.id) ?? null,
    zone: nameOfPlace(node, 'zone') || null,
    role: node.role,
    masterId: node.masterId ?? null,
    slots: formatRanges(node.slots, ','),
    slotCount: node.slotCount,
    migrating: node.migrating,
    importing: node.importing,
    flags: node.flags,
    configEpoch: node.configEpoch,
    reachable: node.view !== undefined,
    state: stateOf(topology, node),
    ...(node.loadedPercent === undefined ? {} : { loadedPercent: node.loadedPercent }),
    ...(node.silence === undefined ? {} : { reason: node.silence }),
    suspectedBy: node.suspectedBy,
    keys: node.view?.keyCount ?? null,
    serving: node.view === undefined ? null : node.view.state === 'ok',
    masterLinkUp: node.view?.masterLinkUp ?? null,
    version: node.view?.version ?? null,
    ...(node.view?.memory && {
      memoryBytes: node.view.memory.usedBytes,
      maxMemoryBytes: node.view.memory.maxBytes,
    }),
  };
}

/** By default the queried node first, then the others by address. */
export function topologyData(topology: Topology, nodes = inOrder(topology)): Record<string, unknown>[] {
  return nodes.map((node) => nodeData(node, topology));
}

/** The nodes, and the running slot migrations if the servers support them. */
export function clusterData(topology: Topology, nodes?: ClusterNode[]): Record<string, unknown> {
  const migrations = migrationsIn(topology)?.map((migration) => ({
    id: migration.id,
    slots: formatRanges(migration.slots, ','),
    slotCount: countSlots(migration.slots),
    from: migration.sourceId,
    to: migration.targetId,
    state: migration.state,
    keys: migration.keys ?? null,
    keysSent: migration.keysSent ?? null,
    remainingBytes: migration.remainingBytes ?? null,
  }));
  return { nodes: topologyData(topology, nodes), ...(migrations === undefined ? {} : { migrations }) };
}

/** One line of NDJSON, without the line break. */
export function eventLine(event: TribEvent): string {
  return JSON.stringify({ ...eventHead(), ...dataOf(shownEvent(event)) });
}

function dataOf(event: ShownEvent): object {
  if ('topology' in event) return { ...event, topology: undefined, ...clusterData(event.topology) };
  return 'group' in event ? { ...event, group: undefined, ...groupData(event.group) } : event;
}
