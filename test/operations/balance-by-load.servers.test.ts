import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { expectDone, expectFailure, trib } from '../helpers/programs/run.ts';
import { watchUntil } from '../helpers/programs/watch-lines.ts';
import { type LiveCluster, slotCountsOf, startCluster } from '../helpers/servers/clusters.ts';
import { describeOn, runsSlowTests } from '../helpers/servers/engines.ts';

/** Three keys in slots of the first master. */
const keys = Array.from({ length: 1000 }, (_, index) => `key:${index}`)
  .filter((key) => keySlot(key) < 5461)
  .slice(0, 3);
const slots = keys.map((key) => keySlot(key));

/** Writes the keys in turn until stopped. */
async function startWriting(port: number, hot: readonly string[]): Promise<() => Promise<void>> {
  const connection = await RawConnection.open(port);
  let stopped = false;
  const writing = (async () => {
    while (!stopped) {
      await connection.pipeline(hot.flatMap((key) => Array(50).fill(['SET', key, 'x'.repeat(500)])));
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
    connection.close();
  })();
  return () => {
    stopped = true;
    return writing;
  };
}

describeOn(['bundled', 'valkey-8', 'valkey-9'], (engine) => {
  describe('balance by load', () => {
    let live: LiveCluster;
    let first: string;
    beforeAll(async () => {
      live = await startCluster(3, {
        engine,
        processes: true,
        directives: [['cluster-slot-stats-enabled', 'yes']],
      });
      first = live.addresses[0] ?? '';
    });
    afterAll(() => live?.stop());

    it('reports a single slot with all the load and shows it in the map', async () => {
      const stop = await startWriting(live.ports[0] ?? 0, keys.slice(0, 1));
      onTestFinished(() => stop());
      const done = await expectDone('rebalance', first, '--by', 'cpu', '--measure', '1');
      expect(done).toContain(`Slot ${slots[0]} alone has 100% of the load`);
      expect((await slotCountsOf(live)).sort()).toEqual([5461, 5461, 5462]);
      const { stdout } = await trib(['slots', first, '--heat', '--measure', '1', '--json']);
      const [hottest] = JSON.parse(stdout).slots;
      expect(hottest).toMatchObject({ slot: slots[0] });
      expect(hottest.cpuUsecPerSecond).toBeGreaterThan(0);
      const map = await trib(['slots', first, '--heat', '--measure', '1']);
      expect(map.stdout).toMatch(new RegExp(`^ *${slots[0]}  ${first}  .*% CPU, 100% of all load`, 'm'));
    });

    if (runsSlowTests(engine))
      it('trib watch shows the hottest slots', async () => {
        const stop = await startWriting(live.ports[0] ?? 0, keys.slice(0, 1));
        onTestFinished(() => stop());
        const hottest = (line: string | undefined) => JSON.parse(line ?? '{}').hotSlots;
        const { lines } = await watchUntil([first, '--json'], (seen) => hottest(seen.at(-1)) !== null);
        expect(hottest(lines.at(-1))[0]).toMatchObject({ slot: slots[0] });
      });

    it.each(['cpu', 'network'])('--by %s distributes three hot slots over three masters', async (by) => {
      const stop = await startWriting(live.ports[0] ?? 0, keys);
      onTestFinished(() => stop());
      const done = await expectDone('rebalance', first, '--by', by, '--measure', '1', '--dry-run', '--json');
      const { steps } = JSON.parse(done).plan;
      const moves = steps.filter(({ kind }: { kind: string }) => kind === 'move-slots');
      expect(new Set(moves.map(({ target }: { target: { id: string } }) => target.id)).size).toBe(2);
      for (const { slots: moved } of moves) {
        expect(moved).toHaveLength(1);
        expect(moved[0].first).toBe(moved[0].last);
        expect(slots).toContain(moved[0].first);
      }
    });

    it('moves only the hot slots, under traffic', async () => {
      const stop = await startWriting(live.ports[0] ?? 0, keys);
      try {
        await expectDone('rebalance', first, '--by', 'cpu', '--measure', '1');
      } finally {
        await stop();
      }
      expect(await slotCountsOf(live)).toEqual([5459, 5463, 5462]);
    });

    it('names the disabled setting', async () => {
      const setting = ['config', 'set', 'cluster-slot-stats-enabled', 'no'];
      expect((await trib(['call', first, ...setting])).code).toBe(0);
      const refused = await trib(['rebalance', first, '--by', 'cpu']);
      expectFailure(refused, 1, /^127\.0\.0\.1:\d+ does not count the load of its slots\.$/m);
      expect(refused.stderr).toMatch(/trib config set \S+ cluster-slot-stats-enabled yes/);
    });
  });
});

describeOn(['redis-server', 'redis-8'], (engine) => {
  it('lists the servers that can balance by load', async () => {
    await using live = await startCluster(3, { engine });
    const refused = await trib(['slots', live.addresses[0] ?? '', '--heat']);
    expectFailure(refused, 1, 'cannot report the load of its slots (CLUSTER SLOT-STATS).');
    expect(refused.stderr).toContain('Valkey 8.0 or Redis 8.2');
  });
});
