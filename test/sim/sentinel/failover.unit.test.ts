import { describe, expect, it } from 'vitest';
import { isSettled } from './chaos.ts';
import { MASTER_NAME, type SimSentinel } from './sim-sentinel.ts';
import { type GroupOptions, Simulation } from './simulation.ts';

/** A group in which all Sentinels know all servers. */
function group(options: Partial<GroupOptions> = {}, seed = 1): Simulation {
  const simulation = new Simulation(seed, options);
  simulation.runUntil(() => isSettled(simulation), 'a settled group');
  return simulation;
}

/** Events of one Sentinel without their time. */
function eventsOf({ events }: Simulation, { ip }: SimSentinel): string[] {
  return events
    .filter((event) => event.split(' ')[1] === ip)
    .map((event) => event.split(' ').slice(2).join(' '));
}

const namesOf = (events: readonly string[]): string[] => events.map((event) => event.split(' ')[0] as string);

describe('a failover by simulated Sentinels', () => {
  it('reports the same events in the same order as Redis', () => {
    const simulation = group({ sentinels: 1, quorum: 1, replicas: 2 });
    simulation.server(0).crash();
    simulation.runUntil(() => simulation.sentinel(0).master.address.ip !== '10.0.0.1', 'a new master');
    const events = eventsOf(simulation, simulation.sentinel(0));
    expect(namesOf(events)).toEqual([
      '+monitor',
      '+sdown',
      '+odown',
      '+new-epoch',
      '+try-failover',
      '+vote-for-leader',
      '+elected-leader',
      '+failover-state-select-slave',
      '+selected-slave',
      '+failover-state-send-slaveof-noone',
      '+failover-state-wait-promotion',
      '-role-change',
      '+promoted-slave',
      '+failover-state-reconf-slaves',
      '+slave-reconf-sent',
      '+slave-reconf-inprog',
      '+slave-reconf-done',
      '+failover-end',
      '+switch-master',
      '+slave',
      '+slave',
    ]);
    const { ip } = simulation.sentinel(0).master.address;
    expect(events).toContain(`+switch-master mymaster 10.0.0.1 6379 ${ip} 6379`);
    expect(events).toContain(`+promoted-slave slave ${ip}:6379 ${ip} 6379 @ mymaster 10.0.0.1 6379`);
  });

  it('needs the quorum, and the votes of a majority', () => {
    const simulation = group({ sentinels: 5, quorum: 2 });
    const [alone, friend, ...others] = simulation.sentinels;
    for (const sentinel of others) sentinel.crash();
    simulation.server(0).crash();
    simulation.run(60_000);
    expect(alone?.master.isObjectivelyDown).toBe(true);
    expect(friend?.master.address.ip).toBe('10.0.0.1');
    expect(simulation.witness.elections).toBe(0);
    others[0]?.restart();
    simulation.runUntil(() => alone?.master.address.ip !== '10.0.0.1', 'a failover by three of five');
  });

  it('makes the old master a replica when it returns', () => {
    const simulation = group();
    simulation.server(0).crash();
    simulation.runUntil(
      () => simulation.sentinels.every(({ master }) => master.address.ip !== '10.0.0.1'),
      'a failover',
    );
    simulation.server(0).restart();
    simulation.runUntil(() => isSettled(simulation), 'one master');
    expect(simulation.server(0).following).toBeDefined();
    expect(simulation.events.some((event) => event.includes(' +convert-to-slave slave 10.0.0.1:6379 '))).toBe(
      true,
    );
  });

  it('goes on if its leader crashes after the promotion', () => {
    const simulation = group({ replicas: 3 });
    for (const { machine } of simulation.sentinels) machine.simulateFailure(['crash-after-promotion']);
    simulation.server(0).crash();
    simulation.runUntil(() => simulation.sentinels.some(({ isRunning }) => !isRunning), 'a crash');
    for (const { machine } of simulation.sentinels) machine.simulateFailure([]);
    for (const host of simulation.hosts) if (!host.isRunning) host.restart();
    simulation.runUntil(() => isSettled(simulation), 'one master');
  });

  it('changes one replica at a time with parallel-syncs 1', () => {
    const simulation = group({ replicas: 4, parallelSyncs: 1 });
    simulation.server(0).crash();
    simulation.runUntil(() => {
      for (const { master } of simulation.sentinels) {
        const busy = [...master.replicas.values()].filter(({ reconfiguration }) =>
          /sent|inprog/.test(reconfiguration),
        );
        expect(busy.length).toBeLessThanOrEqual(1);
      }
      return simulation.sentinels.every(
        ({ master }) => master.address.ip !== '10.0.0.1' && !master.isFailingOver,
      );
    }, 'a failover');
  });

  it('does not hinder that of another master, which shares the epochs', () => {
    const simulation = group({ masters: 2, sentinels: 5 });
    for (const server of simulation.servers) if (server.following === undefined) server.crash();
    const isDone = (): boolean =>
      simulation.sentinels.every(({ machine }) =>
        [...machine.core.masters.values()].every(({ address }) => !address.ip.endsWith('.1')),
      );
    simulation.runUntil(isDone, 'two failovers', 10_000);
  });

  it('runs on request while the master is up', () => {
    const simulation = group();
    expect(simulation.sentinel(0).machine.failover('other')).toBe('ERR No such master with that name');
    expect(simulation.sentinel(0).machine.failover(MASTER_NAME)).toBeUndefined();
    expect(simulation.sentinel(0).machine.failover(MASTER_NAME)).toBe('INPROG Failover already in progress');
    simulation.runUntil(
      () => simulation.server(0).following !== undefined,
      'the end of the old master',
      3000,
    );
    simulation.runUntil(() => isSettled(simulation), 'a new master');
  });

  it('is refused without a replica that can be promoted', () => {
    const simulation = group({ replicas: 0 });
    expect(simulation.sentinel(0).machine.failover(MASTER_NAME)).toBe(
      'NOGOODSLAVE No suitable replica to promote',
    );
  });
});
