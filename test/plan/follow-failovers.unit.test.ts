import { describe, expect, it } from 'vitest';
import type { Topology } from '../../src/cluster/model/topology.ts';
import { rendered } from '../../src/core/render.ts';
import { planDelNode } from '../../src/operations/del-node/plan.ts';
import { planDrain } from '../../src/operations/drain/plan.ts';
import { planReplaceNode } from '../../src/operations/replace-node/plan.ts';
import { whyStale } from '../../src/plan/assess.ts';
import { followFailovers, successionsIn } from '../../src/plan/follow-failovers.ts';
import { defaultMoveOptions, describeStep, type Plan } from '../../src/plan/plan.ts';
import { parsePlan, serialisePlan } from '../../src/plan/plan-file.ts';
import { withShards } from '../../src/plan/shards.ts';
import { clusterOf, idOf, type Member, threeAndThree, topologyOf, viewOf } from '../helpers/fakes/views.ts';
import { plain } from '../helpers/programs/plain.ts';

const before = clusterOf(threeAndThree);
const options = defaultMoveOptions;
const kept = (plan: Plan): Plan => parsePlan(serialisePlan(withShards(plan, before)));
const inWords = (plan: Plan): string[] =>
  plan.steps.map((step) => rendered(describeStep(step)).replaceAll('127.0.0.1:', ''));

/** Members flagged "fail" do not answer. */
const now = (...members: Member[]): Topology =>
  topologyOf(members.filter(({ flags }) => flags !== 'fail').map(({ number }) => viewOf(number, members)));
const others: readonly Member[] = [
  { number: 2, slots: '5461-10922' },
  { number: 3, slots: '10923-16383' },
  { number: 5, replicaOf: 2 },
  { number: 6, replicaOf: 3 },
];
const died = now({ number: 1, flags: 'fail' }, { number: 4, slots: '0-5460', epoch: 8 }, ...others);
const cameBack = now({ number: 1, replicaOf: 4 }, { number: 4, slots: '0-5460', epoch: 8 }, ...others);

describe('A plan after failovers', () => {
  const drain = kept(planDrain(before, { nodeId: idOf(1), options }));

  it.each([
    ['does not answer', died],
    ['is a replica now', cameBack],
  ])('continues with the successor of a source that %s', (_, topology) => {
    const followed = followFailovers(drain, topology);
    expect(inWords(followed).slice(0, 2)).toEqual([
      'move slots 2731-5460 from 7004 to 7002',
      'move slots 0-2730 from 7004 to 7003',
    ]);
    expect(whyStale(followed, topology)).toEqual([]);
  });

  it('continues with the successor of a target', () => {
    const topology = now(
      ...threeAndThree.filter(({ number }) => ![2, 5].includes(number)),
      { number: 2, flags: 'fail' },
      { number: 5, slots: '5461-10922', epoch: 8 },
    );
    expect(inWords(followFailovers(drain, topology))[0]).toBe('move slots 2731-5460 from 7001 to 7005');
  });

  it('names the node itself while it has no successor, and suggests a remedy', () => {
    const topology = now(
      { number: 1, slots: '0-5460', flags: 'fail' },
      { number: 4, replicaOf: 1 },
      ...others,
    );
    expect(followFailovers(drain, topology).steps).toEqual(drain.steps);
    expect(plain(whyStale(drain, topology)[0])).toContain('no longer answers at 127.0.0.1:7001');
  });

  it('does not treat the master that a drained one follows as its successor', () => {
    const topology = now(
      { number: 1, replicaOf: 3 },
      { number: 4, replicaOf: 3 },
      { number: 2, slots: '2731-10922' },
      { number: 3, slots: '0-2730 10923-16383', epoch: 9 },
      ...others.slice(2),
    );
    expect(followFailovers(drain, topology).steps).toEqual(drain.steps);
    expect(whyStale(drain, topology)).toEqual([]);
  });

  it('nor the promoted replica of that master', () => {
    const topology = now(
      ...[1, 3, 4].map((number) => ({ number, replicaOf: 6 })),
      { number: 2, slots: '2731-10922' },
      { number: 5, replicaOf: 2 },
      { number: 6, slots: '0-2730 10923-16383', epoch: 9 },
    );
    expect(successionsIn(drain.steps, drain, topology).map(({ former }) => former.id)).toEqual([idOf(3)]);
  });

  it('still removes the leaving node, and gives its replicas other masters', () => {
    const leaving = kept(planDelNode(before, { nodeId: idOf(1), drain: true, options }));
    const followed = followFailovers(leaving, died);
    expect(whyStale(followed, died)).toEqual([]);
    expect(inWords(followed).filter((words) => !words.startsWith('move'))).toEqual([
      'wait until all 5 nodes agree about slots',
      'make 7004 a replica of 7002',
      'make the 5 other nodes forget 7001',
      'reset 7001 (CLUSTER RESET), disconnect its clients (CLIENT KILL) and empty its data file (SAVE or BGREWRITEAOF) unless it is shared',
    ]);
  });

  it('refuses to remove a replica that has become a master', () => {
    const leaving = kept(planDelNode(before, { nodeId: idOf(4), drain: false, options }));
    expect(plain(whyStale(followFailovers(leaving, died), died))).toEqual([
      '127.0.0.1:7004 has 5461 slots now. Before it can leave, give it a replica and use trib failover, or move them to other masters with trib del-node --drain.',
    ]);
  });

  it('replaces the successor of the node to be replaced', () => {
    const { nodes } = topologyOf([viewOf(9, [{ number: 9, epoch: 0 }])]);
    const newcomer = { node: nodes[0] as (typeof nodes)[number], libraries: 0 };
    const replacing = kept(planReplaceNode(before, newcomer, idOf(1)));
    expect(inWords(followFailovers(replacing, died))).toEqual([
      'connect 7009 to the 6 nodes of the cluster, and wait until all know each other',
      'make 7009 a replica of 7004, wait until it is synchronized, then promote it',
      'wait until all 6 nodes agree about slots and replicas',
      'make 7004 a replica of 7009',
      'make the 6 other nodes forget 7001',
      'reset 7001 (CLUSTER RESET), disconnect its clients (CLIENT KILL) and empty its data file (SAVE or BGREWRITEAOF) unless it is shared',
    ]);
  });

  it('follows a master that returned as a replica, also in a plan of an older version', () => {
    const { shards, ...older } = drain;
    expect(shards).toHaveLength(3);
    expect(inWords(followFailovers(older, cameBack))[0]).toBe('move slots 2731-5460 from 7004 to 7002');
  });
});
