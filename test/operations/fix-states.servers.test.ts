/**
 * Repairs every state that three masters can put a slot into, with keys on every combination of nodes, on each
 * server. By default this tests a sample; `npm run test:long -- states` tests all, with TRIB_STATES_ENGINE on one server.
 */

import { expect, it } from 'vitest';
import {
  allStates,
  BrokenCluster,
  type BrokenState,
  isConflict,
  type Outcome,
  sampleOfStates,
} from '../helpers/faults/broken-states.ts';
import { faultsOf, repairWithTrib, tallyOf } from '../helpers/faults/repairs.ts';
import { allEngines, describeOn, type TestEngine } from '../helpers/servers/engines.ts';

const all = process.env['TRIB_STATES'] === 'all';
/** Number of slots that are broken at the same time in one cluster. */
const batchSize = 1408;
const firstSlot = 100;

function sampleSizeOn(engine: TestEngine): number {
  return engine === 'bundled' ? 200 : 60;
}

function batches(engine: TestEngine): Map<number, BrokenState>[] {
  const states = all ? allStates() : sampleOfStates(sampleSizeOn(engine));
  const count = Math.ceil(states.length / batchSize);
  return Array.from(
    { length: count },
    (_, batch) =>
      new Map(
        states
          .filter((_, index) => index % count === batch)
          .map((state, index) => [firstSlot + index, state] as const),
      ),
  );
}

describeOn(allEngines, (engine) => {
  const plain: Outcome[] = [];
  const replacing: Outcome[] = [];

  it.each(batches(engine).map((states, index) => ({ index, states, size: states.size })))(
    'trib fix repairs broken slots on three masters without losing a key or overwriting a value, batch $index: $size states',
    { timeout: 600_000 },
    async ({ states }) => {
      await using cluster = await BrokenCluster.start(engine);
      await cluster.break(states);
      const first = await repairWithTrib(cluster, states, false);
      plain.push(...first.outcomes.values());
      expect(faultsOf(states, first, false)).toEqual([]);
      expect(first.ok).toBe(![...states.values()].some(isConflict));
      const second = await repairWithTrib(cluster, states, true);
      replacing.push(...second.outcomes.values());
      expect(faultsOf(states, second, true)).toEqual([]);
      expect(second.ok).toBe(true);
      if (all) console.table({ 'trib fix': tallyOf(plain), '--replace after it': tallyOf(replacing) });
    },
  );
});
