/**
 * Compares trib with redis-cli: both repair the same broken states on redis-servers, one at a time.
 * `npm run test:long -- states` tests a few hundred states and prints the table.
 */

import { describe, expect, it } from 'vitest';
import { BrokenCluster, isConflict, type Outcome, sampleOfStates } from '../helpers/faults/broken-states.ts';
import { faultsOf, repairWithRedisCli, repairWithTrib, tallyOf } from '../helpers/faults/repairs.ts';
import { needs } from '../helpers/servers/engines.ts';

const all = process.env['TRIB_STATES'] === 'all';
const sampleSize = all ? Number(process.env['TRIB_STATES_SAMPLE'] ?? 320) : 4;
const slot = 100;

describe('Broken states on redis-server', needs('redis-server'), () => {
  it(
    'are repaired by trib without losing a key or overwriting a value, compared with redis-cli',
    async () => {
      const [byTrib, byRedisCli]: [Outcome[], Outcome[]] = [[], []];
      await using cluster = await BrokenCluster.start('redis-server');
      for (const state of sampleOfStates(sampleSize, 0.37)) {
        const states = new Map([[slot, state]]);
        await cluster.break(states);
        const repaired = await repairWithTrib(cluster, states, false);
        expect(faultsOf(states, repaired, false)).toEqual([]);
        expect(repaired.ok).toBe(!isConflict(state));
        byTrib.push(...repaired.outcomes.values());
        await cluster.clear(states);
        await cluster.break(states);
        byRedisCli.push(...(await repairWithRedisCli(cluster, states)).values());
        await cluster.clear(states);
      }
      console.table({ 'trib fix': tallyOf(byTrib), 'redis-cli --cluster fix': tallyOf(byRedisCli) });
      expect(byTrib.length).toBe(sampleSize);
    },
    all ? 3_600_000 : 120_000,
  );
});
