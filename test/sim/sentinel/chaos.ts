/**
 * Runs simulated groups with random failures, reproducible by their seed: servers and Sentinels crash (Sentinels also
 * during a save), pause and restart; the network is partitioned, and loses, delays and repeats commands; files cannot
 * be written; administrators fail over and change roles. The witness checks every message. At the end, without
 * failures, all must agree on one master of each group.
 */

import { messageOf } from '../../../src/core/errors.ts';
import type { Master } from '../../../src/node/sentinel/machine/instances.ts';
import { calmNetwork } from '../machines.ts';
import { awfulNetwork, roughNetwork } from './network.ts';
import type { SimSentinel } from './sim-sentinel.ts';
import type { SimServer } from './sim-server.ts';
import { Simulation } from './simulation.ts';

const HEALING_LIMIT_MS = 600_000;

export interface ChaosOptions {
  /** Corrupts the lines of saved files, to prove that the checks notice it. */
  readonly spoil?: (line: string) => string;
  /** Gets the events of a run that fails. */
  readonly log?: (event: string) => void;
}

export interface ChaosReport {
  readonly hosts: number;
  readonly elections: number;
  /** Failovers that completed. */
  readonly switches: number;
  readonly manual: number;
  readonly crashes: number;
  readonly writes: number;
  /** Runs in which an administrator had to choose a master. */
  readonly rescued: number;
  /** Simulated time from the last failure until all agree. */
  readonly healedInMs: number;
}

/** Throws an error that names the seed if a check fails. */
export function runChaos(seed: number, options: ChaosOptions = {}): ChaosReport {
  const chaos = new Chaos(seed, options);
  try {
    return chaos.run();
  } catch (error) {
    for (const event of chaos.events) options.log?.(event);
    throw new Error(`seed ${seed}: ${messageOf(error)}`, { cause: error });
  }
}

/** True if each group has one master, and all its replicas and the Sentinels know it. */
export function isSettled(simulation: Simulation): boolean {
  return simulation.masterNames.every((name) => isGroupSettled(simulation, name));
}

function isGroupSettled(simulation: Simulation, name: string): boolean {
  const { sentinels } = simulation;
  const servers = simulation.serversOf(name);
  const masters = servers.filter(({ following }) => following === undefined);
  const [master] = masters;
  if (master === undefined || masters.length > 1) return false;
  const epochs = new Set(sentinels.map((sentinel) => sentinel.masterNamed(name).configEpoch));
  return (
    epochs.size === 1 &&
    servers.every((server) => server === master || (server.linkIsUp && server.following?.ip === master.ip)) &&
    sentinels.every((sentinel) => {
      const view = sentinel.masterNamed(name);
      const isComplete =
        view.sentinels.size === sentinels.length - 1 && view.replicas.size === servers.length - 1;
      return isComplete && isWorking(sentinel, view) && view.address.ip === master.ip;
    })
  );
}

function isWorking({ machine }: SimSentinel, master: Master): boolean {
  return machine.core.tiltMs === undefined && !master.isSubjectivelyDown && !master.isFailingOver;
}

class Chaos {
  readonly #simulation: Simulation;
  #crashes = 0;
  #manual = 0;
  #writes = 0;
  #rescued = 0;

  constructor(seed: number, { spoil }: ChaosOptions) {
    // The size depends on the seed too, but uses a separate generator: that of the run starts with the servers.
    const { random } = new Simulation(seed, { sentinels: 0, replicas: 0 });
    const sentinels = 3 + random.below(random.below(2) === 0 ? 1 : 3);
    this.#simulation = new Simulation(seed, {
      sentinels,
      masters: random.below(3) === 0 ? 2 : 1,
      replicas: 1 + random.below(4),
      quorum: 1 + random.below(Math.ceil(sentinels / 2) + 1),
      downAfterMs: 500 + random.below(5000),
      failoverTimeoutMs: 5000 + random.below(20_000),
      parallelSyncs: 1 + random.below(2),
    });
    this.#simulation.witness.onlyElected = random.below(10) < 7;
    if (spoil !== undefined) for (const sentinel of this.#simulation.sentinels) sentinel.spoil = spoil;
  }

  get events(): readonly string[] {
    return this.#simulation.events;
  }

  run(): ChaosReport {
    const simulation = this.#simulation;
    const client = simulation.clock.every(50, () => this.#write());
    simulation.run(3000);
    simulation.crashesAtSave = simulation.chance(0.5) ? 0.05 : 0;
    simulation.saveFailures = simulation.chance(0.2) ? 0.2 : 0;
    for (let events = 8 + simulation.random.below(16); events > 0; events--) {
      this.#fail();
      simulation.run(simulation.random.below(simulation.chance(0.3) ? 500 : 12_000));
    }
    this.#heal();
    const startMs = simulation.clock.nowMs();
    simulation.clock.run(HEALING_LIMIT_MS / 2, () => isSettled(simulation));
    this.#rescue();
    simulation.runUntil(() => isSettled(simulation), 'no agreement', HEALING_LIMIT_MS / 2);
    const healedInMs = simulation.clock.nowMs() - startMs;
    client.cancel();
    const switches = simulation.events.filter((event) => event.includes(' +failover-end master')).length;
    return {
      hosts: simulation.hosts.length,
      elections: simulation.witness.elections,
      switches,
      manual: this.#manual,
      crashes: this.#crashes,
      writes: this.#writes,
      rescued: this.#rescued,
      healedInMs,
    };
  }

  /** A client asks a Sentinel for the master, and writes there. */
  #write(): void {
    const { sentinels, masterNames, servers } = this.#simulation;
    const sentinel = this.#simulation.any(
      sentinels.filter(({ isRunning, isStopped }) => isRunning && !isStopped),
    );
    const name = this.#simulation.any(masterNames);
    if (sentinel === undefined || name === undefined) return;
    const { ip } = sentinel.masterNamed(name).currentAddress;
    const server = servers.find((other) => other.ip === ip);
    if (server?.write()) this.#writes++;
  }

  #fail(): void {
    const simulation = this.#simulation;
    const { servers, sentinels, hosts } = simulation;
    const running = hosts.filter(({ isRunning }) => isRunning);
    switch (simulation.random.below(14)) {
      case 0:
      case 1:
      case 2:
        this.#kill(
          simulation.any(servers.filter(({ isRunning, following }) => isRunning && following === undefined)),
        );
        return;
      case 3:
        this.#kill(simulation.any(running));
        return;
      case 4:
        this.#kill(simulation.any(sentinels.filter(({ isRunning }) => isRunning)));
        return;
      case 5:
      case 6:
      case 7:
        this.#restart(simulation.any(hosts.filter(({ isRunning }) => !isRunning)));
        return;
      case 8:
        for (const host of hosts) host.resume();
        if (simulation.chance(0.7)) this.#stop(simulation.any(running));
        return;
      case 9:
      case 10:
        this.#cut();
        return;
      case 11:
        simulation.heal();
        return;
      case 12:
        simulation.network = simulation.any([calmNetwork, roughNetwork, awfulNetwork]) ?? calmNetwork;
        return;
      default:
        this.#operate();
    }
  }

  #kill(host: SimServer | SimSentinel | undefined): void {
    if (host === undefined) return;
    host.crash();
    this.#simulation.record(host, 'crashes');
    this.#crashes++;
  }

  #restart(host: SimServer | SimSentinel | undefined): void {
    if (host === undefined) return;
    this.#simulation.record(host, 'restarts');
    host.restart();
  }

  #stop(host: SimServer | SimSentinel | undefined): void {
    if (host === undefined) return;
    this.#simulation.record(host, 'is stopped');
    host.stop();
  }

  #cut(): void {
    const { group, isOneWay } = this.#simulation.cutAtRandom(this.#simulation.hosts);
    for (const host of group) this.#simulation.record(host, isOneWay ? 'cannot send' : 'is cut off');
  }

  /** SENTINEL FAILOVER, or a change of a server's role without the Sentinels. */
  #operate(): void {
    const { servers, sentinels, witness, masterNames } = this.#simulation;
    if (!witness.onlyElected && this.#simulation.chance(0.7)) {
      const sentinel = this.#simulation.any(
        sentinels.filter(({ isRunning, isStopped }) => isRunning && !isStopped),
      );
      sentinel?.guard(() => {
        if (sentinel.machine.failover(this.#simulation.any(masterNames) ?? '') === undefined) this.#manual++;
      });
      return;
    }
    const server = this.#simulation.any(
      servers.filter(({ isRunning, isStopped }) => isRunning && !isStopped),
    );
    const target = this.#simulation.any(
      servers.filter(({ masterName }) => masterName === server?.masterName),
    );
    const isMaster = this.#simulation.chance(0.5) || target === undefined || target === server;
    if (server === undefined) return;
    const command = isMaster ? ['SLAVEOF', 'NO', 'ONE'] : ['SLAVEOF', target.ip, '6379'];
    this.#simulation.record(server, command.join(' '));
    server.execute({ publish: undefined }, command);
  }

  /**
   * If roles were changed so that no server is a master, and all replicas lost theirs long before, the Sentinels
   * rightly leave the choice to an administrator.
   */
  #rescue(): void {
    const { masterNames } = this.#simulation;
    for (const servers of masterNames.map((name) => this.#simulation.serversOf(name))) {
      if (servers.some(({ following }) => following === undefined)) continue;
      const [best] = servers.toSorted((a, b) => b.offset - a.offset);
      best?.execute({ publish: undefined }, ['SLAVEOF', 'NO', 'ONE']);
      this.#rescued++;
    }
  }

  #heal(): void {
    const simulation = this.#simulation;
    simulation.crashesAtSave = 0;
    simulation.saveFailures = 0;
    simulation.network = calmNetwork;
    simulation.heal();
    for (const host of simulation.hosts) {
      host.resume();
      if (!host.isRunning) this.#restart(host);
    }
  }
}
