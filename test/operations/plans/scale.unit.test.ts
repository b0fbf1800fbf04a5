import { describe, expect, it } from 'vitest';
import type { ClusterNode, Topology } from '../../../src/cluster/model/topology.ts';
import { divideByWeight } from '../../../src/cluster/placement/new-cluster.ts';
import { rendered } from '../../../src/core/render.ts';
import { planScale, type ScaleRequest } from '../../../src/operations/scale/plan.ts';
import { defaultMoveOptions, type Plan } from '../../../src/plan/plan.ts';
import { parsePlan, serialisePlan } from '../../../src/plan/plan-file.ts';
import { predictRoles, rolesOf } from '../../../src/plan/predict-roles.ts';
import { countMovedSlots, slotsOfPlan } from '../../../src/plan/slots-of-plan.ts';
import { stepsOf } from '../../../src/plan/steps/kinds.ts';
import { formatRanges } from '../../../src/protocol/slots/slot-set.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';
import {
  clusterOf,
  idOf,
  type Member,
  mastersWith,
  threeAndThree,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';

const alone = (member: Member, keyCount = 0) => ({
  node: clusterOf([member], { keyCount }).nodes[0] as ClusterNode,
  libraries: 0,
});
const nodes = (...numbers: number[]) => numbers.map((number) => alone({ number }));
const planned = (cluster: Topology, request: Partial<ScaleRequest>) =>
  planScale(cluster, {
    added: [],
    removedIds: [],
    replicas: undefined,
    options: defaultMoveOptions,
    ...request,
  });
const rolesAfter = (plan: Plan, cluster: Topology) => predictRoles(plan, cluster, new Map()).roles;
const slotsAfter = (plan: Plan, cluster: Topology): number[] =>
  [...rolesAfter(plan, cluster).values()].flatMap(({ slots }) => slots || []);

/** Masters 1, 2 and so on. Their replicas are 101, 102 and so on. */
function shards(weights: readonly number[]): Member[] {
  const masters = mastersWith(...divideByWeight(weights).map((ranges) => formatRanges(ranges, ' ')));
  return [
    ...masters,
    ...masters.map(({ number }) => ({ number: 100 + number, replicaOf: number, epoch: number })),
  ];
}

function withDead(members: readonly Member[], dead: readonly number[]): Topology {
  const flagged = members.map((member) =>
    dead.includes(member.number) ? { ...member, flags: 'fail' } : member,
  );
  return topologyOf(flagged.filter(({ flags }) => !flags).map(({ number }) => viewOf(number, flagged)));
}

describe('the plan of trib scale', () => {
  it('gives new masters their share, keeps the proportions and roles of the others, and moves a slot once', async () => {
    const weights = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 3, maxLength: 10 });
    await forAll(
      [weights, fc.nat(4), fc.nat(4), fc.boolean()],
      {
        numRuns: 30,
        // These leave two masters, leave three, keep one old shard, keep none, and change nothing.
        examples: [
          [[1, 2, 3], 1, 2, false],
          [[1, 2, 3], 1, 1, false],
          [[1, 2, 3], 2, 2, true],
          [[1, 2, 3], 3, 3, false],
          [[1, 2, 3], 0, 0, false],
        ],
      },
      (given, adds, mostRemoves, hasDead) => {
        const removes = Math.min(mostRemoves, given.length);
        const count = given.length + adds - removes;
        const cluster = withDead(shards(given), hasDead ? [101, 100 + given.length] : []);
        const removedIds = Array.from({ length: removes }, (_, at) => idOf(at + 1));
        const added = nodes(...Array.from({ length: 2 * adds }, (_, at) => 200 + at));
        if (count < 3) {
          expect(() => planned(cluster, { added, removedIds })).toThrow(`would leave ${count} master`);
          return;
        }
        // The plan needs a present member that stays, as its seed.
        if (removes === given.length) {
          expect(() => planned(cluster, { added, removedIds })).toThrow(
            expect.objectContaining({
              code: 'unsafe',
              reason: 'too-few-nodes',
              hint: expect.stringContaining('without --remove'),
            }),
          );
          return;
        }
        const { plan } = planned(cluster, { added, removedIds });
        const [before, after] = [rolesOf(cluster), rolesAfter(plan, cluster)];

        expect(parsePlan(serialisePlan(plan))).toEqual(plan);
        expect(slotsOfPlan(plan).size).toBe(countMovedSlots(plan));
        for (const { source, target } of stepsOf(plan.steps, 'move-slots'))
          expect(removedIds.includes(source.id) || !before.has(target.id)).toBe(true);

        expect(after.size).toBe(2 * count);
        const masters = [...after].filter(([, { slots }]) => slots > 0);
        expect(new Set([...after.values()].flatMap(({ masterId }) => masterId ?? [])).size).toBe(count);
        const kept = masters.reduce((sum, [id]) => sum + (before.get(id)?.slots ?? 0), 0);
        for (const [id, { slots }] of masters) {
          const old = before.get(id)?.slots;
          const wanted = old === undefined ? 16_384 / count : (old / kept) * 16_384 * (1 - adds / count);
          expect(Math.abs(slots - wanted)).toBeLessThan(old === undefined ? 1 : 2 + (2 * wanted) / old);
        }
        for (const [id, { masterId }] of before)
          if (after.has(id)) expect(after.get(id)?.masterId).toBe(masterId);
      },
    );
  });

  it('puts no replica on the host of its master if any grouping allows that, and otherwise says so', async () => {
    const canSeparate = (hosts: readonly number[], size: number): boolean =>
      hosts.length === 0 || hosts.some((host, at) => canFill(hosts.toSpliced(at, 1), host, size - 1, size));
    const canFill = (hosts: readonly number[], master: number, left: number, size: number): boolean =>
      left === 0
        ? canSeparate(hosts, size)
        : [...new Set(hosts)].some(
            (host) =>
              host !== master && canFill(hosts.toSpliced(hosts.indexOf(host), 1), master, left - 1, size),
          );
    const cluster = clusterOf(threeAndThree);
    const all = fc.array(fc.constantFrom(1, 1, 1, 2, 3), { minLength: 9, maxLength: 9 });
    await forAll(
      [all, fc.constantFrom(1, 2, 3), fc.constantFrom(1, 2)],
      { numRuns: 60 },
      (some, count, replicas) => {
        const hosts = some.slice(0, count * (replicas + 1));
        const added = hosts.map((host, at) => alone({ number: 200 + at, host: `10.0.0.${host}` }));
        const { plan, notes } = planned(cluster, { added, replicas });
        const steps = stepsOf(plan.steps, 'replicate');
        const isApart = steps.every(({ node, master }) => node.address.host !== master.address.host);
        expect(steps).toHaveLength(count * replicas);
        expect(stepsOf(plan.steps, 'wait-replica-sync')).toHaveLength(count * replicas);
        expect(isApart).toBe(canSeparate(hosts, replicas + 1));
        expect(notes).toHaveLength(isApart ? 0 : 1);
      },
    );
  });

  it('moves 8192 slots from three shards to six', () => {
    expect(
      countMovedSlots(planned(clusterOf(threeAndThree), { added: nodes(7, 8, 9, 10, 11, 12) }).plan),
    ).toBe(8192);
  });

  it('counts the new masters among the three that must remain', () => {
    const cluster = clusterOf(threeAndThree);
    const { plan } = planned(cluster, { added: nodes(7, 8), removedIds: [idOf(3)] });
    expect(slotsAfter(plan, cluster)).toHaveLength(3);
  });

  it('adds a second shard to a cluster of one', () => {
    const cluster = clusterOf(shards([1]));
    expect(slotsAfter(planned(cluster, { added: nodes(7, 8) }).plan, cluster)).toEqual([8192, 8192]);
  });

  it('resets a node that the members have already forgotten', () => {
    const forgotten = viewOf(7, [...threeAndThree, { number: 7 }]);
    const cluster = topologyOf([
      ...threeAndThree.map(({ number }) => viewOf(number, threeAndThree)),
      forgotten,
    ]);
    const { plan } = planned(cluster, { forgottenIds: [idOf(7)] });
    expect(stepsOf(plan.steps, 'reset').map(({ node }) => node.id)).toEqual([idOf(7)]);
  });

  it.each([
    [104, 0],
    [106, 1],
  ])('mentions only shares that differ by more than a twentieth: 100 to %i', (weight, notes) => {
    const cluster = clusterOf(shards([100, 100, weight, 100]));
    expect(planned(cluster, { removedIds: [idOf(4)] }).notes).toHaveLength(notes);
  });

  it('refuses to add and remove the same node', () => {
    const request = { added: nodes(4, 104), removedIds: [idOf(4)] };
    expect(() => planned(clusterOf(shards([1, 1, 1, 1])), request)).toThrow('both added and removed');
  });

  it('refuses to remove a master without slots that is importing one', () => {
    const cluster = clusterOf([...threeAndThree, { number: 7, slots: `[0-<-${idOf(1)}]` }]);
    expect(() => planned(cluster, { removedIds: [idOf(7)] })).toThrow('Slots are still moving');
  });

  it('keeps equal masters equal', () => {
    const cluster = clusterOf(shards([2730, 2731, 2731, 2731, 2731, 2730]));
    const { plan } = planned(cluster, { removedIds: [4, 5, 6].map(idOf) });
    expect(slotsAfter(plan, cluster).sort()).toEqual([5461, 5461, 5462]);
  });

  it('evens out what a killed removal has left, and otherwise mentions uneven shares', () => {
    const withLast = (slots: string) => clusterOf(mastersWith('0-5460', '5461-9999', '10000-14095', slots));
    const [killed, request] = [withLast(`14096-16383 [14096->-${idOf(2)}]`), { removedIds: [idOf(4)] }];
    expect(slotsAfter(planned(killed, request).plan, killed).sort()).toEqual([5461, 5461, 5462]);
    expect(planned(withLast('14096-16383'), request).notes.map(rendered)).toEqual([
      expect.stringContaining('trib rebalance'),
    ]);
  });

  it('completes an interrupted job to even shares, and has no step for a finished one', () => {
    const half = clusterOf(shards([4096, 5000, 5461, 1827]));
    expect(slotsAfter(planned(half, { added: nodes(4, 104) }).plan, half)).toEqual([4096, 4096, 4096, 4096]);
    expect(planned(clusterOf(shards([1, 1, 1, 1, 1])), { added: nodes(104, 4) }).plan.steps).toEqual([]);
  });

  it('gives a master its replica before its slots, also if both have joined before', () => {
    const { steps } = planned(clusterOf([...threeAndThree, { number: 7 }, { number: 8 }]), {
      added: nodes(7, 8),
    }).plan;
    expect(steps.slice(0, 2).map(({ kind }) => kind)).toEqual(['replicate', 'wait-replica-sync']);
  });

  it('leaves a master its last slot', () => {
    const cluster = clusterOf(shards([1, 8191, 8192]));
    expect(
      slotsAfter(planned(cluster, { added: nodes(7, 8, 9, 10, 11, 12), replicas: 0 }).plan, cluster),
    ).toHaveLength(9);
  });

  it('gives a new shard a replica although most shards have lost theirs', () => {
    expect(planned(clusterOf(threeAndThree.slice(0, 4)), { added: nodes(7, 8) }).plan.replicas).toBe(1);
  });

  it.each<[string, Partial<ScaleRequest>, string, string]>([
    [
      'a node with the keys of a file',
      { added: [alone({ number: 7, slots: '5' }, 1)] },
      'not-empty',
      'a dir of its own',
    ],
    ['half a shard', { added: nodes(7) }, 'too-few-nodes', 'trib add-node 127.0.0.1:7007'],
    ['a further replica for an old master', { added: nodes(1, 7) }, 'too-few-nodes', 'trib add-node'],
    ['the replica of another shard', { added: nodes(7, 101) }, 'already-member', 'trib del-node'],
    [
      'a replica alone',
      { removedIds: [idOf(104)] },
      'not-a-master',
      'trib del-node 127.0.0.1:7001 127.0.0.1:7104',
    ],
    ['two masters', { removedIds: [idOf(3), idOf(4)] }, 'too-few-nodes', 'fewer shards'],
  ])('refuses %s', (_, request, reason, hint) => {
    expect(() => planned(clusterOf(shards([1, 1, 1, 1])), request)).toThrow(
      expect.objectContaining({ reason, hint: expect.stringContaining(hint) }),
    );
  });
});
