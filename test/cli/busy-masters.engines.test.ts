/** When trib gives way to other clients, and that it still finishes. `npm run bench -- share` measures how much. */
import { isDeepStrictEqual } from 'node:util';
import { expect, it } from 'vitest';
import { systemClock } from '../../src/core/clock.ts';
import { poll } from '../../src/core/poll.ts';
import { changePace } from '../../src/operations/pace/run.ts';
import { countOpenSlots, fillSlots } from '../helpers/data/filled-slots.ts';
import { trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { countKeys } from '../helpers/servers/clusters.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { endings, load, moveWords, start, useSetUp } from './busy-masters.shared.ts';

useSetUp();

describeOn(['bundled', 'redis-server'], (engine) => {
  it('A move follows a load that starts and ends on either master, and obeys trib pace', async () => {
    const live = await start(engine);
    await fillSlots(live, 400, 20);
    const [seed = ''] = live.addresses;
    const [source = 0, target = 0] = live.ports;
    const running = startTrib([...moveWords(live, 400, 'migrate'), '--rate', '100']);
    endings.push(() => running.signal('SIGKILL'));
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
    expect((await trib(['pace', seed, '--max-load', '50%'])).stdout).toContain(
      `at most 50% of a busy master's time.\n  It gives way to the clients of ${seed}.`,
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
    expect([code, stdout.match(/^.*Giving way.*$/gm)]).toEqual([
      0,
      [
        `[NOTE] Giving way to the clients of ${seed}: trib takes at most 15% of a busy master's time (--max-load).`,
      ],
    ]);
    expect([await countOpenSlots(live), await countKeys(live)]).toEqual([0, 8000]);
  });
});
