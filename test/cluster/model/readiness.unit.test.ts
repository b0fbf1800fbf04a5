import { describe, expect, it } from 'vitest';
import { type Condition, goalsOf, missingFor } from '../../../src/cluster/model/readiness.ts';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { rendered } from '../../../src/core/render.ts';
import {
  clusterOf,
  type Member,
  threeAndThree,
  threeMasters,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

const missing = (condition: Condition, topology: Topology): string[] =>
  missingFor(condition, topology, goalsOf(topology)).map(rendered);

describe('missingFor', () => {
  const withoutFourth = threeAndThree.filter(({ number }) => number !== 4);
  const asMaster = (number: number): Member[] =>
    threeAndThree.map((member) => (member.number === number ? { number } : member));
  const silent = [{ address: { host: '127.0.0.1', port: 7003 }, reason: 'gone' }];

  it('returns nothing for a healthy cluster', () => {
    for (const condition of ['ok', 'converged', 'replicas'] as const) {
      expect(missing(condition, clusterOf(threeAndThree))).toEqual([]);
    }
  });

  it.each<[string, Condition, Topology, string]>([
    [
      'a node that refuses clients',
      'ok',
      clusterOf(threeMasters, { state: 'fail', keyCount: 1 }),
      '127.0.0.1:7001 refuses clients',
    ],
    ['unassigned slots', 'ok', clusterOf(threeMasters.slice(1)), '5461 slots have no master'],
    [
      'a master that is away',
      'ok',
      topologyOf([viewOf(1, threeMasters), viewOf(2, threeMasters)], silent),
      '127.0.0.1:7003 does not answer',
    ],
    [
      'a replica that is away',
      'converged',
      topologyOf(threeAndThree.slice(0, 5).map(({ number }) => viewOf(number, threeAndThree))),
      '127.0.0.1:7006 does not answer',
    ],
    [
      'a node that some do not know',
      'converged',
      topologyOf(
        threeAndThree.map(({ number }) => viewOf(number, number === 2 ? withoutFourth : threeAndThree)),
      ),
      '127.0.0.1:7002 does not know 127.0.0.1:7004',
    ],
    [
      'a handshake under way',
      'converged',
      topologyOf(
        threeMasters.map(({ number }) =>
          viewOf(number, number === 1 ? [...threeMasters, { number: 9, flags: 'handshake' }] : threeMasters),
        ),
      ),
      '127.0.0.1:7001 has handshakes in progress',
    ],
    [
      'a role that some do not know',
      'converged',
      topologyOf(
        threeAndThree.map(({ number }) => viewOf(number, number === 3 ? asMaster(4) : threeAndThree)),
      ),
      '127.0.0.1:7003 does not know the role of 127.0.0.1:7004',
    ],
    [
      'a replica without its link',
      'replicas',
      clusterOf(threeAndThree, { masterLinkUp: false }),
      'replica 127.0.0.1:7004 is not up to date: it is not connected to its master yet',
    ],
    [
      'a replica that is being filled',
      'replicas',
      clusterOf(threeAndThree, { replication: { syncing: true } }),
      'replica 127.0.0.1:7004 is not up to date: it is loading the data of its master',
    ],
  ])('%s', (_, condition, topology, what) => {
    expect(missing(condition, topology)).toContain(what);
  });

  it('ignores nodes that serve no slots: unreachable replicas and replaced masters', () => {
    const after: Member[] = [
      { number: 1, flags: 'fail' },
      { number: 4, slots: '0-5460', epoch: 7 },
      ...threeMasters.slice(1),
      { number: 5, replicaOf: 2 },
      { number: 6, replicaOf: 3, flags: 'fail' },
    ];
    const answering = topologyOf([4, 2, 3, 5].map((number) => viewOf(number, after)));
    expect(missing('ok', answering)).toEqual([]);
    expect(missing('converged', answering)).toEqual(
      expect.arrayContaining(['127.0.0.1:7001 does not answer', '127.0.0.1:7006 does not answer']),
    );
    expect(missing('replicas', answering)).toEqual([
      'replica 127.0.0.1:7006 is not up to date: it does not answer',
    ]);
  });

  it('reports slots about which nodes disagree', () => {
    const other = threeMasters.map((member) =>
      member.number === 1 ? { ...member, slots: '0-5459' } : member,
    );
    const views = threeMasters.map(({ number }) => viewOf(number, number === 2 ? other : threeMasters));
    expect(missing('converged', topologyOf(views)).join()).toContain('disagree about slots 5460');
  });

  it('compares a replica with the offset that its master had at first', () => {
    const at = (master: number, replica: number): Topology =>
      topologyOf(
        threeAndThree.map(({ number }) =>
          viewOf(number, threeAndThree, { replication: { offset: number < 4 ? master : replica } }),
        ),
      );
    const goals = goalsOf(at(1000, 0));
    expect(plain(missingFor('replicas', at(1500, 990), goals))).toContain(
      'replica 127.0.0.1:7004 is not up to date: it is 10 bytes behind',
    );
    expect(missingFor('replicas', at(9000, 1000), goals)).toEqual([]);
  });
});
