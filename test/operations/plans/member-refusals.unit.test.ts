/** Each refusal in the planners of the commands that change the members of a cluster or their roles. */
import { describe, expect, it } from 'vitest';
import type { NodeView, Topology } from '../../../src/cluster/model/topology.ts';
import {
  type AddNodeRequest,
  type JoiningNode,
  masterFor,
  planAddNode,
} from '../../../src/operations/add-node/plan.ts';
import { planRestOfAddNode } from '../../../src/operations/add-node/plan-rest.ts';
import { type DelNodeRequest, planDelNode } from '../../../src/operations/del-node/plan.ts';
import { planDelFailed } from '../../../src/operations/del-node/plan-failed.ts';
import { planDrain } from '../../../src/operations/drain/plan.ts';
import { planFailover } from '../../../src/operations/failover/plan.ts';
import { planAwayFrom, planSpread } from '../../../src/operations/failover/plan-places.ts';
import { planReplaceNode } from '../../../src/operations/replace-node/plan.ts';
import { planReplicate } from '../../../src/operations/replicate/plan.ts';
import { defaultMoveOptions as options } from '../../../src/plan/plan.ts';
import { clusterOf, idOf, mastersWith, threeAndThree, viewOf } from '../../helpers/fakes/views.ts';
import {
  healthy,
  itRefuses,
  moving,
  nodeOf,
  redis8,
  sixAnd,
  valkey8,
  withDead,
  withEmptyMaster,
  withOpenSlot,
  withSilent,
  withView,
} from './refusals.shared.ts';

const emptyShard = sixAnd({ number: 7 }, { number: 8, replicaOf: 7 });
const withEmptyShard = clusterOf(emptyShard);
const withStrayKeys = withView(withEmptyMaster, 7, { keyCount: 3 });
const member = (topology: Topology, number: number): JoiningNode => ({
  node: nodeOf(topology, number),
  libraries: 0,
});
const newcomer = (view: Partial<NodeView> = {}, number = 9): JoiningNode =>
  member(withView(clusterOf([{ number }]), number, view), number);
const asMaster: AddNodeRequest = { as: 'master', masterId: undefined };
const asReplica: AddNodeRequest = { as: 'replica', masterId: undefined };
const asReplicaOf = (number: number): AddNodeRequest => ({ as: 'replica', masterId: idOf(number) });

describe.each([
  ['add-node', planAddNode],
  ['add-node --if-not-exists', planRestOfAddNode],
])('%s', (_, plan) => {
  const add =
    (topology: Topology, node = newcomer(), request = asMaster) =>
    () =>
      plan(topology, node, request);
  itRefuses('usage', {
    'an unknown master': [add(healthy, newcomer(), asReplicaOf(8)), 'No such master ID'],
  });
  itRefuses('unsafe', {
    'an open slot': [add(withOpenSlot), 'problems before adding a node'],
    'the clone of a member': [add(healthy, newcomer({ runId: 'other' }, 4)), 'have the same node ID'],
    'a node with keys': [add(healthy, newcomer({ keyCount: 1 })), 'it contains 1 key'],
    'a node with slots': [add(healthy, member(clusterOf([{ number: 9, slots: '1' }]), 9)), 'it has 1 slot'],
    'a node with peers': [
      add(healthy, member(clusterOf([{ number: 8 }, { number: 9 }]), 9)),
      'it knows 1 other node',
    ],
    'a node with functions': [add(healthy, { ...newcomer(), libraries: 1 }), 'already contains functions'],
    'Valkey beside Redis': [add(withView(healthy, 2, redis8), newcomer(valkey8)), 'cannot be in one cluster'],
    'a dead master': [
      add(withDead([7], sixAnd({ number: 7 })), newcomer(), asReplicaOf(7)),
      'cannot take a replica',
    ],
  });
});

describe('add-node', () => {
  itRefuses('usage', {
    'a replica as the master': [() => planAddNode(healthy, newcomer(), asReplicaOf(4)), 'No such master ID'],
  });
  itRefuses('unsafe', {
    'a member': [() => planAddNode(healthy, member(healthy, 4), asMaster), 'is already in this cluster'],
    'a replica if no master answers': [
      () => masterFor(withDead([1, 2, 3]), newcomer(), undefined),
      'No reachable master',
    ],
    'to accept a member of another shard': [
      () => planRestOfAddNode(healthy, member(healthy, 4), asReplicaOf(2)),
      'not in the shard of',
    ],
    'to make a replica of a member with replicas': [
      () => planRestOfAddNode(withEmptyShard, member(withEmptyShard, 7), asReplica),
      'has replicas of its own',
    ],
  });
});

describe('del-node', () => {
  const remove =
    (topology: Topology, number: number, request: Partial<DelNodeRequest> = {}) =>
    () =>
      planDelNode(topology, { nodeId: idOf(number), drain: false, options, ...request });
  const importing = clusterOf(sixAnd({ number: 7, slots: `[7-<-${idOf(1)}]` }));
  const migrating = clusterOf(sixAnd({ number: 7 }, { number: 1, slots: `0-5460 [7->-${idOf(7)}]` }));
  const outdated = viewOf(5, sixAnd({ number: 1, slots: '1-5460' }, { number: 7, slots: '0' }));
  itRefuses('usage', {
    'an unknown node': [remove(healthy, 9), 'No such node ID'],
    '--with-replicas for a replica': [remove(healthy, 4, { withReplicas: true }), 'needs a master'],
  });
  itRefuses('unsafe', {
    'a master with slots': [remove(healthy, 1), 'is not empty'],
    'a dead master with slots': [remove(withDead([3]), 3, { drain: true }), 'still owns 5461 slots'],
    'a master that imports a slot': [remove(importing, 7), 'Slots are still moving'],
    'the target of a migrating slot': [remove(migrating, 7), 'Slots are still moving'],
    'a master with slots in another view': [
      remove(withView(withEmptyMaster, 5, outdated), 7),
      'still lists slots',
    ],
    'a master with stray keys': [remove(withStrayKeys, 7), 'contains 3 keys'],
    'the only node that answers': [remove(withDead([1, 2, 3, 5, 6]), 4), 'No other node'],
    'to leave a replica without a master': [
      remove(withDead([1, 2, 3], emptyShard), 7),
      'can take the replica',
    ],
    '--drain beside an open slot': [remove(withOpenSlot, 3, { drain: true }), 'problems before draining'],
    '--failed beside unserved slots': [() => planDelFailed(withDead([3, 6])), '5461 slots are not served'],
    '--failed beside an unfinished move': [() => planDelFailed(withDead([5], moving)), 'is not finished'],
  });
});

describe('drain', () => {
  const drain = (topology: Topology, number: number) => () =>
    planDrain(topology, { nodeId: idOf(number), options });
  itRefuses('usage', {
    'an unknown node': [drain(healthy, 9), 'is not the ID of a master'],
    'a replica': [drain(healthy, 4), 'is not the ID of a master'],
  });
  itRefuses('unsafe', {
    'the only master': [drain(clusterOf(mastersWith('0-16383')), 1), 'No other master can take the slots'],
    'the open slot of another move': [drain(withOpenSlot, 3), 'problems before draining'],
  });
});

describe('replace-node', () => {
  const replace =
    (topology: Topology, number: number, node = newcomer()) =>
    () =>
      planReplaceNode(topology, node, idOf(number));
  const deadReplica = withDead([2], [...mastersWith('0-16383'), { number: 2, replicaOf: 1 }]);
  itRefuses('usage', { 'an unknown node': [replace(healthy, 8), 'No such node ID'] });
  itRefuses('unsafe', {
    'an open slot': [replace(withOpenSlot, 6), 'problems before replacing a node'],
    'a master with stray keys': [replace(withStrayKeys, 7), 'contains 3 keys'],
    'a new node with keys': [replace(healthy, 4, newcomer({ keyCount: 1 })), 'it contains 1 key'],
    'the replica of a dead master': [replace(withDead([7], emptyShard), 8), 'cannot synchronize'],
    'the only member that answers': [replace(deadReplica, 1), 'No other node'],
    'a dead master with an unknown successor': [
      () => planReplaceNode(withDead([7], sixAnd({ number: 7 })), newcomer(), idOf(7), [], 'unknown'),
      'which master has replaced it',
    ],
  });
});

describe('replicate', () => {
  const replicate = (topology: Topology, node: number, master: number) => () =>
    planReplicate(topology, nodeOf(topology, node), nodeOf(topology, master));
  itRefuses('usage', {
    'a node as its own master': [replicate(withEmptyMaster, 7, 7), 'a replica of itself'],
    'a swap of roles': [replicate(healthy, 1, 4), '7004 is a replica of 127.0.0.1:7001'],
    'a master with slots': [replicate(healthy, 1, 2), 'is a master with 5461 slots'],
    'a replica as the master': [replicate(healthy, 4, 5), 'Name a master'],
  });
  itRefuses('unsafe', {
    'a node with a replica': [replicate(withEmptyShard, 7, 1), 'would follow it'],
    'an open slot': [replicate(withOpenSlot, 4, 3), 'problems before giving a replica another master'],
    'a dead replica': [replicate(withDead([4]), 4, 2), '7004 does not answer'],
    'a dead master': [replicate(withDead([7], sixAnd({ number: 7 })), 4, 7), '7007 does not answer'],
    'a master with stray keys': [replicate(withStrayKeys, 7, 1), 'contains 3 keys'],
  });
});

describe('failover', () => {
  const promote = (topology: Topology, number: number) => () =>
    planFailover(topology, { replicaId: idOf(number), way: 'manual' });
  const evacuate =
    (topology: Topology, ...numbers: number[]) =>
    () =>
      planAwayFrom(
        topology,
        'zone-a',
        numbers.map((number) => nodeOf(topology, number)),
      );
  itRefuses('usage', {
    'an unknown node': [promote(healthy, 9), 'is not the ID of a node'],
    'a master': [promote(healthy, 1), 'name the replica to promote'],
  });
  it('tells somebody who repeats a finished failover that there is nothing to do', () => {
    const hint = expect.stringMatching(
      /stay the master, there is nothing to do\.\n.*in its place: `trib failover/,
    );
    expect(promote(healthy, 1)).toThrow(expect.objectContaining({ hint }));
  });
  itRefuses('unsafe', {
    'a dead replica': [promote(withDead([4]), 4), 'does not answer, so it cannot be promoted'],
    'a loading replica': [promote(withSilent([4], threeAndThree, 'loading'), 4), 'still getting its copy'],
    'a disconnected replica': [promote(withView(healthy, 4, { masterLinkUp: false }), 4), 'is not connected'],
    'an unknown master': [
      promote(clusterOf(sixAnd({ number: 8, replicaOf: 7 })), 8),
      'does not know the master',
    ],
    'a master without slots': [promote(withEmptyShard, 8), 'has no slots'],
    'a busy master': [promote(withSilent([3], threeAndThree, 'busy'), 6), 'is busy with a script'],
    'a dead master': [promote(withDead([3]), 6), 'does not answer, so it cannot hand over'],
    'to spread masters beside an open slot': [() => planSpread(withOpenSlot), 'problems before spreading'],
    'to leave a zone beside an open slot': [evacuate(withOpenSlot, 3), 'problems before moving masters'],
    'to leave a zone that has a whole shard': [evacuate(healthy, 1, 4), 'has no replica outside zone-a'],
  });
});
