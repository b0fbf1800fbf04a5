import { describe, expect, it } from 'vitest';
import { countSlots, type Topology } from '../../../src/cluster/model/topology.ts';
import {
  fewerSlots,
  planReshard,
  type ReshardRequest,
  sourcesOf,
} from '../../../src/operations/reshard/plan.ts';
import { planRange } from '../../../src/operations/reshard/plan-range.ts';
import { defaultMoveOptions, describeStep } from '../../../src/plan/plan.ts';
import { parseRanges } from '../../../src/plan/slot-ranges.ts';
import { countMovedSlots } from '../../../src/plan/slots-of-plan.ts';
import { stepsOf } from '../../../src/plan/steps/kinds.ts';
import { move } from '../../helpers/fakes/plans.ts';
import {
  clusterOf,
  idOf,
  type Member,
  threeAndThree,
  threeMasters,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';
import { request } from './reshard.shared.ts';

const steps = (topology: Topology, wanted: ReshardRequest) =>
  planReshard(topology, wanted).steps.map(describeStep);

const shares = (topology: Topology, wanted: ReshardRequest) =>
  stepsOf(planReshard(topology, wanted).steps, 'move-slots').map(({ slots }) => countSlots(slots));

/** Masters 2 to 4 have 5100, 2600 and 2300 slots. The last has `open` slots open towards master 1. */
function uneven(open = 0): Topology {
  const marks = Array.from({ length: open }, (_, at) => ` [${16_000 + at}->-${idOf(1)}]`);
  return clusterOf([
    { number: 1, slots: '0-6383' },
    { number: 2, slots: '6384-11483' },
    { number: 3, slots: '11484-14083' },
    { number: 4, slots: `14084-16383${marks.join('')}` },
  ]);
}

describe('planReshard', () => {
  it('takes slots from each source in proportion, the largest source first, lowest slots first', () => {
    expect(plain(steps(clusterOf(threeAndThree), request(1, 1000)))).toEqual([
      'move slots 5461-5960 from 127.0.0.1:7002 to 127.0.0.1:7001',
      'move slots 10923-11422 from 127.0.0.1:7003 to 127.0.0.1:7001',
      'wait until all 6 nodes agree about slots',
    ]);
  });

  it('gives the remainder to the sources with the largest fractions', () => {
    // The exact shares are 5.1, 2.6 and 2.3.
    expect(shares(uneven(), request(1, 10))).toEqual([5, 3, 2]);
    // They are 2.04, 1.04 and 0.92.
    expect(shares(uneven(), request(1, 4))).toEqual([2, 1, 1]);
  });

  it('rounds the first share up and the others down for the lines of redis-cli', () => {
    expect(shares(uneven(), { ...request(1, 10), roundsLikeRedisCli: true })).toEqual([6, 2, 2]);
    expect(shares(uneven(), { ...request(1, 7), roundsLikeRedisCli: true })).toEqual([4, 1, 1]);
  });

  it('takes fewer slots from the others if a source has more open slots than its share', () => {
    expect(shares(uneven(7), request(1, 10))).toEqual([2, 1, 7]);
    expect(shares(uneven(10), request(1, 10))).toEqual([10]);
    expect(shares(uneven(11), request(1, 10))).toEqual([11]);
    expect(shares(uneven(1), request(1, 10))).toEqual([5, 3, 2]);
  });

  it('warns only if the plan moves fewer slots than were requested', () => {
    expect(fewerSlots(planReshard(uneven(), { ...request(1, 10_001), roundsLikeRedisCli: true }))).toContain(
      'only 10000 slots',
    );
    expect(fewerSlots(planReshard(uneven(), request(1, 7)))).toBeUndefined();
    expect(fewerSlots(planReshard(uneven(11), request(1, 10)))).toBeUndefined();
  });

  it('takes slots only from the named sources, each counted once', () => {
    expect(plain(steps(clusterOf(threeMasters), request(1, 10, [3, 3]))[0])).toBe(
      'move slots 10923-10932 from 127.0.0.1:7003 to 127.0.0.1:7001',
    );
  });

  it('refuses more slots than the sources have, but takes all for a line of redis-cli', () => {
    const [cluster, tooMany] = [clusterOf(threeMasters), request(1, 16384, [2])];
    expect(() => planReshard(cluster, tooMany)).toThrow('has only 5462 slots');
    expect(countMovedSlots(planReshard(cluster, { ...tooMany, roundsLikeRedisCli: true }))).toBe(5462);
  });

  it.each<[string, ReshardRequest]>([
    ['a target that is a replica', request(4, 10)],
    ['a source that is a replica', request(1, 10, [4])],
    ['a target that is a source', request(1, 10, [1, 2])],
    ['no slots', request(1, 0)],
    ['more slots than there are', request(1, 16385)],
    ['a node that is not there', request(77, 1)],
    ['no source', request(1, 1, [])],
  ])('refuses %s', (_, wanted) => {
    expect(() => planReshard(clusterOf(threeAndThree), wanted)).toThrow(
      expect.objectContaining({ code: 'usage' }),
    );
  });

  it('refuses a cluster with problems, and lists them', () => {
    const holes: Member[] = [{ number: 1, slots: '0-5000' }, ...threeMasters.slice(1)];
    expect(() => planReshard(clusterOf(holes), request(1, 10))).toThrow(
      expect.objectContaining({
        code: 'unsafe',
        message: '*** Please fix your cluster problems before resharding',
        hint: expect.stringContaining('460 slots have no master'),
      }),
    );
  });

  it('refuses slots that are open towards other nodes, and continues with those open between the ends', () => {
    const open = (slots: string): Topology =>
      clusterOf([{ number: 1, slots: '0-5460' }, { number: 2, slots }, ...threeMasters.slice(2)]);
    const foreign = open(`5461-10922 [9000->-${idOf(3)}]`);
    expect(() => planReshard(foreign, request(1, 10))).toThrow(expect.objectContaining({ code: 'unsafe' }));
    const ours = open(`5461-10922 [9000->-${idOf(1)}]`);
    expect(plain(steps(ours, request(1, 3, [2]))[0])).toBe(
      'move slots 5461-5462,9000 from 127.0.0.1:7002 to 127.0.0.1:7001',
    );
    // Open slots are completed, even if fewer slots are requested.
    const several = open(`5461-10922 [9000->-${idOf(1)}] [9001->-${idOf(1)}]`);
    expect(plain(steps(several, request(1, 1, [2]))[0])).toContain('9000-9001');
  });

  it('ignores unreachable replicas and masters without slots', () => {
    const members: Member[] = [
      ...threeAndThree.slice(0, 5),
      { number: 6, replicaOf: 3, epoch: 3, flags: 'fail' },
    ];
    const views = members.filter(({ number }) => number !== 6).map(({ number }) => viewOf(number, members));
    const topology = topologyOf(views, [{ address: { host: '127.0.0.1', port: 7006 }, reason: 'away' }]);
    expect(plain(steps(topology, request(1, 10)).at(-1))).toBe('wait until all 5 nodes agree about slots');
  });
});

describe('parseRanges', () => {
  it('reads slots and ranges', () => {
    expect(parseRanges('0-16383, 5')).toEqual([
      { first: 0, last: 16383 },
      { first: 5, last: 5 },
    ]);
  });

  it.each(['', '1,', '16384', '9-8', '-1', '1-2-3', '1e3', '1.5'])('refuses "%s"', (text) => {
    expect(() => parseRanges(text)).toThrow('neither a slot');
  });
});

describe('The plan of a reshard', () => {
  const cluster = clusterOf(threeMasters);
  const toThird = (slots: string) =>
    planRange(cluster, { ranges: parseRanges(slots), targetId: idOf(3), options: defaultMoveOptions });

  it('takes a range from each of its owners, and waits for agreement about slots', () => {
    expect(toThird('5460-5461,16383')).toMatchObject({
      slots: 2,
      steps: [move(1, 3, '5460'), move(2, 3, '5461'), { kind: 'wait-agreement', roles: false }],
    });
  });

  it('has no steps if the target owns the range', () => {
    expect(toThird('16383').steps).toEqual([]);
  });

  it('has no step for a source without a share', () => {
    expect(stepsOf(planReshard(cluster, request(3, 1)).steps, 'move-slots')).toEqual([move(2, 3, '5461')]);
  });

  it('shares the rest among the sources before and after one whose open slots exceed its share', () => {
    const states = (arrow: string, node: number) =>
      [9000, 9001, 9002, 9003].map((slot) => `[${slot}-${arrow}-${idOf(node)}]`).join(' ');
    const open = clusterOf([
      { number: 1, slots: '0-8999' },
      { number: 2, slots: `9000-13383 ${states('>', 4)}` },
      { number: 3, slots: '13384-16383' },
      { number: 4, slots: states('<', 2) },
    ]);
    expect(stepsOf(planReshard(open, request(4, 8)).steps, 'move-slots')).toEqual([
      move(1, 4, '0-2'),
      move(2, 4, '9000-9003'),
      move(3, 4, '13384'),
    ]);
    const rounded = planReshard(open, { ...request(4, 8), roundsLikeRedisCli: true });
    expect(stepsOf(rounded.steps, 'move-slots')).toEqual([move(1, 4, '0-4'), move(2, 4, '9000-9003')]);
  });

  it('may move every slot', () => {
    const single = clusterOf([{ number: 1, slots: '0-16383' }, { number: 2 }]);
    expect(planReshard(single, request(2, 16_384)).steps[0]).toEqual(move(1, 2, '0-16383'));
  });

  it.each([
    ['unknown-node', request(9, 1)],
    ['not-a-master', request(4, 1)],
    ['source-is-target', request(1, 1, [2, 1])],
  ])('is refused with the reason %s, for scripts', (reason, asked) => {
    const withReplica = clusterOf([...threeMasters, { number: 4, replicaOf: 1 }]);
    expect(() => planReshard(withReplica, asked)).toThrow(expect.objectContaining({ reason }));
  });

  it('reads its sources without blanks, and "all" among them as all', () => {
    expect([sourcesOf([' a', ' ', 'b']), sourcesOf(['a', 'all '])]).toEqual([['a', 'b'], 'all']);
  });
});
