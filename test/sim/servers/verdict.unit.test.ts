import { expect, it } from 'vitest';
import type { DataState } from '../../../src/core/data-state.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import { deletedKeysWarning, warning } from '../../../src/events/events.ts';
import type { Harm } from './application.ts';
import { faultOfSlots } from './true-endings.ts';
import { type Circumstances, judge } from './verdict.ts';

const missing: Harm = { key: 'a', slot: 7, kind: 'missing', text: 'a is missing' };
const counts = { sent: 9, found: 9, evicted: 0, leftOnSource: 0, missing: [] };
const report = (is: 'lost' | 'unknown', keys: number, slot = 7): TribEvent => ({
  type: 'accounted',
  ...counts,
  failures: [{ is, cause: 'target-failed', keys, slots: [{ first: slot, last: slot }], checked: ['names'] }],
});
const doubt = report('unknown', 0);
const back = deletedKeysWarning([7], 'Both masters had keys of slot 7.');

it.each<[Harm[], number, TribEvent, Partial<Circumstances>, string[]]>([
  [[missing], 1, report('lost', 1), {}, []],
  [[missing], 0, report('lost', 1), {}, ['hidden loss']],
  [[missing], 1, report('lost', 1, 8), {}, ['hidden loss']],
  [[missing], 1, warning('1 key was lost in slot 7.'), {}, ['hidden loss']],
  [[missing], 1, report('lost', 2), {}, ['wrong count']],
  [[missing], 1, report('lost', 1), { isUnavoidable: () => false }, ['avoidable loss']],
  [[missing], 0, doubt, {}, ['hidden loss']],
  [[missing], 0, doubt, { isIdle: false }, ['hidden loss']],
  [[missing], 1, doubt, { isIdle: false }, []],
  [[missing], 1, report('unknown', 3), {}, ['wrong count']],
  [[{ ...missing, kind: 'back' }], 0, back, {}, []],
  [[{ ...missing, kind: 'back' }], 0, back, { isProvablyDeleted: () => true }, ['deleted key is back']],
  [[{ ...missing, kind: 'back' }], 0, deletedKeysWarning([8], ''), {}, ['deleted key is back']],
  [[], 1, report('lost', 1), { isIdle: false }, ['false alarm']],
  [[], 0, doubt, {}, ['needless doubt']],
])('The verdict of the simulator, row %#', (harms, code, event, given, kinds) => {
  const circumstances = { isIdle: true, hasJournal: true, isUnavoidable: () => true, ...given };
  const problems = judge(harms, [{ code, stdout: '', stderr: '', events: [event] }], circumstances);
  expect(problems.map((problem) => problem.split(':')[0])).toEqual(kinds);
});

it.each<[number, DataState, boolean]>([
  [0, { state: 'safe', summary: 'Safe.' }, true],
  [1, { state: 'safe', summary: 'No key lost.' }, false],
  [1, { state: 'unknown', summary: 'Unknown.' }, true],
  [0, { state: 'unknown', summary: 'Safe.' }, false],
  [2, { state: 'lost', summary: '2 keys lost.', lostKeys: 2 }, true],
  [3, { state: 'lost', summary: '2 keys lost.', lostKeys: 2 }, false],
  [0, { state: 'lost', summary: '2 keys lost.', lostKeys: 2 }, false],
])('After a loss of %i keys, the ending %j is %s', (keys, data, isTrue) => {
  const circumstances = { isIdle: true, hasJournal: false, isUnavoidable: () => true };
  const problems = judge(
    Array(keys).fill(missing),
    [{ code: 0, stdout: '', stderr: '', data }],
    circumstances,
  );
  expect(problems).toEqual(isTrue ? [] : [expect.stringMatching(/^wrong ending/)]);
});

it.each([
  ['2 slots moved, 2 left', undefined],
  ['3 slots moved, 2 left', '3 slots moved, but it is 2'],
  ['2 slots moved, 3 left', '3 slots left, but it is 2'],
])('The simulator judges "%s"', (numbers, fault) => {
  const truth = { planned: 5, before: { least: 1, most: 1 }, after: { least: 3, most: 3 } };
  expect(faultOfSlots({ code: 1, stdout: '', stderr: `Stopped: ${numbers}.` }, truth)).toBe(fault);
});
