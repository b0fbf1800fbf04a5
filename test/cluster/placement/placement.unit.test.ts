import { describe, expect, it } from 'vitest';
import { divideSlots, type Placeable, placeNodes } from '../../../src/cluster/placement/new-cluster.ts';
import { seededRandom } from '../../../src/core/random.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';
import { sampleOf } from '../../tiers/slow.ts';

/** One node per letter; nodes of the same letter share a host. */
function nodesOn(hosts: string): Placeable[] {
  return [...hosts].map((host, index) => ({ id: `n${index}`, address: { host, port: 7000 + index } }));
}

const placed = (hosts: string, replicas: number) => placeNodes(nodesOn(hosts), replicas, seededRandom(1));

/** The hosts of a master and of one of its replicas. */
interface Pair {
  readonly shard: string;
  readonly master: string;
  readonly replica: string;
}
type Flaws = readonly [withMaster: number, together: number];

/** Counts the replicas on the host of their master, and the others that share a host within their shard. */
function flawsOf(pairs: readonly Pair[]): Flaws {
  const away = pairs.filter(({ master, replica }) => master !== replica);
  const together = away.filter((one) =>
    away.some((other) => other !== one && other.shard === one.shard && other.replica === one.replica),
  );
  return [pairs.length - away.length, together.length];
}

/** Returns each distinct order of the hosts. */
function ordersOf(hosts: readonly string[]): string[][] {
  if (hosts.length === 0) return [[]];
  return [...new Set(hosts)].flatMap((host) =>
    ordersOf(hosts.toSpliced(hosts.indexOf(host), 1)).map((rest) => [host, ...rest]),
  );
}

/** Returns the flaws of the placement, and those of the best of all ways to give these replicas to these masters. */
function separationOf(hosts: string, perMaster: number) {
  const { replicas, antiAffinity } = placed(hosts, perMaster);
  const pairs = replicas.map(({ node, master }) => ({
    shard: master.id,
    master: master.address.host,
    replica: node.address.host,
  }));
  const [best] = ordersOf(pairs.map(({ replica }) => replica))
    .map((order) => flawsOf(pairs.map((pair, index) => ({ ...pair, replica: String(order[index]) }))))
    .sort((one, other) => one[0] - other[0] || one[1] - other[1]);
  return { flaws: flawsOf(pairs), best, antiAffinity };
}

describe('divideSlots', () => {
  // Output of redis-cli 7.0.15 --cluster create.
  it.each([
    [3, ['0-5460', '5461-10922', '10923-16383']],
    [5, ['0-3276', '3277-6553', '6554-9829', '9830-13106', '13107-16383']],
    [7, ['0-2340', '2341-4680', '4681-7021', '7022-9361', '9362-11702', '11703-14042', '14043-16383']],
  ])('gives %i masters the same slots as redis-cli', (count, expected) => {
    expect(divideSlots(count).map(({ first, last }) => `${first}-${last}`)).toEqual(expected);
  });

  it('covers every slot once, in shares that differ by at most one', async () => {
    await forAll([fc.integer({ min: 1, max: 1000 })], { numRuns: sampleOf(100) }, (count) => {
      const ranges = divideSlots(count);
      expect(ranges[0]?.first).toBe(0);
      expect(ranges.at(-1)?.last).toBe(16383);
      for (const [index, { first }] of ranges.entries()) {
        if (index > 0) expect(first).toBe((ranges[index - 1]?.last ?? 0) + 1);
      }
      const sizes = ranges.map(({ first, last }) => last - first + 1);
      expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
    });
  });
});

describe('placeNodes', () => {
  it('gives the same layout as redis-cli on a single host', () => {
    const { masters, replicas, antiAffinity } = placed('aaaaaa', 1);
    expect(masters.map(({ node }) => node.id)).toEqual(['n0', 'n1', 'n2']);
    expect(replicas.map(({ node, master }) => `${node.id}>${master.id}`)).toEqual([
      'n4>n0',
      'n5>n1',
      'n3>n2',
    ]);
    expect(antiAffinity).toBe('replica-with-master');
  });

  it('takes masters from all hosts, and puts replicas on other hosts than their masters', () => {
    const { masters, replicas, antiAffinity } = placed('aabbcc', 1);
    expect(new Set(masters.map(({ node }) => node.address.host)).size).toBe(3);
    for (const { node, master } of replicas) expect(node.address.host).not.toBe(master.address.host);
    expect(antiAffinity).toBe('perfect');
  });

  it('spreads the replicas of one master', () => {
    const { replicas, antiAffinity } = placed('aaabbbccc', 2);
    for (const master of ['n0', 'n3', 'n6']) {
      const hosts = replicas
        .filter((place) => place.master.id === master)
        .map(({ node }) => node.address.host);
      expect(new Set(hosts).size).toBe(2);
    }
    expect(antiAffinity).toBe('perfect');
  });

  it('gives remaining nodes to the masters in turn', () => {
    const { replicas } = placed('aaaaaaaa', 1);
    expect(replicas).toHaveLength(4);
    const perMaster = ['n0', 'n1', 'n2', 'n3'].map(
      (id) => replicas.filter(({ master }) => master.id === id).length,
    );
    expect(perMaster).toEqual([1, 1, 1, 1]);
    expect(placed('aaaaaaa', 1).replicas.filter(({ master }) => master.id === 'n0')).toHaveLength(2);
  });

  it('does not call it perfect if the replicas of a shard must share a host', () => {
    expect(placed('aaaaaabbbbbb', 2).antiAffinity).toBe('replicas-together');
  });

  it.each(['aaabbbccc', 'aaabbbccd', 'abbcccddd', 'aabbccddd', 'aaaabbbbcccc', 'aaabbbcccddd'])(
    'finds the best possible separation of %s',
    (hosts) => {
      const { flaws, best } = separationOf(hosts, 2);
      expect(flaws).toEqual(best);
    },
  );

  // The search only swaps pairs. On uneven hosts, such as "bddbcbddc", it can leave more replicas together than necessary.
  it('finds the best possible separation from the masters on any hosts, and grades the result', async () => {
    const hosts = fc.string({ unit: fc.constantFrom('a', 'b', 'c', 'd'), minLength: 9, maxLength: 12 });
    await forAll(
      [hosts, fc.integer({ min: 1, max: 2 })],
      { seed: 1, numRuns: sampleOf(50) },
      (letters, perMaster) => {
        const { flaws, best, antiAffinity } = separationOf(letters, perMaster);
        const [withMaster, together] = flaws;
        expect(withMaster).toBe(best?.[0]);
        expect(antiAffinity).toBe(
          withMaster > 0 ? 'replica-with-master' : together > 0 ? 'replicas-together' : 'perfect',
        );
      },
    );
  });

  it('uses every node once, and keeps the number of replicas', async () => {
    const hosts = fc.array(fc.constantFrom('a', 'b', 'c', 'd'), { minLength: 6, maxLength: 24 });
    await forAll(
      [hosts, fc.integer({ min: 0, max: 2 }), fc.integer()],
      { numRuns: sampleOf(50) },
      (letters, replicas, seed) => {
        const nodes = nodesOn(letters.join(''));
        const count = Math.floor(nodes.length / (replicas + 1));
        if (count < 3) return;
        const result = placeNodes(nodes, replicas, seededRandom(seed));
        const used = [
          ...result.masters.map(({ node }) => node.id),
          ...result.replicas.map(({ node }) => node.id),
        ];
        expect(used.sort()).toEqual(nodes.map(({ id }) => id).sort());
        for (const { node } of result.masters) {
          const own = result.replicas.filter(({ master }) => master.id === node.id).length;
          expect(own).toBeGreaterThanOrEqual(replicas);
        }
      },
    );
  });
});
