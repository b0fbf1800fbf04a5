import { describe, expect, it } from 'vitest';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { seededRandom } from '../../../src/core/random.ts';
import { rendered } from '../../../src/core/render.ts';
import {
  type CreateRequest,
  planCreate,
  planCreateAs,
  requestOf,
  withWipe,
} from '../../../src/operations/create/plan.ts';
import { describeStep } from '../../../src/plan/plan.ts';
import { stepsOf } from '../../../src/plan/steps/kinds.ts';
import { ref } from '../../helpers/fakes/plans.ts';
import { type Member, topologyOf, type ViewOptions, viewOf } from '../../helpers/fakes/views.ts';
import { expectThrown } from '../../helpers/programs/events-of.ts';
import { plain } from '../../helpers/programs/plain.ts';

/** Nodes that do not know each other. */
function apart(members: readonly Member[], options: ViewOptions = {}): Topology {
  return topologyOf(members.map((member) => viewOf(member.number, [member], options)));
}

const fresh = (count: number): Member[] =>
  Array.from({ length: count }, (_, index) => ({ number: index + 1, epoch: 0 }));
const request: CreateRequest = { replicas: 1, waitServing: false };
const plan = (topology: Topology, wanted = request) => planCreate(topology, wanted, seededRandom(1));

describe('planCreate', () => {
  it('consists of steps that an operator recognises', () => {
    expect(
      plain(
        plan(apart(fresh(6)))
          .steps.map(describeStep)
          .map(rendered),
      ),
    ).toEqual([
      'assign slots 0-5460 to 127.0.0.1:7001',
      'assign slots 5461-10922 to 127.0.0.1:7002',
      'assign slots 10923-16383 to 127.0.0.1:7003',
      ...[1, 2, 3, 4, 5, 6].map((number) => `set the config epoch of 127.0.0.1:700${number} to ${number}`),
      'connect 127.0.0.1:7001, 127.0.0.1:7002, 127.0.0.1:7003, 127.0.0.1:7004, 127.0.0.1:7005, 127.0.0.1:7006 to each other',
      'wait until all 6 nodes know each other',
      'make 127.0.0.1:7005 a replica of 127.0.0.1:7001',
      'make 127.0.0.1:7006 a replica of 127.0.0.1:7002',
      'make 127.0.0.1:7004 a replica of 127.0.0.1:7003',
      'wait until all 6 nodes agree about slots and replicas',
    ]);
  });

  it('waits until clients are served if requested', () => {
    const steps = plan(apart(fresh(3)), { replicas: 0, waitServing: true }).steps;
    expect(steps.at(-1)?.kind).toBe('wait-serving');
  });

  it('assigns unique epochs, and none to a node that has one', () => {
    const members = fresh(4).map((member) => (member.number === 3 ? { ...member, epoch: 2 } : member));
    const epochs = plan(apart(members), { replicas: 0, waitServing: false }).steps.flatMap((step) =>
      step.kind === 'set-config-epoch' ? [step.epoch] : [],
    );
    expect(epochs).toEqual([1, 3, 4]);
  });

  it("refuses too few nodes with redis-cli's message", () => {
    expectThrown(
      () => plan(apart(fresh(5))),
      'usage',
      '*** This is not possible with 5 nodes and 1 replicas per node.',
    );
  });

  it('allows one or two masters if requested', () => {
    const few = plan(apart(fresh(2)), { replicas: 1, waitServing: false, allowFewMasters: true });
    expect(plain(few.steps.map(describeStep).map(rendered).slice(0, 1))).toEqual([
      'assign slots 0-16383 to 127.0.0.1:7001',
    ]);
    expect(() => plan(apart(fresh(2)), { replicas: 2, waitServing: false, allowFewMasters: true })).toThrow(
      expect.objectContaining({ code: 'usage', message: '2 replicas per master need more than 2 nodes.' }),
    );
  });
});

describe('planCreateAs', () => {
  const made = (weights: readonly number[], allowFewMasters = false) => {
    const topology = apart(fresh(weights.length));
    const masters = topology.nodes.map((node, index) => ({ node, weight: weights[index] ?? 1 }));
    return planCreateAs(topology, masters, [], { replicas: 0, waitServing: false, allowFewMasters })
      .steps.map(describeStep)
      .map(rendered)
      .filter((step) => step.startsWith('assign'));
  };

  it('distributes slots by weight, in order, and none for weight 0', () => {
    expect(plain(made([1, 1, 1]))).toEqual([
      'assign slots 0-5460 to 127.0.0.1:7001',
      'assign slots 5461-10922 to 127.0.0.1:7002',
      'assign slots 10923-16383 to 127.0.0.1:7003',
    ]);
    expect(plain(made([2, 1, 0, 1]))).toEqual([
      'assign slots 0-8191 to 127.0.0.1:7001',
      'assign slots 8192-12287 to 127.0.0.1:7002',
      'assign slots 12288-16383 to 127.0.0.1:7004',
    ]);
  });

  it.each<[string, readonly number[], string]>([
    ['few masters', [1, 1], 'Automatic failover needs at least 3 masters, got 2.'],
    ['no weight at all', [0, 0, 0], 'All weights are 0'],
    ['a weight of less than one slot', [1, 1, 0.00001], 'is too small compared to the others'],
  ])('refuses %s', (_, weights, message) => {
    expectThrown(() => made(weights), 'usage', message);
  });
});

describe('A cluster that is to serve at once', () => {
  const atOnce = { ...request, serveAtOnce: true };

  it('activates each master through one of its own replicas, and needs no wait', () => {
    const { steps } = plan(apart(fresh(9)), { ...atOnce, replicas: 2 });
    const activations = stepsOf(steps, 'activate-masters').flatMap(({ masters }) => masters);
    const drained = stepsOf(steps, 'replicate').filter(({ drainedBefore }) => drainedBefore);
    expect(activations.map(({ node }) => node)).toEqual([1, 2, 3].map(ref));
    expect(stepsOf(steps, 'assign-slots')).toMatchObject(activations);
    expect(drained.map(({ node, master }) => ({ node: master, through: node }))).toEqual(activations);
    expect(stepsOf(steps, 'wait-serving')).toEqual([]);
  });

  it.each([
    ['it has no replicas', 3, { replicas: 0 }],
    ['no replica may be promoted', 6, { mayPromote: false }],
  ])('waits for its masters if %s', (_, count, options) => {
    const { steps } = plan(apart(fresh(count)), { ...atOnce, ...options });
    expect(stepsOf(steps, 'activate-masters')).toEqual([]);
    expect(steps.at(-1)).toEqual({ kind: 'wait-serving', nodes: [1, 2, 3].map(ref) });
  });
});

describe('The request and plan of create', () => {
  it('waits for all nodes with --wait', () => {
    const { operation, steps } = plan(apart(fresh(6)), { ...request, waitServing: true });
    expect(operation).toBe('create');
    expect(steps.at(-1)).toEqual({ kind: 'wait-serving', nodes: [1, 2, 3, 4, 5, 6].map(ref) });
  });

  it('begins a reset with the run ID and the keys of each node, so that no later data is erased', () => {
    const used = topologyOf([{ ...viewOf(1, fresh(1), { keyCount: 5 }), runId: 'run' }]);
    const created = plan(apart(fresh(6)));
    expect(withWipe(created, used).steps).toEqual([
      { kind: 'wipe', targets: [{ node: ref(1), runId: 'run', keys: 5 }] },
      ...created.steps,
    ]);
  });

  it('has every option off by default', () => {
    const on = { waitServing: true, serveAtOnce: true, allowFewMasters: true };
    expect(requestOf({}, 2)).toEqual({
      replicas: 2,
      waitServing: false,
      serveAtOnce: false,
      allowFewMasters: false,
    });
    expect(requestOf({ ...on, mayPromote: false }, 0)).toEqual({ replicas: 0, ...on });
  });

  it('advises --allow-few-masters for too few masters, and accepts them with it', () => {
    const two = apart(fresh(2));
    const masters = two.nodes.map((node) => ({ node, weight: 1 }));
    const refusal = expect.objectContaining({
      reason: 'too-few-nodes',
      hint: expect.stringContaining('--allow-few-masters'),
    });
    expect(() => plan(two)).toThrow(refusal);
    expect(() => planCreateAs(two, masters, [], request)).toThrow(refusal);
    const { steps } = planCreateAs(two, masters, [], { ...request, allowFewMasters: true });
    expect(stepsOf(steps, 'assign-slots')).toHaveLength(2);
  });
});
