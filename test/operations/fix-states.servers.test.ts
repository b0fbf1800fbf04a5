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
  sampleOfStates,
} from '../helpers/faults/broken-states.ts';
import {
  faultsOf,
  type Repaired,
  repairWithTrib,
  type Tally,
  tableOf,
  tallyOf,
} from '../helpers/faults/repairs.ts';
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
  const rows: [string, Tally][] = [];

  it.each(batches(engine).map((states, index) => ({ index, states, size: states.size })))(
    'trib fix repairs broken slots on three masters without losing a key or overwriting a value, batch $index: $size states',
    { timeout: all ? 600_000 : 60_000 },
    async ({ states }) => {
      await using cluster = await BrokenCluster.start(engine);
      await cluster.break(states);
      const first = await repairWithTrib(cluster, states, false);
      note(rows, 'trib fix', first);
      expect(faultsOf(states, first, false)).toEqual([]);
      expect(first.ok).toBe(![...states.values()].some(isConflict));
      const second = await repairWithTrib(cluster, states, true);
      note(rows, 'trib fix --replace after it', second);
      expect(faultsOf(states, second, true)).toEqual([]);
      expect(second.ok).toBe(true);
      if (all) console.log(tableOf(sums(rows)));
    },
  );
});

function note(rows: [string, Tally][], name: string, { outcomes }: Repaired): void {
  rows.push([name, tallyOf(outcomes.values())]);
}

/** One row per name. */
function sums(rows: readonly (readonly [string, Tally])[]): [string, Tally][] {
  const byName = new Map<string, Tally>();
  for (const [name, tally] of rows) {
    const sum = byName.get(name);
    byName.set(
      name,
      sum === undefined
        ? tally
        : {
            states: sum.states + tally.states,
            repaired: sum.repaired + tally.repaired,
            left: sum.left + tally.left,
            keysLost: sum.keysLost + tally.keysLost,
            valuesOverwritten: sum.valuesOverwritten + tally.valuesOverwritten,
            keysUnserved: sum.keysUnserved + tally.keysUnserved,
          },
    );
  }
  return [...byName];
}
