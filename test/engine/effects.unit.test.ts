import { expect, it } from 'vitest';
import { TribError } from '../../src/core/errors.ts';
import { Effects } from '../../src/engine/outcome/effects.ts';
import { finishedWithoutMoves, type TribEvent } from '../../src/events/events.ts';
import type { Plan, Step } from '../../src/plan/plan.ts';
import { clusterOf, threeMasters } from '../helpers/fakes/views.ts';

const topology = clusterOf(threeMasters);
const node = topology.seed;
const notMoved = { state: 'not-moved', summary: '' } as const;

const planned = (operation: Plan['operation']): TribEvent => ({
  type: 'planned',
  plan: { operation } as Plan,
  topology,
});
const placeOf = (kind: Step['kind']) => ({ index: 0, count: 1, step: { kind } as Step });
const started = (kind: Step['kind']): TribEvent => ({ type: 'step-started', ...placeOf(kind) });
const replied = (ok: boolean): TribEvent => ({ type: 'replied', node, ok, reply: '' });

/** Returns the events of a step that runs to its end. */
function ran(kind: Step['kind'], ...during: TribEvent[]): TribEvent[] {
  return [started(kind), ...during, { type: 'step-finished', ...placeOf(kind), outcome: 'done' }];
}

function effectsOf(events: readonly TribEvent[]): Effects {
  const effects = new Effects();
  for (const event of events) effects.saw(event);
  return effects;
}

it.each<[string, boolean, TribEvent[]]>([
  ['a reshard that has begun', false, [planned('reshard'), started('move-slots')]],
  ['a reshard that has not begun', true, [planned('reshard')]],
  ['a rebalance that has begun', true, [planned('rebalance'), started('move-slots')]],
  ['a change without a plan', false, [started('move-slots')]],
])('After an error, %s may be repeated: %s', (_, expected, events) => {
  expect(effectsOf(events).endBy(new TribError('timeout', 'No reply.'), notMoved).mayBeRepeated).toBe(
    expected,
  );
});

it.each<[string, boolean, TribEvent[]]>([
  ['has written a key', true, [{ type: 'keys-written', target: node, keys: 1 }]],
  ['has written an empty batch', false, [{ type: 'keys-written', target: node, keys: 0 }]],
  ['has released one node of its source', true, [{ type: 'source-released', nodes: 1 }]],
  ['has found no node to release', false, [{ type: 'source-released', nodes: 0 }]],
  ['has only waited', false, ran('wait-agreement')],
  ['has only made temporary settings', false, [...ran('replica-failover'), ...ran('replica-migration')]],
  ['has changed a setting', true, ran('set-config', replied(true))],
  ['has undone a setting that one node refused', false, ran('set-config', replied(false), replied(true))],
])('A run that %s reports a change: %s', (_, expected, events) => {
  const finished = finishedWithoutMoves('fix', true, 0);
  expect(effectsOf(events).complete(finished, notMoved).changed).toBe(expected);
});

it.each<[string, boolean, TribEvent[]]>([
  ['in the first step', false, [started('meet')]],
  ['after the first step', true, ran('meet')],
  ['in the second step', true, [...ran('meet'), started('replicate')]],
])('A refusal %s reports a change: %s', (_, expected, events) => {
  const refusal = new TribError('unsafe', 'The node has keys.', { unchanged: true });
  expect(effectsOf(events).endBy(refusal, notMoved).changed).toBe(expected);
});
