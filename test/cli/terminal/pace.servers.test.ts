import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isRunning } from '../../../src/local/process.ts';
import type { RunningJob } from '../../../src/plan/job-reports.ts';
import { countOpenSlots, fillSlots } from '../../helpers/data/filled-slots.ts';
import { expectFailure, trib } from '../../helpers/programs/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { openTerminal, type Terminal } from '../../helpers/programs/terminal.ts';
import { countKeys, slotCountsOf, startCluster } from '../../helpers/servers/clusters.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { useStarted } from '../../helpers/servers/use-started.ts';

const slots = 200;
const keysEach = 20;

describe('a reshard on a terminal', needs('redis-server'), () => {
  let terminal: Terminal;
  const live = useStarted(() => startCluster(3, { engine: 'redis-server' }));
  beforeEach(async () => {
    await fillSlots(live(), slots, keysEach);
    // Share the state between terminals.
    const { XDG_STATE_HOME = '' } = process.env;
    terminal = await openTerminal({ columns: 100, env: { XDG_STATE_HOME } });
  });
  afterEach(async () => {
    await terminal?.close();
    // Move the slots back.
    const moved = (await slotCountsOf(live()))[1] ?? 0;
    const back = ['--from', live().idOf(1), '--to', live().idOf(0), '--slots', String(moved - 5462)];
    if (moved > 5462) await trib(['reshard', live().seed, ...back, '--yes']);
  });

  /** Lifts the limit that the plan has kept. */
  const resume = async (): Promise<void> => {
    const resuming = startTrib(['resume', live().seed, '--yes']);
    await until(async () => resuming.hasEnded || (await job()) !== undefined, 'the move to continue');
    await trib(['pace', live().seed, '--rate', '0']);
    expect(await resuming.ended).toMatchObject({ code: 0, stderr: '' });
  };
  const job = async (): Promise<RunningJob | undefined> =>
    JSON.parse((await trib(['pace', live().seed, '--json'])).stdout).jobs[0];
  const words = (rate: number): string[] => [
    ...['reshard', live().seed, '--from', live().idOf(0), '--to', live().idOf(1), '--slots', String(slots)],
    ...['--engine', 'migrate', '--yes', '--rate', String(rate)],
  ];
  const untilMoving = async (): Promise<RunningJob> => {
    let found: RunningJob | undefined;
    await until(async () => {
      found = await job();
      return (found?.keys.done ?? 0) > 0;
    }, 'keys to be moved');
    return found as RunningJob;
  };

  it('finishes the slots in progress when the terminal is closed', async () => {
    await terminal.start(`trib ${words(500).join(' ')}`);
    const job = await untilMoving();
    expect(await countOpenSlots(live())).toBeGreaterThan(0);
    await terminal.close();
    await until(() => !isRunning({ ...job, startId: '' }), 'the end of trib');
    expect([await countOpenSlots(live()), await countKeys(live())]).toEqual([0, slots * keysEach]);
    await resume();
  });

  it('keys pause, continue and throttle the move, and Ctrl-C stops it', async () => {
    await terminal.start(`trib ${words(200).join(' ')}`);
    await untilMoving();
    await terminal.press('p');
    await terminal.see('paused');
    expect((await job())?.limits).toMatchObject({ paused: true, keysPerSecond: 200 });
    await terminal.press('p', '-', '>');
    await terminal.see('at most 100 keys/s');
    expect((await job())?.limits).toEqual({
      paused: false,
      keysPerSecond: 100,
      maxPauseMs: 10,
      maxLoadPercent: 15,
    });
    await terminal.press('C-c');
    expect(await terminal.ended()).toContain(`trib resume ${live().seed} --yes`);
    expect(terminal.exitCode()).toBe(130);
    expect([await countOpenSlots(live()), await countKeys(live())]).toEqual([0, slots * keysEach]);
  });

  it('a second Ctrl-C exits at once and prints the command to continue; resume finishes the move', async () => {
    const program = startTrib(words(400));
    await untilMoving();
    program.signal('SIGINT');
    await until(() => program.stderr.includes('Ctrl-C again'), 'the first answer');
    program.signal('SIGINT');
    expectFailure(await program.ended, 130, `To continue:\n  trib resume ${live().seed} --yes`);
    await resume();
    expect([await countOpenSlots(live()), await countKeys(live())]).toEqual([0, slots * keysEach]);
  });
});
