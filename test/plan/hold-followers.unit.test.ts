import { describe, expect, it } from 'vitest';
import { planReshard } from '../../src/operations/reshard/plan.ts';
import { inPieces, newFollowers, withHeldFollowers } from '../../src/plan/hold-followers.ts';
import { defaultMoveOptions, describeStep, type Plan } from '../../src/plan/plan.ts';
import { clusterOf, idOf, threeAndThree } from '../helpers/fakes/views.ts';
import { plain } from '../helpers/programs/plain.ts';

const cluster = clusterOf(threeAndThree);
const giving = (slots: number): Plan =>
  planReshard(cluster, { slots, targetId: idOf(1), sourceIds: [idOf(2)], options: defaultMoveOptions });
const portsOf = (plan: Plan): number[] => newFollowers(plan, cluster).map(({ address }) => address.port);

describe('Nodes that become replicas in another shard', () => {
  it('are a master that gives up its last slot, and its replicas', () => {
    expect(portsOf(giving(5461))).toEqual([]);
    expect(portsOf(giving(5462))).toEqual([7002, 7005]);
  });

  it('are barred from elections from before the first move until after the last', () => {
    const plan = giving(5462);
    const held = withHeldFollowers(plan, newFollowers(plan, cluster));
    expect(plain(held.steps.map(describeStep))).toEqual([
      'set cluster-replica-no-failover of 127.0.0.1:7002, 127.0.0.1:7005 to yes temporarily, so that no replica is elected without its data',
      'move slots 5461-10922 from 127.0.0.1:7002 to 127.0.0.1:7001',
      'set cluster-replica-no-failover of 127.0.0.1:7002, 127.0.0.1:7005 back to no; a replica must be in sync first',
      'wait until all 6 nodes agree about slots',
    ]);
    expect(withHeldFollowers(plan, [])).toBe(plan);
    expect(newFollowers(held, cluster)).toEqual([]);
  });

  it('are barred only when the last slot moves, so that they can be elected before', () => {
    const plan = giving(5462);
    const held = withHeldFollowers(plan, newFollowers(plan, cluster));
    const pieces = inPieces(held);
    expect(pieces.map(({ index, begins, ends }) => [index, begins, ends])).toEqual([
      [1, true, false],
      [0, true, true],
      [1, false, true],
      [2, true, true],
      [3, true, true],
    ]);
    expect(pieces.flatMap(({ step }) => (step.kind === 'move-slots' ? step.slots : []))).toEqual([
      { first: 5461, last: 10_921 },
      { first: 10_922, last: 10_922 },
    ]);
    expect(inPieces(plan).map(({ step }) => step)).toEqual(plan.steps);
  });
});
