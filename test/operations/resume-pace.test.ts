/** The runs that continue a plan keep the limits that `trib pace` has set. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { delay, systemClock } from '../../src/core/clock.ts';
import { Lock } from '../../src/jobs/lock.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { expectDone, expectOutput, trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { startCluster } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const keeping = 'Keeping the limits that trib pace has set:';
const lines = {
  reshard: 'reshard SEED --range 0-399 --to OTHER --yes',
  drain: 'drain SEED FIRST --allow-downtime --yes',
  resume: 'resume SEED --yes',
};

async function scene() {
  const live = await startCluster(4, { engine: 'bundled' });
  onTestFinished(live.stop);
  const tags = slotTags();
  await live.nodes[0]?.send(
    Array.from({ length: 20_000 }, (_, at) => ['SET', `{${tags[at % 400]}}${at}`, at]),
  );
  const options = { env: { XDG_STATE_HOME: live.dir } };
  const wordsOf = (line: string): string[] =>
    line.replace('SEED', live.seed).replace('FIRST', live.idOf(0)).replace('OTHER', live.idOf(1)).split(' ');
  const job = async () => JSON.parse((await trib(wordsOf('pace SEED --json'))).stdout).jobs[0];

  /** Runs a line until it has moved keys, paces it, and stops it. Returns its limits before that. */
  async function run(line: string, pace?: string, signal: NodeJS.Signals = 'SIGINT') {
    const program = startTrib(wordsOf(line), options);
    await until(async () => program.hasEnded || (await job())?.keys.done > 0, 'keys to move');
    const { limits } = (await job()) ?? expect.fail(program.stdout + program.stderr);
    if (pace !== undefined) {
      await expectDone(...wordsOf(`pace SEED ${pace}`));
      const { done } = (await job()).keys;
      if (signal === 'SIGKILL') await until(async () => (await job()).keys.done > done, 'further keys');
    }
    program.signal(signal);
    const { stdout } = await program.ended;
    return {
      ...limits,
      kept: stdout
        .split('\n')
        .find((text) => text.includes(keeping))
        ?.split(': ')
        .at(-1),
    };
  }

  /** Starts a line, and holds it before it saves its plan. Other processes can find the job by then. */
  async function holdAtSave(line: string) {
    const { closeEarlierRuns } = Lock.prototype;
    let isHeld = true;
    const release = (): void => {
      isHeld = false;
    };
    const spy = vi.spyOn(Lock.prototype, 'closeEarlierRuns').mockImplementation(async function (
      this: Lock,
      ...args
    ) {
      // A timer continues in the simulated process that has set it, unlike a promise of the test.
      while (isHeld) await delay(systemClock, 1);
      return closeEarlierRuns.apply(this, args);
    });
    onTestFinished(() => spy.mockRestore());
    const program = startTrib(wordsOf(line), options);
    await until(async () => spy.mock.calls.length > 0, 'the lock to be taken');
    return { program, release };
  }
  const pace = (flags: string) => expectDone(...wordsOf(`pace SEED ${flags}`));
  return {
    run,
    job,
    pace,
    holdAtSave,
    dryRun: (line: string) => trib([...wordsOf(line), '--dry-run'], options),
  };
}

it.each(['SIGINT', 'SIGKILL'] as const)(
  'trib resume keeps the limits after %s, and says so',
  async (signal) => {
    const { run, dryRun } = await scene();
    await run(`${lines.reshard} --rate 100`, '--rate 20 --max-load 5 --max-pause 2', signal);
    const kept = '--rate 20 --max-pause 2 --max-load 5.';
    expectOutput(await dryRun(lines.resume), 0, `${keeping} ${kept}`);
    const limits = { paused: false, keysPerSecond: 20, maxPauseMs: 2, maxLoadPercent: 5, kept };
    expect(await run(lines.resume)).toEqual(limits);
    expect(await run(lines.resume)).toEqual(limits);
    expect(await run(`${lines.resume} --max-load 40`)).toMatchObject({
      keysPerSecond: 20,
      maxLoadPercent: 40,
      kept: '--rate 20 --max-pause 2.',
    });
  },
);

it.each(['reshard', 'drain'] as const)(
  'A repeated %s keeps them, unless its line has other values',
  async (name) => {
    const { run } = await scene();
    const line = `${lines[name]} --rate 100 --max-load 50`;
    await run(line, '--rate 20 --max-load 5');
    const limits = { keysPerSecond: 20, maxLoadPercent: 5, kept: '--rate 20 --max-load 5.' };
    for (const again of [line, lines[name], line]) expect(await run(again)).toMatchObject(limits);
    expect(await run(line.replace('--rate 100', '--rate 60'))).toMatchObject({
      keysPerSecond: 60,
      maxLoadPercent: 5,
      kept: '--max-load 5.',
    });
    expect(await run(lines.resume)).toMatchObject({ keysPerSecond: 60, maxLoadPercent: 5 });
  },
);

it('A pause is not kept, and without limits there is nothing to say', async () => {
  const { run } = await scene();
  await run(`${lines.reshard} --rate 100`, '--pause');
  expect(await run(lines.resume)).toMatchObject({ paused: false, keysPerSecond: 100, kept: undefined });
});

it('Limits that are set just before the plan is saved apply, and are kept', async () => {
  const { job, pace, holdAtSave, dryRun } = await scene();
  const { program, release } = await holdAtSave(`${lines.reshard} --rate 100`);
  await pace('--max-load 30');
  release();
  await until(async () => (await job()).keys.done > 0, 'keys to move');
  expect.soft((await job()).limits).toMatchObject({ keysPerSecond: 100, maxLoadPercent: 30 });
  program.signal('SIGINT');
  await program.ended;
  expectOutput(await dryRun(lines.resume), 0, `${keeping} --max-load 30.`);
});

it('A repeated command shows the kept limits before its first step', async () => {
  const { run, job, holdAtSave } = await scene();
  await run(`${lines.reshard} --rate 100`, '--rate 20 --max-load 5');
  const { program, release } = await holdAtSave(`${lines.reshard} --rate 100`);
  const { limits } = await job();
  program.signal('SIGINT');
  release();
  await program.ended;
  expect(limits).toMatchObject({ keysPerSecond: 20, maxLoadPercent: 5 });
});

it('A run with --engine atomic takes no rate, and says why', async () => {
  const { pace, holdAtSave } = await scene();
  const { program, release } = await holdAtSave(`${lines.reshard} --engine atomic`);
  const answer = await pace('--rate 20 --max-load 30');
  release();
  await program.ended;
  expect(answer).toMatch(
    /No limit on keys a second.*at most 30%.*--rate and --max-pause apply only to MIGRATE/s,
  );
});
