/** When trib gives way to other clients, and that it still finishes. `npm run bench -- share` measures how much. */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/core/clock.ts';
import { poll } from '../../src/core/poll.ts';
import { changePace } from '../../src/operations/pace/run.ts';
import { countOpenSlots, fillSlots } from '../helpers/data/filled-slots.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { type Ran, trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { countKeys } from '../helpers/servers/clusters.ts';
import { describeOn, needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { startUndelayed } from '../helpers/servers/standalone.ts';
import { simulated } from '../sim/world/vitest.ts';
import { expectFullSpeedWhenIdle, load, moveWords, start } from './busy-masters.shared.ts';

/** The ports on which a run with --events gave way. */
function gaveWayOn({ code, stdout, stderr }: Ran): number[] {
  expect([code, stderr]).toEqual([0, '']);
  const events = stdout.split('\n').filter((line) => line.includes('"giving-way"'));
  return [
    ...new Set(events.flatMap((line) => JSON.parse(line).nodes.map(({ port }: { port: number }) => port))),
  ];
}

describe('Beside clients', () => {
  simulated();

  it('A move follows a load that starts and ends on either master, and obeys trib pace', async () => {
    const live = await start('bundled');
    await fillSlots(live, 400, 20);
    const [seed = ''] = live.addresses;
    const [source = 0, target = 0] = live.ports;
    const running = startTrib([...moveWords(live, 400, 'migrate'), '--rate', '100', '--max-load', '15']);
    onTestFinished(() => running.signal('SIGKILL'));
    const untilGivingWayOn = async (...ports: number[]): Promise<void> => {
      // Asking more often would be a load.
      const find = async () => {
        const [job] = await changePace({ seeds: [{ host: '127.0.0.1', port: source }] });
        const now = job?.keys.done ? job.givesWayOn.map(({ port }) => port) : undefined;
        return isDeepStrictEqual(now, ports) ? now : undefined;
      };
      const found = await poll(find, { clock: systemClock, timeoutMs: 30_000, pauseMs: 250 });
      expect(found).toEqual(ports);
    };

    await untilGivingWayOn();
    const stop = await load(source);
    await untilGivingWayOn(source);
    await until(() => running.stdout.includes('Throttling'), 'the note');
    expect((await trib(['pace', seed, '--max-load', '50%'])).stdout).toContain(
      `at most 50% of a busy master's time.\n  It is throttled to leave time for the clients of ${seed}.`,
    );
    await stop();
    await untilGivingWayOn();
    const stopOnTarget = await load(target);
    await untilGivingWayOn(target);
    expect((await trib(['pace', seed, '--max-load', '100'])).code).toBe(0);
    await untilGivingWayOn();
    await stopOnTarget();
    expect((await trib(['pace', seed, '--rate', '0'])).code).toBe(0);

    const { code, stdout } = await running.ended;
    expect([code, stdout.match(/^.*Throttling.*(?= About [5-9]\d s left\.$)/gm)]).toEqual([
      0,
      [
        `[NOTE] Throttling to leave time for the clients of ${seed}: trib takes at most 15% of a busy master's time (--max-load).`,
      ],
    ]);
    expect([await countOpenSlots(live), await countKeys(live)]).toEqual([0, 8000]);
  });

  it('A plan says how long it will take on a busy master, and nothing on an idle one', async () => {
    const live = await start('bundled');
    await fillSlots(live, 400, 20);
    const plan = async () =>
      (await trib([...moveWords(live, 400, 'migrate'), '--max-load', '1', '--dry-run'])).stdout;
    expect(await plan()).not.toContain('busy');
    const stop = await load(live.ports[0]);
    await until(async () => /ops_per_sec:\d{4}/.test(String(await live.call(0, 'INFO'))), 'the load');
    expect(await plan()).toMatch(
      / in \d+ (s |min )?to \d+ (s|min)\..*is busy, so trib will take only 1% of its time.*--max-load/s,
    );
    await stop();
  });
});

describeOn(['redis-server', 'valkey-9'], (engine) => {
  it('A move does not take its own commands or those of replicas for a load', async () => {
    const live = await start(engine, 1);
    await fillSlots(live, 1000, 40);
    expect(gaveWayOn(await trib([...moveWords(live, 1000, 'migrate'), '--events']))).toEqual([]);
  });
});

it('A move opens few slots of a busy master at a time', needs('redis-server'), async () => {
  const live = await start('redis-server');
  await fillSlots(live, 30, 1000);
  await load(live.ports[0]);
  const running = startTrib([...moveWords(live, 30, 'migrate'), '--pipeline', '100']);
  const counts: number[] = [];
  // Both masters list an open slot.
  while (!running.hasEnded) counts.push((await countOpenSlots(live)) / 2);
  expect((await running.ended).code).toBe(0);
  expect(Math.max(...counts)).toBeGreaterThan(0);
  expect(Math.max(...counts)).toBeLessThanOrEqual(8);
});

describeOn(['valkey-9', 'redis-8.8'], (engine) => {
  it('Atomic migration moves less at a time on a busy master, and all at once on an idle one', async () => {
    const live = await start(engine);
    const tags = slotTags();
    for (let slot = 0; slot < 50; slot++) await live.call(0, 'SETRANGE', `{${tags[slot]}}`, 900_000, 'x');
    const migrations = async (): Promise<number> => {
      const texts = await Promise.all([0, 1].map((index) => live.call(index, 'INFO', 'stats')));
      return texts.reduce<number>(
        (sum, text) => sum + Number(/total_forks:(\d+)/.exec(String(text))?.[1]),
        0,
      );
    };
    expect(gaveWayOn(await trib([...moveWords(live, 50, 'atomic'), '--events']))).toEqual([]);
    expect(await migrations()).toBe(1);
    await load(live.ports[0]);
    const back = await trib([...moveWords(live, 50, 'atomic', 0), '--max-load', '40', '--events']);
    expect(gaveWayOn(back)).toEqual([live.ports[0]]);
    expect(await migrations()).toBeGreaterThan(2);
    expect(await live.call(0, 'DBSIZE')).toBe(50);
  });
});

it('import, restore, sync and verify give way on busy servers only', needs('redis-server'), async () => {
  const live = await start('redis-server');
  const server = await startUndelayed('redis-server');
  const keys = 30_000;
  await server.client.call('DEBUG', 'POPULATE', keys, 'key', 100);
  await server.client.call('SAVE');
  const [, dir] = (await server.client.call('CONFIG', 'GET', 'dir')) as Buffer[];
  const ends = [live.seed, '--from', `127.0.0.1:${server.port}`];
  const runAll = async (stateDir: string): Promise<number[][]> => {
    const ports: number[][] = [];
    for (const words of [
      ['import', ...ends, '--copy'],
      ['restore', String(dir), live.seed],
      ['sync', ...ends, '--once', '--state-dir', join(live.dir, stateDir)],
      ['verify', ...ends],
    ]) {
      if (words[0] !== 'verify') for (const index of [0, 1, 2]) await live.call(index, 'FLUSHALL');
      ports.push(gaveWayOn(await trib([...words, '--max-load', '70', '--yes', '--events'])).sort());
      expect(await countKeys(live)).toBe(keys);
    }
    return ports;
  };
  expect(await runAll('idle')).toEqual([[], [], [], []]);
  const [target] = live.ports;
  await Promise.all([load(server.port), load(target)]);
  const both = [server.port, target].sort();
  expect(await runAll('busy')).toEqual([both, [target], both, both]);
});

it('trib does not give way to its own commands on Redis 7.0', needs('redis-server'), () =>
  expectFullSpeedWhenIdle('redis-server', 'migrate'),
);
