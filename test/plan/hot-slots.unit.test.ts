import { describe, expect, it } from 'vitest';
import { countSlots } from '../../src/cluster/model/topology.ts';
import { planRebalance } from '../../src/operations/rebalance/plan.ts';
import { slotsAboveShare } from '../../src/plan/hot-slots.ts';
import { defaultMoveOptions, type MoveSlots, type RebalancePlan } from '../../src/plan/plan.ts';
import { SLOT_COUNT } from '../../src/protocol/slots/key-slot.ts';
import { SlotSet } from '../../src/protocol/slots/slot-set.ts';
import { fc, forAll } from '../helpers/data/for-all.ts';
import { clusterOf, idOf, type Member, mastersWith, threeMasters } from '../helpers/fakes/views.ts';

/** `background`: load of every slot that is not listed. */
function loadsOf(hot: Readonly<Record<number, number>>, background = 0): Float64Array {
  const loads = new Float64Array(SLOT_COUNT).fill(background);
  for (const [slot, load] of Object.entries(hot)) loads[Number(slot)] = load;
  return loads;
}

function plan(members: readonly Member[], loads: Float64Array, weights = new Map<string, number>()) {
  const request = { by: 'cpu', weights, thresholdPercent: 10, useEmptyMasters: false } as const;
  return planRebalance(clusterOf(members), { ...request, options: defaultMoveOptions }, loads);
}

const movesOf = ({ steps }: RebalancePlan): MoveSlots[] => steps.filter((step) => step.kind === 'move-slots');
const slotsOf = (made: RebalancePlan): number[] =>
  movesOf(made).flatMap(({ slots }) => [...SlotSet.fromRanges(slots)]);
const loadsAfter = ({ shares }: RebalancePlan): number[] => shares.map(({ after }) => Math.round(after));

describe('A rebalance by load', () => {
  it('moves only the hot slots', () => {
    const hot = { 5: 300, 99: 300, 2000: 300, 4000: 20, 6000: 10 };
    const made = plan(threeMasters, loadsOf(hot, 0.001));
    expect(slotsOf(made)).toHaveLength(2);
    expect(slotsOf(made).every((slot) => [5, 99, 2000].includes(slot))).toBe(true);
    expect(loadsAfter(made).sort()).toEqual([305, 315, 325]);
  });

  it('keeps a slot that is hotter than a whole share, and its cold neighbours', () => {
    const made = plan(threeMasters, loadsOf({ 7: 900, 6000: 50, 12000: 50 }, 0.001));
    expect(made.steps).toEqual([]);
    expect(made.shares.map(({ isOff }) => isOff)).toEqual([true, true, true]);
  });

  it('moves other hot slots away from one that cannot be split', () => {
    const made = plan(threeMasters, loadsOf({ 7: 500, 8: 200, 6000: 100, 12000: 100 }));
    expect(slotsOf(made)).toEqual([8]);
    expect(slotsAboveShare(made.shares, loadsOf({ 7: 500, 8: 200 }))).toEqual([
      { slot: 7, percent: expect.closeTo(55.6, 1) },
    ]);
  });

  it('moves ranges if no slot is hot', () => {
    const uneven: Member[] = mastersWith('0-9999', '10000-12999', '13000-16383');
    const made = plan(uneven, loadsOf({}, 1));
    expect(made.shares.every(({ isOff }) => !isOff)).toBe(true);
    for (const { slots } of movesOf(made)) {
      expect(slots.length).toBeLessThanOrEqual(2);
      expect(countSlots(slots)).toBeGreaterThan(1000);
    }
  });

  it('respects weights, and drains a master of weight 0', () => {
    const hot = { 1: 100, 2: 100, 3: 100, 4: 100 };
    const made = plan(threeMasters, loadsOf(hot), new Map([[idOf(3), 2]]));
    expect(loadsAfter(made)).toEqual([100, 100, 200]);
    const drained = plan(threeMasters, loadsOf(hot), new Map([[idOf(1), 0]]));
    expect(drained.shares[0]?.after).toBe(0);
    expect(slotsOf(drained)).toHaveLength(5461);
  });

  it('never raises the highest load', async () => {
    const hot = fc.array(
      fc.tuple(fc.integer({ min: 0, max: SLOT_COUNT - 1 }), fc.integer({ min: 1, max: 5000 })),
      { minLength: 1, maxLength: 60 },
    );
    await forAll(
      [hot, fc.constantFrom(0, 0.01, 1)],
      { seed: 20_261_218, numRuns: 60 },
      (entries, background) => {
        const made = plan(threeMasters, loadsOf(Object.fromEntries(entries), background));
        const highest = (of: 'before' | 'after'): number =>
          Math.max(...made.shares.map((share) => share[of]));
        expect(highest('after')).toBeLessThanOrEqual(highest('before') + 1e-6);
        const slots = slotsOf(made);
        expect(new Set(slots).size).toBe(slots.length);
        const sources = new Set(movesOf(made).map(({ source }) => source.id));
        expect(movesOf(made).some(({ target }) => sources.has(target.id))).toBe(false);
      },
    );
  });
});
