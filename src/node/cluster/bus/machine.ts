/**
 * Runs the cluster bus: takes messages, link events and ticks, and does the resulting work in Redis's order before
 * any message is sent. Uses no sockets, files or timers: these are in the host, or simulated.
 * Source: Redis 7.0 cluster.c clusterCron, clusterBeforeSleep, clusterLinkConnectHandler.
 */
import { messageOf } from '../../../core/errors.ts';
import { isPublish } from '../../../protocol/bus/decode.ts';
import type { BusMessage, PublishBody } from '../../../protocol/bus/message.ts';
import { nodeFlag } from '../../../protocol/bus/wire.ts';
import type { BusCore, SaveUrgency } from './bus-core.ts';
import { advanceElection } from './candidacy.ts';
import { broadcastPong, sendPing } from './compose.ts';
import { dial, maintainLinks, pingNodes, pingOneAtRandom } from './cron.ts';
import { setClientPorts } from './extensions.ts';
import { announce, introduceAgain, introduceJoiningNodes } from './handshake.ts';
import { Health } from './health.ts';
import { BusLink, type LinkHandle } from './link.ts';
import { checkManualFailover, startWhenCaughtUp } from './manual-failover.ts';
import { receive, receiveLight } from './receive.ts';
import { migrateToOrphan } from './replica-migration.ts';
import { followAddressOf } from './roles.ts';

export class BusMachine {
  readonly core: BusCore;
  readonly #health: Health;
  #ticks = 0;
  /** The replication offset was 0 in the last broadcast. */
  #offsetWasZero = true;

  /** `rejoins`: this node was in a cluster with slots before. */
  constructor(core: BusCore, rejoins: boolean) {
    this.core = core;
    this.#health = new Health(core, rejoins);
  }

  /** Called every TICK_MS. */
  tick(): void {
    const { core } = this;
    this.#ticks++;
    this.refreshMyself();
    maintainLinks(core);
    introduceAgain(core);
    pingOneAtRandom(core, this.#ticks);
    if (pingNodes(core) || !core.state.ok) core.updateStateSoon();
    resumeFollowing(core);
    checkManualFailover(core);
    advanceFailover(core);
    migrateToOrphan(core);
    this.#announceFirstOffset();
    if (core.saveDue !== undefined) core.saveSoon('now');
  }

  /** A peer has connected. */
  accepted(handle: LinkHandle): BusLink {
    const link = new BusLink(undefined, this.core.nowMs);
    link.handle = handle;
    return link;
  }

  /** An outbound link is open. */
  connected(link: BusLink): void {
    const { node } = link;
    if (!link.open || node === undefined) return;
    // Keep the time of an earlier unanswered PING: otherwise a node that only accepts connections would never fail.
    const pendingSinceMs = node.pingSentMs;
    sendPing(this.core, link, node.has(nodeFlag.meet) ? 'meet' : 'ping');
    if (pendingSinceMs !== 0) node.pingSentMs = pendingSinceMs;
  }

  /** A link was closed, or could not be opened. */
  disconnected(link: BusLink, wasConnected: boolean): void {
    const { node } = link;
    if (!link.open) return;
    // A failed connect counts as a PING: otherwise an unreachable node would never fail.
    if (!wasConnected && node !== undefined && node.pingSentMs === 0) node.pingSentMs = this.core.nowMs;
    link.close();
  }

  /** May close the link; the caller must then stop reading from it. */
  received(link: BusLink, message: BusMessage): void {
    if (link.open) receive(this.core, link, message);
  }

  /** Counts a received packet. */
  read(packet: Buffer): void {
    const { bytes } = this.core.stats;
    bytes.received += packet.length;
    if (isPublish(packet)) bytes.publishReceived += packet.length;
  }

  receivedLight(link: BusLink, body: PublishBody): void {
    if (link.open) receiveLight(this.core, link, body);
  }

  /** Applies the directives that describe this node. */
  refreshMyself(): void {
    const { myself } = this.core.state;
    const { settings } = this.core;
    myself.port = settings.port;
    myself.plainPort = settings.plainPort;
    myself.busPort = settings.busPort;
    myself.hostname = settings.announceHostname;
    myself.humanName = settings.announceHumanName;
    myself.clientIpv4 = settings.announceClientIpv4;
    myself.clientIpv6 = settings.announceClientIpv6;
    // Until the next PING, the other nodes would redirect clients to the old port.
    if (setClientPorts(this.core, myself, settings.announceClientPort, settings.announceClientTlsPort))
      broadcastPong(this.core);
    if (myself.has(nodeFlag.nofailover) !== settings.replicaNoFailover) {
      myself.mark(nodeFlag.nofailover, settings.replicaNoFailover);
      this.core.saveSoon('later');
      this.core.updateStateSoon();
    }
  }

  /**
   * Does the pending work: first the cluster state and failovers, then nodes.conf, then the messages. Called after
   * `wake` and before replies to commands are sent. Cheap if there is nothing to do.
   */
  settle(): void {
    const { core } = this;
    if (!core.due) return;
    for (const node of core.undialled) dial(core, node);
    core.undialled.clear();
    if (core.introductions.fresh.size > 0) introduceJoiningNodes(core);
    // The cluster size first: the quorum depends on it.
    if (core.stateUpdateDue) this.#health.update();
    if (core.failoverDue) advanceFailover(core);
    if (core.stateUpdateDue) this.#health.update();
    if (core.announcementDue) announce(core);
    core.due = false;
    const messages = core.outbox.splice(0);
    if (core.saveDue !== undefined && core.saveDue !== 'later' && !this.#save(core.saveDue)) return;
    for (const { link, packet } of messages) if (link.open) link.handle?.send(packet);
  }

  /** False on failure: no message may be sent then. */
  #save(urgency: SaveUrgency): boolean {
    this.core.saveDue = undefined;
    try {
      this.core.host.save(urgency === 'synced');
      return true;
    } catch (error) {
      this.core.log('warning', messageOf(error));
      this.core.host.fatal("Fatal: can't update cluster config file.");
      return false;
    }
  }

  /** Other nodes list a replica once its offset is not 0: broadcast instead of waiting for the next PING. */
  #announceFirstOffset(): void {
    const isZero = this.core.host.replicationOffset === 0;
    if (this.#offsetWasZero && !isZero && this.core.state.myself.isReplica) this.core.announceSoon();
    this.#offsetWasZero = isZero;
  }
}

function advanceFailover(core: BusCore): void {
  core.failoverDue = false;
  if (!core.state.myself.isReplica) return;
  startWhenCaughtUp(core);
  advanceElection(core);
}

/** A replica without a running replication (just started) connects as soon as it knows its master's address. */
function resumeFollowing(core: BusCore): void {
  const { myself } = core.state;
  const { master } = myself;
  if (!myself.isReplica || master === undefined || master.has(nodeFlag.noaddr)) return;
  if (core.host.following === undefined) followAddressOf(core, master);
}
