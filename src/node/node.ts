/**
 * Starts and stops a node. Leaves the process alone (signals, exit), so that one process can run many nodes.
 * Source: Redis server.c main, initServer, finishShutdown.
 */

import { closeSync, openSync } from 'node:fs';
import { resolve } from 'node:path';
import { type Clock, systemClock, type Timer } from '../core/clock.ts';
import { messageOf } from '../core/errors.ts';
import { freePorts } from '../core/ports.ts';
import { type Random, systemRandom } from '../core/random.ts';
import { checkConfiguredUser } from './clients/acl/user-table.ts';
import { plainWire, type Wire } from './clients/connections/wire.ts';
import { BusPortError, Cluster } from './cluster/bus/cluster.ts';
import type { ConfStore } from './cluster/bus/conf-file.ts';
import { allRows, sentinelRows } from './command-list.ts';
import {
  configFailure,
  type LoadedConfig,
  loadConfig,
  parseCommandLine,
  type SentinelLine,
} from './config/load.ts';
import { fileWriter } from './config/log.ts';
import { releaseOf } from './config/releases.ts';
import { systemErrorText, toPath } from './config/special.ts';
import { ConfigStore } from './config/store.ts';
import { logUnsupported } from './config/unsupported.ts';
import { redisVersion } from './config/version.ts';
import { Parts } from './node-parts.ts';
import { Sentinel } from './sentinel/sentinel.ts';
import { startCron } from './server/cron.ts';

export interface NodeOptions {
  /** As on the command line: `[redis.conf | -] [--directive value ...]`. With `--sentinel`, the node is a Sentinel. */
  readonly argv?: readonly string[];
  /** Directives by name, with values as in redis.conf. They override `argv`. */
  readonly config?: Readonly<Record<string, string>>;
  /** The source of time and timers, for tests. Default: the system clock. */
  readonly clock?: Clock;
  /** The source of random numbers, for tests. */
  readonly random?: Random;
  /** Receives each line of the log (latin1) unless a logfile is set. By default the log is discarded. */
  readonly log?: (line: string) => void;
  /** Listens on a free port that the system chooses, instead of `port`. */
  readonly anyPort?: boolean;
  /** Opens and accepts connections; by default those of the system. */
  readonly wire?: Wire;
  /** Stores the content of nodes.conf, in place of a file. */
  readonly clusterConfig?: ConfStore;
  /** The content of an RDB file, to start with instead of the files; empty to start without keys. */
  readonly data?: Buffer;
  /** Called when the node listens, before its data is loaded: commands still fail with LOADING. */
  readonly onListening?: (node: RunningNode) => void;
}

export interface RunningNode {
  /** @internal The parts of the node, for `trib/testing` and for tests. */
  readonly parts: Parts;
  /** The plain port; 0 if disabled. */
  readonly port: number;
  /** Stops the node. Resolves when all connections, ports and files are closed. May be called repeatedly. */
  close(): Promise<void>;
  /** Resolves with the exit code after SHUTDOWN, `close` or a fatal error. */
  readonly ended: Promise<number>;
}

/** The error of `startNode` when the node fails to start. The reason is also in its log. */
export class NodeStartError extends Error {
  override readonly name = 'NodeStartError';
}

/** The node cannot listen on one of its ports. */
export class ListenError extends NodeStartError {}

/** Another program can take a free port before the node listens on it. */
const MAX_PORT_TRIES = 5;

/** Directives of a Sentinel whose defaults differ: other Sentinels must be able to reach it. */
const sentinelDefaults = [
  ['port', '26379'],
  ['protected-mode', 'no'],
] as const;

function readConfig(options: NodeOptions): { config: ConfigStore; loaded: LoadedConfig } {
  const config = new ConfigStore();
  const sentinel = options.argv?.includes('--sentinel') === true;
  if (sentinel) for (const [name, value] of sentinelDefaults) config.set(name, value);
  const given = Object.entries(options.config ?? {}).map(([name, value]) => `${name} ${value}`);
  const commandLine = parseCommandLine(options.argv ?? []);
  const lines = [commandLine.options, ...given].filter((line) => line !== '').join('\n');
  const commands = new Set((sentinel ? sentinelRows : allRows).map(({ name }) => name));
  const loaded = loadConfig({ ...commandLine, options: lines }, config, {
    commands,
    checkUser: checkConfiguredUser,
    sentinel,
  });
  const release = releaseOf(config.text('compatibility'));
  if (release !== undefined) config.limitTo(release);
  return { config, loaded };
}

/** Returns the writer of the log. Throws ConfigError if the logfile cannot be written. */
function logWriter(
  config: ConfigStore,
  otherwise: ((line: string) => void) | undefined,
): (line: string) => void {
  const logfile = toPath(config.text('logfile'));
  if (logfile === '') return otherwise ?? (() => {});
  try {
    const path = resolve(toPath(config.text('dir')), logfile);
    // Like Redis, open the file now: a wrong path is reported at startup.
    closeSync(openSync(path, 'a'));
    return fileWriter(path);
  } catch (error) {
    throw configFailure(`Can't open the log file: ${systemErrorText(error)}`);
  }
}

class Node implements RunningNode {
  readonly ended: Promise<number>;
  readonly parts: Parts;
  #cron: Timer | undefined;
  readonly #loaded: LoadedConfig;
  #exitCode = 0;
  #closing: Promise<void> | undefined;
  #hasEnded: (exitCode: number) => void = () => {};

  constructor(options: NodeOptions) {
    this.ended = new Promise((resolveEnded) => {
      this.#hasEnded = resolveEnded;
    });
    const { config, loaded } = readConfig(options);
    this.#loaded = loaded;
    this.parts = new Parts({
      config,
      renames: loaded.renames,
      isSentinel: loaded.sentinel !== undefined,
      clock: options.clock ?? systemClock,
      random: options.random ?? systemRandom,
      wire: options.wire ?? plainWire,
      writeLog: logWriter(config, options.log),
      end: (exitCode) => this.#end(exitCode),
      close: () => this.close(),
    });
  }

  get port(): number {
    return this.parts.port;
  }

  /** Opens the ports, loads the data and starts background work. Throws NodeStartError. */
  async start(options: NodeOptions): Promise<void> {
    const { parts } = this;
    const { log, config } = parts;
    this.#logStartup(options.argv ?? []);
    const refusal = parts.acl.loadAtStartup(this.#loaded.users);
    if (refusal !== undefined) throw this.#failed(refusal);
    if (!parts.tls.configure()) throw this.#failed('Failed to configure TLS. Check logs for more info.');
    this.#cron = startCron(parts);
    if (this.#loaded.sentinel !== undefined) {
      await this.#startSentinel(options, this.#loaded.sentinel);
      return;
    }
    parts.keyspace.start();
    // Create it before listening: no command may bypass cluster routing.
    const cluster = config.flag('cluster-enabled') ? this.#makeCluster(options.clusterConfig) : undefined;
    await this.#listen(options.anyPort ?? false);
    this.#logMode();
    log('warning', 'Server initialized');
    options.onListening?.(this);
    await this.#load(cluster, options.data);
    if (this.#closing !== undefined) return;
    if (cluster === undefined) this.#startReplication();
    else
      await cluster.start().catch((reason: unknown) => {
        throw this.#failed(messageOf(reason), reason instanceof BusPortError ? ListenError : NodeStartError);
      });
    parts.persistence.start();
    if (this.port > 0 || parts.tlsPort > 0) log('notice', 'Ready to accept connections');
    const { unixPath } = parts.listener;
    if (unixPath !== undefined) log('notice', `The server is now ready to accept connections at ${unixPath}`);
  }

  async #startSentinel(options: NodeOptions, lines: readonly SentinelLine[]): Promise<void> {
    const { parts } = this;
    const sentinel = new Sentinel(parts);
    parts.sentinel = sentinel;
    const refusal = await sentinel.load(lines);
    if (refusal !== undefined) throw this.#failed(refusal);
    // Another Sentinel that uses the port may use the file, too: write it only afterwards.
    await this.#listen(options.anyPort ?? false);
    this.#logMode();
    options.onListening?.(this);
    if (this.#closing !== undefined) return;
    sentinel.start();
    // From now on clients get other replies than LOADING.
    parts.persistence.startEmpty();
  }

  #logMode(): void {
    const { log, mode, tlsPort } = this.parts;
    log('notice', `Running mode=${mode}, port=${this.port || tlsPort}, PID: ${process.pid}`);
  }

  /** Loads the data of the last run and the replication offset in it, so that a partial resynchronisation can follow. */
  async #load(cluster: Cluster | undefined, data: Buffer | undefined): Promise<void> {
    const { persistence, replication, config } = this.parts;
    const asReplica = cluster === undefined ? config.text('replicaof') !== '' : cluster.isReplica;
    try {
      if (data === undefined) await persistence.load(asReplica);
      else persistence.startWith(data, asReplica);
    } catch (reason) {
      throw this.#failed(messageOf(reason));
    }
    const { position } = persistence;
    if (position !== undefined) replication.restore(position);
    cluster?.verifyData();
  }

  /** A port that the system chooses is often too high for the bus port above it, or that one is taken. */
  async #listenAnywhere(): Promise<boolean> {
    const { config, listener } = this.parts;
    if (!config.flag('cluster-enabled') || config.number('cluster-port') !== 0)
      return listener.listen('port', true);
    for (let tries = 0; tries < MAX_PORT_TRIES; tries++) {
      const [port = 0] = await freePorts(1, systemRandom);
      if (await listener.listenAt('port', port)) return true;
    }
    return false;
  }

  async #listen(anyPort: boolean): Promise<void> {
    const { config, listener } = this.parts;
    if (!(await (anyPort ? this.#listenAnywhere() : listener.listen('port'))))
      throw this.#failed(`Failed listening on port ${config.number('port')} (TCP), aborting.`, ListenError);
    if (!(await listener.listen('tls-port')))
      throw this.#failed(
        `Failed listening on port ${config.number('tls-port')} (TLS), aborting.`,
        ListenError,
      );
    const unixPath = toPath(config.text('unixsocket'));
    if (unixPath !== '') {
      const path = resolve(toPath(config.text('dir')), unixPath);
      const permissions = Number.parseInt(config.text('unixsocketperm'), 8);
      await listener.listenUnix(path, permissions).catch((reason: unknown) => {
        throw this.#failed(`Failed opening Unix socket: bind: ${systemErrorText(reason)}`);
      });
    }
    if (!listener.any) throw this.#failed('Configured to not listen anywhere, exiting.');
  }

  /** Follows the master of the `replicaof` directive. From then on the directive shows the current master. */
  #startReplication(): void {
    const { config, replication } = this.parts;
    const [host, port] = config.text('replicaof').split(' ');
    config.ownedBy('replicaof', () => {
      const { master } = replication;
      return master ? `${master.host} ${master.port}` : '';
    });
    if (host !== undefined && port !== undefined) replication.follow({ host, port: Number(port) });
  }

  #makeCluster(store: ConfStore | undefined): Cluster {
    try {
      const cluster = new Cluster({ parts: this.parts, fatal: () => this.#end(1), store });
      this.parts.cluster = cluster;
      return cluster;
    } catch (reason) {
      throw this.#failed(messageOf(reason));
    }
  }

  #failed(reason: string, Failure = NodeStartError): NodeStartError {
    this.parts.log('warning', reason);
    return new Failure(reason);
  }

  #logStartup(argv: readonly string[]): void {
    const { log, config } = this.parts;
    log('warning', 'oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo');
    log(
      'warning',
      `Redis version=${redisVersion}, bits=64, commit=00000000, modified=0, pid=${process.pid}, just started`,
    );
    log(
      'warning',
      argv.length === 0
        ? 'Warning: no config file specified, using the default config. In order to specify a config file use trib-node /path/to/redis.conf'
        : 'Configuration loaded',
    );
    logUnsupported(config, log);
  }

  #end(exitCode: number): void {
    this.#exitCode = exitCode;
    const { log, mode } = this.parts;
    const name = mode === 'sentinel' ? 'Sentinel' : 'Redis';
    if (exitCode === 0) log('warning', `${name} is now ready to exit, bye bye...`);
    void this.close();
  }

  close(): Promise<void> {
    this.#closing ??= this.#closeAll().finally(() => this.#hasEnded(this.#exitCode));
    return this.#closing;
  }

  async #closeAll(): Promise<void> {
    const { parts } = this;
    this.#cron?.cancel();
    parts.keyspace.close();
    parts.eviction.stop();
    parts.stopping.close();
    parts.dispatch.holds.close();
    parts.dispatch.keyWaiters.close();
    parts.sentinel?.close();
    // Clients must be gone before anything is awaited: a write that is acknowledged now would not be saved.
    const portsClosed = Promise.all([parts.cluster?.close(), parts.listener.close()]);
    parts.migration.close();
    parts.scripts.close();
    parts.replication.close();
    for (const client of [...parts.clients.all()]) client.destroy();
    await parts.persistence.close();
    await portsClosed;
  }
}

/**
 * Starts a Redis Cluster node in this process. Throws a ConfigError or a NodeStartError after closing
 * everything that it opened.
 */
export async function startNode(options: NodeOptions = {}): Promise<RunningNode> {
  const node = new Node(options);
  try {
    await node.start(options);
  } catch (reason) {
    await node.close();
    throw reason;
  }
  return node;
}
