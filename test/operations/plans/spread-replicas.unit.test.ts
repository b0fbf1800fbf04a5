import { describe, expect, it } from 'vitest';
import { summary } from '../../../src/cli/views/terminal/health.ts';
import {
  type ClusterNode,
  nodeById,
  slotHolders,
  type Topology,
} from '../../../src/cluster/model/topology.ts';
import { spreadingMoves } from '../../../src/cluster/placement/replica-spread.ts';
import { sumOf } from '../../../src/core/collections.ts';
import { seededRandom } from '../../../src/core/random.ts';
import { rendered } from '../../../src/core/render.ts';
import { limitsOfSpread, planSpreadReplicas } from '../../../src/operations/replicate/plan-spread.ts';
import { newFollowers, withHeldFollowers } from '../../../src/plan/hold-followers.ts';
import { mastersLeftAlone } from '../../../src/plan/replica-order.ts';
import { shownProblems } from '../../helpers/fakes/shown-problems.ts';
import {
  clusterOf,
  clusterOn,
  type Member,
  mastersWith,
  threeAndThree,
  threeMasters,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';

/** "12 21": a digit for the host of each node of each shard, the master first. */
const on = (shards: string): Topology => clusterOn(shards.split(' ').map((hosts) => [...hosts].map(Number)));

function afterSpread(topology: Topology): Topology {
  const moves = new Map(spreadingMoves(topology).map(({ node, master }) => [node, master.id]));
  return {
    ...topology,
    nodes: topology.nodes.map((node) => ({ ...node, masterId: moves.get(node) ?? node.masterId })),
  };
}

/** Lower is better. `homes`: the ID of a master for each of the replicas. */
function gradeOf(
  masters: readonly ClusterNode[],
  replicas: readonly ClusterNode[],
  homes: readonly unknown[],
): number {
  return sumOf(masters, ({ id, ip, view }) => {
    const shared = replicas
      .filter((_, at) => homes[at] === id)
      .map((node) => Number(node.ip === ip) + Number(node.view?.zone === view?.zone));
    if (shared.length === 0) return replicas.some(({ masterId }) => masterId === id) ? 1e6 : 0;
    return shared.length ** 2 * 1e4 + Math.min(...shared) * 100 + sumOf(shared);
  });
}

/** Follows the plan, and returns the IDs of the masters that lose their last electable copy for a time. */
function gapsOf(topology: Topology): string[] {
  const plan = planSpreadReplicas(topology);
  const homes = new Map(topology.nodes.map(({ id, masterId }) => [id, masterId]));
  const ready = new Map(homes);
  const gaps = new Set<string | undefined>();
  for (const step of withHeldFollowers(plan, newFollowers(plan, topology)).steps) {
    if (step.kind === 'replicate') homes.set(step.node.id, step.master.id);
    if (step.kind !== 'replica-failover') continue;
    for (const { id } of step.nodes) {
      ready.set(id, step.allow ? homes.get(id) : undefined);
      if (![...ready.values()].includes(homes.get(id))) gaps.add(homes.get(id));
    }
  }
  return slotHolders(topology).flatMap(({ id }) => (gaps.has(id) ? id : []));
}

describe('spreading replicas', () => {
  it('finds the best layout with the fewest copies, warns of each gap, and then changes nothing', () => {
    for (let seed = 0; seed < (process.env['TRIB_LONG'] ? 5000 : 80); seed++) {
      const random = seededRandom(seed);
      const shards = Array.from({ length: 2 + random.below(3) }, () => [random.below(4)]);
      for (let left = random.below(7); left > 0; left--)
        shards[seed % 3 === 0 ? random.below(shards.length) : left % shards.length]?.push(random.below(4));
      const topology = clusterOn(shards, (host) => (seed % 2 === 0 ? {} : { zone: `z${host % 2}` }));
      const [masters, replicas] = [slotHolders(topology), topology.nodes.filter(({ masterId }) => masterId)];
      let all: string[][] = [[]];
      for (const _ of replicas) all = all.flatMap((some) => masters.map(({ id }) => [...some, id]));
      const grades = all.map((homes) => gradeOf(masters, replicas, homes));
      const best = Math.min(...grades);
      const after = afterSpread(topology);
      const chosen = replicas.map(({ id }) => nodeById(after, id)?.masterId);
      expect(gradeOf(masters, replicas, chosen), `seed ${seed}`).toBe(best);
      expect(spreadingMoves(after), `seed ${seed}`).toEqual([]);

      const movers = (homes: readonly unknown[]) =>
        replicas.filter(({ masterId }, at) => masterId !== homes[at]);
      const isOnly = (node: ClusterNode) =>
        replicas.filter(({ masterId }) => masterId === node.masterId).length === 1;
      const hasRing = (homes: readonly unknown[]): boolean => {
        let stuck = movers(homes).filter(isOnly);
        for (const _ of replicas)
          stuck = stuck.filter((node) =>
            replicas.every((other, at) => homes[at] !== node.masterId || stuck.includes(other)),
          );
        return stuck.length > 0;
      };
      const gaps = gapsOf(topology);
      const good = all.filter((_, at) => grades[at] === best);
      const safe = good.filter((homes) => !hasRing(homes));
      expect(gaps.length > 0, `seed ${seed}: ${shards.join(' ')}`).toBe(safe.length === 0);
      const fewest = Math.min(...good.map((homes) => movers(homes).length));
      const opensRing =
        safe.length > 0 && good.some((homes) => movers(homes).length === fewest && hasRing(homes));
      expect(movers(chosen).length, `seed ${seed}`).toBeLessThanOrEqual(fewest + Number(opensRing));
      expect(
        mastersLeftAlone(planSpreadReplicas(topology), topology).map(({ id }) => id),
        `seed ${seed}`,
      ).toEqual(gaps);
    }
  });

  it.each([
    ['11 22 34', 2, 2],
    ['11 22 345', 3, 0],
    ['111 222', 4, 0],
  ])('%s takes %i copies, and leaves %i masters alone meanwhile', (shards, copies, gaps) => {
    expect([spreadingMoves(on(shards)).length, gapsOf(on(shards)).length]).toEqual([copies, gaps]);
  });

  it('moves all replicas of 90 nodes without a gap', () => {
    const topology = clusterOn(Array.from({ length: 30 }, (_, shard) => Array(3).fill(shard % 5)));
    expect([spreadingMoves(topology).length, gapsOf(topology)]).toEqual([60, []]);
  });

  const moved = (topology: Topology): string[] =>
    spreadingMoves(topology).map(({ node, master }) => `${node.address.port} to ${master.address.port}`);
  const ofFirst = (number: number, more?: Partial<Member>): Member => ({ number, replicaOf: 1, ...more });

  it('does not count a dead replica, and moves one that lacks its data anyway', () => {
    const members = [...threeAndThree.slice(0, 5), { number: 6, replicaOf: 3, flags: 'fail' }, ofFirst(7)];
    for (const copying of [4, 7]) {
      const views = [1, 2, 3, 4, 5, 7].map((self) =>
        viewOf(self, members, { masterLinkUp: self !== copying }),
      );
      expect(moved(topologyOf(views))).toEqual([`700${copying} to 7003`]);
    }
  });

  it('does not count a replica that its peers suspect, although it answers', () => {
    const members = [...threeAndThree.slice(0, 5), { number: 6, replicaOf: 3, flags: 'fail?' }, ofFirst(7)];
    expect(moved(clusterOf(members))).toEqual([expect.stringMatching(/^700[47] to 7003$/)]);
  });

  // The replica on host 3 is still copying, and would share its host with the last master.
  it.each([
    [[[1, 4, 3], [2, 5, 6], [3]], /^701[23] to 7021$/],
    [[[2, 5, 6], [1, 4, 3], [3]], /^700[23] to 7021$/],
  ])('takes a replica from the master that keeps another with its data: %j', (shards, move) => {
    const topology = clusterOn(shards, (host) => ({ masterLinkUp: host !== 3 }));
    expect(moved(topology)).toEqual([expect.stringMatching(move)]);
  });

  it('exchanges replicas that lack their data without a further copy', () => {
    const topology = clusterOn(
      [
        [1, 1],
        [2, 2],
        [3, 4, 5],
      ],
      (host) => ({ masterLinkUp: host > 2 }),
    );
    expect(moved(topology).sort()).toEqual(['7002 to 7011', '7012 to 7001']);
  });

  it('gives a replica to a master with a single slot', () => {
    const topology = clusterOf([...mastersWith('0-16382', '16383'), ofFirst(3), ofFirst(4)]);
    expect(moved(topology)).toEqual([expect.stringMatching(/ to 7002$/)]);
  });

  it('waits for a staying replica that is still copying', () => {
    const topology = clusterOn([[1, 1, 2], [2]], (host) => ({ masterLinkUp: host === 1 }));
    expect(planSpreadReplicas(topology).steps[0]).toMatchObject({
      kind: 'wait-replica-sync',
      replica: { address: { port: 7003 } },
    });
  });

  it('leaves shards without slots alone, and the only electable replica of a master', () => {
    const topology = clusterOf([
      ...threeMasters,
      ofFirst(4),
      ofFirst(5, { flags: 'nofailover' }),
      { number: 6 },
      { number: 7, replicaOf: 6 },
    ]);
    expect(moved(topology)).toEqual([]);
    expect(limitsOfSpread(topology).map(rendered).join('\n')).toMatch(
      /left out: .*7006.*7007\.\n.*keep their master: .*7005\.$/,
    );
    expect(summary(topology)).toContain('4 masters (1 without slots), 3 replicas');
  });

  it.each([
    ['11 23 32', ['replica-beside-master']],
    ['123 2 31', ['master-without-replica']],
    ['11 21 31', []],
    ['12 2 31', []],
    ['1234 23 31', []],
  ])('is advised by check for %s: %j', (shards, kinds) => {
    const advised = shownProblems(on(shards)).filter(({ cure }) => cure?.includes('trib replicate'));
    expect(advised.map(({ kind }) => kind)).toEqual(kinds);
  });
});
