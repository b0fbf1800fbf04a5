import { describe, expect, it } from 'vitest';
import type { NodeView, Silence, Topology } from '../../src/cluster/model/topology.ts';
import { rendered } from '../../src/core/render.ts';
import { planFailover } from '../../src/operations/failover/plan.ts';
import { planFix } from '../../src/operations/fix/plan.ts';
import { refuseEscalation } from '../../src/operations/fix/plan-scope.ts';
import { findDataLoss } from '../../src/plan/data-loss.ts';
import { defaultMoveOptions, describeStep, type Plan } from '../../src/plan/plan.ts';
import { parsePlan, serialisePlan } from '../../src/plan/plan-file.ts';
import { sentinelHostsIn } from '../../src/protocol/text/server-replies.ts';
import { shownProblems } from '../helpers/fakes/shown-problems.ts';
import {
  clusterOf,
  idOf,
  type Member,
  threeAndThree,
  threeMasters,
  topologyOf,
  type ViewOptions,
  viewOf,
} from '../helpers/fakes/views.ts';
import { plain } from '../helpers/programs/plain.ts';
import { wordsOfLine } from '../helpers/programs/printed-commands.ts';

const short = (text: string): string => text.replaceAll('127.0.0.1:700', 'N');
const repair = (topology: Topology): Plan =>
  planFix(
    topology,
    { keys: new Map() },
    { searchOwners: false, withUnreachable: true, options: defaultMoveOptions },
  );
const stepsOf = (topology: Topology): string[] =>
  repair(topology).steps.map(describeStep).map(rendered).map(short);
const lossOf = (plan: Plan, topology: Topology) => findDataLoss(plan, topology).map(({ keys }) => keys);

/** The commands that check advises for errors, and the actions of remedies without one. */
function advice(topology: Topology): string[] {
  return shownProblems(topology)
    .flatMap(({ severity, remedies = [] }) => (severity === 'error' ? remedies : []))
    .map(({ action, command = action }) => short(wordsOfLine(command).join(' ')));
}

function copy(keyCount: number, offset: number, id = 'shard', downSeconds = 5): ViewOptions {
  return { keyCount, masterLinkUp: false, replication: { id, offset, downSeconds } };
}

/** Master 1 and the `dead` ones have failed. Nodes 4, 5 and so on are replicas of master 1. */
function outage(
  copies: readonly ViewOptions[],
  dead: readonly number[] = [],
  silences: Silence[] = [],
): Topology {
  const isDead = ({ number }: Member): boolean => number === 1 || dead.includes(number);
  const members = [
    ...threeMasters,
    ...copies.map((_, index) => ({ number: 4 + index, replicaOf: 1, epoch: 1 })),
  ].map((member): Member => (isDead(member) ? { ...member, flags: 'fail', link: 'disconnected' } : member));
  return topologyOf(
    members
      .filter((member) => !isDead(member))
      .map(({ number }) => viewOf(number, members, copies[number - 4])),
    silences,
  );
}

describe('of two replicas', () => {
  it.each([
    ['one restarted empty', copy(0, 1, 'new', -1), copy(100, 0), [100, undefined]],
    ['one has the offset of another history', copy(3, 9000, 'other'), copy(100, 500), [97]],
    ['one lost its link long ago', copy(80, 400, 'shard', 900), copy(100, 500), [20]],
    ['one lags as usual', copy(95, 400), copy(100, 500), []],
    ['one missed deletions', copy(100, 400), copy(10, 500), []],
  ])('%s: fix promotes the other, and a failover to it states the loss', (_, worse, better, loss) => {
    const topology = outage([worse, better]);
    expect(stepsOf(topology)[0]).toBe('promote N5 to replace its master N1 (takeover)');
    expect(lossOf(repair(topology), topology)).toEqual([]);
    expect(advice(topology)).toEqual([
      'trib check N2',
      'trib fix N2 --fix-with-unreachable-masters',
      'start',
    ]);
    expect(lossOf(planFailover(topology, { replicaId: idOf(4), way: 'force' }), topology)).toEqual(loss);
  });
});

describe('check', () => {
  it('promotes a replica without giving up a shard whose master may return', () => {
    expect(advice(outage([copy(100, 500)], [2]))).toEqual([
      'trib failover N3 N4 --takeover',
      'start',
      'start',
      'trib check N3,HOST:PORT',
      'trib fix N3 --fix-with-unreachable-masters',
      'inspect',
    ]);
  });

  it('waits for a master that is loading, which fix does not replace', () => {
    const address = { host: '127.0.0.1', port: 7001 };
    const topology = outage(
      [],
      [],
      [{ address, reason: 'LOADING', refusal: 'loading', loadedPercent: 42.5 }],
    );
    expect(advice(topology)).toEqual(['wait']);
    expect(() => repair(topology)).toThrow('is loading its data (42 %)');
    expect(lossOf(repair(outage([])), topology)).toEqual([undefined]);
  });

  it('explains two entangled clusters, and joining them counts as a loss', () => {
    const second = threeMasters.map((member) => ({ ...member, number: member.number + 3 }));
    const heardOf = [...second, ...threeMasters.map(({ number }) => ({ number }))];
    const topology = topologyOf([
      ...[4, 5, 6].map((number) => viewOf(number, heardOf, { keyCount: 7 })),
      ...[1, 2, 3].map((number) => viewOf(number, threeMasters, { keyCount: 100 })),
    ]);
    expect(short(shownProblems(topology)[0]?.message ?? '')).toContain(
      'N4, N5, N6 with 21 keys; N1, N2, N3 with 300 keys',
    );
    expect(advice(topology)).toEqual([
      ...Array(3).fill(expect.stringContaining('--rdb')),
      'inspect',
      'trib fix N4,N1,N2,N3,N5,N6 --allow-data-loss',
    ]);
    expect(lossOf(repair(topology), topology)).toEqual([100, 100, 100]);
  });

  it('names a layout in which no failover can win a vote', () => {
    const members = [
      { number: 1, slots: '0-16383' },
      { number: 2 },
      { number: 3 },
      { number: 4, replicaOf: 1 },
    ];
    expect(shownProblems(clusterOf(members)).map(({ kind }) => kind)).toEqual(['no-failover-majority']);
  });

  it.each([
    [
      { sync_full: '4', client_output_buffer_limit_disconnections: '3' },
      'closed 3 connections at the output buffer limit',
    ],
    [{ rdb_last_bgsave_status: 'err' }, 'snapshot of its master failed'],
    [{ sync_full: '1' }, 'Wait for it'],
  ])('explains a missing link from the counters %o', (fields, text) => {
    const topology = clusterOf(threeAndThree, { masterLinkUp: false, info: new Map(Object.entries(fields)) });
    expect(shownProblems(topology)[0]?.cure).toContain(text);
  });

  it('recognises Sentinels among the clients of a server', () => {
    const clients = ['sentinel-0a1b2c3d-cmd', 'shop'].map(
      (name, index) => `id=${index} addr=10.0.0.${index}:4711 fd=8 name=${name} age=1`,
    );
    expect(sentinelHostsIn(clients.join('\n'))).toEqual(['10.0.0.0']);
  });
});

describe('fix', () => {
  it('makes the better of two replicas of each other their master', () => {
    const members = [...threeMasters.slice(1), { number: 1, replicaOf: 4 }, { number: 4, replicaOf: 1 }];
    const holder = (number: number): NodeView => ({
      ...viewOf(number, members, copy(9, 100 * number)),
      keysBySlot: new Map([[77, 9]]),
    });
    const topology = topologyOf([viewOf(2, members), viewOf(3, members), holder(1), holder(4)]);
    expect(stepsOf(topology)).toEqual(['make N4 the master of slots 0-5460, with the keys that it has']);
    expect(parsePlan(serialisePlan(repair(topology)))).toEqual(repair(topology));
    expect(lossOf(repair(outage([])), topology)).toEqual([9]);
  });

  it('attaches the replica of a replica to their master', () => {
    expect(stepsOf(clusterOf([...threeAndThree, { number: 7, replicaOf: 4 }]))).toEqual([
      'make N7 a replica of N1',
    ]);
  });

  it('gives up a shard in a later round only if it had no copy in the first', () => {
    const now = outage([]);
    expect(() => refuseEscalation(repair(now), outage([copy(100, 500)]), now)).toThrow('was not approved');
    expect(() => refuseEscalation(repair(now), now, now)).not.toThrow();
  });
});

describe('a replica that may be far behind its dead master', () => {
  /** The peers last reached master 1 this long ago. */
  function goneFor(seconds: number, topology: Topology): Topology {
    const failedSeconds = new Map([[idOf(1), seconds]]);
    return {
      ...topology,
      nodes: topology.nodes.map((node) => ({ ...node, view: node.view && { ...node.view, failedSeconds } })),
    };
  }
  const takeover = (topology: Topology): Plan =>
    planFailover(topology, { replicaId: idOf(4), way: 'takeover' });

  it.each([
    ['has only loaded a file', outage([copy(100, 1, 'new', -1)]), 'has not received'],
    [
      'lost its link earlier',
      goneFor(20, outage([copy(100, 500, 'shard', 80)])),
      'in the 60 seconds or more',
    ],
  ])('%s: check starts the master first, and a promotion states the loss', (_, topology, loss) => {
    expect(advice(topology)).toEqual([
      'redis-cli -h 127.0.0.1 -p 7004 save',
      'start',
      'trib check N2,HOST:PORT',
      'trib fix N2 --fix-with-unreachable-masters --allow-data-loss',
    ]);
    expect(shownProblems(topology)[0]?.remedies?.at(-1)).toMatchObject({
      alternative: true,
      discards: expect.stringContaining(loss),
    });
    for (const plan of [repair(topology), takeover(topology)])
      expect(plain(findDataLoss(plan, topology))).toMatchObject([
        { oldCopy: { writes: expect.stringContaining(loss) } },
      ]);
  });

  it('is promoted without that if it lost its link when the master failed', () => {
    const topology = goneFor(79, outage([copy(100, 500, 'shard', 80)]));
    expect(lossOf(repair(topology), topology)).toEqual([]);
  });

  it('is not forced on a live master with as many keys', () => {
    const options = [copy(100, 900), {}, {}, copy(100, 1, 'new', -1)];
    const topology = topologyOf(
      threeAndThree.map(({ number }) => viewOf(number, threeAndThree, options[number - 1])),
    );
    expect(lossOf(takeover(topology), topology)).toEqual([undefined]);
  });
});

it('fix assigns no slots while a node outside the shards has not counted its keys', () => {
  const members = [...threeMasters.slice(1), { number: 4 }];
  const views = members.map(({ number }) => viewOf(number, members));
  const uncounted = { ...(views[2] as NodeView), keyCount: 9, countFailure: 'It did not answer.' };
  expect(() => repair(topologyOf([...views.slice(0, 2), uncounted]))).toThrow('did not count its keys');
});
