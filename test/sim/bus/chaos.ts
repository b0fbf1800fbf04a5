/**
 * Runs simulated clusters with random failures, reproducible by their seed: nodes crash (also during a save), pause
 * and restart; the network is partitioned (also in one direction), and loses, delays and duplicates messages;
 * operators fail over. The witness checks every message. At the end, without failures, all nodes must converge.
 */

import { messageOf } from '../../../src/core/errors.ts';
import { nodesText } from '../../../src/node/cluster/bus/describe.ts';
import { type FailoverKind, failover } from '../../../src/node/cluster/bus/manual-failover.ts';
import { setStable } from '../../../src/node/cluster/bus/operator.ts';
import { SLOT_COUNT } from '../../../src/protocol/slots/key-slot.ts';
import { calmNetwork } from '../machines.ts';
import { allNodesConnected, moveSlot } from './expectations.ts';
import type { Settings, SimNode } from './sim-node.ts';
import { roughNetwork, Simulation } from './simulation.ts';

const awfulNetwork = { loss: 0.35, repetition: 0.3, minDelayMs: 1, maxDelayMs: 400 };
const HEALING_LIMIT_MS = 180_000;

export interface ChaosOptions {
  /** Corrupts saved state, to prove that the checks notice it. */
  readonly spoil?: (text: string) => string;
}

export interface ChaosReport {
  readonly nodes: number;
  /** Elections won, including manual failovers, and takeovers. */
  readonly promotions: number;
  readonly manual: number;
  readonly crashes: number;
  readonly votes: number;
  /** Simulated time from the last failure until all nodes agree. */
  readonly healedInMs: number;
}

/** Throws an error that names the seed if a check fails. */
export function runChaos(seed: number, options: ChaosOptions = {}): ChaosReport {
  try {
    return new Chaos(seed, options).run();
  } catch (error) {
    throw new Error(`seed ${seed}: ${messageOf(error)}`, { cause: error });
  }
}

/**
 * Creates a cluster in its final state: `replicas[i]` replicas for the i-th master, all slots assigned, and a
 * config epoch per master. The masters are the first nodes.
 */
export function establishedCluster(
  seed: number,
  replicas: readonly number[],
  settings: Partial<Settings> = {},
): Simulation {
  const masterCount = replicas.length;
  const masterOf = replicas.flatMap((count, master) => Array.from({ length: count }, () => master));
  const simulation = new Simulation(seed, masterCount + masterOf.length, settings);
  const { nodes } = simulation;
  const lines = nodes.map(({ id, ip }, index) => {
    const address = `${id} ${ip}:6379@16379`;
    const master = nodes[masterOf[index - masterCount] ?? -1];
    if (index >= masterCount) return [address, 'slave', `${master?.id} 0 0 0 connected`];
    const first = Math.ceil((index * SLOT_COUNT) / masterCount);
    const last = Math.ceil(((index + 1) * SLOT_COUNT) / masterCount) - 1;
    return [address, 'master', `- 0 0 ${index + 1} connected ${first}-${last}`];
  });
  for (const [index, node] of nodes.entries()) {
    const text = lines.map(([address, role, rest], at) =>
      [address, at === index ? `myself,${role}` : role, rest].join(' '),
    );
    node.crash();
    node.restart(`${text.join('\n')}\nvars currentEpoch ${masterCount} lastVoteEpoch 0\n`);
  }
  untilSettled(simulation, 30_000);
  return simulation;
}

/** The configuration as `node` sees it, one line per node: role and master; for masters also epoch and slots. */
function configurationOf({ state }: SimNode): string {
  return state.nodes
    .map((node) => {
      const holds = node.votes ? `${node.configEpoch} ${node.slots}` : '';
      return `${node.id} ${node.isMaster ? 'master' : `of ${node.master?.id}`} ${holds}`;
    })
    .sort()
    .join('\n');
}

function isSettled(simulation: Simulation): boolean {
  const { nodes } = simulation;
  if (!nodes.every(({ state }) => state.ok) || !allNodesConnected(simulation)) return false;
  const epochs = nodes.filter(({ state }) => state.myself.votes).map(({ state }) => state.myself.configEpoch);
  if (new Set(epochs).size < epochs.length) return false;
  const follows = nodes.every(
    ({ state, following }) => state.myself.isMaster || following?.host === state.myself.master?.ip,
  );
  if (!follows) return false;
  const configuration = configurationOf(nodes[0] as SimNode);
  return nodes.every((node) => configurationOf(node) === configuration);
}

/** Runs until all nodes agree on everything. Returns the simulated time that it took. */
export function untilSettled(simulation: Simulation, limitMs: number): number {
  const startMs = simulation.clock.nowMs();
  while (!isSettled(simulation)) {
    if (simulation.clock.nowMs() - startMs > limitMs)
      throw new Error(`no agreement after ${limitMs} ms:\n${disagreement(simulation)}`);
    simulation.run(200);
  }
  return simulation.clock.nowMs() - startMs;
}

/** Describes nodes grouped by their view, and replicas connected to the wrong master. */
function disagreement({ nodes }: Simulation): string {
  const views = new Map<string, SimNode[]>();
  for (const node of nodes) {
    const view = `${node.state.ok ? 'ok' : 'fail'}\n${configurationOf(node)}`;
    views.set(view, [...(views.get(view) ?? []), node]);
  }
  const groups = [...views.values()].map((group) => {
    const [first] = group as [SimNode];
    const state = first.state.ok ? 'ok' : 'fail';
    return `${group.map(({ ip }) => ip).join(' ')}: ${state}\n${nodesText(first.state)}`;
  });
  const mismatched = nodes
    .filter(({ state, following }) => state.myself.isReplica && following?.host !== state.myself.master?.ip)
    .map(({ ip, following, state }) => `${ip} follows ${following?.host}, not ${state.myself.master?.ip}\n`);
  return [...mismatched, ...groups].join('');
}

class Chaos {
  readonly #simulation: Simulation;
  /** Epochs come from elections only: operators neither move slots nor take over. */
  readonly #onlyElected: boolean;
  #crashes = 0;
  #manual = 0;
  #write = 0;

  constructor(seed: number, { spoil }: ChaosOptions) {
    // The size depends on the seed too, but uses a separate generator: that of the run starts with the nodes.
    const size = new Simulation(seed, 0).random;
    const masters = 3 + size.below(size.below(2) === 0 ? 3 : 8);
    const replicas = Array.from({ length: masters }, () => size.below(3));
    this.#onlyElected = size.below(10) < 7;
    this.#simulation = establishedCluster(seed, replicas, {
      nodeTimeoutMs: 400 + size.below(2000),
      requireFullCoverage: size.below(2) === 0,
      allowReplicaMigration: size.below(3) > 0,
      migrationBarrier: size.below(2),
      replicaValidityFactor: size.below(2) * 10,
      replicationPingMs: 1000,
    });
    if (this.#onlyElected) this.#simulation.witness.electorate = masters;
    if (spoil !== undefined) for (const node of this.#simulation.nodes) node.spoil = spoil;
  }

  run(): ChaosReport {
    const simulation = this.#simulation;
    const writer = simulation.clock.every(20, () => {
      if (simulation.any(simulation.nodes)?.write(this.#write)) this.#write++;
    });
    simulation.crashesAtSave = simulation.chance(0.5) ? 0.03 : 0;
    for (let events = 8 + simulation.random.below(16); events > 0; events--) {
      this.#fail();
      simulation.run(simulation.random.below(simulation.chance(0.3) ? 200 : 2500));
    }
    this.#heal();
    const healedInMs = untilSettled(simulation, HEALING_LIMIT_MS);
    writer.cancel();
    const logged = (text: string): number =>
      simulation.nodes.reduce((sum, { log }) => sum + log.filter((line) => line.includes(text)).length, 0);
    return {
      nodes: simulation.nodes.length,
      promotions: logged("I'm the new master") + logged('Taking over the master'),
      manual: this.#manual,
      crashes: this.#crashes,
      votes: logged('Failover auth granted'),
      healedInMs,
    };
  }

  #fail(): void {
    const simulation = this.#simulation;
    const { running, nodes } = simulation;
    switch (simulation.random.below(12)) {
      case 0:
      case 1:
        this.#kill(simulation.any(running));
        return;
      case 2:
      case 3:
        // Prefer masters with replicas, which cause elections.
        this.#kill(
          simulation.any(
            running.filter(({ state }) => state.myself.votes && state.myself.replicas.length > 0),
          ),
        );
        return;
      case 4:
      case 5:
        simulation.any(nodes.filter((node) => !node.isRunning))?.restart();
        return;
      case 6:
        for (const node of nodes) node.resume();
        if (simulation.chance(0.7)) simulation.any(running)?.stop();
        return;
      case 7:
        simulation.cutAtRandom(nodes);
        return;
      case 8:
        simulation.heal();
        return;
      case 9:
        simulation.network = simulation.any([calmNetwork, roughNetwork, awfulNetwork]) ?? calmNetwork;
        return;
      default:
        this.#operate();
    }
  }

  #kill(node: SimNode | undefined): void {
    if (node === undefined) return;
    node.crash();
    this.#crashes++;
  }

  #operate(): void {
    const ready = this.#simulation.running.filter((node) => !node.isStopped);
    if (!this.#onlyElected && this.#simulation.chance(0.4)) {
      this.#move(ready);
      return;
    }
    const node = this.#simulation.any(ready.filter(({ state }) => state.myself.isReplica));
    const kinds: readonly FailoverKind[] = this.#onlyElected
      ? ['coordinated', 'coordinated', 'force']
      : ['coordinated', 'force', 'takeover'];
    if (node === undefined) return;
    const refusal = failover(node.core, this.#simulation.any(kinds) ?? 'coordinated');
    node.machine.settle();
    if (refusal === undefined) this.#manual++;
  }

  #move(ready: readonly SimNode[]): void {
    const source = this.#simulation.any(ready.filter(({ state }) => state.myself.slots.size > 1));
    const target = this.#simulation.any(ready.filter(({ state }) => state.myself.isMaster));
    if (source === undefined || target === undefined || source === target) return;
    const slot = this.#simulation.any([...source.state.myself.slots]) as number;
    const knowEachOther =
      source.state.node(target.id)?.isMaster === true &&
      target.state.node(source.id)?.isMaster === true &&
      target.state.owner(slot)?.id === source.id;
    if (knowEachOther) moveSlot(source, target, slot);
  }

  #heal(): void {
    const simulation = this.#simulation;
    simulation.crashesAtSave = 0;
    simulation.network = calmNetwork;
    simulation.heal();
    for (const node of simulation.nodes) {
      node.resume();
      if (!node.isRunning) node.restart();
      // Close slots that an interrupted move left open: importing slots ignore claims.
      const { importing, migrating } = node.state;
      for (const slot of [...importing.keys(), ...migrating.keys()])
        node.command(() => setStable(node.core, slot));
    }
  }
}
