import { expect, it } from 'vitest';
import { Discovery } from '../../../src/cluster/model/discovery.ts';
import type { NodeView, Topology } from '../../../src/cluster/model/topology.ts';
import { planFailover } from '../../../src/operations/failover/plan.ts';
import { shownProblems } from '../../helpers/fakes/shown-problems.ts';
import {
  idOf,
  type Member,
  threeAndThree,
  threeMasters,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';

const at = (number: number) => ({ host: '127.0.0.1', port: 7000 + number });

function remediesOf(topology: Topology, kind: string) {
  return shownProblems(topology).find((finding) => finding.kind === kind)?.remedies ?? [];
}

function failing(members: readonly Member[], isFailing: (number: number) => boolean): Member[] {
  return members.map((member) =>
    isFailing(member.number) ? { ...member, flags: 'fail', link: 'disconnected' } : member,
  );
}

/** Adds a node that knows no other at the address of node `number`. */
function withStranger(topology: Topology, number: number, slots: string, parts: Partial<NodeView>): Topology {
  const view = { ...viewOf(9, [{ number: 9, slots }]), address: at(number), ...parts };
  return { ...topology, outsiders: topologyOf([view]).nodes };
}

it.each([
  ['another history', 'new', ['save', 'connect']],
  ['its history', 'shard', ['connect']],
])('saves a replica that is cut off, unless its master continues it: %s', (_, id, actions) => {
  const majority = failing(threeAndThree, (number) => number === 4);
  const topology = topologyOf([
    viewOf(1, majority, { keyCount: 20, replication: { id, offset: 900 } }),
    ...[2, 3, 5, 6].map((number) => viewOf(number, majority)),
    viewOf(
      4,
      failing(threeAndThree, (number) => number !== 4),
      { keyCount: 18, masterLinkUp: false, replication: { id: 'shard', offset: 500, downSeconds: 5 } },
    ),
  ]);
  expect(remediesOf(topology, 'partition').map(({ action }) => action)).toEqual(actions);
});

it('names listed addresses that do not answer before it advises a new cluster', () => {
  const lone = viewOf(1, [{ number: 1 }]);
  const found = new Discovery(lone, [at(1), at(2)], { isFirstShared: false, detours: new Map() });
  found.add(found.unasked().map((address) => ({ address, reason: 'connection refused' })));
  expect(remediesOf(found.topology(lone), 'not-in-cluster').slice(0, 2)).toMatchObject([
    { action: 'start', text: expect.stringContaining('127.0.0.1:7002') },
    { command: expect.stringContaining('trib create'), alternative: true },
  ]);
});

it('does not offer an empty, barred replica as the copy of a failed master', () => {
  const members = failing(threeAndThree, (number) => number === 1).map((member) =>
    member.number === 4 ? { ...member, flags: 'nofailover' } : member,
  );
  const fresh = viewOf(4, members, { masterLinkUp: false, replication: { downSeconds: 1 } });
  const topology = topologyOf([
    ...[2, 3, 5, 6].map((number) => viewOf(number, members, { keyCount: 9 })),
    fresh,
  ]);
  expect(remediesOf(topology, 'master-unavailable').filter(({ action }) => action !== 'list')).toMatchObject([
    { action: 'start' },
    { action: 'run', command: expect.stringContaining('--allow-data-loss') },
  ]);
});

it('warns that the files of a failed master may be older than a restarted replica', () => {
  const members = failing(threeAndThree, (number) => number === 1);
  const back = viewOf(4, members, { keyCount: 9, masterLinkUp: false, replication: { downSeconds: -1 } });
  const topology = topologyOf([...[2, 3, 5, 6].map((number) => viewOf(number, members)), back]);
  const start = remediesOf(topology, 'master-unavailable').find(({ action }) => action === 'start');
  expect(start?.text).toMatch(/7001 again, with its data, unless that is older than the data of \S+7004$/);
});

it('removes an old ID by that ID, since peers may drop its address at any time', () => {
  const members = failing(threeAndThree, (number) => number === 4);
  const topology = topologyOf([1, 2, 3, 5, 6].map((number) => viewOf(number, members)));
  expect(remediesOf(withStranger(topology, 4, '', {}), 'unreachable').at(-1)?.command).toBe(
    `trib del-node 127.0.0.1:7001 ${idOf(4)}`,
  );
});

it.each([
  ['5', ['run']],
  ['', ['connect', 'run']],
])('asks for the bus port after an adoption has failed to join (slots "%s")', (slots, actions) => {
  const members = threeMasters.map(
    (member): Member =>
      member.number === 1 ? { ...member, host: '', flags: 'fail,noaddr', link: 'disconnected' } : member,
  );
  const topology = withStranger(topologyOf([2, 3].map((number) => viewOf(number, members))), 1, slots, {
    keyCount: 3,
    keysBySlot: new Map([[5, 3]]),
  });
  expect(remediesOf(topology, 'master-unavailable').map(({ action }) => action)).toEqual(actions);
});

it.each([
  [[1], true],
  [[1, 4], false],
])('offers to promote a restarted replica only if its peers reach it (failing: %j)', (numbers, isOffered) => {
  const topology = topologyOf([
    ...[2, 3, 5, 6].map((self) =>
      viewOf(
        self,
        failing(threeAndThree, (number) => numbers.includes(number)),
      ),
    ),
    viewOf(
      4,
      failing(threeAndThree, (number) => number === 1),
      { keyCount: 9, masterLinkUp: false },
    ),
  ]);
  expect(remediesOf(topology, 'master-unavailable').some(({ action }) => action === 'run')).toBe(isOffered);
});

it('sees a split although a node that has just restarted suspects nobody', () => {
  const promoted = threeAndThree.map((member) =>
    member.number === 4
      ? { number: 4, slots: '0-5460', epoch: 9 }
      : member.number === 1
        ? { number: 1 }
        : member,
  );
  const topology = topologyOf([
    ...[2, 3, 4, 6].map((self) =>
      viewOf(
        self,
        failing(promoted, (number) => number === 1 || number === 5),
      ),
    ),
    viewOf(
      1,
      failing(threeAndThree, (number) => number !== 1 && number !== 5),
      { keyCount: 9 },
    ),
    viewOf(5, threeAndThree, { masterLinkUp: false }),
  ]);
  expect(remediesOf(topology, 'split-brain')).toMatchObject([
    { action: 'save', nodes: [idOf(1)] },
    { action: 'connect' },
  ]);
});

it.each([
  ['without a replica', threeMasters, 'trib scale 127.0.0.1:7001 --add 127.0.0.1:7003 --replicas 0'],
  ['with a replica', threeAndThree, 'trib add-node 127.0.0.1:7003 127.0.0.1:7001 --replica'],
])('advises how a master %s that has returned empty joins again', (_, members, command) => {
  const seen = failing(members, (number) => number === 3);
  const views = members.filter(({ number }) => number !== 3).map(({ number }) => viewOf(number, seen));
  expect(remediesOf(withStranger(topologyOf(views), 3, '', {}), 'outsider')[0]?.command).toBe(command);
});

it('advises masterauth before a forced failover, although the replica shows a transfer', () => {
  const parts = (number: number): Partial<NodeView> =>
    number === 4
      ? {
          masterLinkUp: false,
          replication: { syncing: true, offset: 0, silentSeconds: 0 },
          settings: new Map([['masterauth', '']]),
        }
      : { settings: new Map([['requirepass', 'secret']]) };
  const views = threeAndThree.map(({ number }) => ({
    ...viewOf(number, threeAndThree, { keyCount: 5 }),
    ...parts(number),
  }));
  expect(() => planFailover(topologyOf(views), { replicaId: idOf(4), way: 'manual' })).toThrow(
    expect.objectContaining({ hint: expect.stringMatching(/^Its masterauth is not .*--force/s) }),
  );
});
