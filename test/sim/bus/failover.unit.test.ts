import { describe, expect, it, vi } from 'vitest';
import { failover } from '../../../src/node/cluster/bus/manual-failover.ts';
import { replicate, reset } from '../../../src/node/cluster/bus/operator.ts';
import { establishedCluster, untilSettled } from './chaos.ts';
import type { SimNode } from './sim-node.ts';
import { roughNetwork, type Simulation } from './simulation.ts';

const SEED = 4;
const SETTLING_MS = 60_000;

/** Writes to every master at intervals. Returns the acknowledged writes per shard, by its first slot. */
function writeContinuously(simulation: Simulation, everyMs = 7): Map<string, number[]> {
  const acknowledged = new Map<string, number[]>();
  let write = 0;
  simulation.clock.every(everyMs, () => {
    for (const node of simulation.nodes) {
      const [slot] = node.state.myself.slots;
      if (slot === undefined || !node.write(++write)) continue;
      const shard = String(slot);
      acknowledged.set(shard, [...(acknowledged.get(shard) ?? []), write]);
    }
  });
  return acknowledged;
}

const logged = (node: SimNode, text: string): boolean => node.log.some((line) => line.includes(text));
const isMaster = ({ state }: SimNode): boolean => state.myself.votes;

describe('automatic failover', () => {
  it('promotes the replica, and the old master returns as a replica', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const [old, successor] = [simulation.node(0), simulation.node(3)];
    const slots = old.state.myself.slots.copy();
    old.crash();
    simulation.runUntil(() => isMaster(successor), 'the replica in place', 2 * 2000 + 2000);
    expect(successor.state.myself.slots.ranges()).toEqual(slots.ranges());
    expect(successor.state.myself.configEpoch).toBe(4);
    expect(successor.disk.configEpoch).toBe(4);
    expect(successor.following).toBeUndefined();
    simulation.runUntil(() => simulation.running.every(({ state }) => state.ok), 'ok', 2000);
    old.restart();
    untilSettled(simulation, SETTLING_MS);
    expect(old.following?.host).toBe(successor.ip);
    expect(old.state.myself.slots.size).toBe(0);
  });

  it('ignores a delayed packet from before the promotion', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const [old, observer, successor] = [simulation.node(0), simulation.node(1), simulation.node(3)];
    const { id } = successor.state.myself;
    const received = vi.spyOn(observer.machine, 'received');
    const lastPing = () =>
      received.mock.calls.findLast(
        ([, { header, body }]) =>
          header.sender === id && body.type === 'ping' && header.masterId !== undefined,
      );
    simulation.runUntil(() => lastPing() !== undefined, 'a PING of the replica');
    const [link, delayed] = lastPing() ?? expect.unreachable();
    const slots = old.state.myself.slots.size;
    old.crash();
    simulation.runUntil(() => link.node?.slots.size === slots, 'the promotion at the observer');
    observer.machine.received(link, delayed);
    expect([link.node?.isMaster, link.node?.slots.size]).toEqual([true, slots]);
  });

  it('lets open slots follow the failovers of their source and target', () => {
    const simulation = establishedCluster(SEED, [1, 1, 0]);
    const [source, target, , sourceReplica, targetReplica] = simulation.nodes as [
      ...[SimNode, SimNode, SimNode, SimNode, SimNode],
    ];
    const slot = 7;
    for (const { state } of [source, sourceReplica]) {
      const other = state.node(target.id);
      if (other !== undefined) state.migrating.set(slot, other);
    }
    for (const { state } of [target, targetReplica]) {
      const other = state.node(source.id);
      if (other !== undefined) state.importing.set(slot, other);
    }
    const targetOf = ({ state }: SimNode): string | undefined => state.migrating.get(slot)?.id;
    const sourceOf = ({ state }: SimNode): string | undefined => state.importing.get(slot)?.id;
    target.crash();
    simulation.runUntil(() => targetOf(source) === targetReplica.id, 'the new target', 8000);
    expect(sourceOf(targetReplica)).toBe(source.id);
    target.restart();
    untilSettled(simulation, SETTLING_MS);
    source.crash();
    simulation.runUntil(() => sourceOf(targetReplica) === sourceReplica.id, 'the new source', 8000);
    expect(targetOf(sourceReplica)).toBe(targetReplica.id);
  });

  it('marks the replica of the only master as failed', () => {
    const simulation = establishedCluster(SEED, [1]);
    const [master, replica] = [simulation.node(0), simulation.node(1)];
    replica.crash();
    simulation.runUntil(() => master.state.node(replica.id)?.failed === true, 'the failure', 8000);
    replica.restart();
    simulation.runUntil(() => master.state.node(replica.id)?.failed === false, 'its return', 8000);
  });

  it('logs failed nodes with their names', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const [old, other] = [simulation.node(0), simulation.node(1)];
    old.crash();
    const seen = other.state.node(old.id);
    if (seen !== undefined) seen.humanName = 'first';
    simulation.runUntil(() => logged(other, `${old.id} (first)`), 'the name in the log', 8000);
  });

  it('gives replicas with the same data different ranks', () => {
    const simulation = establishedCluster(SEED, [3, 0, 0]);
    const replicas = [3, 4, 5].map((index) => simulation.node(index));
    simulation.node(0).crash();
    simulation.runUntil(() => replicas.some(isMaster), 'a replica in place', 8000);
    const ranks = [0, 1, 2].filter((rank) => replicas.some((replica) => logged(replica, `(rank #${rank}`)));
    expect(ranks).toEqual([0, 1, 2]);
  });

  it('promotes the replica with the most data', () => {
    const simulation = establishedCluster(SEED, [3, 0, 0]);
    const replicas = [3, 4, 5].map((index) => simulation.node(index));
    writeContinuously(simulation);
    simulation.run(2000);
    const [behind, ahead, last] = replicas as [SimNode, SimNode, SimNode];
    behind.writes.length -= 10;
    last.writes.length -= 20;
    simulation.node(0).crash();
    // A lagging replica can no longer catch up.
    simulation.runUntil(() => isMaster(ahead), 'the best replica in place', 8000);
    expect(logged(ahead, '(rank #0')).toBe(true);
    expect(replicas.some((node) => node !== ahead && logged(node, 'Starting a failover election'))).toBe(
      false,
    );
    simulation.runUntil(
      () => behind.following?.host === ahead.ip && last.following?.host === ahead.ip,
      'the others to follow it',
    );
  });

  it.each([10, 0])('leaves out replicas that still have the data of another shard (factor %i)', (factor) => {
    const simulation = establishedCluster(SEED, [1, 1, 0], { replicaValidityFactor: factor });
    const [master, good, moved] = [0, 3, 4].map((index) => simulation.node(index)) as [
      SimNode,
      SimNode,
      SimNode,
    ];
    writeContinuously(simulation);
    simulation.run(2000);
    // More writes than its next master has.
    moved.writes.push(...Array.from({ length: 5000 }, (_, write) => -write));
    moved.fullSyncMs = 600_000;
    moved.command(() => replicate(moved.core, master.id, true));
    simulation.run(1000);
    expect(good.state.node(moved.id)?.offset).toBe(0);
    const written = [...master.writes];
    master.crash();
    simulation.runUntil(() => isMaster(good), 'the good replica in place', 8000);
    expect(good.writes.slice(0, written.length)).toEqual(written);
    good.crash();
    simulation.run(30_000);
    expect(isMaster(moved)).toBe(false);
  });

  it('works twice in a row', () => {
    const simulation = establishedCluster(SEED, [2, 0, 0]);
    const replicas = [simulation.node(3), simulation.node(4)];
    simulation.node(0).crash();
    simulation.runUntil(() => replicas.some(isMaster), 'the first promotion', 8000);
    simulation.runUntil(
      () => replicas.some(({ following }) => following?.host !== '10.0.0.1'),
      'its replica',
    );
    const [first, second] = isMaster(replicas[0] as SimNode) ? replicas : [...replicas].reverse();
    simulation.runUntil(() => second?.following?.host === first?.ip, 'the second to follow the first');
    first?.crash();
    simulation.runUntil(() => second !== undefined && isMaster(second), 'the second promotion', 20_000);
  });

  it('needs a majority of the masters', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0, 0, 0]);
    const successor = simulation.node(5);
    simulation.cutOff(1, 5);
    simulation.run(30_000);
    expect(isMaster(successor)).toBe(false);
    expect(successor.state.ok).toBe(false);
    simulation.heal();
    untilSettled(simulation, SETTLING_MS);
    expect(isMaster(simulation.node(0))).toBe(true);
  });

  it('respects cluster-replica-validity-factor', () => {
    for (const factor of [10, 0]) {
      const simulation = establishedCluster(SEED, [1, 0, 0], { replicaValidityFactor: factor });
      const successor = simulation.node(3);
      // The replication link has been down for a long time, while the bus still works.
      const { follow } = successor.core.host;
      follow({ host: '10.9.9.9', port: 1 });
      simulation.run(10_000 + 10 * 2000 + 5000);
      simulation.node(0).crash();
      simulation.run(25_000);
      expect(isMaster(successor)).toBe(factor === 0);
      expect(logged(successor, 'Disconnected from master for longer than allowed')).toBe(factor !== 0);
    }
  });

  it('is disabled by cluster-replica-no-failover', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const successor = simulation.node(3);
    successor.settings.replicaNoFailover = true;
    simulation.node(0).crash();
    simulation.run(20_000);
    expect(isMaster(successor)).toBe(false);
    successor.command(() => failover(successor.core, 'force'));
    simulation.runUntil(() => isMaster(successor), 'the forced failover', 2000);
  });

  it('is retried if the votes are lost', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const successor = simulation.node(3);
    simulation.node(0).crash();
    simulation.runUntil(() => logged(successor, 'Start of election delayed'), 'the election', 8000);
    simulation.isCut = (from, to) => from === successor || to === successor;
    simulation.runUntil(() => logged(successor, 'Starting a failover election'), 'the vote request', 3000);
    simulation.run(1500);
    simulation.heal();
    simulation.runUntil(() => isMaster(successor), 'another election', 30_000);
    expect(
      successor.log.filter((line) => line.startsWith('Starting a failover election')).length,
    ).toBeGreaterThan(1);
  });
});

describe('manual failover', () => {
  it('loses no write, and ends the pause on the master', () => {
    for (let seed = 1; seed <= 4; seed++) {
      const simulation = establishedCluster(seed, [2, 0, 0]);
      const [old, successor] = [simulation.node(0), simulation.node(3)];
      const acknowledged = writeContinuously(simulation);
      simulation.run(1000);
      successor.command(() => failover(successor.core, 'coordinated'));
      simulation.runUntil(() => isMaster(successor) && !isMaster(old), 'the swap of roles', 3000);
      untilSettled(simulation, SETTLING_MS);
      const lost = (acknowledged.get('0') ?? []).filter((write) => !successor.writes.includes(write));
      expect(lost).toEqual([]);
      expect(successor.writes.at(-1)).toBeGreaterThan(old.writes.length);
      expect(old.core.manualFailover).toBeUndefined();
    }
  });

  it('is refused on a master, and without a link to the master', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const [master, successor] = [simulation.node(0), simulation.node(3)];
    expect(failover(master.core, 'coordinated')).toBe('ERR You should send CLUSTER FAILOVER to a replica');
    master.crash();
    simulation.runUntil(() => successor.state.node(master.id)?.link === undefined, 'the link gone');
    expect(failover(successor.core, 'coordinated')).toBe(
      'ERR Master is down or failed, please use CLUSTER FAILOVER FORCE',
    );
    expect(failover(successor.core, 'force')).toBeUndefined();
    simulation.runUntil(() => isMaster(successor), 'the forced failover', 2000);
  });

  it('needs no other node with TAKEOVER', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const successor = simulation.node(3);
    for (const index of [0, 1, 2]) simulation.node(index).crash();
    simulation.run(10_000);
    successor.command(() => failover(successor.core, 'takeover'));
    expect(isMaster(successor)).toBe(true);
    expect(successor.disk.configEpoch).toBe(successor.state.greatestEpoch);
    for (const index of [0, 1, 2]) simulation.node(index).restart();
    untilSettled(simulation, SETTLING_MS);
    expect(simulation.node(0).following?.host).toBe(successor.ip);
  });

  it('times out after five seconds, which unpauses the clients', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const [master, successor] = [simulation.node(0), simulation.node(3)];
    writeContinuously(simulation);
    simulation.run(1000);
    // The replica cannot catch up, because its replication link is down.
    successor.core.host.follow({ host: '10.9.9.9', port: 1 });
    simulation.run(1000);
    successor.command(() => failover(successor.core, 'coordinated'));
    simulation.run(1000);
    const before = master.writes.length;
    simulation.run(1000);
    expect(master.writes.length).toBe(before);
    simulation.run(5000);
    expect(logged(successor, 'Manual failover timed out.')).toBe(true);
    expect(logged(master, 'Manual failover timed out.')).toBe(true);
    expect(master.writes.length).toBeGreaterThan(before);
    expect(isMaster(master)).toBe(true);
  });

  it.each(['replicate', 'reset'] as const)('is aborted by CLUSTER %s', (command) => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const [master, successor] = [simulation.node(0), simulation.node(3)];
    successor.core.host.follow({ host: '10.9.9.9', port: 1 });
    master.write(1);
    simulation.run(500);
    successor.command(() => failover(successor.core, 'coordinated'));
    simulation.run(300);
    expect(successor.core.manualFailover?.masterOffset).toBe(1);
    successor.command(() =>
      command === 'reset'
        ? reset(successor.core, false)
        : replicate(successor.core, simulation.node(1).id, true),
    );
    expect(successor.core.manualFailover).toBeUndefined();
    expect(successor.core.candidacy).toBeUndefined();
    simulation.run(8000);
    expect(isMaster(master)).toBe(true);
    expect(master.write(2)).toBe(true);
    expect(isMaster(successor)).toBe(false);
  });

  it('does not count votes of an earlier election', () => {
    const simulation = establishedCluster(SEED, [1, 0, 0]);
    const [first, second] = [simulation.node(0), simulation.node(3)];
    second.command(() => failover(second.core, 'coordinated'));
    simulation.runUntil(() => isMaster(second) && first.state.myself.isReplica, 'the first failover', 3000);
    simulation.run(2 * 2000);
    first.command(() => failover(first.core, 'coordinated'));
    simulation.runUntil(() => isMaster(first) && second.state.myself.isReplica, 'the second failover', 3000);
    // From here on the replica can only reach its master.
    simulation.isCut = (from, to) => [from, to].some((node) => node !== first && node !== second);
    second.command(() => failover(second.core, 'coordinated'));
    simulation.run(6000);
    expect(isMaster(second)).toBe(false);
    expect(first.write(1) || !first.state.ok).toBe(true);
  });

  it('loses no write on a rough network', () => {
    for (let seed = 1; seed <= 4; seed++) {
      const simulation = establishedCluster(seed, [1, 1, 1]);
      simulation.network = roughNetwork;
      const acknowledged = writeContinuously(simulation);
      simulation.run(1000);
      const successor = simulation.node(3);
      successor.command(() => failover(successor.core, 'coordinated'));
      simulation.run(6000);
      if (!logged(successor, "I'm the new master")) continue;
      untilSettled(simulation, SETTLING_MS);
      const holder = simulation.nodes.find(({ state }) => state.myself.slots.has(0));
      const lost = (acknowledged.get('0') ?? []).filter((write) => !holder?.writes.includes(write));
      expect(lost).toEqual([]);
    }
  });
});

describe('replica migration', () => {
  it('moves a spare replica to an orphaned master', () => {
    const simulation = establishedCluster(SEED, [2, 1, 0]);
    simulation.node(5).crash();
    const hosts = (): (string | undefined)[] => [3, 4].map((index) => simulation.node(index).following?.host);
    simulation.runUntil(() => hosts().includes('10.0.0.2'), 'a replica on its way', 20_000);
    expect(hosts()).toContain('10.0.0.1');
    // The third master never had a replica, so it is not orphaned.
    expect(hosts()).not.toContain('10.0.0.3');
  });

  it.each([
    ['cluster-migration-barrier', { migrationBarrier: 2 }],
    ['cluster-allow-replica-migration no', { allowReplicaMigration: false }],
  ])('is prevented by %s', (_why, settings) => {
    const simulation = establishedCluster(SEED, [2, 1, 0], settings);
    simulation.node(5).crash();
    simulation.run(30_000);
    expect(simulation.node(3).following?.host).toBe('10.0.0.1');
    expect(simulation.node(4).following?.host).toBe('10.0.0.1');
  });

  it('is not blocked by a failed replica', () => {
    const simulation = establishedCluster(SEED, [3, 1, 0]);
    const candidates = [3, 4, 5].map((index) => simulation.node(index));
    const [first, ...others] = candidates.sort((a, b) => (a.id < b.id ? -1 : 1)) as [
      SimNode,
      SimNode,
      SimNode,
    ];
    first.crash();
    simulation.runUntil(() => others.every(({ state }) => state.node(first.id)?.failed), 'FAIL');
    simulation.node(6).crash();
    simulation.runUntil(
      () => others.some(({ following }) => following?.host === '10.0.0.2'),
      'a migration',
      20_000,
    );
  });
});
