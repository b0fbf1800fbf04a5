import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { unmovedSlots } from '../../src/cli/runs/left-of-plan.ts';
import { meaningOf, runsIn, unfinishedIn } from '../../src/cli/runs/meaning-of-run.ts';
import { answerTo } from '../../src/cli/runs/repetition.ts';
import { SavedPlans } from '../../src/cli/runs/saved-plans.ts';
import type { Topology } from '../../src/cluster/model/topology.ts';
import { systemClock } from '../../src/core/clock.ts';
import { planReshard } from '../../src/operations/reshard/plan.ts';
import { planRange } from '../../src/operations/reshard/plan-range.ts';
import { isSameRequest } from '../../src/operations/reshard/same-request.ts';
import type { Plan } from '../../src/plan/plan.ts';
import { defaultMoveOptions as options } from '../../src/plan/plan.ts';
import { parsePlan, planData, serialisePlan } from '../../src/plan/plan-file.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { testPool } from '../helpers/fakes/step-context.ts';
import { clusterOf, idOf, mastersWith, threeAndThree, threeMasters } from '../helpers/fakes/views.ts';

const before = clusterOf(threeMasters);
const targetId = idOf(3);
const count = (from: number[] | 'all', slots = 100) => ({
  slots,
  targetId,
  options,
  sourceIds: from === 'all' ? from : from.map(idOf),
});
const range = (last: number) => ({ ranges: [{ first: 0, last }], targetId, options });

describe('The same request', () => {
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
    ['the same range', range(99), range(99), true, true],
    ['a longer range', range(99), range(100), false, false],
    ['a count after a range', range(99), count([1]), false, true],
  ])('%s', (_, first, second, isSame, isSameBySteps) => {
    const plan = 'ranges' in first ? planRange(before, first) : planReshard(before, first);
    const { from: _from, ranges: _ranges, ...older } = plan;
    const found = [plan, older].map((one) => isSameRequest(second, parsePlan(serialisePlan(one)), before));
    expect(found).toEqual([isSame, isSameBySteps]);
  });
});

describe('An earlier reshard', () => {
  const plan = planReshard(before, count([1]));
  const clusters = {
    'half done': mastersWith('50-5460', '5461-10922', '0-49 10923-16383'),
    done: mastersWith('100-5460', '5461-10922', '0-99 10923-16383'),
    'beside another move': mastersWith('50-5461', '5462-10922', '0-49 10923-16383'),
    'moved elsewhere': mastersWith('100-5460', '0-99 5461-10922', '10923-16383'),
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
    const savedPlans = new SavedPlans({ XDG_STATE_HOME: tempDir() });
    const time = new Date(Date.now() - days * 86_400_000).toISOString().replaceAll(/[:.]/g, '-');
    const file = join(`${savedPlans.dir}`, `${time}.99999999..reshard.json`);
    mkdirSync(`${savedPlans.dir}`);
    writeFileSync(file, JSON.stringify({ ...planData(plan), otherSlots: unmovedSlots(plan, before) }));
    const losses = end === 'an error' ? [] : [{ isLost: end === 'a loss', message: 'Gone.', parts: [] }];
    if (end !== 'a kill') savedPlans.noteFailure(file, losses, losses.length > 0);
    const now = clusterOf(clusters[state]);
    const request = { isSame: (other: Plan) => isSameRequest(count([1]), other, now), isCumulative: true };
    const answer = await answerTo(request, now, testPool(), savedPlans);
    const said = answer.is === 'refuse' ? answer.error.reason : answer.is;
    expect([said, unfinishedIn(now, savedPlans).length]).toEqual([expected, mentions]);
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
