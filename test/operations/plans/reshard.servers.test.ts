import { describe, expect, it } from 'vitest';
import { nodeById } from '../../../src/cluster/model/topology.ts';
import { planReshard } from '../../../src/operations/reshard/plan.ts';
import { countMovedSlots } from '../../../src/plan/slots-of-plan.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';
import { clusterOf, idOf } from '../../helpers/fakes/views.ts';
import { request } from './reshard.shared.ts';

describe('planReshard', () => {
  it('moves only slots of the sources, each once, and as many as requested, or refuses', async () => {
    const cluster = fc
      .array(fc.integer({ min: 0, max: 16383 }), { minLength: 2, maxLength: 9 })
      .map((cuts) => [...new Set([0, ...cuts])].sort((a, b) => a - b))
      .filter((cuts) => cuts.length > 2)
      .map((cuts) =>
        cuts.map((first, index) => ({
          number: index + 1,
          slots: `${first}-${(cuts[index + 1] ?? 16384) - 1}`,
        })),
      );
    await forAll([cluster, fc.integer({ min: 1, max: 16384 })], { numRuns: 60 }, (members, slots) => {
      const topology = clusterOf(members);
      const ofTarget = nodeById(topology, idOf(1))?.slotCount ?? 0;
      const make = () => planReshard(topology, request(1, slots));
      if (slots > 16384 - ofTarget) return expect(make).toThrow(`only ${16384 - ofTarget} slot`);
      const plan = make();
      const seen = new SlotSet();
      for (const step of plan.steps) {
        if (step.kind !== 'move-slots') continue;
        const owned = SlotSet.fromRanges(topology.nodes.find(({ id }) => id === step.source.id)?.slots ?? []);
        const moved = [...SlotSet.fromRanges(step.slots)];
        expect(moved.filter((slot) => !owned.has(slot))).toEqual([]);
        expect(moved.filter((slot) => !seen.add(slot))).toEqual([]);
      }
      expect(seen.size).toBe(slots);
      expect(seen.size).toBe(countMovedSlots(plan));
    });
  });
});
