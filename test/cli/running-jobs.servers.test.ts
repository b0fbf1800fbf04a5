import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { sumOf } from '../../src/core/collections.ts';
import type { PaceChange } from '../../src/jobs/messages.ts';
import { changePace, type PacedJob } from '../../src/operations/pace/run.ts';
import { countOpenSlots, fillSlots } from '../helpers/data/filled-slots.ts';
import { cleanly, expectDone, expectOutput, trib } from '../helpers/programs/run.ts';
import { type RunningProgram, startProgram, startTrib } from '../helpers/programs/running-program.ts';
import { countKeys, type LiveCluster, slotCountsOf, startCluster } from '../helpers/servers/clusters.ts';
import { needs, type TestEngine } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';

const slots = 100;
const keysEach = 20;

/** Asks the running jobs as `trib pace` does. */
const jobsOf = (live: LiveCluster, change?: PaceChange): Promise<readonly PacedJob[]> =>
  changePace({ seeds: live.ports.slice(0, 1).map((port) => ({ host: '127.0.0.1', port })), change });
let live: LiveCluster;
let running: RunningProgram | undefined;

const startReshard = async (...flags: string[]): Promise<RunningProgram> => {
  const ends = ['--from', live.idOf(0), '--to', live.idOf(1), '--slots', String(slots)];
  const program = startTrib(['reshard', live.seed, ...ends, '--engine', 'migrate', '--yes', ...flags]);
  running = program;
  const hasMoved = async () => ((await jobsOf(live))[0]?.slots.done ?? 0) > 0 || sleep(200, false);
  await until(hasMoved, 'slots to be moved');
  return program;
};

const expectAllMoved = async (before: readonly number[], program: RunningProgram): Promise<void> => {
  await cleanly(program.ended);
  const [first = 0, second = 0, third = 0] = before;
  expect(await slotCountsOf(live)).toEqual([first - slots, second + slots, third]);
  expect([await countOpenSlots(live), await countKeys(live)]).toEqual([0, slots * keysEach]);
};

function useSetUp(engine: TestEngine): void {
  beforeEach(async () => {
    live = await startCluster(3, { engine });
    await fillSlots(live, slots, keysEach);
  });
  afterEach(async () => {
    running?.signal('SIGKILL');
    await running?.ended;
    await live.stop();
    running = undefined;
  });
}

// The jobs move with MIGRATE and find each other in the same way on any server.
describe('Beside a job', () => {
  simulated();
  useSetUp('bundled');

  it('a second reshard, rebalance or drain names the running job; trib pace controls it', async () => {
    const before = await slotCountsOf(live);
    const program = await startReshard('--rate', '100');
    for (const words of [
      ['reshard', live.seed, '--from', live.idOf(2), '--to', live.idOf(1), '--slots', '5', '--yes'],
      ['rebalance', live.seed, '--weight', `${live.idOf(2)}=3`, '--yes'],
      ['drain', live.seed, live.idOf(2), '--yes'],
    ]) {
      const { code, stderr } = await trib(words);
      const job = `A reshard has been running since \\d\\d:\\d\\d \\(\\d+ s\\) on \\S+, process ${program.pid}: \\d+ of 100 slots`;
      expect([words[0], code, stderr]).toEqual([words[0], 5, expect.stringMatching(job)]);
      expect(stderr).not.toMatch(/\bfix\b/);
    }
    const paused = await trib(['pace', live.seed, '--pause', '--max-pause', '2']);
    expectOutput(paused, 0, 'Paused; at most 100 keys a second, pauses up to 2 ms, at most 15% of');
    // Wait for the keys in progress.
    let [now, former] = [0, -1];
    const keysDone = async (): Promise<number> => (await jobsOf(live))[0]?.keys.done ?? 0;
    await until(async () => {
      [former, now] = [now, await keysDone()];
      return now === former;
    }, 'the move to pause');
    const shown = await trib(['pace', live.seed, '--json']);
    expect(JSON.parse(shown.stdout).jobs).toMatchObject([{ keys: { done: now }, limits: { paused: true } }]);
    expect(program.hasEnded).toBe(false);
    expect((await trib(['pace', live.seed, '--continue', '--rate', '0'])).code).toBe(0);
    await expectAllMoved(before, program);
    const none = await trib(['pace', live.seed, '--pause']);
    expect([none.code, none.stderr]).toEqual([1, expect.stringContaining('No trib is changing')]);
  });

  it('fix skips the slots of a running reshard and repairs others', async () => {
    const before = await slotCountsOf(live);
    const program = await startReshard('--rate', '100');
    await live.call(0, 'CLUSTER', 'SETSLOT', 16_000, 'IMPORTING', live.idOf(2));
    await live.call(2, 'CLUSTER', 'SETSLOT', 16_000, 'MIGRATING', live.idOf(0));
    const fixed = await expectDone('fix', live.seed, '--yes');
    expect(fixed).toMatch(/being moved: A reshard has been running .*skipped/);
    expect(String(await live.linesOf(2))).not.toContain('[16000');
    expect((await trib(['pace', live.seed, '--rate', '0'])).code).toBe(0);
    const [first = 0, second = 0, third = 0] = before;
    await expectAllMoved([first + 1, second, third - 1], program);
  });

  it('fix repairs the open slots of a killed job', async () => {
    const program = await startReshard('--rate', '100');
    program.signal('SIGKILL');
    await program.ended;
    expect(await countOpenSlots(live)).toBeGreaterThan(0);
    await expectDone('fix', live.seed, '--yes');
    expect([await countOpenSlots(live), await countKeys(live)]).toEqual([0, slots * keysEach]);
  });
});

describe('Beside a real process', needs('redis-server'), () => {
  useSetUp('redis-server');

  it('fix finishes the open slots of a suspended trib once its lock has expired, and that trib then stops', async () => {
    const countKeys = async () =>
      sumOf(await Promise.all([0, 1].map((node) => live.call(node, 'DBSIZE'))), Number);
    const program = await startReshard('--rate', '400');
    program.signal('SIGSTOP');
    expect(await countOpenSlots(live)).toBeGreaterThan(0);
    const fixed = await trib(['fix', live.seed, '--yes']);
    expect([fixed.code, await countOpenSlots(live)], fixed.stdout).toEqual([0, 0]);
    const keys = await countKeys();
    const changes = async () =>
      String(await live.call(0, 'INFO', 'commandstats')).match(/(?:setslot|migrate):calls=\d+/g);
    const before = await changes();
    program.signal('SIGCONT');
    expect(await program.ended).toMatchObject({
      code: 6,
      stderr: expect.stringMatching(/trib was suspended.*trib resume/s),
    });
    expect([await countKeys(), await countOpenSlots(live), await changes()]).toEqual([keys, 0, before]);
  });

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
    const program = startProgram('redis-cli', ['--cluster', 'reshard', live.seed, ...ends, ...options]);
    onTestFinished(() => void program.signal('SIGKILL'));
    await until(async () => (await countOpenSlots(live)) > 0, 'a slot to be open');
    const fixed = await trib(['fix', live.seed, '--yes']);
    expect([program.hasEnded, fixed.code, fixed.stderr]).toEqual([false, 0, '']);
    expect(fixed.stdout).toMatch(/another tool is connected to .*skipped/);
    const { code } = await program.ended;
    const [first = 0, second = 0, third = 0] = before;
    expect([code, await slotCountsOf(live)]).toEqual([0, [first - slots, second + slots, third]]);
    expect([await countOpenSlots(live), await countKeys(live)]).toEqual([0, slots * 500]);
  });
});

it('On Redis 6.0, check names the reshard that makes the nodes disagree', needs('redis-6'), async () => {
  // This release does not announce a new owner, so a long node timeout makes each disagreement last for seconds.
  live = await startCluster(6, { engine: 'redis-6', nodeTimeoutMs: 15_000 });
  onTestFinished(() => live.stop());
  await fillSlots(live, slots, 1);
  const program = await startReshard('--rate', '5');
  onTestFinished(() => program.signal('SIGKILL'));
  let stdout = '';
  await until(async () => {
    ({ stdout } = await trib(['check', live.seed]));
    return stdout.includes('Nodes disagree');
  }, 'a disagreement');
  expect(stdout).toContain('A reshard has been running');
  expect(stdout).not.toContain('trib fix');
});
