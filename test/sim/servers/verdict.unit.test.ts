import { expect, it } from 'vitest';
import type { Harm } from './application.ts';
import { type Circumstances, judge } from './verdict.ts';

const missing: Harm = { key: 'a', slot: 7, kind: 'missing', text: 'a is missing' };
const doubt = 'trib cannot tell whether keys were lost in slots 5-9';
const back = 'slot 7: if a client had deleted one, it is back';

it.each<[Harm[], number, string, Partial<Circumstances>, string[]]>([
  [[missing], 1, '1 key was lost in slot 7', {}, []],
  [[missing], 0, '1 key was lost in slot 7', {}, ['hidden loss']],
  [[missing], 1, '1 key was lost in slot 8', {}, ['hidden loss']],
  [[missing], 1, 'keys are lost or missing', {}, ['hidden loss']],
  [[missing], 1, '2 keys were lost in slots 1,6-7', {}, ['wrong count']],
  [[missing], 1, '1 key was lost in slot 7', { isUnavoidable: () => false }, ['avoidable loss']],
  [[missing], 0, doubt, {}, ['hidden loss']],
  [[missing], 0, doubt, { isIdle: false }, ['hidden loss']],
  [[missing], 1, doubt, { isIdle: false }, []],
  [[missing], 1, `${doubt}: 3 keys are missing`, {}, ['wrong count']],
  [[{ ...missing, kind: 'back' }], 0, back, {}, []],
  [[{ ...missing, kind: 'back' }], 0, back, { isProvablyDeleted: () => true }, ['deleted key is back']],
  [[{ ...missing, kind: 'back' }], 0, '', {}, ['deleted key is back']],
  [[], 1, '1 key was lost in slot 7', { isIdle: false }, ['false alarm']],
  [[], 0, doubt, {}, ['needless doubt']],
])('The verdict of the simulator, row %#', (harms, code, stderr, given, kinds) => {
  const circumstances = { isIdle: true, hasJournal: true, isUnavoidable: () => true, ...given };
  const problems = judge(harms, [{ code, stdout: '', stderr }], circumstances);
  expect(problems.map((problem) => problem.split(':')[0])).toEqual(kinds);
});
