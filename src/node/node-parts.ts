/**
 * Creates the parts of a node without starting them. Each part gets a reference to the whole node and looks up the others when
 * it needs them, since some are created later.
 */

import type { Clock, Timer } from '../core/clock.ts';
import type { Random } from '../core/random.ts';
import { TextCache } from '../core/text-cache.ts';
import { Acl } from './clients/acl/acl.ts';
import { ClientEviction } from './clients/connections/client-eviction.ts';
import { Clients } from './clients/connections/clients.ts';
import type { ConnectionHost } from './clients/connections/connection.ts';
import { ClientLimits } from './clients/connections/limits.ts';
import { Listener } from './clients/connections/listener.ts';
import { StreamSession } from './clients/connections/master-session.ts';
import { Outbox } from './clients/connections/outbox.ts';
import { RequestTurns } from './clients/connections/request-turns.ts';
import { ScriptSession } from './clients/connections/script-session.ts';
import type { Wire } from './clients/connections/wire.ts';
import { PubSub } from './clients/pubsub/pubsub.ts';
import { Tls } from './clients/tls/tls.ts';
import { Tracking } from './clients/tracking/tracking.ts';
import type { Cluster } from './cluster/bus/cluster.ts';
import { Migration } from './cluster/migrate/migration.ts';
import { allRows, sentinelRows } from './command-list.ts';
import type { Observer } from './commands/dispatch/caller.ts';
import { Dispatcher } from './commands/dispatch/dispatcher.ts';
import type { KeyWaiters } from './commands/dispatch/key-waiters.ts';
import { SlotUsage } from './commands/dispatch/slot-usage.ts';
import { WriteStream } from './commands/dispatch/write-stream.ts';
import type { NodeMode } from './commands/node.ts';
import { rowsOfRelease } from './commands/table/of-release.ts';
import type { AnyCommandRow } from './commands/table/row.ts';
import { type CommandTable, createCommandTable } from './commands/table/table.ts';
import { configFailure } from './config/load.ts';
import type { Log, LogForm, LogLevel } from './config/log.ts';
import { createLog } from './config/log.ts';
import { releaseOf } from './config/releases.ts';
import type { Stats } from './config/stats.ts';
import { createStats } from './config/stats.ts';
import type { ConfigStore } from './config/store.ts';
import type { ActiveExpiry } from './keyspace/active-expiry.ts';
import type { Database } from './keyspace/database.ts';
import { Eviction } from './keyspace/eviction.ts';
import { EvictionPool } from './keyspace/eviction-pool.ts';
import { Hasher } from './keyspace/hasher.ts';
import { createKeyspace, type Keyspace } from './keyspace/keyspace.ts';
import { Notifications } from './keyspace/notifications.ts';
import { Persistence } from './persistence/persistence.ts';
import { Replication } from './replication/replication.ts';
import { Scripts } from './scripting/scripts.ts';
import type { Sentinel } from './sentinel/sentinel.ts';
import { type CommandLogs, createCommandLogs } from './server/command-log.ts';
import type { CronSwitch } from './server/cron.ts';
import { LatencyEvents } from './server/latency-events.ts';
import { Monitors } from './server/monitors.ts';
import type { ServerNode } from './server/node.ts';
import { NodeMemory } from './server/node-memory.ts';
import { Stopping } from './server/stopping.ts';

export interface PartsOptions {
  readonly config: ConfigStore;
  readonly renames: readonly (readonly [from: string, to: string])[];
  readonly isSentinel: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly wire: Wire;
  /** Receives the lines of the log. */
  writeLog(line: string): void;
  /** Stops the node without waiting for clients, replicas or saves. */
  end(exitCode: number): void;
  close(): Promise<void>;
}

/** Directives of a node that must not write files. */
const withoutFiles = [
  ['save', ''],
  ['appendonly', 'no'],
] as const;

export class Parts implements ServerNode {
  readonly clock: Clock;
  readonly random: Random;
  readonly wire: Wire;
  readonly config: ConfigStore;
  readonly log: Log;
  readonly startedAtMs: number;
  readonly runId: string;
  readonly stats: Stats = createStats();
  readonly latency: LatencyEvents;
  readonly commands: CommandTable;
  readonly acl: Acl;
  readonly clients = new Clients();
  readonly propagation: WriteStream;
  readonly keyspace: Keyspace;
  readonly memory: NodeMemory;
  readonly eviction: Eviction;
  readonly clientEviction: ClientEviction;
  readonly memberHasher: Hasher;
  readonly dispatch: Dispatcher;
  readonly listener: Listener;
  readonly commandLogs: CommandLogs;
  readonly slotUsage: SlotUsage;
  readonly monitors = new Monitors();
  readonly stopping: Stopping;
  readonly cron: CronSwitch = { paused: false };
  readonly replication: Replication;
  readonly persistence: Persistence;
  readonly scripts: Scripts;
  readonly pubsub: PubSub;
  readonly #outbox = new Outbox();
  readonly tracking: Tracking;
  readonly migration: Migration;
  readonly tls: Tls;
  /** Set at startup in cluster mode. */
  cluster: Cluster | undefined;
  /** Set at startup of a Sentinel. */
  sentinel: Sentinel | undefined;
  readonly #options: PartsOptions;

  constructor(options: PartsOptions) {
    const { config, clock, random } = options;
    this.#options = options;
    this.config = config;
    this.clock = clock;
    this.random = random;
    this.wire = options.wire;
    this.slotUsage = new SlotUsage(config);
    this.startedAtMs = clock.nowMs();
    this.runId = random.hex(40);
    this.log = createLog({
      clock,
      pid: process.pid,
      // The first lines are logged before `replication` exists.
      role: () => {
        if (options.isSentinel) return 'X';
        return (this.replication as Replication | undefined)?.role === 'replica' ? 'S' : 'M';
      },
      level: () => config.text('loglevel') as LogLevel,
      form: () => ({
        format: config.text('log-format') as LogForm['format'],
        timestamps: config.text('log-timestamp-format') as LogForm['timestamps'],
        hidesUserData: config.flag('hide-user-data-from-log'),
      }),
      write: options.writeLog,
    });
    this.tls = new Tls(config, this.log, options.wire);
    this.commands = makeCommands(options);
    this.propagation = new WriteStream(this.commands.has('7.2.0'));
    this.acl = new Acl(this, this.commands);
    const { superuser } = this.acl;
    this.memberHasher = new Hasher(random);
    this.latency = new LatencyEvents(config, clock);
    this.pubsub = new PubSub(config.flag('cluster-enabled'));
    this.tracking = new Tracking({
      ...{ config, random, clients: this.clients, outbox: this.#outbox },
      requester: () => this.dispatch.requester,
    });
    this.keyspace = this.#makeKeyspace();
    this.memory = new NodeMemory(this, this.keyspace.memorySum);
    this.eviction = this.#makeEviction();
    this.clientEviction = new ClientEviction(this);
    const { databases } = this.keyspace;
    this.commandLogs = createCommandLogs(config, this.commands.has('7.2.0'));
    const master = new StreamSession(databases[0] as Database, superuser, this.startedAtMs);
    const file = new StreamSession(databases[0] as Database, superuser, this.startedAtMs, true);
    this.clients.master = master;
    this.dispatch = new Dispatcher({
      parts: this,
      stats: this.stats,
      propagation: this.propagation,
      master,
      file,
      observer: makeObserver(this),
    });
    this.listener = new Listener(this.#connectionHost(databases[0] as Database), config, this.tls);
    this.stopping = new Stopping(this, () => this.shutdown());
    this.replication = new Replication(this);
    const scriptSession = (): ScriptSession =>
      new ScriptSession(databases[0] as Database, superuser, this.startedAtMs);
    this.scripts = new Scripts({
      parts: this,
      session: scriptSession(),
      makeSession: scriptSession,
      makeCopy: () => this.#makeCopy(),
    });
    this.persistence = new Persistence(this);
    this.migration = new Migration(this);
  }

  get mode(): NodeMode {
    if (this.#options.isSentinel) return 'sentinel';
    return this.cluster === undefined ? 'standalone' : 'cluster';
  }

  get keyWaiters(): KeyWaiters {
    return this.dispatch.keyWaiters;
  }

  get activeExpiry(): ActiveExpiry {
    return this.keyspace.activeExpiry;
  }

  get databases(): readonly Database[] {
    return this.keyspace.databases;
  }

  get loading(): boolean {
    return this.persistence.loading || this.replication.loading;
  }

  get port(): number {
    return this.listener.port;
  }

  get tlsPort(): number {
    return this.listener.tlsPort;
  }

  close(): Promise<void> {
    return this.#options.close();
  }

  /** Stops the node after SHUTDOWN. */
  shutdown(): void {
    this.#options.end(0);
  }

  fatal(reason: string): void {
    this.log('warning', reason);
    // Disconnect clients first, so that none receives a reply that may not hold.
    for (const client of [...this.clients.all()]) client.destroy();
    this.#options.end(1);
  }

  /** Creates an empty node with the same directives, for the script debugger. It never starts: no timers, no files. */
  #makeCopy(): Parts {
    const config = this.config.copy();
    for (const [name, value] of withoutFiles) config.set(name, value);
    const never: Timer = { cancel: () => {} };
    const clock: Clock = {
      nowMs: () => this.clock.nowMs(),
      monotonicMs: () => this.clock.monotonicMs(),
      after: () => never,
      every: () => never,
    };
    const copy = new Parts({
      ...this.#options,
      config,
      clock,
      end: () => {},
      close: () => Promise.resolve(),
    });
    copy.persistence.startEmpty();
    copy.cluster = this.cluster;
    return copy;
  }

  #makeKeyspace(): Keyspace {
    const { clock, random, config, stats } = this;
    const clusterMode = config.flag('cluster-enabled');
    // Notify local subscribers only: in a cluster each node reports its own keys.
    const notifications = new Notifications(config, (channel, message) =>
      this.pubsub.publish(channel, message, false),
    );
    return createKeyspace({
      ...{ clock, random, config, stats },
      databaseCount: config.number(clusterMode ? 'cluster-databases' : 'databases'),
      slotted: clusterMode,
      onExpiryCycle: (elapsedMs) => this.latency.add('expire-cycle', elapsedMs * 1000),
      hooks: {
        nowMs: () => this.dispatch.nowMs(),
        isReplica: () => this.#isReplica(),
        isWritableReplica: () => !config.flag('replica-read-only'),
        isServingMaster: () => this.dispatch.servingMaster || this.dispatch.requester?.importSource === true,
        isLoading: () => this.loading,
        isPaused: () => this.dispatch.writesPaused,
        isImporting: () => config.flag('import-mode'),
        touched: (dbIndex, key) => this.dispatch.events.keyTouched(dbIndex, key),
        awaited: (dbIndex, key) => this.keyWaiters.ready(dbIndex, key),
        flushed: (dbIndex) => this.dispatch.events.databaseTouched(dbIndex),
        notify: (dbIndex, classLetter, event, key) => notifications.notify(dbIndex, classLetter, event, key),
        propagateDelete: (dbIndex, key, why) => {
          this.dispatch.events.keyRemoved(key);
          const directive = why === 'expired' ? 'lazyfree-lazy-expire' : 'lazyfree-lazy-eviction';
          this.propagation.feed(dbIndex, [config.flag(directive) ? 'UNLINK' : 'DEL', key]);
        },
        propagateFieldDelete: (dbIndex, key, fields) =>
          this.propagation.feed(dbIndex, ['HDEL', key, ...fields]),
      },
    });
  }

  /** In a cluster the role changes shortly before replication starts. */
  #isReplica(): boolean {
    return this.replication.role === 'replica' || this.cluster?.isReplica === true;
  }

  #makeEviction(): Eviction {
    const { config, keyspace } = this;
    return new Eviction({
      ...{ clock: this.clock, config, log: this.log, stats: this.stats, memory: this.memory },
      memorySum: keyspace.memorySum,
      pool: new EvictionPool({ ...keyspace, config }),
      onCycle: (elapsedMs) => this.latency.add('eviction-cycle', elapsedMs * 1000),
      mayEvict: () =>
        !this.loading &&
        !this.dispatch.writesPaused &&
        !config.flag('import-mode') &&
        !(this.#isReplica() && config.flag('replica-ignore-maxmemory')),
    });
  }

  #connectionHost(firstDatabase: Database): ConnectionHost {
    const { clock, log, stats, clients, config, acl, tracking, slotUsage } = this;
    return {
      ...{ clock, log, stats, clients, acl, tracking, slotUsage, firstDatabase },
      messagesFollowReplies: this.commands.has('7.2.0'),
      sharesQueryBuffer: this.commands.answersAs('valkey-8.0.0'),
      access: this.keyspace.access,
      dispatcher: this.dispatch,
      limits: new ClientLimits(config),
      texts: new TextCache(),
      outbox: this.#outbox,
      turns: config.flag('cluster-enabled') ? new RequestTurns(clock) : undefined,
      wire: this.wire,
      largeCommands: {
        request: this.commandLogs['large-request'],
        reply: this.commandLogs['large-reply'],
      },
      beforeReplies: () => {
        this.persistence.beforeReplies();
        this.cluster?.settle();
        this.replication.beforeReplies();
      },
      logsVerbose() {
        const level = config.text('loglevel');
        return level === 'verbose' || level === 'debug';
      },
    };
  }
}

/** Reports an invalid rename-command as a configuration error. */
function makeCommands({ isSentinel, config, renames }: PartsOptions): CommandTable {
  const rows: readonly AnyCommandRow[] = isSentinel ? sentinelRows : allRows;
  const release = releaseOf(config.text('compatibility'));
  try {
    if (release === undefined) return createCommandTable(rows, renames);
    const own = rowsOfRelease(rows, release);
    const names = new Set(own.map(({ name }) => name));
    // Files may rename or disable commands that the release lacks.
    const lacking = new Set(rows.map(({ name }) => name).filter((name) => !names.has(name)));
    return createCommandTable(
      own,
      renames.filter(([from]) => !lacking.has(from.toLowerCase())),
      release,
    );
  } catch (error) {
    throw configFailure(error instanceof Error ? error.message : String(error));
  }
}

function makeObserver(parts: Parts): Observer {
  const { commandLogs, commands, latency, monitors, clock } = parts;
  const slowLog = commandLogs.slow;
  return {
    monitoring: () => monitors.any,
    monitor: (session, argv) => monitors.feed(session, argv, clock.nowMs()),
    slowFromMicroseconds: () => slowLog.threshold,
    delayFromMicroseconds: () => latency.thresholdMicroseconds,
    delay: (event, microseconds) => latency.add(event, microseconds),
    slow(session, argv, microseconds) {
      // Since Redis 7.2, the commands of a script are logged with the client that runs it.
      const caller = session.isScript && commands.has('7.2.0') ? parts.dispatch.requester : undefined;
      const { address, name } = caller ?? session;
      slowLog.add({
        timeSeconds: Math.trunc(clock.nowMs() / 1000),
        value: microseconds,
        argv,
        address,
        name,
      });
    },
  };
}
