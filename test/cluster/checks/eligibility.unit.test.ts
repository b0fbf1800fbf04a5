import { expect, it } from 'vitest';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import { rendered } from '../../../src/core/render.ts';
import { threeAndThree, topologyOf, type ViewOptions, viewOf } from '../../helpers/fakes/views.ts';

const usual = {
  'cluster-node-timeout': '15000',
  'cluster-replica-validity-factor': '10',
  'repl-ping-replica-period': '10',
  'cluster-replica-no-failover': 'no',
};

/** Master 1 has the given replicas: 4, and maybe 7. */
function found(replicas: readonly ViewOptions[], changes: Record<string, string> = {}): string[] {
  const members = [...threeAndThree, ...(replicas.length > 1 ? [{ number: 7, replicaOf: 1, epoch: 1 }] : [])];
  const views = members.map(({ number }) =>
    viewOf(number, members, {
      info: new Map(),
      settings: new Map(Object.entries({ ...usual, ...(number === 4 && changes) })),
      ...replicas[[4, 7].indexOf(number)],
    }),
  );
  return findProblems(topologyOf(views)).flatMap(({ kind, message }) =>
    kind === 'no-automatic-failover' ? rendered(message) : [],
  );
}

const down = (downSeconds: number): ViewOptions => ({ masterLinkUp: false, replication: { downSeconds } });
const barred = { 'cluster-replica-no-failover': 'yes' };

it.each([
  ['has cluster-replica-no-failover set', {}, barred],
  ['has not been connected to it since it started or became a replica', down(-1), {}],
  ['has been without it for 176 s, longer than cluster-replica-validity-factor allows', down(176), {}],
])('reports a master whose only replica %s', (reason, replica, settings) => {
  expect(found([replica], settings)).toEqual([
    `No replica replaces master 127.0.0.1:7001 automatically: 127.0.0.1:7004 ${reason}.`,
  ]);
});

it.each([
  ['a second replica can be elected', [{}, {}], barred],
  ['the link is down for less than the limit', [down(175)], {}],
  ['there is no limit', [down(-1)], { 'cluster-replica-validity-factor': '0' }],
])('reports nothing if %s', (_, replicas, settings) => {
  expect(found(replicas, settings)).toEqual([]);
});
