/** Each command that makes a plan is given again, after each way in which its first run can end. */
import { cpSync, rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { operationTraits } from '../../../src/plan/operation-traits.ts';
import type { PlanOperation } from '../../../src/plan/plan.ts';
import { world } from '../moves/faults.ts';
import { endOfSteps, strike } from '../moves/strikes.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { type Row, rows, startScene } from './repeated-commands.ts';

interface Result {
  readonly code: number | null;
  readonly changed?: boolean;
  readonly reason?: string;
  readonly next?: readonly unknown[];
  readonly error?: { readonly reason: string; readonly retryable: boolean };
  readonly text: string;
}

async function resultOf({ exited }: Child): Promise<Result> {
  const { code, stdout, stderr } = await exited;
  const { changed, reason, next, error } = JSON.parse(stdout || '{}');
  return {
    code,
    changed,
    reason,
    next,
    error,
    text: `${stderr}${error?.message ?? ''} ${error?.hint ?? ''}`,
  };
}

async function begin({ spares = 0, prepare }: Row) {
  const scene = await startScene(spares);
  const command = await prepare(scene);
  const spawn = (...flags: string[]) => startTrib(world(), [...command.words, '--json', ...flags]);
  const disturbed = async (fault: (trib: Child) => unknown, ...flags: string[]): Promise<Result> => {
    const trib = spawn(...flags);
    const struck = strike(command.midway, () => fault(trib));
    return resultOf(trib).finally(struck);
  };
  /** Repeats the command, which must succeed. It must report a change if the goal was not reached before. */
  const expectToFinish = async (): Promise<Result> => {
    const wasDone = await (command.hasRole ?? command.isDone)();
    const result = await resultOf(spawn());
    await scene.cluster.untilQuiet();
    expect([result.code, await command.isDone()], result.text).toEqual([0, true]);
    if (!wasDone) expect(result.changed).toBe(true);
    return result;
  };
  return { ...scene, ...command, spawn, disturbed, expectToFinish };
}

describe.each(Object.entries(rows))('%s again', (name, row) => {
  if (typeof row === 'string')
    return it(`always plans anew. ${row}`, () => {
      expect(operationTraits[name as PlanOperation].resumesEarlierPlan).toBe(false);
    });
  simulated();

  it('after a success', async () => {
    const { spawn, isDone, cluster } = await begin(row);
    const first = await resultOf(spawn());
    await cluster.untilQuiet();
    expect([first.code, first.changed, await isDone()], first.text).toEqual([0, true, true]);
    const { code, changed, error, text } = await resultOf(spawn());
    expect([code, changed, error?.retryable ?? false], text).toEqual([...row.again, false]);
  });

  it('after Ctrl-C', async () => {
    const { disturbed, expectToFinish, isDone } = await begin(row);
    const { code, reason, next, error, text } = await disturbed((trib) => trib.kill('SIGINT'));
    // A short plan can be at its end before it looks at the signal.
    if (code === 0) return expect(await isDone()).toBe(true);
    expect([code, reason ?? error?.reason], text).toEqual([130, 'interrupted']);
    if (error === undefined) expect(next).not.toHaveLength(0);
    await world().sleep(3000);
    await expectToFinish();
  });

  it('after a kill', async () => {
    const { disturbed, expectToFinish } = await begin(row);
    await disturbed((trib) => trib.kill('SIGKILL'));
    await world().sleep(3000);
    await expectToFinish();
  });

  it('after somebody else has finished it', async () => {
    const { disturbed, expectToFinish, spawn, stateDir, isDone, cluster } = await begin(row);
    await disturbed((trib) => trib.kill('SIGKILL'));
    await world().sleep(3000);
    cpSync(stateDir, `${stateDir}.first`, { recursive: true });
    expect((await resultOf(spawn())).code).toBe(0);
    await cluster.untilQuiet();
    rmSync(stateDir, { recursive: true });
    cpSync(`${stateDir}.first`, stateDir, { recursive: true });
    expect(await isDone()).toBe(true);
    expect((await expectToFinish()).changed).toBe(row.writesAgain === true);
  });

  if (row.also?.includes('timeout'))
    it('after a timeout', async () => {
      const { spawn, expectToFinish, copied, cluster } = await begin(row);
      await copied?.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 20);
      const { code, error, changed, text } = await resultOf(spawn('--join-timeout=5s'));
      expect([code, error?.retryable, changed], text).toEqual([6, true, true]);
      await cluster.untilQuiet();
      await expectToFinish();
    });

  if (row.also?.includes('new node down'))
    it('while a new node is down, and after its return', async () => {
      const { disturbed, spawn, expectToFinish, spare, run, receiver } = await begin(row);
      const first = await disturbed(async () => {
        await spare.shutDown();
      });
      expect(first.code).not.toBe(0);
      const { code, changed, text } = await resultOf(spawn());
      expect([code === 0, changed], text).toEqual([false, false]);
      await spare.boot();
      await world().sleep(15_000);
      if (!first.error?.retryable && receiver !== undefined) await run('resume', '--yes');
      await expectToFinish();
    });

  if (row.also?.includes('loss'))
    it('after a loss, until resume has run', async () => {
      const { disturbed, spawn, receiver, cluster, run, isDone } = await begin(row);
      const fail = () => receiver?.crash().then(() => receiver.boot());
      const first = await disturbed(fail, '--no-durable');
      expect([first.code, first.error?.retryable], first.text).toEqual([1, false]);
      await cluster.untilQuiet();
      const { code, changed, error, text } = await resultOf(spawn());
      expect([code, changed, error?.retryable], text).toEqual([5, false, false]);
      expect([error?.reason, text]).toEqual([first.error?.reason, expect.stringContaining('trib resume')]);
      const resumed = await run('resume', '--yes');
      await cluster.untilQuiet();
      expect([resumed.code, await isDone()], resumed.text).toEqual([0, true]);
      expect((await resultOf(spawn())).code).toBe(row.again[0]);
    });
});

describe('A plan whose steps are done', () => {
  simulated();

  it.each(['scale', 'add-node'] as const)(
    'does not let %s succeed while its new node is down',
    async (name) => {
      const { spawn, spare, expectToFinish } = await begin(rows[name] as Row);
      const struck = strike(endOfSteps, () => spare.pause());
      expect((await resultOf(spawn()).finally(struck)).code).not.toBe(0);
      const { code, text } = await resultOf(spawn());
      expect(code, text).not.toBe(0);
      spare.resume();
      await world().sleep(15_000);
      await expectToFinish();
    },
  );

  it('lets create check the cluster that it has made', async () => {
    const { spawn, disturbed } = await begin(rows.create as Row);
    await disturbed((trib) => trib.kill('SIGKILL'));
    expect(JSON.parse((await spawn().exited).stdout)).toMatchObject({
      ok: true,
      findings: expect.any(Array),
    });
  });
});
