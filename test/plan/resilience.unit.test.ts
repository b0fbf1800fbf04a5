import { describe, expect, it } from 'vitest';
import type { Topology } from '../../src/cluster/model/topology.ts';
import { rendered } from '../../src/core/render.ts';
import { planAddNode } from '../../src/operations/add-node/plan.ts';
import { planDelNode } from '../../src/operations/del-node/plan.ts';
import { planReshard } from '../../src/operations/reshard/plan.ts';
import { defaultMoveOptions as options, type Plan } from '../../src/plan/plan.ts';
import { predictRoles, rolesOf } from '../../src/plan/predict-roles.ts';
import { demotions, weakenings } from '../../src/plan/resilience.ts';
import { clusterOf, idOf, type Member, threeAndThree, topologyOf, viewOf } from '../helpers/fakes/views.ts';

const cluster = clusterOf(threeAndThree);
const withEmptyMaster = clusterOf([...threeAndThree, { number: 7 }]);
const fewMasters = 'Only 2 masters will have slots. Automatic failover needs at least 3.';

function warningsOf(plan: Plan, topology: Topology, staysMaster = false): string[] {
  const { roles } = predictRoles(plan, topology, new Map(staysMaster ? [[idOf(3), 'no']] : []));
  return [...demotions(rolesOf(topology), roles), ...weakenings(rolesOf(topology), roles, new Map())].map(
    rendered,
  );
}
const reshard = (topology: Topology, target: number, slots: number): Plan =>
  planReshard(topology, { sourceIds: [idOf(3)], targetId: idOf(target), slots, options });

describe('what a plan does to the resilience', () => {
  it('is nothing while the source keeps a slot', () => {
    expect(warningsOf(reshard(cluster, 2, 5460), cluster)).toEqual([]);
  });

  it('names a master that becomes a replica, and the lost majority', () => {
    expect(warningsOf(reshard(cluster, 2, 5461), cluster)).toEqual([
      '127.0.0.1:7003 will become a replica of 127.0.0.1:7002, which takes its last slot.',
      fewMasters,
    ]);
  });

  it('does not count a master without slots as a voter', () => {
    expect(warningsOf(reshard(cluster, 2, 5461), cluster, true)).toEqual([fewMasters]);
  });

  it('names a new shard without a replica', () => {
    expect(warningsOf(reshard(withEmptyMaster, 7, 10), withEmptyMaster)).toEqual([
      '127.0.0.1:7007 will have slots but no live replica.',
    ]);
  });

  it('names a master that loses its last replica', () => {
    const plan = planDelNode(cluster, { nodeId: idOf(4), drain: false, options });
    expect(warningsOf(plan, cluster)).toEqual(['127.0.0.1:7001 will have slots but no live replica.']);
  });

  it('names a master that loses its last replica during the first copy, but not one that keeps another', () => {
    const warningsIn = (members: readonly Member[]): string[] => {
      const topology = clusterOf(members, { masterLinkUp: false, replication: { syncing: true } });
      return warningsOf(planDelNode(topology, { nodeId: idOf(4), drain: false, options }), topology);
    };
    expect(warningsIn(threeAndThree)).toEqual(['127.0.0.1:7001 will have slots but no live replica.']);
    expect(warningsIn([...threeAndThree, { number: 7, replicaOf: 1 }])).toEqual([]);
  });

  it('does not count a replica that is down', () => {
    const members = [...threeAndThree, { number: 7, replicaOf: 1, flags: 'fail' }];
    const topology = topologyOf(threeAndThree.map(({ number }) => viewOf(number, members)));
    const plan = planDelNode(topology, { nodeId: idOf(4), drain: false, options });
    expect(warningsOf(plan, topology)).toEqual(['127.0.0.1:7001 will have slots but no live replica.']);
  });

  it('does not call a removed master a replica', () => {
    const plan = planDelNode(cluster, { nodeId: idOf(3), drain: true, options });
    expect(warningsOf(plan, cluster)).toEqual([fewMasters]);
  });
});

describe('a new replica', () => {
  const masterIn = (topology: Topology): string | undefined => {
    const [node] = clusterOf([{ number: 9 }]).nodes;
    if (node === undefined) throw new Error('no node');
    const { steps } = planAddNode(topology, { node, libraries: 0 }, { as: 'replica', masterId: undefined });
    return steps.find((step) => step.kind === 'replicate')?.master.id;
  };

  it('goes to a new master without slots if all others have a replica', () => {
    expect(masterIn(withEmptyMaster)).toBe(idOf(7));
  });

  it('goes to the master whose replica is down', () => {
    const views = [1, 2, 3, 4, 5].map((number) => viewOf(number, threeAndThree));
    expect(masterIn(topologyOf(views))).toBe(idOf(3));
  });

  it('goes to a master with slots first', () => {
    expect(masterIn(clusterOf([{ number: 7 }, ...threeAndThree.slice(0, 5)]))).toBe(idOf(3));
  });
});
