import { expect, it } from 'vitest';
import { allNodesConnected, epochsDiffer, meetAll } from '../../../sim/bus/expectations.ts';
import { Simulation } from '../../../sim/bus/simulation.ts';

/** A late collision raises the current epoch, which a client can mistake for a failover. */
it.each([1, 2, 3])('cluster-ping-interval resolves collisions of config epochs in time (seed %i)', (seed) => {
  const simulation = new Simulation(seed, 5, { nodeTimeoutMs: 15_000, pingIntervalMs: 100 });
  meetAll(simulation);
  simulation.runUntil(() => allNodesConnected(simulation) && epochsDiffer(simulation), 'joined');
  simulation.run(2000);
  const epoch = simulation.node(0).state.currentEpoch;
  for (const node of simulation.nodes)
    node.command(() => {
      node.state.myself.configEpoch = epoch;
      node.core.saveSoon('synced');
    });
  simulation.runUntil(() => epochsDiffer(simulation), 'distinct epochs', 900);
  expect(simulation.nodes.some(({ state }) => state.currentEpoch > epoch)).toBe(true);
});
