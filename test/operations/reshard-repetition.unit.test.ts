/** Which saved plan a command line takes up, and what it says if it takes up none. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { unmovedSlots } from '../../src/cli/runs/left-of-plan.ts';
import { meaningOf, runsIn, unfinishedIn } from '../../src/cli/runs/meaning-of-run.ts';
import type { RepeatableLine } from '../../src/cli/runs/repetition.ts';
import { answerTo, refuseFileAfterLoss } from '../../src/cli/runs/repetition.ts';
import { SavedPlans } from '../../src/cli/runs/saved-plans.ts';
import type { Topology } from '../../src/cluster/model/topology.ts';
import { systemClock } from '../../src/core/clock.ts';
import { rendered } from '../../src/core/render.ts';
import { planReshard } from '../../src/operations/reshard/plan.ts';
import { planRange } from '../../src/operations/reshard/plan-range.ts';
import { isSameRequest } from '../../src/operations/reshard/same-request.ts';
import { defaultMoveOptions as options, type Plan, plainPlan } from '../../src/plan/plan.ts';
import { parsePlan, planData, serialisePlan } from '../../src/plan/plan-file.ts';
import { withShards } from '../../src/plan/shards.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { changed, move, range, ref } from '../helpers/fakes/plans.ts';
import { testPool } from '../helpers/fakes/step-context.ts';
import { clusterOf, idOf, mastersWith, threeAndThree, threeMasters } from '../helpers/fakes/views.ts';
import { plain } from '../helpers/programs/plain.ts';
import { request } from './plans/reshard.shared.ts';

const before = clusterOf(threeMasters);
const done = clusterOf(mastersWith('100-5460', '5461-10922', '0-99 10923-16383'));
const elsewhere = clusterOf(mastersWith('100-5460', '0-99 5461-10922', '10923-16383'));
const reshard = planReshard(before, request(3, 100, [1]));
const count = (from: number[] | 'all', slots = 100) => request(3, slots, from);
const ranged = (slots: string) => ({ ranges: range(slots), targetId: idOf(3), options });

describe('A saved plan is one of the same reshard', () => {
  /** Earlier releases saved only the steps. */
  const stepsOnly = ({ from: _from, ranges: _ranges, ...plan }: typeof reshard): Plan => plan;

  it.each([
    ['the same source', count([1]), count([1]), true, true],
    ['another order', count([1, 2]), count([2, 1]), true, true],
    ['all, by name', count('all'), count([1, 2]), true, true],
    ['a source without a share', count([1, 2], 1), count([1, 2], 1), true, true],
    ['one more source', count([1]), count([1, 2]), false, false],
    ['all in place of one', count([1]), count('all'), false, false],
    ['one in place of all', count('all'), count([1]), false, false],
    ['another count', count([1]), count([1], 99), false, false],
    ['another target', count([1]), { ...count([1]), targetId: idOf(2) }, false, false],
    ['the same range', ranged('0-99'), ranged('0-99'), true, true],
    ['a longer range', ranged('0-99'), ranged('0-100'), false, false],
    ['a shorter range', ranged('0-99'), ranged('0-98'), false, false],
    ['a range after a count', count([1]), ranged('0-99'), false, true],
    ['a count after a range', ranged('0-99'), count([1]), false, true],
  ])('for %s', (_, first, second, isSame, isSameBySteps) => {
    const plan = 'ranges' in first ? planRange(before, first) : planReshard(before, first);
    const found = [plan, stepsOnly(plan)].map((one) =>
      isSameRequest(second, parsePlan(serialisePlan(one)), before),
    );
    expect(found).toEqual([isSame, isSameBySteps]);
  });

  it('only if it is a reshard that moves slots', () => {
    const others = [
      { ...reshard, operation: 'fix' as const },
      { ...reshard, steps: [] },
    ];
    expect(others.map((plan) => isSameRequest(request(3, 100, [1]), plan, before))).toEqual([false, false]);
  });

  it('with slots that the target had already, if the plan has named them or has only steps', () => {
    const plan = planRange(before, ranged('0-99'));
    const wider = ranged('0-99,16383');
    expect(isSameRequest(wider, planRange(before, wider), before)).toBe(true);
    expect(isSameRequest(wider, plan, before)).toBe(false);
    expect(isSameRequest(wider, stepsOnly(plan), before)).toBe(true);
    expect(isSameRequest(ranged('0-100,16383'), stepsOnly(plan), before)).toBe(false);
  });

  it('with all sources, even if a master has got slots since', () => {
    const grown = clusterOf(mastersWith('0-999', '5461-10922', '10923-16383', '1000-5460'));
    expect(isSameRequest(request(3, 100), planReshard(before, request(3, 100)), grown)).toBe(true);
  });

  it('with all sources, even if a source of its steps has left', () => {
    const now = clusterOf([
      { number: 2, slots: '100-10922' },
      { number: 3, slots: '0-99 10923-16383' },
    ]);
    expect(isSameRequest(request(3, 100), stepsOnly(planReshard(before, request(3, 100))), now)).toBe(true);
  });

  it('with a further source only if that has no slots, or too few for a share', () => {
    const small = clusterOf(mastersWith('0-9998', '9999', '10000-16383', ''));
    const plan = (slots: number) =>
      planReshard(small, { ...request(3, slots, [1]), roundsLikeRedisCli: slots > 9999 });
    expect(isSameRequest(request(3, 100, [1, 4]), plan(100), small)).toBe(true);
    expect(isSameRequest(request(3, 100, [1, 2]), plan(100), small)).toBe(false);
    expect(isSameRequest(request(3, 100), stepsOnly(plan(100)), small)).toBe(true);
    expect(isSameRequest(request(3, 10_000), stepsOnly(plan(10_000)), small)).toBe(false);
  });

  it('if the request names the successors of its masters', () => {
    const six = clusterOf(threeAndThree);
    const plan = withShards(planReshard(six, request(3, 100, [1])), six);
    const now = clusterOf(
      changed(
        threeAndThree,
        { number: 1, replicaOf: 4 },
        { number: 3, replicaOf: 6 },
        { number: 4, slots: '0-5460', epoch: 8 },
        { number: 6, slots: '10923-16383', epoch: 9 },
      ),
    );
    const asked = [request(6, 100, [4]), request(3, 100, [1]), request(6, 100, [2])];
    expect(asked.map((one) => isSameRequest(one, plan, now))).toEqual([true, true, false]);
  });
});

/** Saves the plan of a run that has ended. */
function saved(plan: Plan, days = 0, fields = {}) {
  const plans = new SavedPlans({ XDG_STATE_HOME: tempDir() });
  const time = new Date(Date.now() - days * 86_400_000).toISOString().replaceAll(/[:.]/g, '-');
  const file = join(`${plans.dir}`, `${time}.99999999..${plan.operation}.json`);
  mkdirSync(`${plans.dir}`);
  writeFileSync(file, JSON.stringify({ ...planData(plan), words: ['same'], ...fields }));
  const answer = (asked: RepeatableLine = {}, now = before) =>
    answerTo({ words: ['same'], ...asked }, now, testPool(), plans);
  return { plans, file, answer };
}

const loss = [{ isLost: true, message: 'Gone.', parts: [] }];

describe('A repeated command', () => {
  const drain = plainPlan('drain', ref(1).address, [move(1, 3, '0-99')]);

  it('ignores the plan of another request', async () => {
    const { answer } = saved(reshard);
    expect(await answer({ words: ['other'] })).toEqual({ is: 'first-run' });
    expect(await answer({ isSame: () => false })).toEqual({ is: 'first-run' });
  });

  it('says whether its plan is unfinished, and counts the slots only of a plan that runs again', async () => {
    const noteOf = async (plan: Plan, now = before) => Reflect.get(await saved(plan).answer({}, now), 'note');
    expect(await noteOf(reshard)).toMatch(/^Continuing the unfinished reshard.*100 of 100 slots left/);
    expect(await noteOf(drain)).toMatch(/^Continuing the unfinished drain.*ago\)\.$/);
    expect(await noteOf(reshard, done)).toMatch(/^Continuing the earlier reshard/);
  });

  it('uses its own options, or else those of the plan', async () => {
    const { answer } = saved(reshard);
    const moveOptions = { ...options, replace: true };
    expect(await answer({ moveOptions })).toMatchObject({
      run: { plan: { steps: reshard.steps, options: moveOptions } },
    });
    expect(await answer()).toMatchObject({ run: { plan: { options } } });
  });

  it('replaces a plan that no longer fits, unless a new one would do the work twice', async () => {
    const { answer, file } = saved(reshard);
    expect(plain(await answer({}, elsewhere))).toEqual({
      is: 'first-run',
      warning: expect.stringMatching(/^There is an unfinished reshard.*This run makes a new plan\.$/),
      replaces: file,
    });
    expect(await answer({ isCumulative: true }, elsewhere)).toMatchObject({ is: 'refuse' });
    expect(await saved(drain).answer({}, elsewhere)).toMatchObject({ is: 'repetition' });
  });

  it('does not refuse a finished reshard whose source has left since', async () => {
    const now = clusterOf([
      { number: 2, slots: '100-10922' },
      { number: 3, slots: '0-99 10923-16383' },
    ]);
    expect(await saved(reshard).answer({ isCumulative: true }, now)).toMatchObject({ is: 'repetition' });
  });

  it('keeps an old reshard for resume, and warns only if that is unfinished', async () => {
    const { answer } = saved(reshard, 30);
    const answered = await answer({ isCumulative: true });
    expect({ ...answered, warning: rendered(Reflect.get(answered, 'warning')) }).toEqual({
      is: 'first-run',
      warning: expect.stringContaining('trib resume 127.0.0.1:7001'),
    });
    expect(await answer({ isCumulative: true }, done)).toEqual({ is: 'first-run' });
  });

  it('keeps an old plan whose replica is still barred from elections', async () => {
    const plan = plainPlan('drain', ref(1).address, [
      { kind: 'replica-failover', nodes: [ref(4)], allow: false },
      ...drain.steps,
    ]);
    const barred = clusterOf(changed(threeAndThree, { number: 4, replicaOf: 1, flags: 'nofailover' }));
    expect(plain(await saved(plan, 30).answer({}, barred))).toEqual({
      is: 'first-run',
      warning: expect.any(String),
    });
  });
});

describe('An earlier reshard', () => {
  const clusters = {
    'half done': clusterOf(mastersWith('50-5460', '5461-10922', '0-49 10923-16383')),
    done,
    'beside another move': clusterOf(mastersWith('50-5461', '5462-10922', '0-49 10923-16383')),
    'moved elsewhere': elsewhere,
  };

  it.each([
    ['half done', 0, 'a kill', 'repetition', 1],
    ['half done', 30, 'a kill', 'first-run', 1],
    ['half done', 30, 'an error', 'repetition', 1],
    ['beside another move', 0, 'a kill', 'first-run', 1],
    ['beside another move', 0, 'an error', 'repetition', 1],
    ['moved elsewhere', 0, 'an error', 'unfinished-run', 1],
    ['done', 0, 'a kill', 'repetition', 0],
    ['done', 30, 'a kill', 'first-run', 0],
    ['done', 30, 'an error', 'repetition', 0],
    ['done', 30, 'a loss', 'keys-lost', 0],
    ['done', 0, 'a doubt', 'keys-in-doubt', 0],
    ['moved elsewhere', 30, 'a loss', 'keys-lost', 0],
  ] as const)('%s, begun %i days ago, after %s: %s', async (state, days, end, expected, mentions) => {
    const { plans, file, answer } = saved(reshard, days, { otherSlots: unmovedSlots(reshard, before) });
    const losses = end === 'an error' ? [] : [{ isLost: end === 'a loss', message: 'Gone.', parts: [] }];
    if (end !== 'a kill') plans.noteFailure(file, losses, losses.length > 0);
    const now = clusters[state];
    const isSame = (other: Plan) => isSameRequest(count([1]), other, now);
    const answered = await answer({ isSame, isCumulative: true }, now);
    const said = answered.is === 'refuse' ? answered.error.reason : answered.is;
    expect([said, unfinishedIn(now, plans).length]).toEqual([expected, mentions]);
  });
});

describe('A reshard from node 1 to node 3 that was stopped', () => {
  const plan = planReshard(clusterOf(threeAndThree), count([1]));
  const hourMs = 3_600_000;

  function meaningIn(topology: Topology, ageMs = hourMs) {
    const savedPlans = new SavedPlans({ XDG_STATE_HOME: tempDir() });
    const runs = runsIn(topology, [{ file: 'reshard.json', plan, begunMs: systemClock.nowMs() - ageMs }]);
    return runs.map((run) => meaningOf(run, savedPlans));
  }

  it('is to be continued if a replica has replaced its source', () => {
    const members = [
      { number: 1, replicaOf: 4, epoch: 7 },
      { number: 4, slots: '0-5460', epoch: 7 },
      ...threeAndThree.filter(({ number }) => number !== 1 && number !== 4),
    ];
    expect(meaningIn(clusterOf(members))).toEqual([{ is: 'to-continue' }]);
  });

  it('is abandoned after a day', () => {
    expect(meaningIn(clusterOf(threeAndThree), 23 * hourMs)).toEqual([{ is: 'to-continue' }]);
    expect(meaningIn(clusterOf(threeAndThree), 25 * hourMs)).toEqual([{ is: 'abandoned', neglect: 'old' }]);
  });

  it('is not abandoned while one of its slots is open', () => {
    const open = mastersWith(`0-5460 [0->-${idOf(3)}]`, '5461-10922', `10923-16383 [0-<-${idOf(1)}]`);
    const topology = clusterOf([...open, ...threeAndThree.slice(3)]);
    expect(meaningIn(topology, 25 * hourMs)).toEqual([{ is: 'to-continue' }]);
  });
});

describe('A plan file that is applied again', () => {
  it.each([
    [false, 'finish that reshard'],
    [true, 'confirm that you have seen this'],
  ])('is refused after a loss (complete: %s)', async (isComplete, aim) => {
    const { plans, file } = saved(reshard);
    plans.noteFailure(file, loss, isComplete);
    expect(() => refuseFileAfterLoss('plan.json', reshard, plans)).toThrow(
      expect.objectContaining({ reason: 'keys-lost', hint: expect.stringContaining(aim) }),
    );
  });

  it('runs if there was no loss, if the loss is that of another plan, or if it is the saved file', async () => {
    const { plans, file } = saved(reshard);
    expect(() => refuseFileAfterLoss('plan.json', reshard, plans)).not.toThrow();
    plans.noteFailure(file, loss, false);
    expect(() => refuseFileAfterLoss('plan.json', { ...reshard, steps: [] }, plans)).not.toThrow();
    expect(() => refuseFileAfterLoss(file, reshard, plans)).not.toThrow();
  });
});
