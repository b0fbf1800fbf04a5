/**
 * Periodic work of the bus, ten times a second: connects, PINGs and timeouts.
 * Source: Redis 7.0 cluster.c clusterCron, clusterNodeCronHandleReconnect, freeClusterLinkOnBufferLimitReached.
 */
import { nodeFlag } from '../../../protocol/bus/wire.ts';
import type { BusCore } from './bus-core.ts';
import type { ClusterNode } from './cluster-node.ts';
import { sendPing } from './compose.ts';
import { markAsFailingIfAgreed } from './failure-detection.ts';
import { meetAgain } from './handshake.ts';
import { BusLink } from './link.ts';

export const TICK_MS = 100;
/** Ticks between PINGs to a random node, and the number of candidates to choose it from. */
const RANDOM_PING_TICKS = 10;
const RANDOM_PING_CANDIDATES = 5;
const MIN_HANDSHAKE_TIMEOUT_MS = 1000;
/** In node timeouts: a PONG this late will not arrive on this link any more. */
const STUCK_PING_TIMES = 2;

export function maintainLinks(core: BusCore): void {
  core.pfailCount = 0;
  const handshakeTimeoutMs = Math.max(core.settings.nodeTimeoutMs, MIN_HANDSHAKE_TIMEOUT_MS);
  for (const node of core.state.nodes) {
    closeOverfullLinks(core, node);
    if (node.has(nodeFlag.myself | nodeFlag.noaddr)) continue;
    if (node.timedOut) core.pfailCount++;
    if (node.inHandshake && core.nowMs - node.createdAtMs > handshakeTimeoutMs) {
      core.state.deleteNode(node);
      continue;
    }
    meetAgain(core, node, handshakeTimeoutMs);
    dial(core, node);
  }
}

/** Opens a link to the node if it has none. */
export function dial(core: BusCore, node: ClusterNode): void {
  if (node.link !== undefined || node.has(nodeFlag.myself | nodeFlag.noaddr)) return;
  // The node may have been removed, or have lost its address, since the dial was scheduled.
  if (core.state.node(node.id) !== node || node.ip === '' || node.busPort === 0) return;
  const link = new BusLink(node, core.nowMs);
  node.link = link;
  link.handle = core.host.dial(node.ip, node.busPort, link);
}

export function pingOneAtRandom(core: BusCore, tick: number): void {
  if (tick % RANDOM_PING_TICKS !== 0) return;
  const { nodes } = core.state;
  let oldest: ClusterNode | undefined;
  for (let tries = 0; tries < RANDOM_PING_CANDIDATES; tries++) {
    const node = nodes[core.random.below(nodes.length)] as ClusterNode;
    if (node.link === undefined || node.pingSentMs !== 0) continue;
    if (node.has(nodeFlag.myself | nodeFlag.handshake)) continue;
    if (oldest === undefined || oldest.pongReceivedMs > node.pongReceivedMs) oldest = node;
  }
  if (oldest?.link !== undefined) sendPing(core, oldest.link, 'ping');
}

/** PINGs every node in time, and marks those that do not answer as PFAIL. True if any was marked. */
export function pingNodes(core: BusCore): boolean {
  let marked = false;
  for (const node of core.state.nodes) {
    if (node.has(nodeFlag.myself | nodeFlag.noaddr | nodeFlag.handshake)) continue;
    if (watch(core, node)) marked = true;
  }
  return marked;
}

function watch(core: BusCore, node: ClusterNode): boolean {
  const { nodeTimeoutMs } = core.settings;
  const { nowMs } = core;
  const pingDelayMs = nowMs - node.pingSentMs;
  const dataDelayMs = nowMs - node.dataReceivedMs;
  const halfMs = nodeTimeoutMs / 2;
  const isSilent = pingDelayMs > halfMs && dataDelayMs > halfMs;
  // The node may keep sending on its own link, which makes Redis wait forever.
  const isStuck = pingDelayMs > nodeTimeoutMs * STUCK_PING_TIMES;
  if (
    node.link !== undefined &&
    node.pingSentMs !== 0 &&
    nowMs - node.link.createdAtMs > nodeTimeoutMs &&
    (isSilent || isStuck)
  ) {
    // Only the connection may be dead: the next tick opens a new one.
    node.link.close();
  }
  const intervalMs = core.settings.pingIntervalMs || halfMs;
  if (node.link !== undefined && node.pingSentMs === 0 && nowMs - node.pongReceivedMs > intervalMs) {
    sendPing(core, node.link, 'ping');
    return false;
  }
  if (node.pingSentMs === 0 || node.has(nodeFlag.pfail | nodeFlag.fail)) return false;
  // Any data proves that the node is alive: a PONG may be delayed behind many PUBLISH messages.
  if (Math.min(pingDelayMs, dataDelayMs) <= nodeTimeoutMs) return false;
  core.log('debug', `*** NODE ${node.title} possibly failing`);
  node.mark(nodeFlag.pfail, true);
  // The only master with slots receives no reports that would decide this later.
  if (core.state.myself.votes) markAsFailingIfAgreed(core, node);
  return true;
}

function closeOverfullLinks(core: BusCore, node: ClusterNode): void {
  const limitBytes = core.settings.linkSendBufferLimitBytes;
  if (limitBytes === 0) return;
  for (const link of [node.link, node.inboundLink]) {
    const pendingBytes = link?.handle?.pendingBytes ?? 0;
    if (link === undefined || pendingBytes <= limitBytes) continue;
    const direction = link.inbound ? 'from' : 'to';
    core.log(
      'warning',
      `Freeing cluster link(${direction} node ${node.title}, used memory: ${pendingBytes}) due to exceeding send buffer memory limit.`,
    );
    link.close();
    core.stats.linksOverLimit++;
  }
}
