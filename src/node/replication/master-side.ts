/**
 * The replicas of this node: syncs, the stream, acknowledgements and timeouts. Replicas of a replica get the
 * master's stream unchanged. Uses sessions and the clock, no sockets.
 * Source: Redis replication.c syncCommand, masterTryPartialResynchronization, replconfCommand, replicationCron.
 */

import { error } from '../../protocol/resp/encode.ts';
import type { Client } from '../clients/client.ts';
import { NOT_AN_INTEGER } from '../commands/table/errors.ts';
import { NO_REPLY, type Reply } from '../commands/table/row.ts';
import { type BufferLimit, bufferLimits } from '../config/special.ts';
import type { Stats } from '../config/stats.ts';
import type { StreamPosition } from '../persistence/rdb-loader.ts';
import { type FullSyncDeps, FullSyncs } from './full-syncs.ts';
import { ReplicaPeer } from './peer.ts';
import { AckWaiters } from './waiters.ts';

export interface MasterSideDeps extends FullSyncDeps {
  readonly stats: Stats;
  /** The backlog was created: writes must be fed to the stream. */
  readonly onBacklogOpened: () => void;
}

/** Arguments of PSYNC; undefined for SYNC. */
export interface PsyncRequest {
  readonly id: string;
  /** Offset of the next byte wanted; undefined if not a number. */
  readonly offset: number | undefined;
}

export class MasterSide {
  readonly waiters: AckWaiters;
  readonly #deps: MasterSideDeps;
  /** Clients that sent REPLCONF, and may become replicas. */
  readonly #known = new WeakMap<Client, ReplicaPeer>();
  /** In the order of connection. */
  readonly #peers = new Map<Client, ReplicaPeer>();
  readonly #fullSyncs: FullSyncs;
  /** Seconds since startup. Starts at 1, because Redis runs its first tick at startup. */
  #ticks = 1;
  #noReplicasSinceMs: number;
  #limits: BufferLimit;

  constructor(deps: MasterSideDeps) {
    this.#deps = deps;
    this.#noReplicasSinceMs = deps.clock.nowMs();
    this.#fullSyncs = new FullSyncs({
      ...deps,
      peers: () => this.peers,
      onBegun: () => this.#pin(),
      onTransferred: (peer, byMark) => this.#transferred(peer, byMark),
      drop: (peer, reason) => this.#drop(peer, reason),
    });
    this.waiters = new AckWaiters(deps.clock);
    deps.config.onChange('repl-backlog-size', () =>
      deps.stream.backlog?.resize(deps.config.number('repl-backlog-size')),
    );
    const readLimits = (): BufferLimit =>
      bufferLimits(deps.config.text('client-output-buffer-limit')).replica;
    this.#limits = readLimits();
    deps.config.onChange('client-output-buffer-limit', () => {
      this.#limits = readLimits();
    });
  }

  get peers(): readonly ReplicaPeer[] {
    return [...this.#peers.values()];
  }

  /** The options that a client has set with REPLCONF. */
  peerOf(session: Client): ReplicaPeer {
    let peer = this.#known.get(session);
    if (peer === undefined) {
      peer = new ReplicaPeer(session);
      this.#known.set(session, peer);
    }
    return peer;
  }

  countAcknowledged(offset: number): number {
    return this.#count((peer) => peer.ackOffset >= offset);
  }

  /** True if all replicas have the stream up to `offset`. As in Valkey, only those that sent their version count. */
  everyAcknowledged(offset: number): boolean {
    return this.#count((peer) => peer.valkeyMajor !== undefined && peer.ackOffset < offset) === 0;
  }

  /** The cluster id of a replica that has the stream up to `offset`. */
  replicaWith(offset: number): string | undefined {
    return this.peers.find(
      (peer) => peer.nodeId !== '' && peer.state === 'online' && peer.ackOffset >= offset,
    )?.nodeId;
  }

  /** Counts the replicas whose append only file has the stream up to `offset` on disk. */
  countSynced(offset: number): number {
    return this.#count((peer) => peer.syncedOffset >= offset);
  }

  #count(test: (peer: ReplicaPeer) => boolean): number {
    let count = 0;
    for (const peer of this.#peers.values()) if (peer.state === 'online' && test(peer)) count++;
    return count;
  }

  /** PSYNC or SYNC. The reply is written to the session, now or when the sync starts. */
  sync(session: Client, request: PsyncRequest | undefined): Reply {
    const { log, stats, stream, config } = this.#deps;
    if (this.#peers.has(session)) return NO_REPLY;
    if (session.gatheredBytes > 0) return error('ERR SYNC and PSYNC are invalid with pending output');
    const peer = this.peerOf(session);
    if (peer.isFiltered && !peer.eofCapable) return error('ERR Filtered replica requires EOF capability');
    log('notice', `Replica ${peer.name} asks for synchronization`);
    if (request !== undefined) {
      const { id, offset } = request;
      if (offset === undefined) {
        log('warning', `Replica ${peer.name} asks for synchronization but with a wrong offset`);
        return NOT_AN_INTEGER;
      }
      if (this.#tryPartial(peer, id, offset)) {
        stats.partialSyncsOk++;
        return NO_REPLY;
      }
      if (id !== '?') stats.partialSyncsRefused++;
    }
    stats.fullSyncs++;
    this.#attach(peer);
    peer.plainSync = request === undefined;
    peer.state = 'waiting';
    if (config.flag('repl-disable-tcp-nodelay')) session.setNoDelay(false);
    if (stream.backlog === undefined) {
      stream.renewId();
      stream.openBacklog(config.number('repl-backlog-size'));
      this.#deps.onBacklogOpened();
      log(
        'notice',
        `Replication backlog created, my new replication IDs are '${stream.id}' and '${stream.secondId}'`,
      );
    }
    this.#fullSyncs.request(peer);
    return NO_REPLY;
  }

  /**
   * Restores the replication position of a data set loaded from disk, so that replicas can continue with a partial
   * sync.
   */
  restore({ id, offset }: StreamPosition): void {
    const { clock, config, stream, onBacklogOpened } = this.#deps;
    stream.restore(id, offset, config.number('repl-backlog-size'));
    this.#noReplicasSinceMs = clock.nowMs();
    onBacklogOpened();
  }

  /** Aborts running transfers, whose data is obsolete. The replicas will reconnect. */
  abortSyncs(): void {
    for (const peer of this.peers)
      if (peer.state === 'transfer' && !peer.excludeData)
        this.#drop(peer, 'SYNC failed. BGSAVE child returned an error');
  }

  #attach(peer: ReplicaPeer): void {
    const { clock } = this.#deps;
    peer.session.kind = 'replica';
    peer.attachedAtMs = clock.nowMs();
    peer.ackAtMs = clock.nowMs();
    this.#peers.set(peer.session, peer);
    peer.session.onClose(() => this.#detach(peer));
  }

  #detach(peer: ReplicaPeer): void {
    if (!this.#peers.delete(peer.session)) return;
    this.#fullSyncs.remove(peer);
    this.#pin();
    if (this.#peers.size === 0) this.#noReplicasSinceMs = this.#deps.clock.nowMs();
    if (peer.state === 'online') this.#deps.log('notice', `Connection with replica ${peer.name} lost.`);
  }

  #drop(peer: ReplicaPeer, reason: string): void {
    this.#deps.log('warning', reason);
    this.#detach(peer);
    peer.session.destroy();
  }

  #tryPartial(peer: ReplicaPeer, id: string, offset: number): boolean {
    const { log, stream } = this.#deps;
    const refusal = stream.refusalOf(id.toLowerCase(), offset, peer.name);
    if (refusal !== undefined) {
      log('notice', refusal);
      if (stream.knows(id.toLowerCase()) && offset > stream.offset + 1)
        log(
          'warning',
          `Warning: replica ${peer.name} tried to PSYNC with an offset that is greater than the master replication offset.`,
        );
      return false;
    }
    this.#attach(peer);
    peer.state = 'online';
    peer.nextOffset = offset;
    peer.session.write(peer.psync2Capable ? `+CONTINUE ${stream.id}\r\n` : '+CONTINUE\r\n');
    log(
      'notice',
      `Partial resynchronization request from ${peer.name} accepted. Sending ` +
        `${stream.offset + 1 - offset} bytes of backlog starting from offset ${offset}.`,
    );
    this.#startStreaming(peer);
    return true;
  }

  /** The whole RDB was sent. */
  #transferred(peer: ReplicaPeer, byMark: boolean): void {
    const { log, clock } = this.#deps;
    const { session } = peer;
    if (peer.rdbOnly) {
      log('notice', `RDB transfer completed, rdb only replica (${peer.name}) should be disconnected asap`);
      this.#detach(peer);
      session.end();
      return;
    }
    peer.state = 'online';
    peer.ackAtMs = clock.nowMs();
    log('notice', `Synchronization with replica ${peer.name} succeeded`);
    // After an RDB with a mark, wait for the first acknowledgement: the replica must have found the mark.
    if (byMark) peer.streamOnAck = true;
    else this.#startStreaming(peer);
  }

  #startStreaming(peer: ReplicaPeer): void {
    peer.streamOnAck = false;
    peer.streaming = true;
    const { stream, masterStreamDb, config } = this.#deps;
    // In a cluster, offset 0 means "not synced yet", so send the first PING at once.
    if (config.flag('cluster-enabled') && stream.offset === 0 && masterStreamDb() === -1)
      stream.feed(stream.selectedDb, ['PING']);
    this.sendStream();
  }

  /** Send buffer of the replica that lags most. */
  get pendingBytes(): number {
    let most = 0;
    for (const { session } of this.#peers.values()) most = Math.max(most, session.pendingBytes);
    return most;
  }

  /** Sends new data of the backlog. Called at each flush of the stream. */
  sendStream(): void {
    const backlog = this.#deps.stream.backlog;
    if (backlog === undefined || this.#peers.size === 0) return;
    for (const peer of this.#peers.values()) {
      if (!peer.streaming || peer.nextOffset > backlog.endOffset) continue;
      for (const view of backlog.from(peer.nextOffset)) peer.session.write(view);
      peer.nextOffset = backlog.endOffset + 1;
    }
    this.#pin();
    this.#enforceLimits();
  }

  /** Keeps the part of the backlog that still has to be sent to a replica. */
  #pin(): void {
    let offset = Number.POSITIVE_INFINITY;
    for (const peer of this.#peers.values())
      if (peer.state !== 'waiting' && !peer.rdbOnly) offset = Math.min(offset, peer.nextOffset);
    this.#deps.stream.backlog?.pin(offset);
  }

  /**
   * Applies client-output-buffer-limit replica to the stream that is kept for replicas in a full sync. The send
   * buffers of connections have their own check.
   */
  #enforceLimits(): void {
    const { clock, config, stream } = this.#deps;
    const { hardBytes, softBytes, softSeconds } = this.#limits;
    for (const peer of this.#peers.values()) {
      if (peer.streaming || peer.state === 'waiting' || peer.rdbOnly) continue;
      const bytes = stream.offset + 1 - peer.nextOffset;
      const over = softBytes > 0 && bytes >= softBytes;
      if (!over) peer.overSoftLimitSinceMs = 0;
      else if (peer.overSoftLimitSinceMs === 0) peer.overSoftLimitSinceMs = clock.monotonicMs();
      const tooLong = over && clock.monotonicMs() - peer.overSoftLimitSinceMs > softSeconds * 1000;
      if (tooLong || (hardBytes > 0 && bytes >= Math.max(hardBytes, config.number('repl-backlog-size'))))
        this.#drop(
          peer,
          `Replica ${peer.name} closed for overcoming of output buffer limits: ${bytes} bytes`,
        );
    }
  }

  /** REPLCONF ACK. */
  acknowledge(session: Client, offset: number): void {
    const peer = this.#peers.get(session);
    if (peer === undefined) return;
    peer.ackOffset = Math.max(peer.ackOffset, offset);
    peer.ackAtMs = this.#deps.clock.nowMs();
    if (peer.streamOnAck && peer.state === 'online') this.#startStreaming(peer);
    this.waiters.check();
  }

  /** Called every second. `pingable`: this node is a master and may add a PING to the stream. */
  tick(isMaster: boolean, pingable: boolean): void {
    const { clock, config, stream } = this.#deps;
    if (pingable && this.#peers.size > 0 && this.#ticks % config.number('repl-ping-replica-period') === 0)
      stream.feed(stream.selectedDb, ['PING']);
    this.#ticks++;
    const nowMs = clock.nowMs();
    const timeoutMs = config.number('repl-timeout') * 1000;
    for (const peer of this.peers) {
      // A newline keeps the link alive without changing the offset.
      if (peer.state === 'waiting' || peer.state === 'saving') peer.session.write('\n');
      const lastSeenMs = Math.max(peer.ackAtMs, peer.session.lastInteractionMs);
      if (peer.state === 'online' && !peer.plainSync && nowMs - lastSeenMs > timeoutMs)
        this.#drop(peer, `Disconnecting timedout replica (streaming sync): ${peer.name}`);
    }
    this.#fullSyncs.startWaiting();
    this.#fullSyncs.removeSyncFile();
    this.#enforceLimits();
    if (isMaster) this.#freeIdleBacklog(nowMs);
  }

  /** Writes without a backlog do not advance the offset, so the replication id must change. */
  #freeIdleBacklog(nowMs: number): void {
    const { config, stream, log } = this.#deps;
    const ttlSeconds = config.number('repl-backlog-ttl');
    if (stream.backlog === undefined || this.#peers.size > 0 || ttlSeconds === 0) return;
    if (nowMs - this.#noReplicasSinceMs <= ttlSeconds * 1000) return;
    stream.dropBacklog();
    stream.renewId();
    log('notice', `Replication backlog freed after ${ttlSeconds} seconds without connected replicas.`);
  }

  /** Forces all replicas to resync, because the replication id or the data has changed. */
  disconnectAll(): void {
    for (const peer of this.peers) {
      this.#detach(peer);
      peer.session.destroy();
    }
    this.#noReplicasSinceMs = this.#deps.clock.nowMs();
  }

  close(): void {
    this.#fullSyncs.close();
    this.waiters.close();
  }
}
