import { expect, it } from 'vitest';
import { remedyLines } from '../../../src/cli/views/check-lines.ts';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import type { Refusal } from '../../../src/cluster/model/topology.ts';
import { outlookOf } from '../../../src/cluster/outages/outlook.ts';
import { plainText, rendered } from '../../../src/core/render.ts';
import { shownFinding } from '../../../src/events/shown-events.ts';
import {
  idOf,
  type Member,
  threeAndThree,
  threeMasters,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

interface Scene {
  readonly members?: readonly Member[];
  readonly silent?: readonly number[];
  /** How the others list them. */
  readonly listed?: Partial<Member>;
  readonly refusal?: Refusal;
  readonly downSeconds?: number;
  readonly settings?: Record<string, string>;
}

const usual = {
  'cluster-node-timeout': '15000',
  'cluster-replica-validity-factor': '10',
  'repl-ping-replica-period': '10',
};

function checked({
  members = threeAndThree,
  silent = [3],
  listed,
  refusal,
  downSeconds = 1,
  settings,
}: Scene) {
  const seen = members.map(
    (one): Member => (silent.includes(one.number) ? { ...one, link: 'disconnected', ...listed } : one),
  );
  const views = members
    .filter(({ number }) => !silent.includes(number))
    .map(({ number, replicaOf = 0 }) =>
      viewOf(number, seen, {
        keyCount: 9,
        info: new Map(),
        settings: new Map(Object.entries({ ...usual, ...settings })),
        ...(silent.includes(replicaOf) && { masterLinkUp: false, replication: { downSeconds } }),
      }),
    );
  const silences = silent.map((number) => ({
    address: { host: '127.0.0.1', port: 7000 + number },
    reason: 'refused.',
    refusal,
  }));
  const topology = topologyOf(views, silences);
  const findings = findProblems(topology);
  return {
    findings,
    outlook: outlookOf(topology, findings),
    advice: findings.map((one) => shownFinding(one).cure).join(),
  };
}

const withSlots = (number: number, slots: string): Member[] =>
  threeAndThree.map((one) => (one.number === number ? { ...one, slots } : one));

it.each<[string, string, Scene]>([
  ['yes', 'in about 16 s: 127.0.0.1:7006 will be elected', {}],
  ['yes', 'in about 2 s', { downSeconds: 16, listed: { flags: 'fail' } }],
  ['yes', 'will be elected', { members: withSlots(1, `0-5460 [7->-${idOf(2)}]`) }],
  [
    'yes',
    'That discards every write',
    { downSeconds: -1, settings: { 'cluster-replica-validity-factor': '0' } },
  ],
  ['yes', 'is loading', { refusal: 'loading' }],
  ['yes', 'Do not wait', { refusal: 'loading', settings: { appendonly: 'no' } }],
  ['unknown', 'busy with a script', { refusal: 'busy' }],
  ['unknown', 'If it has failed, a replica will be elected', { listed: { link: 'connected' } }],
  ['no', 'All slots are served', { silent: [6] }],
])('advises no forced repair if the outlook is %s: %s', (heals, words, scene) => {
  const { outlook, advice } = checked(scene);
  expect(plain(outlook)).toMatchObject({ heals, message: expect.stringContaining(words) });
  expect(advice).not.toContain('--fix-with-unreachable-masters');
});

it.each<[string, string, Scene]>([
  ['no', 'has no replica', { members: threeMasters }],
  ['no', 'has no live replica', { silent: [3, 6] }],
  ['no', 'needs 2 of the 3 masters, and 1 can vote', { silent: [2, 3] }],
  ['no', 'cluster-replica-no-failover', { settings: { 'cluster-replica-no-failover': 'yes' } }],
  ['no', 'has not been connected', { downSeconds: -1 }],
  ['no', 'for 200 s, longer', { downSeconds: 200 }],
  ['no', 'for 170 s, soon longer', { downSeconds: 170 }],
  ['unknown', 'overdue', { downSeconds: 60, listed: { flags: 'fail' } }],
])('promises no election, and advises a repair, if the outlook is %s: %s', (heals, words, scene) => {
  const { outlook, advice } = checked(scene);
  expect(plain(outlook)).toMatchObject({ heals, message: expect.stringContaining(words) });
  expect(advice).toContain('--fix-with-unreachable-masters');
});

it('has no outlook for a healthy cluster', () => {
  expect(checked({ silent: [] }).outlook).toBeUndefined();
});

it('advises a wait that outlasts a long node timeout', () => {
  expect(checked({ settings: { 'cluster-node-timeout': '60000' } }).advice).toContain('--timeout 3m');
});

it('gives a command once that promotes two replicas', () => {
  expect(
    remedyLines(checked({ silent: [2, 3] }).findings).filter((line) => plainText(line).includes('trib fix')),
  ).toHaveLength(1);
});

it('shortens scattered slots in messages, but not in the data', () => {
  const scattered = Array.from({ length: 500 }, (_, index) => 11_000 + 2 * index).join(' ');
  const { findings } = checked({ members: withSlots(3, scattered) });
  expect(findings.filter(({ message }) => /[\d,-]{77}/.test(rendered(message)))).toEqual([]);
  expect(findings.find(({ kind }) => kind === 'master-unavailable')?.slots).toHaveLength(500);
});
