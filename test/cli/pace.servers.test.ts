import { expect, it, onTestFinished } from 'vitest';
import { countOpenSlots, fillSlots } from '../helpers/data/filled-slots.ts';
import { trib } from '../helpers/programs/run.ts';
import { startProgram } from '../helpers/programs/running-program.ts';
import { countKeys, slotCountsOf } from '../helpers/servers/clusters.ts';
import { byDefault, describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { expectAllMoved, jobsOf, live, seed, slots, startReshard, useSetUp } from './running-jobs.shared.ts';

// The jobs move with MIGRATE and find each other in the same way on any server.
describeOn(byDefault('bundled', 'redis-server'), (engine) => {
  useSetUp(engine);

  it('a second reshard, rebalance or drain names the running job; trib pace controls it', async () => {
    const before = await slotCountsOf(live);
    const program = await startReshard('--rate', '100');
    for (const words of [
      ['reshard', seed, '--from', live.idOf(2), '--to', live.idOf(1), '--slots', '5', '--yes'],
      ['rebalance', seed, '--weight', `${live.idOf(2)}=3`, '--yes'],
      ['drain', seed, live.idOf(2), '--yes'],
    ]) {
      const { code, stderr } = await trib(words);
      const job = `A reshard has been running since \\d\\d:\\d\\d \\(\\d+ s\\) on \\S+, process ${program.pid}: \\d+ of 100 slots`;
      expect([words[0], code, stderr]).toEqual([words[0], 5, expect.stringMatching(job)]);
      expect(stderr).not.toMatch(/\bfix\b/);
    }
    const paused = await trib(['pace', seed, '--pause', '--max-pause', '2']);
    expect([paused.code, paused.stdout]).toEqual([
      0,
      expect.stringContaining('Paused; at most 100 keys a second, pauses up to 2 ms, at most 15% of'),
    ]);
    // Wait for the keys in progress.
    let [now, former] = [0, -1];
    const keysDone = async (): Promise<number> => (await jobsOf(live))[0]?.keys.done ?? 0;
    await until(async () => {
      [former, now] = [now, await keysDone()];
      return now === former;
    }, 'the move to pause');
    const shown = await trib(['pace', seed, '--json']);
    expect(JSON.parse(shown.stdout).jobs).toMatchObject([{ keys: { done: now }, limits: { paused: true } }]);
    expect(program.hasEnded).toBe(false);
    expect((await trib(['pace', seed, '--continue', '--rate', '0'])).code).toBe(0);
    await expectAllMoved(before, program);
    const none = await trib(['pace', seed, '--pause']);
    expect([none.code, none.stderr]).toEqual([1, expect.stringContaining('No trib is changing')]);
  });

  // redis-cli takes minutes for these keys on nodes in the test process.
  if (engine === 'bundled') return;

  it('fix skips slots that redis-cli is moving', async () => {
    const before = await slotCountsOf(live);
    await fillSlots(live, slots, 500);
    const ends = [
      '--cluster-from',
      live.idOf(0),
      '--cluster-to',
      live.idOf(1),
      '--cluster-slots',
      String(slots),
    ];
    const options = ['--cluster-yes', '--cluster-pipeline', '1'];
    const program = startProgram('redis-cli', ['--cluster', 'reshard', seed, ...ends, ...options]);
    onTestFinished(() => void program.signal('SIGKILL'));
    await until(async () => (await countOpenSlots(live)) > 0, 'a slot to be open');
    const fixed = await trib(['fix', seed, '--yes']);
    expect([program.hasEnded, fixed.code, fixed.stderr]).toEqual([false, 0, '']);
    expect(fixed.stdout).toMatch(/another tool is connected to .*skipped/);
    const { code } = await program.ended;
    const [first = 0, second = 0, third = 0] = before;
    expect([code, await slotCountsOf(live)]).toEqual([0, [first - slots, second + slots, third]]);
    expect([await countOpenSlots(live), await countKeys(live)]).toEqual([0, slots * 500]);
  });
});
