/** When trib gives way to other clients, and that it still finishes. `npm run bench -- share` measures how much. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { systemClock } from '../../src/core/clock.ts';
import { poll } from '../../src/core/poll.ts';
import { changePace } from '../../src/operations/pace/run.ts';
import { fillSlots } from '../helpers/data/filled-slots.ts';
import { trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { simulated } from '../sim/world/vitest.ts';
import { expectFullSpeedWhenIdle, moveWords, start } from './busy-masters.shared.ts';

simulated();

it.each(['migrate', 'atomic'])('trib does not give way to its own commands (%s)', (engine) =>
  expectFullSpeedWhenIdle('bundled', engine),
);

describe('--max-load', () => {
  it.each(['0', '101', '0.2', 'half'])('refuses %s', async (value) => {
    const { code, stderr } = await trib([
      'verify',
      '127.0.0.1:1',
      '--from',
      '127.0.0.1:2',
      '--max-load',
      value,
    ]);
    expect([code, stderr]).toEqual([2, expect.stringContaining('takes a whole percentage from 1 to 100')]);
  });

  it('is kept in a plan, unless apply is given another', async () => {
    const live = await start('bundled');
    const file = join(live.dir, 'plan.json');
    await fillSlots(live, 200, 10);
    const limits = ['--max-load', '35', '--rate', '10'];
    await trib([...moveWords(live, 200, 'migrate'), ...limits, '--dry-run', '--plan', file]);
    expect(JSON.parse(readFileSync(file, 'utf8')).options.maxLoadPercent).toBe(35);
    const limitWith = async (...flags: string[]): Promise<number | null | undefined> => {
      const running = startTrib(['apply', file, '--yes', ...flags]);
      const seeds = [{ host: '127.0.0.1', port: live.ports[0] ?? 0 }];
      const find = async () => (await changePace({ seeds })).find(({ keys }) => keys.done > 0);
      const job = await poll(find, { clock: systemClock, timeoutMs: 30_000, pauseMs: 50 });
      running.signal('SIGINT');
      await running.ended;
      return job?.limits.maxLoadPercent;
    };
    expect([await limitWith(), await limitWith('--max-load', '80')]).toEqual([35, 80]);
  });
});
