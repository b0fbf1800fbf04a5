import { describe, expect, it } from 'vitest';
import type { Topology } from '../../src/cluster/model/topology.ts';
import { rendered } from '../../src/core/render.ts';
import { type Plan, type PlanOperation, plainPlan, type Step } from '../../src/plan/plan.ts';
import type { ResolvedRequest } from '../../src/plan/requests/request.ts';
import { isCompared, unmetOf } from '../../src/plan/requests/unmet.ts';
import { SlotSet } from '../../src/protocol/slots/slot-set.ts';
import { changed, move, range, ref, without } from '../helpers/fakes/plans.ts';
import { clusterOf, idOf, type Member, threeAndThree, topologyOf, viewOf } from '../helpers/fakes/views.ts';

type Cluster = readonly Member[] | Topology;

interface Run {
  readonly steps?: readonly Step[];
  readonly before?: Cluster;
  readonly movedEarlier?: SlotSet;
}

const topology = (cluster: Cluster): Topology => ('nodes' in cluster ? cluster : clusterOf(cluster));

/** Each sentence that says what is missing, followed by its advised command. */
function unmet(request: ResolvedRequest | PlanOperation, after: Cluster, run: Run = {}): string[] {
  const { steps = [], before = threeAndThree, movedEarlier = new SlotSet() } = run;
  const operation = typeof request === 'string' ? request : request.operation;
  const plan = { ...plainPlan('fix', ref(1).address, steps), operation } as Plan;
  const ended = { plan, movedEarlier, before: topology(before), after: topology(after) };
  return unmetOf(typeof request === 'string' ? undefined : request, ended).flatMap(({ what, how }) =>
    [rendered(what), /`(.*)`/.exec(rendered(how))?.[1] ?? rendered(how)].map((text) =>
      text.replaceAll('127.0.0.1:', ''),
    ),
  );
}

/** The other members list the node, which does not answer. */
function withSilent(number: number, members: readonly Member[], refusal?: 'loading'): Topology {
  const views = without(members, number).map((member) => viewOf(member.number, members));
  return topologyOf(views, [{ address: ref(number).address, reason: 'Refused.', refusal }]);
}

const withSlots = (first: string, second: string, third: string): Member[] =>
  changed(
    threeAndThree,
    { number: 1, slots: first },
    { number: 2, slots: second },
    { number: 3, slots: third },
  );

/** The replica and its master swap their roles. */
function promoted(members: readonly Member[], replica: number): Member[] {
  const master = members.find(
    (one) => one.number === members.find(({ number }) => number === replica)?.replicaOf,
  );
  return members.map((one) => {
    if (one.number === replica) return { number: replica, slots: master?.slots ?? '', epoch: 20 };
    return one === master || one.replicaOf === master?.number
      ? { number: one.number, replicaOf: replica }
      : one;
  });
}

const hundredMoved = withSlots('100-5460', '5461-10922', '0-99 10923-16383');
const firstEmptied = changed(withSlots('', '5461-10922', '0-5460 10923-16383'), { number: 4, replicaOf: 3 });

describe('reshard --slots', () => {
  const request = (slots: number, ...from: number[]): ResolvedRequest => ({
    operation: 'reshard',
    target: ref(3),
    sourceIds: from.map(idOf),
    slots,
  });
  const steps = [move(1, 3, '0-99')];

  it('objects if the plan has moved fewer slots', () => {
    expect(unmet(request(103, 1, 2), hundredMoved, { steps })).toEqual([
      '7003 has got 100 of 103 slots.',
      'trib reshard 7001 --from 7001,7002 --to 7003 --slots 3',
    ]);
  });

  it('does not count slots from other masters than the sources', () => {
    expect(unmet(request(100, 2), hundredMoved)[0]).toBe('7003 has got 0 of 100 slots.');
  });

  it('names the slots that are back at their source', () => {
    expect(unmet(request(100, 1), withSlots('90-5460', '5461-10922', '0-89 10923-16383'), { steps })).toEqual(
      ['7003 does not own slots 90-99.', 'trib reshard 7001 --range 90-99 --to 7003'],
    );
  });

  it('advises a repair for slots without an owner', () => {
    expect(
      unmet(request(100, 1), withSlots('100-5460', '5461-10922', '1-99 10923-16383'), { steps }),
    ).toEqual(['7003 does not own slot 0.', 'trib fix 7001']);
  });

  it('counts what an earlier run has moved', () => {
    const before = withSlots('40-5460', '5461-10922', '0-39 10923-16383');
    const movedEarlier = SlotSet.fromRanges(range('0-39'));
    expect(unmet(request(100, 1), hundredMoved, { steps, before, movedEarlier })).toEqual([]);
    expect(unmet(request(100, 1), hundredMoved, { steps, before })[0]).toBe('7003 has got 60 of 100 slots.');
  });

  it.each([
    ['the source', 4],
    ['another master', 5],
    ['the target', 6],
  ])('is silent after a failover of %s', (_, replica) => {
    expect(unmet(request(100, 1), promoted(hundredMoved, replica), { steps })).toEqual([]);
  });

  it('is silent if a replica that has joined the target during the run has replaced it', () => {
    const after = promoted(changed(hundredMoved, { number: 5, replicaOf: 3 }), 5);
    expect(unmet(request(100, 1), after, { steps })).toEqual([]);
  });

  it('does not take a promoted replica of the source for the target', () => {
    expect(unmet(request(100, 1), promoted(threeAndThree, 4), { steps })[0]).toMatch(/does not own/);
  });

  it('does not take the source for the successor of a target that is down', () => {
    expect(unmet(request(100, 1), withSilent(3, threeAndThree), { steps })[0]).toMatch(/does not own/);
  });

  it('is silent if the source has given all its slots, and has become a replica', () => {
    const after = changed(firstEmptied, { number: 1, replicaOf: 3 });
    expect(unmet(request(16384, 1), after, { steps: [move(1, 3, '0-5460')] })).toEqual([]);
  });
});

describe('reshard --range', () => {
  const request = (slots: string): ResolvedRequest => ({
    operation: 'reshard',
    target: ref(3),
    ranges: range(slots),
  });

  it('objects to a slot that is elsewhere, and names the present master', () => {
    expect(unmet(request('0-100'), promoted(hundredMoved, 6))).toEqual([
      '7006 does not own slot 100.',
      'trib reshard 7001 --range 100 --to 7006',
    ]);
  });

  it('is silent if the shard of the target has them all', () => {
    expect(unmet(request('0-99'), promoted(hundredMoved, 6))).toEqual([]);
  });
});

describe('rebalance', () => {
  const request = (thresholdPercent: number, ...weights: number[]): ResolvedRequest => ({
    operation: 'rebalance',
    weights: weights.map((weight, at) => ({ node: ref(at + 1), weight })),
    thresholdPercent,
  });

  it('objects to each master outside the threshold', () => {
    const again = 'trib rebalance 7001 --threshold 1';
    expect(unmet(request(1, 1, 1, 1), hundredMoved)).toEqual([
      ...['7001 has 5361 slots, and its share is 5461.', again],
      ...['7003 has 5561 slots, and its share is 5461.', again],
    ]);
  });

  it('objects to a single slot of a master with the weight 0', () => {
    expect(unmet(request(2, 0, 1, 1), withSlots('0', '1-8191', '8192-16383'))).toEqual([
      '7001 has 1 slot, and its share is 0.',
      'trib rebalance 7001 --weight 7001=0 --threshold 2',
    ]);
  });

  it('objects to a planned move that is undone, even within the threshold', () => {
    expect(unmet(request(2, 1, 1, 1), threeAndThree, { steps: [move(1, 3, '0')] })).toHaveLength(2);
  });

  it('is silent within the threshold, after rounding, and after a failover', () => {
    expect(unmet(request(2, 1, 1, 1), hundredMoved)).toEqual([]);
    expect(unmet(request(0, 1, 1, 1), promoted(threeAndThree, 5))).toEqual([]);
  });

  it('is silent if a master has died, and another shard has failed over too', () => {
    const failedOver = promoted(promoted(threeAndThree, 4), 6);
    expect(unmet(request(0, 1, 1, 1), withSilent(1, failedOver))).toEqual([]);
  });

  it('is silent if the master with the weight 0 has become a replica', () => {
    const after = changed(withSlots('', '0-8191', '8192-16383'), { number: 1, replicaOf: 2 });
    expect(unmet(request(2, 0, 1, 1), promoted(after, 5))).toEqual([]);
  });
});

describe('drain', () => {
  const request: ResolvedRequest = { operation: 'drain', node: ref(1) };

  it('objects to slots of the node or of its successor', () => {
    expect(unmet(request, promoted(hundredMoved, 4))).toEqual([
      '7004 still has 5361 slots.',
      'trib drain 7001 7004',
    ]);
  });

  it('is silent if the node has followed its last slot', () => {
    expect(unmet(request, changed(firstEmptied, { number: 1, replicaOf: 3 }))).toEqual([]);
  });
});

describe('del-node', () => {
  const request = (withReplicas: boolean): ResolvedRequest => ({
    operation: 'del-node',
    nodeId: idOf(1),
    withReplicas,
  });

  it('objects while a single member lists the node', () => {
    const rest = without(firstEmptied, 1);
    const after = topologyOf(rest.map(({ number }) => viewOf(number, number === 6 ? firstEmptied : rest)));
    expect(unmet(request(false), after)).toEqual([
      '7001 is still a member of the cluster.',
      'trib del-node 7002 7001',
    ]);
  });

  it('advises --drain for a node with slots', () => {
    expect(unmet(request(false), threeAndThree)[1]).toBe('trib del-node 7001 7001 --drain');
  });

  it('objects to a replica that stays only with --with-replicas', () => {
    expect(unmet(request(false), without(firstEmptied, 1))).toEqual([]);
    expect(unmet(request(true), without(firstEmptied, 1))[0]).toBe('7004 is still a member of the cluster.');
  });
});

describe('scale', () => {
  const adding: ResolvedRequest = { operation: 'scale', added: [ref(7), ref(8)], removedIds: [] };
  const grown = (slots: string): Member[] => [
    ...withSlots(slots === '' ? '0-5460' : '100-5460', '5461-10922', '10923-16383'),
    { number: 7, slots },
    { number: 8, replicaOf: 7 },
  ];

  it('objects to a new node that is down', () => {
    expect(unmet(adding, withSilent(7, promoted(grown('0-99'), 8)))).toEqual([
      '7007 has joined the cluster, but no longer answers.',
      'trib check 7001',
    ]);
  });

  it('objects to a new shard without slots', () => {
    expect(unmet(adding, grown('')).slice(0, 2)).toEqual([
      'The shard of 7007 has no slots.',
      'trib rebalance 7001 --use-empty-masters',
    ]);
  });

  it('is silent after a failover in the new shard, and while its replica loads', () => {
    expect(unmet(adding, promoted(grown('0-99'), 8))).toEqual([]);
    expect(unmet(adding, withSilent(8, grown('0-99'), 'loading'))).toEqual([]);
  });

  it('objects until the replica of a removed master has left too', () => {
    const removing: ResolvedRequest = { operation: 'scale', added: [], removedIds: [idOf(1)] };
    expect(unmet(removing, without(firstEmptied, 1))[0]).toBe('7004 is still a member of the cluster.');
    expect(unmet(removing, without(firstEmptied, 1, 4))).toEqual([]);
  });
});

describe('add-node', () => {
  const request = (as: 'master' | 'replica', master?: number): ResolvedRequest => ({
    operation: 'add-node',
    node: ref(7),
    as,
    masterId: master === undefined ? undefined : idOf(master),
  });
  const joined = (replicaOf?: number): Member[] => [
    ...threeAndThree,
    { number: 7, ...(replicaOf && { replicaOf }) },
  ];

  it('objects to a node that is no member', () => {
    expect(unmet(request('master'), threeAndThree)).toEqual([
      '7007 is not a member of the cluster.',
      'trib add-node 7007 7001 --if-not-exists',
    ]);
  });

  it('objects to another role', () => {
    expect(unmet(request('master'), joined(1))).toEqual([
      '7007 is a replica of 7001.',
      'trib del-node 7001 7007',
    ]);
    expect(unmet(request('replica'), joined())).toEqual([
      '7007 is no replica.',
      'trib add-node 7007 7001 --replica --if-not-exists',
    ]);
    expect(unmet(request('replica', 1), joined())[0]).toBe('7007 is not a replica of 7001.');
  });

  it('objects to another master', () => {
    expect(unmet(request('replica', 1), joined(2))).toEqual([
      '7007 is not a replica of 7001, but of 7002.',
      'trib replicate 7001 7007 7001',
    ]);
  });

  it('advises another node if the cluster would take this one away again', () => {
    expect(unmet(request('replica', 1), without(joined(2), 5))[1]).toBe(
      'trib add-node NEW_HOST:PORT 7001 --replica --master-id 7001',
    );
  });

  it('is silent about the role that was asked for, also after a failover', () => {
    expect(unmet(request('master'), joined())).toEqual([]);
    expect(unmet(request('replica'), joined(2))).toEqual([]);
    for (const replica of [4, 5, 7])
      expect(unmet(request('replica', 1), promoted(joined(1), replica))).toEqual([]);
  });

  it('is silent about the role of a node that was a member before', () => {
    expect(unmet(request('master'), joined(1), { before: joined(1) })).toEqual([]);
  });
});

describe('replace-node', () => {
  const request = (old: number): ResolvedRequest => ({
    operation: 'replace-node',
    oldId: idOf(old),
    node: ref(7),
  });
  const joined = (replicaOf: number): Member[] => [...threeAndThree, { number: 7, replicaOf }];

  it('objects while the old node stays', () => {
    expect(unmet(request(4), joined(1))[0]).toBe('7004 is still a member of the cluster.');
  });

  it('objects to a new node in another place', () => {
    expect(unmet(request(4), without(joined(2), 4))[0]).toBe('7007 is not a replica of 7001, but of 7002.');
    expect(unmet(request(1), without(promoted(joined(1), 4), 1))).toEqual([
      '7007 is not the master of its shard.',
      'trib failover 7002 7007',
    ]);
  });

  it('is silent if the new node has the place of the old one', () => {
    expect(unmet(request(4), without(joined(1), 4))).toEqual([]);
    expect(unmet(request(1), without(promoted(joined(1), 7), 1))).toEqual([]);
  });
});

describe('replicate', () => {
  const request: ResolvedRequest = { operation: 'replicate', node: ref(4), master: ref(2) };
  const moved = changed(threeAndThree, { number: 4, replicaOf: 2 });

  it('objects to a replica that has its former master', () => {
    expect(unmet(request, threeAndThree)).toEqual([
      '7004 is not a replica of 7002, but of 7001.',
      'trib replicate 7001 7004 7002',
    ]);
  });

  it('is silent in the shard of the new master, whichever node leads that', () => {
    for (const after of [moved, promoted(moved, 5), promoted(moved, 4)])
      expect(unmet(request, after)).toEqual([]);
  });
});

describe('failover', () => {
  it('objects unless the replica has slots', () => {
    const request: ResolvedRequest = { operation: 'failover', replica: ref(4) };
    expect(unmet(request, threeAndThree)).toEqual([
      '7004 is not the master of its shard.',
      'trib failover 7001 7004',
    ]);
    expect(unmet(request, promoted(threeAndThree, 4))).toEqual([]);
  });

  it('objects to a master that has come to the host meanwhile', () => {
    const request: ResolvedRequest = { operation: 'failover', place: 'a', nodeIds: [idOf(1), idOf(5)] };
    const freed = promoted(threeAndThree, 4);
    expect(unmet(request, promoted(freed, 5))).toEqual([
      '7005 is a master in a.',
      'trib failover 7001 --away-from a',
    ]);
    expect(unmet(request, freed)).toEqual([]);
  });
});

describe('A plan that is the request', () => {
  const forget: Step = { kind: 'forget', id: idOf(4), name: '7004', nodes: [] };
  const join: Step = { kind: 'join', node: ref(7), members: [] };
  const follow: Step = { kind: 'replicate', node: ref(5), master: ref(1), formerMasterId: idOf(2) };
  const ofSlots = [
    'create',
    'reshard',
    'rebalance',
    'drain',
    'del-node',
    'scale',
    'topology',
    'fix',
  ] as const;

  it.each([...ofSlots, 'add-node', 'replace-node'] as const)(
    'of %s has its slots and members',
    (operation) => {
      const steps = [join, move(1, 3, '0-99'), follow, forget];
      expect(unmet(operation, threeAndThree, { steps }).filter((_, at) => at % 2 === 0)).toEqual([
        '7003 does not own slots 0-99.',
        '7007 is not a member of the cluster.',
        '7004 is still a member of the cluster.',
      ]);
      expect(unmet(operation, [...without(hundredMoved, 4), { number: 7 }], { steps })).toEqual([]);
    },
  );

  it.each(['replicate', 'failover'] as const)('of %s has its roles', (operation) => {
    const steps: Step[] = [follow, { kind: 'failover', replica: ref(6), master: ref(3), way: 'manual' }];
    expect(unmet(operation, threeAndThree, { steps })).toHaveLength(4);
    expect(
      unmet(operation, promoted(changed(threeAndThree, { number: 5, replicaOf: 1 }), 6), { steps }),
    ).toEqual([]);
  });

  it('is judged by the last step for each slot', () => {
    const assign: Step = { kind: 'assign-slots', node: ref(2), slots: range('0-99') };
    const take: Step = { kind: 'take-slots', node: ref(3), target: ref(3), slots: range('0-99') };
    expect(unmet('fix', hundredMoved, { steps: [assign] })[0]).toBe('7002 does not own slots 0-99.');
    expect(unmet('fix', hundredMoved, { steps: [assign, move(2, 3, '0-99')] })).toEqual([]);
    expect(unmet('fix', hundredMoved, { steps: [assign, take] })).toEqual([]);
  });

  it('is not compared for an operation that changes only keys or settings', () => {
    expect([isCompared('import'), isCompared('config-set'), isCompared('fix')]).toEqual([false, false, true]);
  });
});

describe('A request that holds only in part', () => {
  const joined = (replicaOf?: number): Member[] => [
    ...threeAndThree,
    { number: 7, ...(replicaOf && { replicaOf }) },
  ];
  const adding = (as: 'master' | 'replica'): ResolvedRequest => ({
    operation: 'add-node',
    node: ref(7),
    as,
    masterId: undefined,
  });
  const replacing = (old: number): ResolvedRequest => ({
    operation: 'replace-node',
    oldId: idOf(old),
    node: ref(7),
  });
  const following: ResolvedRequest = { operation: 'replicate', node: ref(7), master: ref(1) };
  const absent = '7007 is not a member of the cluster.';

  it('is unmet if the new node has joined, but no longer answers', () => {
    expect(unmet(adding('master'), withSilent(7, joined()))[0]).toMatch(/no longer answers/);
  });

  it('is unmet if a member without a role was to become a replica, and still has none', () => {
    expect(unmet(adding('replica'), joined(), { before: joined() })[0]).toBe('7007 is no replica.');
  });

  it('is unmet if the node is missing, whatever place it was to take', () => {
    expect(unmet(replacing(4), without(threeAndThree, 4))[0]).toBe(absent);
    expect(unmet(following, threeAndThree)[0]).toBe(absent);
    expect(unmet({ operation: 'failover', replica: ref(7) }, threeAndThree)[0]).toMatch(/not the master/);
  });

  it('is unmet if the node has no role, and its wanted master is down or gone', () => {
    for (const after of [withSilent(1, joined()), without(joined(), 1, 4)])
      expect(unmet(following, after)[0]).toMatch(/^7007 is not a replica of /);
  });

  it('is unmet if the node follows an empty master, and the wanted one is running', () => {
    expect(unmet(following, [...joined(8), { number: 8 }])[0]).toBe(
      '7007 is not a replica of 7001, but of 7008.',
    );
  });

  it('is unmet if the target is down, and another shard has the slots', () => {
    const request: ResolvedRequest = { operation: 'reshard', target: ref(3), ranges: range('0') };
    expect(unmet(request, withSilent(3, threeAndThree))[0]).toBe('7003 does not own slot 0.');
  });

  it('is unmet if one target is down, and another new target has its slots', () => {
    const before = [...joined(), { number: 8 }];
    const after = changed(before, { number: 1, slots: '2-5460' }, { number: 8, slots: '0-1' });
    const steps = [move(1, 7, '0'), move(1, 8, '1')];
    expect(unmet('rebalance', withSilent(7, after), { before, steps })[0]).toBe('7007 does not own slot 0.');
  });

  it('advises replicate for a node that the cluster has not moved by itself', () => {
    const advised = (after: Member[], before = threeAndThree) => unmet(following, after, { before })[1];
    expect(advised([...joined(), { number: 8, replicaOf: 7 }])).toBe('trib replicate 7001 7007 7001');
    expect(advised(without(joined(2), 5), joined(2))).toBe('trib replicate 7001 7007 7001');
  });

  it('is met if the replaced node had no role or had left, or if a forgotten node joins again', () => {
    expect(unmet(replacing(8), joined(), { before: [...threeAndThree, { number: 8 }] })).toEqual([]);
    expect(unmet(replacing(8), joined())).toEqual([]);
    const steps: Step[] = [
      { kind: 'forget', id: idOf(7), name: '7007', nodes: [] },
      { kind: 'join', node: ref(7), members: [] },
    ];
    expect(unmet('topology', joined(), { steps })).toEqual([]);
  });

  it('is judged by the planned move, unless a later step leaves the owner open', () => {
    const [moving, slots] = [move(1, 3, '0'), range('0')];
    const isUnmetAfter = (step: Step) => unmet('fix', threeAndThree, { steps: [moving, step] }).length > 0;
    expect(isUnmetAfter({ ...moving, kind: 'gather-keys', target: ref(1) })).toBe(true);
    expect(isUnmetAfter({ ...moving, kind: 'roll-back' })).toBe(false);
    expect(isUnmetAfter({ kind: 'drop-claim', node: ref(3), owner: ref(1), slots, opens: false })).toBe(
      false,
    );
  });

  it('is met if the node to add was a master with slots already', () => {
    expect(
      unmet({ operation: 'add-node', node: ref(1), as: 'replica', masterId: undefined }, threeAndThree),
    ).toEqual([]);
  });

  it('is met if a replica that has joined a shard during a rebalance leads it now', () => {
    const weights = [1, 2, 3].map((number) => ({ node: ref(number), weight: 1 }));
    expect(unmet({ operation: 'rebalance', weights, thresholdPercent: 2 }, promoted(joined(1), 7))).toEqual(
      [],
    );
  });

  it('advises one reshard for several missing ranges', () => {
    const request: ResolvedRequest = { operation: 'reshard', target: ref(3), ranges: range('1,3') };
    expect(unmet(request, threeAndThree)[1]).toBe('trib reshard 7001 --range 1,3 --to 7003');
  });

  it('is met for an operation that changes neither slots nor members', () => {
    expect(unmet('import', threeAndThree)).toEqual([]);
  });
});
