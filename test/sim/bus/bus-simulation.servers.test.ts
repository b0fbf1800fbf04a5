import { describe, expect, it } from 'vitest';
import type { ClusterNode } from '../../../src/node/cluster/bus/cluster-node.ts';
import { publish } from '../../../src/node/cluster/bus/compose.ts';
import { infoLines } from '../../../src/node/cluster/bus/describe.ts';
import { bumpConfigEpoch } from '../../../src/node/cluster/bus/epochs.ts';
import { countFailureReports } from '../../../src/node/cluster/bus/failure-detection.ts';
import {
  changeSlots,
  forget,
  replicate,
  setConfigEpoch,
  setOwner,
} from '../../../src/node/cluster/bus/operator.ts';
import { acceptClaim } from '../../../src/node/cluster/bus/slot-claims.ts';
import { calmNetwork } from '../machines.ts';
import {
  allAgree,
  allNodesConnected,
  allOk,
  doublyOwnedSlots,
  epochsDiffer,
  meetAll,
  moveSlot,
  shareSlots,
  shareSlotsExcept,
  viewOf,
} from './expectations.ts';
import type { SimNode } from './sim-node.ts';
import { roughNetwork, Simulation } from './simulation.ts';

const given = process.env['TRIB_SEED'];
/** Every test runs with each seed; TRIB_SEED selects another one. */
const seeds = given === undefined ? [1, 20_260_101] : [Number(given)];
const ids = ({ nodes }: Simulation): string[] => nodes.map(({ id }) => id);

/** Masters that know each other, on a calm network. Those in `owners` share all slots. */
function joined(seed: number, count: number, owners: number[], withinMs?: number): Simulation {
  const simulation = new Simulation(seed, count);
  for (const [index, node] of simulation.nodes.entries())
    node.command(() => setConfigEpoch(node.core, index + 1));
  meetAll(simulation);
  shareSlots(simulation, owners);
  simulation.runUntil(() => allNodesConnected(simulation) && allOk(simulation), 'joined', withinMs);
  return simulation;
}

const sixMasters = (seed: number): Simulation => joined(seed, 6, [0, 1, 2, 3, 4, 5]);

describe.each(seeds)('a simulated cluster (seed %i)', (seed) => {
  it('of eight nodes converges within half a second on a calm network', () => {
    expect(doublyOwnedSlots(joined(seed, 8, [0, 1, 2], 500))).toEqual([]);
  });

  it('converges despite packet loss, delay and duplication', () => {
    const simulation = new Simulation(seed, 10);
    simulation.network = roughNetwork;
    meetAll(simulation);
    shareSlots(simulation, [0, 2, 4, 6]);
    // A handshake that loses its messages fails after the node timeout: repeat the MEET.
    const deadlineMs = simulation.clock.nowMs() + 60_000;
    while (!simulation.clock.run(3000, () => allNodesConnected(simulation))) {
      expect(simulation.clock.nowMs()).toBeLessThan(deadlineMs);
      meetAll(simulation);
    }
    simulation.runUntil(() => allOk(simulation), 'agreement');
    simulation.runUntil(() => epochsDiffer(simulation), 'distinct epochs');
    expect(doublyOwnedSlots(simulation)).toEqual([]);
  });

  it('meets a node again whose own side of the handshake has timed out', () => {
    const simulation = new Simulation(seed, 2);
    simulation.network = { ...calmNetwork, minDelayMs: 50, maxDelayMs: 60 };
    const [one, other] = [simulation.node(0), simulation.node(1)];
    const seenFrom = ({ state }: SimNode) => state.nodes.find((node) => node !== state.myself);
    one.meet(other);
    simulation.runUntil(() => seenFrom(other)?.inHandshake === true, 'the beginning of the handshake');
    other.command(() => other.state.deleteNode(seenFrom(other) as ClusterNode));
    simulation.runUntil(() => seenFrom(one)?.inHandshake === false, 'the end of one side');
    expect(seenFrom(other)).toBeUndefined();
    simulation.runUntil(() => allNodesConnected(simulation), 'both sides');
  });

  it('introduces a node to a large cluster by gossip, without a packet to every node', () => {
    const simulation = new Simulation(seed, 41);
    const [first, newcomer] = [simulation.node(0), simulation.node(40)];
    const members = simulation.nodes.slice(0, 40);
    for (const member of members.slice(1)) first.meet(member);
    simulation.runUntil(() => members.every(({ state }) => state.nodeCount === 40), 'forty nodes');
    simulation.run(1000);
    const unaskedPongs = (): number => {
      const { sent, received } = first.core.stats;
      const [pings = 0, , meets = 0] = received;
      return (sent[1] ?? 0) - pings - meets;
    };
    const before = unaskedPongs();
    first.meet(newcomer);
    simulation.runUntil(() => allNodesConnected(simulation), 'the newcomer');
    expect(unaskedPongs() - before).toBeLessThan(5);
  });

  it('resolves collisions of config epochs', () => {
    const simulation = new Simulation(seed, 9);
    meetAll(simulation);
    shareSlots(simulation, [0, 1, 2, 3, 4, 5, 6, 7, 8]);
    simulation.runUntil(() => allNodesConnected(simulation) && epochsDiffer(simulation), 'distinct epochs');
    simulation.run(10_000);
    expect(epochsDiffer(simulation)).toBe(true);
    for (const { state } of simulation.nodes) {
      for (const id of ids(simulation)) expect(state.node(id)?.configEpoch).toBeGreaterThanOrEqual(0);
      expect(state.currentEpoch).toBe(simulation.node(0).state.currentEpoch);
    }
  });

  it('keeps a slot that returned to its owner, despite late claims', () => {
    const simulation = sixMasters(seed);
    const [home, away] = [simulation.node(0), simulation.node(1)];
    const [slot = 0] = home.state.myself.slots;
    // The master assigns the slot before the new owner claims it. The owner's next packet then sets `notClaimed`.
    home.command(() => setOwner(home.core, slot, away.id));
    simulation.runUntil(() => home.state.isUnclaimed(slot), 'the notClaimed mark');
    home.command(() => setOwner(home.core, slot, home.id));
    expect(home.state.isUnclaimed(slot)).toBe(false);
    const claims = away.state.myself.slots.copy();
    claims.add(slot);
    const epoch = away.state.myself.configEpoch;
    home.command(() => bumpConfigEpoch(home.core));
    const seenAway = home.state.node(away.id);
    if (seenAway === undefined) throw new Error('the masters do not know each other');
    home.command(() => acceptClaim(home.core, seenAway, epoch, claims.bitmap));
    expect(home.state.owner(slot)).toBe(home.state.myself);
  });

  it('resolves slots claimed by two masters', () => {
    const simulation = new Simulation(seed, 5);
    shareSlots(simulation, [0, 1, 2]);
    const rival = simulation.node(3);
    rival.command(() => changeSlots(rival.core, [0, 100, 9000, 16_383], true));
    for (const slot of [0, 100, 9000]) rival.keys.set(slot, 7);
    meetAll(simulation);
    simulation.runUntil(
      () => allNodesConnected(simulation) && epochsDiffer(simulation) && allOk(simulation),
      'one owner each',
    );
    expect(doublyOwnedSlots(simulation)).toEqual([]);
    for (const node of simulation.nodes) {
      for (const slot of node.keys.keys()) expect(node.state.owner(slot)).toBe(node.state.myself);
    }
  });

  it('propagates SETSLOT on a rough network', () => {
    const simulation = sixMasters(seed);
    simulation.network = roughNetwork;
    const moved = new Map<number, string>();
    for (let move = 0; move < 60; move++) {
      const slot = simulation.random.below(16_384);
      const source = simulation.nodes.find(({ state }) => state.owner(slot) === state.myself);
      const target = simulation.node(simulation.random.below(6));
      if (source === undefined || target === source) continue;
      if (source.state.node(target.id)?.isReplica !== false) continue;
      // Wait for the source's epoch, as an operator should: a late claim with a newer epoch than the target's would
      // take the slot back.
      const known = (): boolean =>
        target.state.node(source.id)?.configEpoch === source.state.myself.configEpoch;
      simulation.runUntil(known, "the source's epoch known to the target");
      moveSlot(source, target, slot);
      moved.set(slot, target.id);
      simulation.run(simulation.random.below(200));
    }
    expect(moved.size).toBeGreaterThan(20);
    simulation.runUntil(() => allOk(simulation) && epochsDiffer(simulation), 'agreement about moved slots');
    expect(doublyOwnedSlots(simulation)).toEqual([]);
    for (const { state } of simulation.nodes) {
      for (const [slot, id] of moved) expect(state.owner(slot)?.id).toBe(id);
      expect(state.importing.size + state.migrating.size).toBe(0);
    }
  });

  it('marks a failed master as FAIL, and clears the flag when it is back', () => {
    const simulation = sixMasters(seed);
    const dead = simulation.node(4);
    dead.crash();
    simulation.runUntil(
      () => simulation.running.every(({ state }) => state.node(dead.id)?.failed && !state.ok),
      'FAIL everywhere',
      6000,
    );
    dead.restart();
    simulation.runUntil(() => allOk(simulation), 'ok again', 20_000);
    expect(simulation.nodes.every(({ state }) => state.nodes.every((node) => !node.failed))).toBe(true);
  });

  it('does not mark nodes as failing on a slow network', () => {
    const simulation = sixMasters(seed);
    simulation.network = { ...calmNetwork, minDelayMs: 50, maxDelayMs: 400 };
    for (let second = 0; second < 60; second++) {
      simulation.run(1000);
      for (const { state } of simulation.nodes) {
        expect(state.ok).toBe(true);
        expect(state.nodes.some((node) => node.failed || node.timedOut)).toBe(false);
      }
    }
  });

  it('is down on both sides of a partition until it heals', () => {
    const simulation = sixMasters(seed);
    const before = viewOf(simulation.node(0));
    simulation.cutOff(0, 1);
    simulation.runUntil(() => simulation.nodes.every(({ state }) => !state.ok), 'down', 10_000);
    const majority = simulation.node(5).state;
    expect(majority.node(simulation.node(0).id)?.failed).toBe(true);
    const minority = simulation.node(0).state;
    expect(minority.node(simulation.node(5).id)?.timedOut).toBe(true);
    expect(minority.node(simulation.node(5).id)?.failed).toBe(false);
    simulation.heal();
    simulation.runUntil(() => allOk(simulation), 'ok again', 30_000);
    expect(viewOf(simulation.node(3))).toBe(before);
  });

  it('removes reassigned slots from a master that returns after a partition', () => {
    const simulation = sixMasters(seed);
    const [stale, successor] = [simulation.node(0), simulation.node(1)];
    const lost = [...stale.state.myself.slots].filter((slot) => slot % 2 === 0);
    for (const slot of stale.state.myself.slots) stale.keys.set(slot, 1);
    simulation.cutOff(0);
    simulation.run(3000);
    // Like an operator with CLUSTER commands, take slots with a new epoch and without a vote.
    successor.command(() => changeSlots(successor.core, lost, false));
    successor.command(() => changeSlots(successor.core, lost, true));
    successor.command(() => bumpConfigEpoch(successor.core));
    simulation.runUntil(
      () => simulation.nodes.slice(1).every(({ state }) => state.owner(0)?.id === successor.id),
      'the new owner known',
    );
    simulation.network = roughNetwork;
    simulation.heal();
    simulation.runUntil(() => allOk(simulation), 'one view');
    expect(doublyOwnedSlots(simulation)).toEqual([]);
    expect(stale.state.myself.isMaster).toBe(true);
    for (const slot of lost) expect(stale.keys.has(slot)).toBe(false);
    expect(stale.keys.size).toBe(stale.state.myself.slots.size);
  });

  it('turns a master without slots into a replica, together with its replicas', () => {
    const simulation = new Simulation(seed, 6);
    meetAll(simulation);
    const [source, target] = [simulation.node(0), simulation.node(1)];
    const few = [0, 1, 2, 3, 4, 5, 6, 7];
    target.command(() => changeSlots(target.core, few, true));
    shareSlotsExcept(simulation, few);
    simulation.runUntil(() => allNodesConnected(simulation) && allOk(simulation), 'joined');
    for (const [index, master] of [
      [3, source],
      [4, source],
      [5, target],
    ] as const) {
      const node = simulation.node(index);
      node.command(() => replicate(node.core, master.id, true));
      expect(node.following?.host).toBe(master.ip);
    }
    // It does not migrate on its own, but its master may not stay a replica's master.
    simulation.node(5).settings.allowReplicaMigration = false;
    const replicasOf = (id: string) => simulation.nodes.map(({ state }) => state.node(id)?.replicas.length);
    simulation.runUntil(() => replicasOf(source.id).every((count) => count === 2), 'replicas known', 1000);

    simulation.network = roughNetwork;
    for (const slot of few) {
      if (target.state.myself.isMaster) moveSlot(target, source, slot);
    }
    simulation.runUntil(() => replicasOf(source.id).every((count) => count === 4), 'one shard everywhere');
    for (const node of [target, simulation.node(3), simulation.node(4), simulation.node(5)])
      expect(node.following).toEqual({ host: source.ip, port: source.settings.port });
    simulation.runUntil(() => allOk(simulation), 'ok');
  });

  it('never loses an epoch that was sent, despite crashes at any moment', () => {
    const simulation = sixMasters(seed);
    simulation.network = roughNetwork;
    for (let round = 0; round < 12; round++) {
      const slot = simulation.random.below(16_384);
      const source = simulation.nodes.find(({ state }) => state.owner(slot) === state.myself);
      const target = simulation.node(simulation.random.below(6));
      if (source !== undefined && target !== source && source.state.node(target.id)?.isMaster)
        moveSlot(source, target, slot);
      simulation.run(simulation.random.below(300));
      const victim = simulation.node(simulation.random.below(6));
      victim.crash();
      simulation.run(simulation.random.below(1500));
      victim.restart();
      simulation.run(simulation.random.below(1500));
    }
    simulation.network = calmNetwork;
    simulation.runUntil(() => allOk(simulation) && epochsDiffer(simulation), 'ok again');
    expect(doublyOwnedSlots(simulation)).toEqual([]);
  });

  it('forgets a node everywhere, and keeps it on the blacklist for a minute', () => {
    const simulation = sixMasters(seed);
    const [first, , third, ...others] = simulation.nodes as [SimNode, SimNode, SimNode, ...SimNode[]];
    first.command(() => forget(first.core, third.id));
    const isForgotten = (): boolean => others.every(({ state }) => state.node(third.id) === undefined);
    simulation.runUntil(isForgotten, 'all others to forget the node', 10_000);
    simulation.run(40_000);
    expect(isForgotten()).toBe(true);
    simulation.run(30_000);
    first.meet(third);
    simulation.runUntil(() => allNodesConnected(simulation) && allAgree(simulation), 'known again', 60_000);
  });

  it('delivers PUBLISH to every node once, and SPUBLISH within the shard', () => {
    const simulation = sixMasters(seed);
    const replica = simulation.node(5);
    replica.command(() => changeSlots(replica.core, [...replica.state.myself.slots], false));
    replica.command(() => replicate(replica.core, simulation.node(0).id, true));
    simulation.run(3000);
    const { core, machine } = simulation.node(0);
    publish(core, 'news', 'hello', false);
    publish(core, 'shard', 'inside', true);
    machine.settle();
    simulation.run(100);
    expect(simulation.nodes.map(({ published }) => published)).toEqual([
      [],
      ['news hello'],
      ['news hello'],
      ['news hello'],
      ['news hello'],
      ['news hello', 'shard inside'],
    ]);
  });

  it('counts failure reports', () => {
    const simulation = sixMasters(seed);
    const suspect = simulation.node(3);
    const witness = simulation.node(0);
    suspect.crash();
    const reports = (): number => {
      const node = witness.state.node(suspect.id);
      return node === undefined ? 0 : countFailureReports(witness.core, node);
    };
    simulation.runUntil(() => reports() >= 3, 'three reports', 10_000);
    suspect.restart();
    simulation.runUntil(() => reports() === 0, 'no reports', 30_000);
  });

  it('replaces links that exceed the send buffer limit', () => {
    const simulation = sixMasters(seed);
    const { core, state } = simulation.node(0);
    const peer = state.node(simulation.node(1).id);
    const stuck = peer?.link;
    if (stuck?.handle === undefined) throw new Error('no link');
    simulation.node(0).settings.linkSendBufferLimitBytes = 1000;
    stuck.handle = { ...stuck.handle, pendingBytes: 1001 };
    simulation.run(200);
    expect(stuck.open).toBe(false);
    expect(core.stats.linksOverLimit).toBe(1);
    simulation.runUntil(
      () => peer?.link !== undefined && peer.pongReceivedMs > stuck.createdAtMs,
      'another link',
    );
    expect(infoLines(core, true)).toContain('total_cluster_links_buffer_limit_exceeded:1');
  });

  it('applies a new node timeout at runtime', () => {
    const simulation = sixMasters(seed);
    for (const { settings } of simulation.nodes) settings.nodeTimeoutMs = 20_000;
    const dead = simulation.node(4);
    dead.crash();
    simulation.run(10_000);
    expect(simulation.running.every(({ state }) => state.ok)).toBe(true);
    for (const { settings } of simulation.nodes) settings.nodeTimeoutMs = 1000;
    simulation.runUntil(
      () => simulation.running.every(({ state }) => state.node(dead.id)?.failed),
      'FAIL everywhere',
      5000,
    );
  });

  it('learns the new address of a node', () => {
    const simulation = sixMasters(seed);
    const mover = simulation.node(2);
    mover.crash();
    Object.assign(mover, { ip: '10.0.9.9' });
    mover.restart();
    simulation.runUntil(
      () =>
        simulation.nodes.every(
          ({ state }) => state.node(mover.id)?.ip === '10.0.9.9' || state === mover.state,
        ),
      'the new address everywhere',
      30_000,
    );
    simulation.runUntil(() => allOk(simulation), 'ok');
  });
});

describe('a node whose address is reused by another one', () => {
  it('has no known address until it sends a message', () => {
    const simulation = new Simulation(seeds[0] ?? 1, 4);
    const [first, moved, newcomer] = [simulation.node(0), simulation.node(1), simulation.node(3)];
    first.meet(moved);
    first.meet(simulation.node(2));
    const known = [first, moved, simulation.node(2)];
    simulation.runUntil(() => known.every(({ state }) => state.nodeCount === 3), 'joined');
    moved.crash();
    Object.assign(newcomer, { ip: moved.ip });
    Object.assign(moved, { ip: '10.0.0.77' });
    simulation.runUntil(() => first.state.node(moved.id)?.ip === '', 'no address');
    moved.restart();
    simulation.runUntil(
      () => known.every(({ state }) => state.node(moved.id)?.link !== undefined || state === moved.state),
      'found again',
    );
    expect(first.state.node(moved.id)?.ip).toBe('10.0.0.77');
    expect(first.state.node(newcomer.id)).toBeUndefined();
  });
});
