/**
 * Introduces nodes to each other: MEET, the handshake under a random id, gossip about new nodes to everyone, and
 * the blacklist of forgotten nodes.
 * Source: Redis 7.0 cluster.c clusterStartHandshake, clusterProcessPacket (MEET and handshake), clusterBlacklist*.
 */
import { isIP } from 'node:net';
import type { BusHeader } from '../../../protocol/bus/message.ts';
import { nodeFlag } from '../../../protocol/bus/wire.ts';
import type { BusCore } from './bus-core.ts';
import { ClusterNode } from './cluster-node.ts';
import { broadcastPong, sendPing } from './compose.ts';
import type { BusLink } from './link.ts';

/** A larger cluster learns of new nodes by random gossip: a packet to all nodes after each handshake would flood it. */
const MAX_NOTIFIED_NODES = 32;

/** Starts a handshake with an address; false if the address is invalid. A running handshake with it continues. */
export function startHandshake(core: BusCore, ip: string, port: number, busPort: number): boolean {
  const address = normalizedIp(ip);
  if (address === undefined || !isPort(port) || !isPort(busPort)) return false;
  const underWay = core.state.nodes.some(
    (node) => node.inHandshake && node.ip === address && node.port === port && node.busPort === busPort,
  );
  if (underWay) return true;
  const node = new ClusterNode(core.random.hex(40), nodeFlag.handshake | nodeFlag.meet, core.nowMs);
  node.ip = address;
  node.port = port;
  node.busPort = busPort;
  core.state.addNode(node);
  core.dialSoon(node);
  return true;
}

/** An unknown node has sent MEET. Its id and role will arrive with its PONG on our own link. */
export function addMeetingNode(core: BusCore, link: BusLink, header: BusHeader): void {
  const node = new ClusterNode(core.random.hex(40), nodeFlag.handshake, core.nowMs);
  node.ip = header.ip === '' ? (link.handle?.remoteIp ?? '') : header.ip;
  node.port = header.port;
  node.plainPort = header.plainPort;
  node.busPort = header.busPort;
  core.state.addNode(node);
  core.saveSoon('later');
  core.dialSoon(node);
}

/** The other node has answered the handshake: set its real id and schedule its introduction. */
export function endHandshake(core: BusCore, node: ClusterNode, header: BusHeader): void {
  core.state.rename(node, header.sender);
  core.log('debug', `Handshake with node ${node.title} completed.`);
  // Until here, each new connection repeated the MEET, because the other node may have missed it.
  node.mark(nodeFlag.handshake | nodeFlag.meet, false);
  node.mark(header.flags & (nodeFlag.master | nodeFlag.replica), true);
  core.saveSoon('later');
  node.metAtMs = core.nowMs;
  core.introduceSoon(node);
}

/**
 * Sends new nodes gossip about all nodes, and all nodes gossip about them, instead of waiting for random gossip.
 */
export function introduceJoiningNodes(core: BusCore): void {
  const joiningNodes = core.introductions.fresh;
  core.introductions.fresh = new Set();
  introduce(core, joiningNodes);
  for (const node of joiningNodes) {
    node.introducePending = true;
    core.introductions.recent.add(node);
  }
}

/**
 * Repeats the introductions one or two ticks later, together: some nodes may still have been in their own side of
 * the handshake, which ignores gossip.
 */
export function introduceAgain(core: BusCore): void {
  const { due, recent } = core.introductions;
  core.introductions.due = recent;
  core.introductions.recent = new Set();
  introduce(core, due);
}

function introduce(core: BusCore, joiningNodes: ReadonlySet<ClusterNode>): void {
  if (joiningNodes.size === 0) return;
  for (const node of core.state.nodes) {
    if (node.link === undefined || node.inHandshake) continue;
    if (joiningNodes.has(node)) sendPing(core, node.link, 'ping', 'everyone');
    else if (core.state.nodeCount <= MAX_NOTIFIED_NODES) sendPing(core, node.link, 'pong', joiningNodes);
  }
}

/**
 * The first PING of a node since its handshake. Our PONG completes its side, and it accepts what follows on the
 * same link.
 */
export function introduceTo(core: BusCore, node: ClusterNode, link: BusLink): void {
  if (!node.introducePending) return;
  node.introducePending = false;
  sendPing(core, link, 'pong', 'everyone');
}

/**
 * If a node does not connect after the handshake, its own side of it has probably timed out. It then ignores us until it
 * gets another MEET.
 */
export function meetAgain(core: BusCore, node: ClusterNode, handshakeTimeoutMs: number): void {
  if (!node.introducePending || node.link === undefined) return;
  if (core.nowMs - node.metAtMs <= handshakeTimeoutMs) return;
  node.metAtMs = core.nowMs;
  core.log('notice', `Sending MEET packet to node ${node.title} because it does not connect to us.`);
  sendPing(core, node.link, 'meet');
}

/** The slots or the role of this node have changed. */
export function announce(core: BusCore): void {
  core.announcementDue = false;
  broadcastPong(core);
}

/** Keeps gossip from adding `id` again for some time: enough to forget the node everywhere. */
export function blacklistNode(core: BusCore, id: string, durationMs = core.settings.blacklistMs): void {
  core.blacklist.set(id, core.nowMs + durationMs);
}

export function isBlacklisted(core: BusCore, id: string): boolean {
  for (const [other, untilMs] of core.blacklist) if (untilMs < core.nowMs) core.blacklist.delete(other);
  return core.blacklist.has(id);
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port <= 65_535;
}

/** IPv6 in its shortest form; undefined if not an IP. */
function normalizedIp(ip: string): string | undefined {
  switch (isIP(ip)) {
    case 4:
      return ip;
    case 6:
      return ip.includes('%') ? undefined : new URL(`http://[${ip}]`).hostname.slice(1, -1);
    default:
      return undefined;
  }
}
