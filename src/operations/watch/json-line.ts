/** Formats the state of a watch as one JSON object. docs/reference/output.md lists the fields. */

import { eventHead } from '../../cli/views/event-head.ts';
import { groupData } from '../../cli/views/group/data.ts';
import { shortNames } from '../../cluster/model/node-names.ts';
import { nodeById } from '../../cluster/model/topology.ts';
import { rendered } from '../../core/render.ts';
import { EVENTS_VERSION } from '../../events/events.ts';
import { shownFinding } from '../../events/shown-events.ts';
import { formatRanges } from '../../protocol/slots/slot-set.ts';
import type { Group } from '../../sentinel/group.ts';
import type { LoggedEvent } from './sampling/changes.ts';
import type { NodeState } from './sampling/node-states.ts';
import type { WatchState } from './sampling/state.ts';

/** `events` are those since the previous line. Without a line break. */
export function stateLine(state: WatchState, events: readonly LoggedEvent[]): string {
  return JSON.stringify({
    v: EVENTS_VERSION,
    at: new Date(state.unixMs).toISOString(),
    nodes: state.nodes.map((node) => nodeData(node, state)),
    jobs: state.jobs,
    moves: state.moves.map((move) => ({
      from: move.sourceId,
      to: move.targetId,
      by: move.by,
      slots: move.slots,
      slotsMoved: move.slotsMoved,
      keysLeft: move.keysLeft ?? null,
      keysPerSecond: Math.round(move.keysPerSecond),
      secondsLeft: move.secondsLeft === undefined ? null : Math.ceil(move.secondsLeft),
      stalled: move.isStalled,
      phase: move.phase ?? null,
    })),
    hotSlots:
      state.hotSlots?.map(({ slot, cpu, network }) => ({
        slot,
        cpuUsecPerSecond: Math.round(cpu),
        networkBytesPerSecond: Math.round(network),
      })) ?? null,
    ...(state.group === undefined ? {} : groupParts(state.group)),
    findings: state.findings.map(shownFinding),
    events: events.map(eventData),
  });
}

function groupParts(group: Group): Record<string, unknown> {
  const sentinels = group.sentinels.map(({ address, view, silence }) => ({
    host: address.host,
    port: address.port,
    reachable: view !== undefined,
    ...(silence === undefined ? {} : { reason: silence }),
  }));
  return { sentinels, masters: groupData(group)['masters'] };
}

/** One line of --events. */
export function eventLine(event: LoggedEvent): string {
  return JSON.stringify({ ...eventHead(), ...eventData(event) });
}

function eventData({ kind, unixMs, message, nodes }: LoggedEvent): Record<string, unknown> {
  return { type: kind, at: new Date(unixMs).toISOString(), message: rendered(message), nodes };
}

function nodeData(node: NodeState, { topology }: WatchState): Record<string, unknown> {
  return {
    id: node.id,
    host: node.address.host,
    port: node.address.port,
    hostname: nodeById(topology, node.id)?.hostname || null,
    name: shortNames(topology.nodes).get(node.id) ?? null,
    role: node.role,
    masterId: node.masterId ?? null,
    slots: formatRanges(nodeById(topology, node.id)?.slots ?? [], ','),
    slotCount: node.slotCount,
    keys: node.size?.keys ?? null,
    memoryBytes: node.size?.memoryBytes ?? null,
    maxMemoryBytes: node.size?.maxMemoryBytes ?? null,
    opsPerSecond: node.opsPerSecond === undefined ? null : Math.round(node.opsPerSecond),
    lagBytes: node.lagBytes ?? null,
    link: node.link ?? null,
    reachable: node.silence === undefined,
    ...(node.silence === undefined ? {} : { reason: node.silence }),
    failing: node.isSuspected,
  };
}
