import { describe, expect, it } from 'vitest';
import {
  type ClusterNode,
  replicasOf,
  slotHolders,
  type Topology,
} from '../../../src/cluster/model/topology.ts';
import { placeOf, spreadingPromotions } from '../../../src/cluster/placement/master-spread.ts';
import { seededRandom } from '../../../src/core/random.ts';
import { planAwayFrom } from '../../../src/operations/failover/plan-places.ts';
import { shownProblems } from '../../helpers/fakes/shown-problems.ts';
import { clusterOn } from '../../helpers/fakes/views.ts';

/** Lower is better: zones first, then hosts, then failovers. */
function costOf(masters: readonly ClusterNode[]): number {
  const pairs = (kind: 'zone' | 'host'): number =>
    masters.flatMap((a) => masters.filter((b) => placeOf(a, kind) === placeOf(b, kind))).length;
  return (
    pairs('zone') * 10_000 + pairs('host') * 100 + masters.filter(({ role }) => role === 'replica').length
  );
}

const crowded = [
  [1, 2],
  [1, 2],
  [2, 3],
];

describe('spreading masters', () => {
  it('is as good as the best of all choices', () => {
    for (let seed = 0; seed < 200; seed++) {
      const random = seededRandom(seed);
      const shards = Array.from({ length: 2 + random.below(6) }, () =>
        Array.from({ length: 1 + random.below(3) }, () => random.below(6)),
      );
      const topology = clusterOn(shards, (host) =>
        seed % 3 === 0 ? {} : { zone: `z${host % (1 + (seed % 3))}` },
      );
      const masters = slotHolders(topology);
      let all: ClusterNode[][] = [[]];
      for (const master of masters)
        all = all.flatMap((some) =>
          [master, ...replicasOf(topology, master.id)].map((node) => [...some, node]),
        );
      const promotions = spreadingPromotions(topology);
      const chosen = masters.map((node) => promotions.find(({ master }) => master === node)?.replica ?? node);
      expect(costOf(chosen), `seed ${seed}`).toBe(Math.min(...all.map(costOf)));
    }
  });

  it('is advised by check only where it helps', () => {
    const advised = (topology: Topology): string[] =>
      shownProblems(topology).flatMap(({ kind, cure }) =>
        /trib failover \S+ --spread/.test(cure ?? '') ? [kind] : [],
      );
    expect(advised(clusterOn(crowded))).toEqual(['majority-at-risk']);
    expect(advised(clusterOn(crowded, (host) => ({ masterLinkUp: host !== 3 })))).toEqual([]);
    // With two hosts, one always has the majority.
    expect(advised(clusterOn(Array(3).fill([1, 2])))).toEqual(['uneven-masters']);
    expect(advised(clusterOn(Array(3).fill([1, 1])))).toEqual([]);
  });
});

describe('a majority of masters on one host', () => {
  const directRemediesOf = (shards: number[][]): (string | undefined)[] =>
    shownProblems(clusterOn(shards)).flatMap(({ kind, cure }) => (kind === 'majority-at-risk' ? [cure] : []));

  it.each([
    ['there is no replica', [[1], [2], [2]]],
    ['there are only two hosts', Array(3).fill([2, 1])],
  ])('is advised to move a master, and no failover, if %s', (_, shards) => {
    expect(directRemediesOf(shards)).toEqual([
      expect.stringMatching(/^[^`]*`trib replace-node \S+ 10\.0\.0\.2:\d+ NEW/),
    ]);
  });

  it('is not advised to replace the node whose address was given', () => {
    const [cure = ''] = directRemediesOf([[1], [1], [2]]);
    const [, seed, moved] = /trib replace-node (\S+) (\S+)/.exec(cure) ?? [];
    expect(moved).toMatch(/^10\.0\.0\.1:/);
    expect(moved).not.toBe(seed);
  });

  it('gets no advice to move one of two masters, which would leave the risk as it is', () => {
    expect(directRemediesOf([[1], [2]])).toEqual([undefined, undefined]);
  });
});

describe('freeing a host', () => {
  const promoted = (topology: Topology): string[] =>
    planAwayFrom(
      topology,
      '10.0.0.1',
      topology.nodes.filter(({ ip }) => ip === '10.0.0.1'),
    ).steps.flatMap((step) => (step.kind === 'failover' ? [step.replica.address.host] : []));

  it('promotes replicas on the emptiest other hosts, and leaves other shards alone', () => {
    expect(
      promoted(
        clusterOn([
          [1, 1, 2, 3],
          [2, 4],
          [2, 1],
        ]),
      ),
    ).toEqual(['10.0.0.3']);
  });

  it('is refused if a master has no replica elsewhere that is in sync', () => {
    expect(() => promoted(clusterOn(crowded, () => ({ masterLinkUp: false })))).toThrow(
      'no replica outside 10.0.0.1',
    );
  });
});
