/** Runs one server inside a test process, and simulates its faults. */

import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Clock, systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { listenDirectives } from '../../local/listening.ts';
import { escaped } from '../../local/password.ts';
import type { BusCore } from '../../node/cluster/bus/bus-core.ts';
import type { ConfStore } from '../../node/cluster/bus/conf-file.ts';
import { ConfigError } from '../../node/config/load.ts';
import { type NodeOptions, type RunningNode, startNode } from '../../node/node.ts';
import { rangesOf, type SlotRange } from '../../protocol/slots/slot-set.ts';
import type { Access } from '../access.ts';
import {
  type ClusterReport,
  type Refusal,
  type RestartOptions,
  refusals,
  restartOptions,
  TestNode,
} from '../node.ts';
import { aDuration, check, checkFailure, oneOf, type ServerVersion } from '../options.ts';
import { Connections } from './connections.ts';
import { Interceptor } from './interceptor.ts';
import type { Network } from './network.ts';
import { PausableClock } from './pausable-clock.ts';

export interface InProcessNodeOptions {
  readonly port: number;
  readonly clusterPort?: number;
  /** Directives of redis.conf. */
  readonly config: Readonly<Record<string, string>>;
  readonly access: Access;
  /** The node itself asks for no password. */
  readonly isOpen?: boolean;
  readonly version?: ServerVersion | undefined;
  /** Default: the system's. */
  readonly clock?: Clock | undefined;
  readonly network: Network;
}

/** nodes.conf of a node without files. */
class MemoryConf implements ConfStore {
  #text: string | undefined;
  read(): string | undefined {
    return this.#text;
  }
  write(text: string): void {
    this.#text = text;
  }
  release(): void {}
}

export class InProcessNode extends TestNode {
  readonly #options: InProcessNodeOptions;
  readonly #clock: PausableClock;
  readonly #connections: Connections<TestNode>;
  readonly #interceptor: Interceptor;
  #conf = new MemoryConf();
  /** Only written by SAVE and BGSAVE. */
  readonly #rdbFile: string;
  #running: RunningNode | undefined;
  /** The data set at the time of the last `kill`. */
  #data: Buffer | undefined;

  /** Use `startCluster` or `startServer`. */
  constructor(options: InProcessNodeOptions) {
    super(options.port, options.access, options.isOpen ? undefined : options.access.credentials);
    const { port, network, clock = systemClock } = options;
    this.#options = options;
    this.#clock = new PausableClock(clock);
    this.#connections = new Connections<TestNode>(
      this,
      network.ports,
      clock,
      (peer) => this.paused || (peer !== undefined && network.isCut(port, peer.port)),
    );
    this.#interceptor = new Interceptor(
      (command) => network.events.push({ node: this, type: 'command', ...command }),
      (fromPort) => network.ports.callerOf(fromPort, port) !== undefined,
    );
    this.#rdbFile = `trib-testing-${process.pid}-${port}.rdb`;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  get role(): 'master' | 'replica' {
    return this.#core?.state.myself.isReplica === true || this.parts.replication.role === 'replica'
      ? 'replica'
      : 'master';
  }

  get slots(): SlotRange[] {
    return rangesOf(this.#core?.state.myself.slots ?? []);
  }

  /** @internal */
  get report(): ClusterReport | undefined {
    const core = this.#core;
    if (core === undefined) return undefined;
    const { myself, nodes, ok } = core.state;
    const { replication } = this.parts;
    const unfinished = core.manualFailover === undefined ? undefined : 'has not finished its failover';
    return {
      id: myself.id,
      masterId: myself.master?.id,
      configEpoch: myself.configEpoch,
      owners: nodes
        .filter(({ slots }) => slots.size > 0)
        .map(({ id, ip, port }) => ({ id, address: `${ip}:${port}` })),
      problem: ok ? unfinished : 'reports cluster_state:fail',
      linkUp: replication.linkUp,
      offset: replication.offset,
    };
  }

  /** @internal */
  override send(commands: Parameters<TestNode['send']>[0]): ReturnType<TestNode['send']> {
    this.#interceptor.awaitsOwnRequest = this.isRunning;
    return super.send(commands);
  }

  async kill(): Promise<void> {
    const running = this.#running;
    if (running === undefined) return;
    this.#data = running.parts.persistence.saves.encoded();
    this.#running = undefined;
    this.#continue();
    await running.close();
    this.dropOwnConnection();
    for (const port of this.#listeningPorts()) this.#options.network.ports.nodes.delete(port);
  }

  async restart(options?: RestartOptions): Promise<void> {
    const { data, nodesConf } = restartOptions(options);
    await this.kill();
    if (!nodesConf) this.#conf = new MemoryConf();
    await this.start(data ? this.#data : undefined);
  }

  pause(): void {
    this.paused = true;
    this.#clock.pause();
  }

  resume(): void {
    this.#continue();
    this.#connections.release();
  }

  delay(delayMs: number): void {
    if (delayMs !== Number.POSITIVE_INFINITY) check(delayMs, aDuration, 'The delay');
    this.#connections.delayMs = delayMs;
  }

  dropClients(): void {
    this.#connections.dropClients();
  }

  refuseClients(): void {
    this.#connections.refusesClients = true;
    this.dropClients();
  }

  failNext(command: string, error: string, times = 1): void {
    checkFailure(command, error, times);
    this.#interceptor.failNext(command, error, times);
  }

  refuse(state: Refusal): void {
    check(state, oneOf(refusals, 'state'), 'state');
    this.#interceptor.state = state;
  }

  /** @internal */
  holdClients(): () => void {
    return this.#interceptor.holdClients();
  }

  heal(): void {
    this.#interceptor.reset();
    this.#connections.refusesClients = false;
    this.#continue();
    this.#connections.endDelay();
  }

  /** @internal The configuration of the node, and `data`, the keys to start with. */
  startOptions(data: Buffer = Buffer.alloc(0)): NodeOptions {
    const { config, clusterPort, version } = this.#options;
    const listening = listenDirectives(this.port, this.access.tls?.files);
    const password = config['requirepass'] ?? (this.password && escaped(this.password));
    const ofCluster = clusterPort !== undefined && {
      'cluster-enabled': 'yes',
      'cluster-port': String(clusterPort),
      'cluster-announce-ip': this.host,
      'cluster-node-timeout': '1000',
      'cluster-replica-validity-factor': '0',
    };
    return {
      config: {
        ...Object.fromEntries(listening.map(([name, value]) => [name, escaped(value)])),
        save: '',
        dir: tmpdir(),
        dbfilename: this.#rdbFile,
        'repl-diskless-load': 'swapdb',
        'repl-diskless-sync-delay': '0',
        ...ofCluster,
        ...(password && { requirepass: password, masterauth: password }),
        ...(version !== undefined && { compatibility: version }),
        ...config,
      },
      clusterConfig: this.#conf,
      data,
    };
  }

  /** @internal */
  async start(data?: Buffer): Promise<void> {
    const { ports, events } = this.#options.network;
    this.#running = await startNode({
      ...this.startOptions(data),
      clock: this.#clock,
      wire: this.#connections,
      onListening: ({ parts }) => {
        this.#interceptor.attach(parts.dispatch, (argv) => parts.commands.lookup(argv));
        const follow = parts.replication.follow.bind(parts.replication);
        parts.replication.follow = (master) => {
          if (master === undefined && parts.replication.role === 'replica')
            events.push({ node: this, type: 'promoted' });
          follow(master);
        };
      },
    }).catch(nameWrongDirective);
    for (const port of this.#listeningPorts()) ports.nodes.set(port, this);
  }

  /** @internal */
  override async stop(): Promise<void> {
    await super.stop();
    const running = this.#running;
    this.#running = undefined;
    this.#continue();
    await running?.close();
    rmSync(join(tmpdir(), this.#rdbFile), { force: true });
  }

  /** @internal Number of events on all connections so far. */
  get arrived(): number {
    return this.#connections.arrived;
  }

  /** @internal */
  get core(): BusCore {
    const core = this.#core;
    if (core === undefined) throw new TribError('failed', `${this.address} is not in a cluster.`);
    return core;
  }

  /** @internal */
  get parts(): RunningNode['parts'] {
    if (this.#running !== undefined) return this.#running.parts;
    throw new TribError('failed', `${this.address} is not running.`, { hint: 'Start it with restart().' });
  }

  get #core(): BusCore | undefined {
    return this.#running?.parts.cluster?.machine.core;
  }

  #listeningPorts(): number[] {
    const { clusterPort } = this.#options;
    return clusterPort === undefined ? [this.port] : [this.port, clusterPort];
  }

  #continue(): void {
    this.paused = false;
    this.#clock.resume();
  }
}

/** Only the report of a ConfigError says which line is wrong. */
function nameWrongDirective(error: unknown): never {
  if (!(error instanceof ConfigError)) throw error;
  const name = /^>>> '([\w-]+)/m.exec(error.report)?.[1];
  throw new TribError('usage', `Wrong config${name === undefined ? '' : `['${name}']`}: ${error.message}.`);
}
