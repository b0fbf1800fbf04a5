/**
 * Replication of this node: its role, the stream, the replicas, and the link to a master.
 * Source: Redis replication.c replicationSetMaster, replicationUnsetMaster, replicationCron.
 */

import type { Timer } from '../../core/clock.ts';
import { array, error, integer, request } from '../../protocol/resp/encode.ts';
import type { Client } from '../clients/client.ts';
import { NOT_ENOUGH_REPLICAS } from '../commands/dispatch/gates.ts';
import { REPLICA_TARGET } from '../commands/dispatch/write-stream.ts';
import { BLOCKED, type Reply } from '../commands/table/row.ts';
import type { StreamPosition } from '../persistence/rdb-loader.ts';
import type { FailoverRequest, FailoverState, MasterAddress } from './failover.ts';
import { PlannedFailover } from './failover.ts';
import { infoLines, type ReplicationView, roleReply } from './info.ts';
import { MasterSide, type PsyncRequest } from './master-side.ts';
import type { ReplicationNode } from './node.ts';
import type { ReplicaInfo } from './peer.ts';
import { ReplicaSide } from './replica-side.ts';
import { ReplicationStream } from './stream.ts';
import { NO_LOCAL_AOF, type Wait } from './waiters.ts';

/** `dispatch`, `propagation` and the ports are only read once the node runs. */
export type ReplicationDeps = Pick<
  ReplicationNode,
  | 'clock'
  | 'random'
  | 'log'
  | 'config'
  | 'stats'
  | 'clients'
  | 'cluster'
  | 'commands'
  | 'databases'
  | 'memberHasher'
  | 'dispatch'
  | 'persistence'
  | 'propagation'
  | 'scripts'
  | 'slotUsage'
  | 'tls'
  | 'port'
  | 'tlsPort'
>;

const TICK_MS = 1000;
const SHOWN_BACKLOG_BYTES = 256;
const NO_REPLICAS = error(NOT_ENOUGH_REPLICAS);
const FORCED_UNBLOCK = error(
  'UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)',
);

export class Replication {
  readonly #deps: ReplicationDeps;
  readonly #stream: ReplicationStream;
  readonly #masterSide: MasterSide;
  readonly #ticker: Timer;
  /** Undefined on a master. */
  #replica: ReplicaSide | undefined;
  /** Stops feeding the stream; undefined while there is no backlog. */
  #unsubscribe: (() => void) | undefined;
  readonly #failover: PlannedFailover;
  /** Replication position of the data set loaded from disk. */
  #restored: StreamPosition | undefined;
  /** True once a replica has synced with this node as a master. */
  #hadReplicas = false;

  constructor(deps: ReplicationDeps) {
    this.#deps = deps;
    const { clock, random, log, config, stats, databases } = deps;
    this.#stream = new ReplicationStream(
      random,
      () => this.#masterSide.sendStream(),
      () => this.#replica === undefined && !deps.dispatch.writesPaused,
    );
    this.#masterSide = new MasterSide({
      ...{ clock, random, log, config, stats, databases },
      persistence: () => deps.persistence,
      libraries: () => deps.scripts.libraries,
      stream: this.#stream,
      masterStreamDb: () => (this.#replica ? deps.dispatch.master.db.index : -1),
      openSlots: () => deps.cluster?.openSlots ?? '',
      scriptIsSuspended: () => deps.propagation.nested,
      onBacklogOpened: () => this.#subscribe(),
    });
    this.#failover = new PlannedFailover({
      ...{ clock, log },
      dispatch: {
        pause: (...args) => deps.dispatch.pause(...args),
        unpause: (reason) => deps.dispatch.unpause(reason),
      },
      replicas: () => this.#masterSide.peers.map((peer) => peer.candidate),
      isReplica: () => this.#replica !== undefined,
      offset: () => this.#stream.offset,
      follow: (master) => {
        if (master === undefined) this.#becomeMaster();
        else this.#becomeReplica(master, true);
      },
    });
    this.#ticker = clock.every(TICK_MS, () => this.#tick());
  }

  /** How often this node has got the data of a master, whole or in part. */
  synchronisations = 0;

  get role(): 'master' | 'replica' {
    return this.#replica ? 'replica' : 'master';
  }

  get master(): MasterAddress | undefined {
    return this.#replica?.master;
  }

  get linkUp(): boolean {
    return this.#replica?.linkUp ?? false;
  }

  get replicationId(): string {
    return this.#stream.id;
  }

  get secondReplicationId(): string {
    return this.#stream.secondId;
  }

  /** The offset written as a master, or applied as a replica. */
  get offset(): number {
    return this.#stream.offset;
  }

  get replicas(): readonly ReplicaInfo[] {
    const nowMs = this.#deps.clock.nowMs();
    return this.#masterSide.peers.map((peer) => peer.info(nowMs));
  }

  /** Unix ms of the last bytes from the master; 0 without one. */
  get masterLastIoMs(): number {
    return this.#replica?.lastIoMs ?? 0;
  }

  /** Unix ms at which the link to the master went down; 0 while it is up, or if it never was. */
  get masterDownSinceMs(): number {
    return this.#replica?.downSinceMs ?? 0;
  }

  /** True while the data set of a full sync replaces the old one, but not while it is received. */
  get loading(): boolean {
    return this.#replica?.loading ?? false;
  }

  /** True while `loading`, if clients can still read the old data set because it has the same history. */
  get asyncLoading(): boolean {
    return this.#replica?.asyncLoading ?? false;
  }

  /** Memory of the stream, shared by all replicas and the backlog. */
  get bufferedBytes(): number {
    // Sockets hold views of the backlog, which keep dropped blocks in memory.
    return Math.max(this.#stream.backlog?.heldBytes ?? 0, this.#masterSide.pendingBytes);
  }

  /** The part of `bufferedBytes` that is only kept for slow replicas. */
  get replicaBytes(): number {
    return Math.max(0, this.bufferedBytes - this.#deps.config.number('repl-backlog-size'));
  }

  get failoverState(): FailoverState {
    return this.#failover.state;
  }

  /** Replication position for an RDB file; undefined if no replica could continue from it. */
  get position(): StreamPosition | undefined {
    const { id, offset, backlog, selectedDb } = this.#stream;
    const replica = this.#replica;
    if (replica === undefined)
      return backlog === undefined ? undefined : { id, offset, streamDb: Math.max(0, selectedDb) };
    if (replica.cached === undefined) return undefined;
    return { id, offset, streamDb: this.#deps.dispatch.master.db.index };
  }

  /**
   * Continues the stream at the position of a data set loaded from disk. Call it before `follow`; later calls are
   * ignored.
   */
  restore(position: StreamPosition): void {
    if (this.#restored !== undefined) return;
    this.#restored = position;
    this.#masterSide.restore(position);
  }

  /** REPLICAOF: follows `master`, or becomes a master. */
  follow(master: MasterAddress | undefined): void {
    const current = this.#replica?.master;
    if (current?.host === master?.host && current?.port === master?.port) return;
    if (master === undefined) this.#becomeMaster();
    else this.#becomeReplica(master, false);
  }

  #becomeReplica(master: MasterAddress, takeOver: boolean): void {
    const { clock, random, log, config, stats, databases, memberHasher } = this.#deps;
    const { dispatch, persistence, scripts, tls } = this.#deps;
    const stream = this.#stream;
    const before = this.#replica;
    let cached = before?.close();
    disconnectBlocked(this.#deps);
    if (before === undefined) {
      log(
        'notice',
        'Before turning into a replica, using my own master parameters to synthesize a cached master: I may be able to synchronize with the new master with just a partial transfer.',
      );
      // The new master may share this node's history, and then sends only the missing part.
      this.#resumeRestored();
      cached = { id: stream.id, offset: stream.offset };
    }
    this.#replica = new ReplicaSide(
      {
        ...{ clock, random, log, config, stats, databases, memberHasher, dispatch, persistence, stream },
        ...{ scripts, tls },
        port: () => (config.flag('tls-replication') && this.#deps.tlsPort) || this.#deps.port,
        nodeId: () => this.#deps.cluster?.nodeId,
        onHistoryChanged: () => this.#masterSide.disconnectAll(),
        followOpenSlots: (openSlots) => this.#deps.cluster?.followOpenSlots(openSlots),
        onInSync: () => this.synchronisations++,
        onTakeOverReply: (accepted) => this.#failover.onPsyncReply(accepted),
      },
      { master, cached, downSinceMs: before?.downSinceMs ?? 0, takeOver },
    );
    log('notice', `Connecting to MASTER ${master.host}:${master.port}`);
    this.#replica.connect();
  }

  /**
   * Restores the replication id of the data set loaded from disk, unless there were writes or a replica has synced
   * since.
   */
  #resumeRestored(): void {
    const restored = this.#restored;
    const { databases, dispatch } = this.#deps;
    dispatch.master.reset();
    this.#restored = undefined;
    if (restored === undefined || restored.offset !== this.#stream.offset || this.#hadReplicas) return;
    this.#stream.resume(restored.id);
    dispatch.master.db = databases[restored.streamDb] ?? dispatch.master.db;
  }

  #becomeMaster(): void {
    this.#replica?.close();
    this.#replica = undefined;
    const { log, dispatch } = this.#deps;
    const stream = this.#stream;
    dispatch.master.reset();
    stream.shiftId();
    stream.selectedDb = -1;
    if (stream.backlog !== undefined) this.#subscribe();
    log(
      'warning',
      `Setting secondary replication ID to ${stream.secondId}, valid up to offset: ${stream.secondOffset}. ` +
        `New replication ID is ${stream.id}`,
    );
    // Replicas reconnect and learn the new id.
    this.#masterSide.disconnectAll();
    // The AOF is off if this node was promoted during a sync.
    this.#deps.persistence.aof.startAfterSync();
  }

  /** Feeds local writes to the stream. On a replica, the stream is the master's. */
  #subscribe(): void {
    this.#unsubscribe ??= this.#deps.propagation.subscribe((dbIndex, argv) => {
      if (this.#replica !== undefined) return;
      this.#stream.feed(dbIndex, argv);
      const { slotUsage } = this.#deps;
      if (slotUsage.enabled) slotUsage.messaged(request(argv).length * this.replicas.length);
    }, REPLICA_TARGET);
  }

  #tick(): void {
    const isMaster = this.#replica === undefined;
    this.#replica?.tick();
    // Sends GETACK requests that were delayed by a pause.
    if (isMaster) this.#stream.flush();
    // During a failover the offset must not change, so that the replica can catch up.
    const { config, dispatch } = this.#deps;
    const offsetFrozen =
      this.#failover.blocksPings || (config.flag('cluster-enabled') && dispatch.pausedFor('failover'));
    this.#masterSide.tick(isMaster, isMaster && !offsetFrozen);
    if (this.#stream.backlog === undefined) {
      this.#unsubscribe?.();
      this.#unsubscribe = undefined;
    }
  }

  /** FLUSHALL makes running full syncs obsolete: aborts them, and the replicas reconnect. */
  abortSyncs(): void {
    this.#masterSide.abortSyncs();
  }

  /** DEBUG CHANGE-REPL-ID: replicas need a full sync afterwards. */
  changeId(): void {
    this.#stream.renewId();
  }

  /** The last bytes of the stream, for the log. */
  latestBacklog(): string | undefined {
    return this.#stream.backlog?.lastBytes(SHOWN_BACKLOG_BYTES);
  }

  optionsOf(client: Client) {
    return this.#masterSide.peerOf(client);
  }

  /** SYNC and PSYNC: makes the client a replica. The reply is sent when the sync starts. */
  sync(client: Client, from: PsyncRequest | undefined): Reply {
    if (this.#failover.state !== 'no-failover') return error("NOMASTERLINK Can't SYNC while failing over");
    if (this.#replica && !this.#replica.linkUp)
      return error("NOMASTERLINK Can't SYNC while not connected with my master");
    if (this.#replica === undefined) this.#hadReplicas = true;
    return this.#masterSide.sync(client, from);
  }

  acknowledge(client: Client, offset: number): void {
    this.#masterSide.acknowledge(client, offset);
    this.#failover.check();
  }

  /** FAILOVER. Returns an error text if refused. */
  failover(request: FailoverRequest): string | undefined {
    return this.#failover.start(request);
  }

  /** Lets a replica with all data take over at once. Returns its cluster id, or undefined if there is none. */
  handOver(): string | undefined {
    const id = this.#masterSide.replicaWith(this.#stream.offset);
    if (id === undefined) return undefined;
    this.#stream.feed(-1, ['CLUSTER', 'FAILOVER', 'FORCE', 'REPLICAID', id]);
    this.#stream.flush();
    return id;
  }

  /** FAILOVER ABORT. False if no failover is in progress. */
  abortFailover(): boolean {
    return this.#failover.abort('Failover manually aborted');
  }

  /** WAIT. Replies at once if the client may not block. */
  wait(client: Client, count: number, timeoutMs: number, mayBlock: boolean): Reply {
    const { offset } = this.#stream;
    const acknowledged = (): number => this.#masterSide.countAcknowledged(offset);
    const wait = { isOver: () => acknowledged() >= count, reply: () => integer(acknowledged()) };
    return this.#wait(client, wait, timeoutMs, mayBlock);
  }

  /** WAITAOF: waits for the append only files of this node, if `local` is 1, and of `count` replicas. */
  waitAof(client: Client, local: number, count: number, timeoutMs: number, mayBlock: boolean): Reply {
    const { offset } = this.#stream;
    const { config, persistence } = this.#deps;
    const { aof } = persistence;
    const { writes } = aof;
    const own = (): number => (aof.isSynced(writes) ? 1 : 0);
    const others = (): number => this.#masterSide.countSynced(offset);
    const wait = {
      isOver: () => own() >= local && others() >= count,
      failure: () => (local > 0 && !config.flag('appendonly') ? NO_LOCAL_AOF : undefined),
      reply: () => array([integer(own()), integer(others())]),
    };
    return this.#wait(client, wait, timeoutMs, mayBlock);
  }

  /**
   * Runs `then` and returns its reply once all connected replicas have the write that the running command propagates.
   * Replies with an error after `timeoutMs`.
   */
  afterReplicas(client: Client, timeoutMs: number, mayBlock: boolean, then: () => string): Reply {
    const next = this.#stream.offset + 1;
    const isOver = (): boolean => this.#masterSide.everyAcknowledged(next);
    if (!mayBlock) return then();
    return this.#wait(client, { isOver, reply: () => (isOver() ? then() : NO_REPLICAS) }, timeoutMs, true);
  }

  #wait(client: Client, wait: Wait, timeoutMs: number, mayBlock: boolean): Reply {
    if (wait.isOver() || !mayBlock) return wait.reply();
    this.#masterSide.waiters.add(client, wait, timeoutMs);
    this.#stream.requestAcks();
    return BLOCKED;
  }

  /**
   * Sends writes to the replicas before clients get their replies: a source deletes the keys that MIGRATE has sent as
   * soon as the target has replied. Source: networking.c handleClientsWithPendingWrites, which begins with replicas.
   */
  beforeReplies(): void {
    this.#stream.beforeReplies();
  }

  /** More writes of the append only file are safe on disk. */
  aofSynced(): void {
    this.#masterSide.waiters.check();
  }

  /** Fields of INFO replication, "name:value" each. */
  infoLines(): string[] {
    return infoLines(this.#view());
  }

  /** The reply of ROLE. */
  roleReply(): string {
    return roleReply(this.#view());
  }

  #view(): ReplicationView {
    return {
      nowMs: this.#deps.clock.nowMs(),
      config: this.#deps.config,
      stream: this.#stream,
      replica: this.#replica,
      replicas: this.replicas,
      failoverState: this.#failover.state,
      countsWaiting: this.#deps.commands.has('valkey-8.0.0'),
    };
  }

  close(): void {
    this.#ticker.cancel();
    this.#failover.close();
    this.#unsubscribe?.();
    this.#replica?.close();
    this.#masterSide.close();
  }
}

/** Disconnects blocked clients: only a master can serve them. Source: blocked.c disconnectAllBlockedClients. */
function disconnectBlocked({ clients, dispatch }: Pick<ReplicationDeps, 'clients' | 'dispatch'>): void {
  for (const client of [...clients.all()]) if (dispatch.endWait(client, true, FORCED_UNBLOCK)) client.end();
}
