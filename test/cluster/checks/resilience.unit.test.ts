import { describe, expect, it } from 'vitest';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { rendered } from '../../../src/core/render.ts';
import {
  clusterOf,
  idOf,
  type Member,
  threeAndThree,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

const messages = (topology: Topology): string[] =>
  findProblems(topology).map(({ message }) => rendered(message));

/** Three masters and three replicas on the given hosts, in the order of their numbers. */
function onHosts(...hosts: readonly string[]): Topology {
  return clusterOf(threeAndThree.map((member, index): Member => ({ ...member, host: hosts[index] ?? '' })));
}

describe('findRisks', () => {
  it('reports nothing if all nodes share a host', () => {
    expect(messages(clusterOf(threeAndThree))).toEqual([]);
  });

  it('reports nothing if masters and their replicas are on different hosts', () => {
    expect(messages(onHosts('a', 'b', 'c', 'b', 'c', 'a'))).toEqual([]);
  });

  it('reports a replica on the host of its master', () => {
    expect(messages(onHosts('a', 'b', 'c', 'b', 'b', 'a'))).toEqual([
      'Replica b:7005 is on the host of its master b:7002: b.',
    ]);
  });

  it('reports a host with the majority of the masters', () => {
    expect(messages(onHosts('a', 'a', 'c', 'c', 'c', 'a'))).toEqual([
      'If host a fails, 2 of 3 masters fail with it. The rest is no majority, so no replica can be promoted.',
    ]);
  });

  it('recognises the host of a node that was given by another name', () => {
    const [first, ...others] = threeAndThree.map(({ number }) => viewOf(number, threeAndThree));
    if (first === undefined) throw new Error('no views');
    const seed = { ...first, address: { ...first.address, host: 'localhost' } };
    expect(messages(topologyOf([seed, ...others]))).toEqual([]);
  });

  it('compares zones if nodes report them', () => {
    const zones = ['x', 'x', 'y', 'y', 'x', 'y'];
    const views = threeAndThree.map(({ number }) =>
      viewOf(
        number,
        threeAndThree.map((member) => ({ ...member, host: `h${member.number}` })),
        { zone: zones[number - 1] ?? '' },
      ),
    );
    expect(messages(topologyOf(views))).toEqual([
      'Replica h5:7005 is in the zone of its master h2:7002: x.',
      'Replica h6:7006 is in the zone of its master h3:7003: y.',
      'If zone x fails, 2 of 3 masters fail with it. The rest is no majority, so no replica can be promoted.',
    ]);
  });

  it.each([
    ['far behind', 5, { offset: 1000 }, 'Replica 127.0.0.1:7005 is 2.5 MB behind its master 127.0.0.1:7002.'],
    [
      'cut off without knowing',
      5,
      { offset: 2_501_000, silentSeconds: 31 },
      'Replica 127.0.0.1:7005 has received nothing from its master for 31 s.',
    ],
  ])('reports a replica that is %s', (_, number, replication, message) => {
    const views = threeAndThree.map((member) =>
      viewOf(member.number, threeAndThree, {
        replication: member.number === number ? replication : { offset: 2_501_000 },
      }),
    );
    const [found, ...others] = findProblems(topologyOf(views));
    expect(others).toEqual([]);
    expect(plain(found)).toMatchObject({
      kind: 'replica-behind',
      severity: 'warning',
      message,
      nodes: [idOf(5)],
    });
  });

  it('reports a replica that is still synchronizing', () => {
    const views = threeAndThree.map(({ number }) =>
      viewOf(
        number,
        threeAndThree,
        number === 4 ? { masterLinkUp: false, replication: { syncing: true } } : {},
      ),
    );
    expect(messages(topologyOf(views))).toEqual([
      'Replicas that are still getting their copy: 127.0.0.1:7004.',
    ]);
  });
});
