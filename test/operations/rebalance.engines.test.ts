import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fillSlots } from '../../bench/clusters.ts';
import { startTraffic } from '../helpers/clients/traffic.ts';
import { loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { expectNoErrors, expectNothingLost, expectUndisturbed } from '../helpers/data/intact.ts';
import { expectDone, redisCli, trib } from '../helpers/programs/run.ts';
import {
  type LiveCluster,
  slotCountsOf,
  slotsOf,
  startCluster,
  textAt,
  textsOf,
} from '../helpers/servers/clusters.ts';
import { countCopies } from '../helpers/servers/copies.ts';
import { describeOn, describeOnRedis7, runsSlowTests } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';
import { meet, staysMaster } from './rebalance.shared.ts';

simulated();

const seed = 20_251_121;

describeOn((['bundled', 'redis-server'] as const).filter(runsSlowTests), (engine) => {
  describe('trib rebalance', () => {
    let live: LiveCluster;
    const dataset = makeDataset(5000, seed, Date.now());
    beforeAll(async () => {
      live = await startCluster(3, { spares: 3, engine, directives: staysMaster });
      await loadDataset(live.ports[0] ?? 0, dataset);
    });
    afterAll(() => live?.stop());

    const expectAllWell = async (): Promise<void> => {
      await expectNothingLost(live.ports[0] ?? 0, dataset);
      await expectNoErrors(live.ports[0] ?? 0);
    };

    it('does nothing in a balanced cluster and prints the line of redis-cli', async () => {
      const even = await expectDone('rebalance', live.seed);
      expect(even).toContain('\n*** No rebalancing needed! All nodes are within the 2.00% threshold.\n');
      const data = JSON.parse((await trib(['rebalance', live.seed, '--json'])).stdout);
      expect(data).toMatchObject({ ok: true, operation: 'rebalance', outcome: 'done', slots: 0, keys: 0 });
    });

    it('includes masters that were just added, and moves slots to them under traffic', async () => {
      const traffic = startTraffic(live.ports[0] ?? 0, 4);
      await meet(live, [3, 4, 5]);
      const done = await trib(['rebalance', live.seed, '--use-empty-masters']);
      await expectUndisturbed(traffic);
      expect([done.code, done.stderr]).toEqual([0, '']);
      expect(done.stdout).toContain('>>> Rebalancing across 6 nodes. Total weight = 6.00\n');
      // A line about a retry, the throttle or, after 10 s, the progress may interrupt the signs or precede them.
      const said = done.stdout
        .replaceAll(/^(?:\*\*\*|\[NOTE\] (?:Throttling|\d+% done:)) .*\n/gm, '')
        .replaceAll(/#\n(?=#)/g, '#');
      const moves = [...said.matchAll(/^Moving (\d+) slots from \S+ to \S+\n(#+)$/gm)];
      expect(moves).toHaveLength(3);
      expect(
        moves.map(([, slots, signs]) => signs?.length === Number(slots)),
        done.stdout,
      ).toEqual([true, true, true]);
      expect([...(await slotCountsOf(live))].sort()).toEqual([2730, 2730, 2731, 2731, 2731, 2731]);
      const ranges = await Promise.all(live.ports.map((_, index) => slotsOf(live, index)));
      expect(ranges.map((text) => text.split(' ').length)).toEqual([1, 1, 1, 1, 1, 1]);
      await expectAllWell();
      const again = await trib(['rebalance', live.seed, '--use-empty-masters']);
      expect(again.stdout).toContain('*** No rebalancing needed!');
    });

    it('accepts weights in every notation, and weight 0 drains a master', async () => {
      const [a, b, c] = [live.idOf(0), `:${live.ports[1]}`, live.idOf(2).slice(0, 12)];
      const words = ['--weight', `${a}=2,${b}=0.5`, '--weight', `${c}=0`, `${live.idOf(3)}=1.5`];
      const copies = await countCopies(live);
      const done = await expectDone('rebalance', live.seed, ...words, '--json');
      await copies.expect(0, done);
      // 16384 slots for a total weight of 6.
      const exact = [5461.33, 1365.33, 0, 4096, 2730.67, 2730.67];
      const off = (await slotCountsOf(live)).map((count, index) => Math.abs(count - (exact[index] ?? 0)));
      expect(Math.max(...off)).toBeLessThan(1);
      await expectAllWell();
      const back = await trib([
        'rebalance',
        live.seed,
        '--use-empty-masters',
        '--auto-weights',
        '--threshold',
        '1',
      ]);
      expect(back.code).toBe(0);
      expect([...(await slotCountsOf(live))].sort()).toEqual([2730, 2730, 2731, 2731, 2731, 2731]);
      await expectAllWell();
    });

    it('--by keys moves no more than the threshold requires', async () => {
      // Add as many keys again in a few slots of one master.
      const [slots = ''] = (await slotsOf(live, 0)).split(' ');
      const firstSlot = Number(slots.split('-')[0]);
      await fillSlots(live.ports[0] ?? 0, { firstSlot, slots: 400, keysEach: 10, bytesEach: 100 });
      const before = (await textsOf(live, 'DBSIZE')).map(Number);
      await expectDone('rebalance', live.seed, '--by', 'keys', '--threshold', '5');
      const after = (await textsOf(live, 'DBSIZE')).map(Number);
      const all = after.reduce((sum, keys) => sum + keys, 0);
      expect(all).toBe(before.reduce((sum, keys) => sum + keys, 0));
      for (const keys of after) {
        expect(Math.abs(100 - (100 * all) / 6 / keys)).toBeLessThanOrEqual(5);
      }
      // The fullest master gives little more than it must to reach the threshold.
      const need = (before[0] ?? 0) - all / 6 / 0.95;
      expect((before[0] ?? 0) - (after[0] ?? 0)).toBeLessThan(need + all / 100);
      await expectAllWell();
    });

    it('--by memory balances memory', async () => {
      const data = JSON.parse((await trib(['rebalance', live.seed, '--by', 'memory', '--json'])).stdout);
      expect(data).toMatchObject({ ok: true, plan: { by: 'memory' } });
      const shares: { before: number; after: number; isOff: boolean }[] = data.plan.shares;
      expect(shares.map(({ isOff }) => isOff)).toEqual(shares.map(() => false));
      expect(Math.min(...shares.map(({ before }) => before))).toBeGreaterThan(50_000);
      await expectAllWell();
      const again = await trib(['rebalance', live.seed, '--by', 'memory', '--threshold', '4']);
      expect(again.stdout).toContain('*** No rebalancing needed! All nodes are within the 4.00% threshold.');
    });
  });
});

describeOnRedis7('trib rebalance without changes', (redis7) => {
  let live: LiveCluster;
  beforeAll(async () => {
    live = await startCluster(3, { ...redis7, spares: 1, directives: staysMaster });
  });
  afterAll(() => live?.stop());

  it('--simulate changes nothing', async () => {
    const before = await slotCountsOf(live);
    const dry = await expectDone('rebalance', live.seed, '--weight', `${live.idOf(2)}=3`, '--simulate');
    expect(dry).toMatch(/^Moving \d+ slots from \S+ to \S+\n#+$/m);
    expect(dry).toContain('Nothing was changed: this was a dry run.');
    expect(await slotCountsOf(live)).toEqual(before);
  });

  it.each<[string, string[], string]>([
    ['an unknown node', ['--weight', 'ffffffffff=2'], 'No node of the cluster matches "ffffffffff".'],
    ['a weight without a number', ['--weight', ':PORT=much'], '*** invalid input :PORT=much'],
    ['a weight without a node', ['--weight', 'nonsense'], '*** invalid input nonsense'],
    ['two weights for a node', ['--weight', ':PORT=1', '--weight', ':PORT=2'], 'has more than one weight'],
    ['a threshold that is none', ['--threshold', 'low'], '--threshold takes a number from 0 to 100'],
    ['a unit that is none', ['--by', 'colour'], '--by'],
  ])('refuses %s and changes nothing', async (_, words, message) => {
    const before = await slotCountsOf(live);
    const port = String(live.ports[1]);
    const refused = await trib(['rebalance', live.seed, ...words.map((word) => word.replace('PORT', port))]);
    expect([refused.code, refused.stderr.replaceAll(port, 'PORT')]).toEqual([
      2,
      expect.stringContaining(message),
    ]);
    expect(await slotCountsOf(live)).toEqual(before);
  });

  it('changes nothing while a master does not know a new one; redis-cli fails halfway', async () => {
    await meet(live, [3]);
    const words = ['rebalance', live.seed, '--use-empty-masters'];
    const settled = await trib([...words, '--simulate']);
    expect(settled.stdout).toContain('>>> Rebalancing across 4 nodes.');
    // After CLUSTER FORGET, gossip does not add the node again for a minute.
    await textAt(live.ports[1] ?? 0, 'CLUSTER', 'FORGET', live.idOf(3));
    const before = await slotCountsOf(live);
    const refused = await trib([...words, '--join-timeout', '300']);
    expect([refused.code, live.normalise(refused.stderr)]).toEqual([
      5,
      expect.stringContaining('Node 127.0.0.1:7004 is not known to 127.0.0.1:7002.'),
    ]);
    expect(await slotCountsOf(live)).toEqual(before);
    if (redis7.engine === 'redis-server') {
      const theirs = await redisCli(['--cluster', 'rebalance', live.seed, '--cluster-use-empty-masters']);
      expect([theirs.code, theirs.stdout]).toEqual([1, expect.stringContaining("I don't know about node")]);
      expect((await trib(['check', live.seed])).stdout).toContain('has slots in importing state');
    }
  });
});
