/** What the unattended `create --rejoin` plans when all nodes have returned at new addresses. */

import { describe, expect, it } from 'vitest';
import { missingFor } from '../../../src/cluster/model/readiness.ts';
import type { ClusterNode } from '../../../src/cluster/model/topology.ts';
import { hasForeignData } from '../../../src/cluster/outages/copies.ts';
import { planRecovery } from '../../../src/cluster/outages/recovery.ts';
import { splitFindings } from '../../../src/cluster/outages/split-causes.ts';
import { shownFinding } from '../../../src/events/shown-events.ts';
import { planReconnect } from '../../../src/operations/create/plan-rejoin.ts';
import { recoverySteps } from '../../../src/operations/fix/plan-recovery.ts';
import { findDataLoss } from '../../../src/plan/data-loss.ts';
import { misledFollowers } from '../../../src/plan/hold-followers.ts';
import { type Plan, plainPlan } from '../../../src/plan/plan.ts';
import { refuseConcurrentRuns } from '../../../src/steps/reconnect.ts';
import {
  clusterOf,
  idOf,
  type Member,
  threeAndThree,
  topologyOf,
  type ViewOptions,
  viewOf,
} from '../../helpers/fakes/views.ts';
import { expectThrown } from '../../helpers/programs/events-of.ts';
import { plain } from '../../helpers/programs/plain.ts';

function moved(self: number, members: readonly Member[], options: ViewOptions = {}) {
  const seen = members.map(
    (one): Member => (one.number === self ? { ...one, host: '10.0.0.2' } : { ...one, link: 'disconnected' }),
  );
  return viewOf(self, seen, { keyCount: 100, masterLinkUp: false, state: 'fail', ...options });
}

const withReplica = (options: ViewOptions) =>
  topologyOf(threeAndThree.map(({ number }) => moved(number, threeAndThree, number === 4 ? options : {})));

it.each([0, 40, 700])('reconnects a replica with %i keys that have expired on its master', (expired) => {
  const views = threeAndThree.map(({ number }) =>
    number === 4
      ? { ...moved(4, threeAndThree, { keyCount: 100 + expired }), expiry: { volatile: expired, expired: 0 } }
      : { ...moved(number, threeAndThree), expiry: { volatile: 0, expired } },
  );
  expect(planReconnect(topologyOf(views))?.steps).toMatchObject([{ kind: 'reconnect' }]);
});

it('sees no loss of a master in the keys that it has expired, although the offset of its replica is higher', () => {
  const outagesAfter = (expired: number) => {
    const own: Record<number, object> = {
      1: {
        ...moved(1, threeAndThree, { replication: { id: 'a', offset: 1000 } }),
        expiry: { volatile: 0, expired },
      },
      4: {
        ...moved(4, threeAndThree, { keyCount: 132, replication: { id: 'a', offset: 1014 } }),
        expiry: { volatile: 32, expired: 0 },
      },
    };
    const views = threeAndThree.map(({ number }) => ({ ...moved(number, threeAndThree), ...own[number] }));
    return planRecovery(topologyOf(views)).outages.length;
  };
  expect([outagesAfter(32), outagesAfter(0)]).toEqual([0, 1]);
});

it('leaves a replica with more keys to a person', () => {
  expect(() => planReconnect(withReplica({ keyCount: 140 }))).toThrow(
    'has 140 keys, and would replace them by the 100',
  );
});

/** The master has loaded a snapshot of offset 1000. */
function withReplicaAt(offset: number, id = 'old') {
  const replications: Record<number, ViewOptions> = {
    1: { replication: { id: 'new', offset: 1000, former: { id: 'old', offset: 1000 } } },
    4: { replication: { id, offset } },
  };
  return topologyOf(threeAndThree.map(({ number }) => moved(number, threeAndThree, replications[number])));
}

describe.each([
  ['the same history', 'old'],
  ['a history that began after the snapshot', 'later'],
])('A replica with as many keys, but a higher offset in %s', (_, id) => {
  const topology = withReplicaAt(1500, id);
  const said = 'has a higher replication offset than its master';

  it('is left to a person', () => {
    expectThrown(() => planReconnect(topology), 'unsafe', said);
  });

  it('is a loss in the plan of fix', () => {
    const plan = plainPlan('fix', topology.seed, recoverySteps(topology, planRecovery(topology)));
    expect(plain(findDataLoss(plan, topology).map(({ ahead }) => ahead?.message))).toEqual([
      expect.stringContaining(said),
    ]);
  });

  it('is named by check, which advises no command that discards it in silence', () => {
    const [finding] = splitFindings(topology, planRecovery(topology)).map(shownFinding);
    expect(finding?.message).toContain(said);
    expect(finding?.remedies?.map(({ command }) => command)).toEqual([
      expect.stringMatching(/^trib failover .* --takeover --allow-data-loss$/),
      expect.stringMatching(/^trib check /),
      expect.stringMatching(/^trib fix .* --allow-data-loss$/),
    ]);
  });
});

it('bars only the replica from elections that finds another master at the former address of its own', () => {
  const addressOf = (number: number) => withReplica({}).nodes.find(({ id }) => id === idOf(number))?.address;
  const held = (number: number) => {
    const topology = withReplica({ replication: { source: addressOf(number) } });
    return misledFollowers(planReconnect(topology) as Plan, topology).map(({ id }) => id);
  };
  expect([held(1), held(2)]).toEqual([[], [idOf(4)]]);
});

it.each([
  ['behind its master', 500],
  ['level with its master', 1000],
  ['ahead only by three PINGs', 1042],
])('reconnects a replica that is %s', (_, offset) => {
  expect(planReconnect(withReplicaAt(offset))?.steps).toMatchObject([{ kind: 'reconnect' }]);
});

it('does not tell a master of its successor if that is gone', () => {
  const after: Member[] = [
    { number: 1 },
    { number: 4, slots: '0-5460', epoch: 7 },
    ...threeAndThree.filter(({ number }) => ![1, 4].includes(number)),
  ];
  const views = [moved(1, threeAndThree), ...[2, 3, 5, 6].map((number) => moved(number, after))];
  for (const order of [views, views.toReversed()])
    expect(() => planReconnect(topologyOf(order))).toThrow('may have the only copy');
});

it('sees that a replica follows the master of another shard', () => {
  const histories = ['a', 'b', 'c', 'b', 'b', 'c'];
  const cluster = topologyOf(
    histories.map((id, index) => viewOf(index + 1, threeAndThree, { replication: { id } })),
  );
  expect(cluster.nodes.filter((node: ClusterNode) => hasForeignData(cluster, node))).toEqual([
    cluster.nodes[3],
  ]);
});

it.each(['replicas', 'converged'] as const)('a blank node is not ready for %s', (condition) => {
  expect(missingFor(condition, clusterOf([{ number: 1 }]))).toHaveLength(1);
});

describe.each([
  ['before the node timeout', undefined],
  ['after it', 'fail?'],
])('A master that does not know of its successor, %s', (_, flags) => {
  const elected: Member[] = [
    { number: 1 },
    { number: 4, slots: '0-5460', epoch: 7 },
    ...threeAndThree.filter(({ number }) => ![1, 4].includes(number)),
  ];
  const ofMaster = threeAndThree.map((one): Member => (one.number === 1 || !flags ? one : { ...one, flags }));
  const viewsBeside = (members: readonly Member[]) =>
    threeAndThree.map(({ number }) => moved(number, number === 1 ? ofMaster : members));
  const topology = topologyOf(viewsBeside(elected));
  const said = 'would delete its 100 keys if they met';

  it('is left to a person', () => {
    expectThrown(() => planReconnect(topology), 'unsafe', said);
  });

  it('is a loss in the plan of fix', () => {
    const plan = plainPlan('fix', topology.seed, recoverySteps(topology, planRecovery(topology)));
    expect(findDataLoss(plan, topology)).toMatchObject([{ node: { id: idOf(1) }, keys: 100 }]);
  });

  it('stops a plan from before the election', () => {
    expect(() => refuseConcurrentRuns(viewsBeside(threeAndThree))).not.toThrow();
    expect(() => refuseConcurrentRuns(viewsBeside(elected))).toThrow(said);
  });
});

it('points a connected replica away from the former address of its master, and does not call it up to date', () => {
  const copying = (host: string) =>
    topologyOf(
      threeAndThree.map(({ number }) => {
        const view = viewOf(number, threeAndThree);
        const source = { host, port: 7001 };
        return number === 4 ? { ...view, replication: { ...view.replication, source } } : view;
      }),
    );
  const [right, wrong] = [copying('127.0.0.1'), copying('10.0.0.9')];
  expect(plain([planReconnect(right), missingFor('replicas', right)])).toEqual([undefined, []]);
  expect(planReconnect(wrong)?.steps).toMatchObject([{ kind: 'reconnect' }]);
  expect(plain(missingFor('replicas', wrong))).toEqual([expect.stringContaining('a former address')]);
});

it.each([
  ['fail', 'promote'],
  ['noaddr', 'give-up'],
])('takes an empty replica of a master with the flag %s for a reason to %s', (flags, action) => {
  const members = threeAndThree.map(
    (one): Member =>
      one.number === 1
        ? { ...one, flags, link: 'disconnected', ...(flags === 'noaddr' && { host: '' }) }
        : one,
  );
  const views = [2, 3, 4, 5, 6].map((number) =>
    viewOf(number, members, { keyCount: number === 4 ? 0 : 100 }),
  );
  expect(planRecovery(topologyOf(views)).outages).toMatchObject([{ decision: { action } }]);
});
