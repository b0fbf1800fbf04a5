import { expect, it } from 'vitest';
import { unfinishedSlots } from '../../src/move/ends.ts';
import {
  nextAction,
  nextState,
  readStates,
  type SlotState,
  traitsOf,
  whyNotTake,
} from '../../src/move/protocol.ts';
import { parseNodes } from '../../src/protocol/text/nodes.ts';

const [s = '', t = '', former = '', third = ''] = [...'abcd'].map((letter) => letter.repeat(40));
const move = { source: { id: s }, target: { id: t }, formerIds: [former] };
const line = (id: string, slots: string, flags = 'master', epoch = 1): string =>
  `${`${id} 127.0.0.1:1@2 ${flags} - 0 0 ${epoch} connected ${slots}`.trim()}\n`;
const viewsOf = (source: string, target: string, seen = line(s, '')) => ({
  source: parseNodes(line(s, source, 'myself,master')),
  target: parseNodes(line(t, target, 'myself,master') + seen),
});
const [migrating, importing] = [`7 [7->-${t}]`, `[7-<-${s}]`];

it('leads a slot through all actions in their order', () => {
  const actions = [];
  for (let state: SlotState = 'stable'; state !== 'released'; state = nextState(state))
    actions.push(nextAction(state));
  expect(actions).toEqual(['import', 'open', 'drain', 'replicate', 'take', 'announce', 'release']);
});

it('drains a slot again whose source has a key', () => {
  expect([nextState('replicated', true), nextState('known', true)].map(nextAction)).toEqual([
    'drain',
    'drain',
  ]);
});

it.each([
  ['stable', '7', ''],
  ['importing', '7', importing],
  ['open', migrating, importing],
  ['half-open', `7 [7->-${former}]`, ''],
  ['taken', migrating, '7'],
  ['released', '', '7'],
  ['unclaimed', '', importing],
  ['foreign', `7 [7->-${third}]`, ''],
])('reads the state "%s"', (state, source, target) => {
  expect(readStates(move, viewsOf(source, target))(7)).toBe(state);
});

it.each([
  [undefined, viewsOf(migrating, importing)],
  ['not open', viewsOf('7', importing)],
  ['epoch not seen', viewsOf(migrating, importing, line(s, '7', 'master', 0))],
  [undefined, viewsOf(migrating, importing, line(s, '7', 'master', 99))],
  ['source not seen', viewsOf(migrating, importing, line(s, '7', 'master,fail'))],
])('finds the obstacle %s before the target takes a slot', (obstacle, views) => {
  expect(whyNotTake(move, views, [7])?.is).toBe(obstacle);
});

it('keeps SETSLOT for a Valkey without replicas', () => {
  const info = new Map(
    Object.entries({ redis_version: '7.2.4', server_name: 'valkey', valkey_version: '9.0.0' }),
  );
  expect([traitsOf(info, false).takesBy, traitsOf(info, true).takesBy]).toEqual([
    'SETSLOT',
    'ADDSLOTS in a transaction',
  ]);
});

it('names resume for a slot that is open towards a third node, as after a failover', () => {
  const node = (id: string, port: number) => ({
    id,
    address: { host: '127.0.0.1', port },
    busPort: port + 10_000,
  });
  const step = {
    kind: 'move-slots',
    source: node(s, 1),
    target: node(t, 2),
    slots: [{ first: 7, last: 7 }],
  } as const;
  expect(() => unfinishedSlots(step, viewsOf('7', `[7-<-${third}]`))).toThrow(
    expect.objectContaining({ hint: expect.stringContaining('trib resume 127.0.0.1:1') }),
  );
});
