import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../src/core/random.ts';
import { planCreate } from '../../src/operations/create/plan.ts';
import { planReshard } from '../../src/operations/reshard/plan.ts';
import { defaultMoveOptions, engines, type Plan } from '../../src/plan/plan.ts';
import { parsePlan, serialisePlan } from '../../src/plan/plan-file.ts';
import { clusterOf, idOf, threeAndThree, topologyOf, viewOf } from '../helpers/fakes/views.ts';
import { expectThrown } from '../helpers/programs/events-of.ts';

const fresh = topologyOf([1, 2, 3, 4, 5, 6].map((number) => viewOf(number, [{ number, epoch: 0 }])));
const plans: [string, Plan][] = [
  ['create', planCreate(fresh, { replicas: 1, waitServing: true }, seededRandom(1))],
  [
    'reshard',
    planReshard(clusterOf(threeAndThree), {
      slots: 100,
      targetId: idOf(1),
      sourceIds: 'all',
      options: { ...defaultMoveOptions, pipeline: 7, replace: true },
    }),
  ],
];

describe('Plans in files', () => {
  it.each(plans)('are preserved: %s', (_, plan) => {
    expect(parsePlan(serialisePlan(plan))).toEqual(plan);
  });

  it.each<[string, (plan: Record<string, unknown>) => void]>([
    ['another format', (plan) => Object.assign(plan, { format: 'something' })],
    ['a later version', (plan) => Object.assign(plan, { version: 99 })],
    ['an unknown operation', (plan) => Object.assign(plan, { operation: 'destroy' })],
    ['no steps', (plan) => Object.assign(plan, { steps: undefined })],
    ['an unknown step', (plan) => Object.assign(plan, { steps: [{ kind: 'jump' }] })],
    ['a port that is none', (plan) => Object.assign(plan, { seed: { host: 'h', port: 70000 } })],
    [
      'a slot that is none',
      (plan) => Object.assign(plan, { steps: [{ ...firstMove(plan), slots: [{ first: 0, last: 16384 }] }] }),
    ],
    [
      'an id that is none',
      (plan) => Object.assign(plan, { steps: [{ ...firstMove(plan), source: { id: '../x' } }] }),
    ],
  ])('are refused with %s', (_, spoil) => {
    const plan: Record<string, unknown> = JSON.parse(serialisePlan((plans[1] as [string, Plan])[1]));
    spoil(plan);
    expectThrown(() => parsePlan(JSON.stringify(plan)), 'usage', 'is not a trib plan');
  });

  const anImport = { kind: 'import-keys', source: { host: 'h', port: 1 }, masters: [], keys: 0 };
  it.each([
    [{ seed: { host: 'h' } }, 'seed.port is missing'],
    [{ seed: { host: 1 } }, 'seed.host is not a string'],
    [{ slots: 1.5 }, 'slots is not an integer of at least 0'],
    [{ steps: {} }, 'steps is not a list'],
    [{ steps: [{ kind: 'jump' }] }, 'steps[0].kind is an unknown step ("jump")'],
    [{ steps: [{ kind: 'meet', nodes: [{ id: 'x' }] }] }, 'steps[0].nodes[0].id is not a node ID'],
    [{ options: { timeoutMs: 1, engine: 'x' } }, `options.engine is not one of ${engines.join(', ')}`],
    [{ options: { timeoutMs: 1, replace: 'true' } }, 'options.replace is not true or false'],
    [
      { options: { timeoutMs: 1, keysPerSecond: 0 } },
      'options.keysPerSecond is not an integer of at least 1',
    ],
    [{ steps: [{ ...anImport, copy: 'yes' }] }, 'steps[0].copy is not true or false'],
    [{ steps: [anImport] }, 'steps[0].copy is missing'],
  ])('name the invalid field in %j', (change, why) => {
    const text = JSON.stringify({ format: 'trib-plan', ...plans[1]?.[1], ...change });
    expect(() => parsePlan(text)).toThrow(`The file is not a trib plan: ${why}.`);
  });

  it.each(['', '[]', 'null', '{"format":"trib-plan"', '"trib-plan"'])(
    'are refused if they are %j',
    (text) => {
      expect(() => parsePlan(text)).toThrow(expect.objectContaining({ code: 'usage' }));
    },
  );
});

function firstMove(plan: Record<string, unknown>): object {
  const steps = plan['steps'];
  return Array.isArray(steps) ? steps[0] : {};
}
