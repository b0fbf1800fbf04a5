/**
 * Simulates masters with their replicas and Sentinels on a virtual clock. All randomness comes from one seed, so runs
 * are reproducible.
 */

import type { Address } from '../../../src/node/sentinel/machine/address.ts';
import type { Connection, ConnectionHandle } from '../../../src/node/sentinel/machine/link.ts';
import { MachineSimulation } from '../machines.ts';
import { Wire } from './network.ts';
import type { SimHost } from './sim-host.ts';
import { MASTER_NAME, SimSentinel } from './sim-sentinel.ts';
import { SimServer } from './sim-server.ts';
import { Witness } from './witness.ts';

export interface GroupOptions {
  readonly sentinels: number;
  /** 1 or 2. */
  readonly masters: number;
  /** Of each master. */
  readonly replicas: number;
  readonly quorum: number;
  readonly downAfterMs: number;
  readonly failoverTimeoutMs: number;
  readonly parallelSyncs: number;
}

const smallGroup: GroupOptions = {
  sentinels: 3,
  masters: 1,
  replicas: 2,
  quorum: 2,
  downAfterMs: 2000,
  failoverTimeoutMs: 10_000,
  parallelSyncs: 1,
};

export class Simulation extends MachineSimulation<SimHost> {
  readonly masterNames: readonly string[];
  readonly servers: SimServer[] = [];
  readonly sentinels: SimSentinel[] = [];
  readonly wires = new Set<Wire>();
  readonly witness: Witness;
  /** Events of the Sentinels and failures, with their time in seconds. */
  readonly events: string[] = [];
  /** Probability that a file cannot be written. */
  saveFailures = 0;

  /** The first server of each master is the master. All Sentinels know all servers and each other. */
  constructor(seed: number, options: Partial<GroupOptions> = {}) {
    super(seed);
    const group = { ...smallGroup, ...options };
    this.witness = new Witness(group.sentinels);
    this.masterNames = [MASTER_NAME, 'other'].slice(0, group.masters);
    for (const [net, name] of this.masterNames.entries()) {
      let master: SimServer | undefined;
      for (let index = 1; index <= group.replicas + 1; index++) {
        const server = new SimServer(this, `10.0.${net * 2}.${index}`, name, master);
        master ??= server;
        this.servers.push(server);
      }
    }
    const ids = Array.from({ length: group.sentinels }, () => this.random.hex(40));
    for (const [index, id] of ids.entries()) {
      const lines = this.masterNames.flatMap((name) => this.#linesFor(name, id, ids, group));
      this.sentinels.push(new SimSentinel(this, sentinelIp(index), [`sentinel myid ${id}`, ...lines]));
    }
  }

  #linesFor(name: string, id: string, ids: readonly string[], group: GroupOptions): string[] {
    const [master, ...replicas] = this.serversOf(name).map(({ ip, port }) => `${ip} ${port}`);
    const others = ids.flatMap((other, index) =>
      other === id ? [] : [`known-sentinel ${name} ${sentinelIp(index)} 26379 ${other}`],
    );
    return [
      `monitor ${name} ${master} ${group.quorum}`,
      `down-after-milliseconds ${name} ${group.downAfterMs}`,
      `failover-timeout ${name} ${group.failoverTimeoutMs}`,
      `parallel-syncs ${name} ${group.parallelSyncs}`,
      ...replicas.map((address) => `known-replica ${name} ${address}`),
      ...others,
    ].map((line) => `sentinel ${line}`);
  }

  /** The master with this name and its replicas. */
  serversOf(masterName: string): SimServer[] {
    return this.servers.filter((server) => server.masterName === masterName);
  }

  server(index: number): SimServer {
    const server = this.servers[index];
    if (server === undefined) throw new RangeError(`no server ${index}`);
    return server;
  }

  sentinel(index: number): SimSentinel {
    const sentinel = this.sentinels[index];
    if (sentinel === undefined) throw new RangeError(`no Sentinel ${index}`);
    return sentinel;
  }

  record(host: SimHost, event: string): void {
    this.events.push(`${(this.clock.monotonicMs() / 1000).toFixed(3)} ${host.ip} ${event}`);
  }

  get hosts(): (SimServer | SimSentinel)[] {
    return [...this.servers, ...this.sentinels];
  }

  hostAt(ip: string, port: number): SimServer | SimSentinel | undefined {
    return this.hosts.find((host) => host.ip === ip && host.port === port);
  }

  override chance(share: number): boolean {
    return share > 0 && super.chance(share);
  }

  connect(sentinel: SimSentinel, address: Address, connection: Connection): ConnectionHandle {
    const wire = new Wire(this, sentinel, address, connection);
    this.wires.add(wire);
    return wire;
  }

  closeWiresFrom(sentinel: SimSentinel): void {
    for (const wire of this.wires) if (wire.near === sentinel) wire.close();
  }

  endWiresTo(host: SimHost): void {
    for (const wire of this.wires) if (wire.far === host) wire.end();
  }

  replicasOf({ ip, port }: SimServer): SimServer[] {
    return this.servers.filter(
      ({ following, linkIsUp }) => linkIsUp && following?.ip === ip && following.port === port,
    );
  }

  /** Delivers a message to the subscribers of a server and, as replication does, of its replicas. */
  publish(server: SimServer, text: string): void {
    const servers = new Set<SimHost | undefined>([server, ...this.replicasOf(server)]);
    for (const wire of this.wires) if (servers.has(wire.far)) wire.publish(text);
  }

  /** Servers and the views of all Sentinels, for error messages. */
  override describe(): string {
    const servers = this.servers.map(({ ip, following, linkIsUp, isRunning }) => {
      const role =
        following === undefined ? 'master' : `replica of ${following.ip} (${linkIsUp ? 'up' : 'down'})`;
      return `${ip} ${isRunning ? role : 'crashed'}`;
    });
    const sentinels = this.sentinels.flatMap(({ ip, machine }) =>
      [...machine.core.masters.values()].map((master) => {
        const { address, configEpoch, failoverState, isSubjectivelyDown, isObjectivelyDown } = master;
        const epochs = `${configEpoch}, current ${machine.core.currentEpoch}`;
        const others = `${master.replicas.size} replicas, ${master.sentinels.size} Sentinels`;
        const state = `${failoverState} sdown=${isSubjectivelyDown} odown=${isObjectivelyDown}`;
        const tilt = machine.core.tiltMs === undefined ? '' : ' tilt';
        return `${ip} watches ${address.ip}, epoch ${epochs}: ${others}, ${state}${tilt}`;
      }),
    );
    return [...servers, ...sentinels].join('\n');
  }
}

function sentinelIp(index: number): string {
  return `10.0.1.${index + 1}`;
}
