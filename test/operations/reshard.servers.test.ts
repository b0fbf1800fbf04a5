import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import {
  cleanly,
  expectDone,
  expectFailure,
  type Ran,
  redisCli,
  signalled,
  trib,
  wordsToContinue,
} from '../helpers/programs/run.ts';
import { describeOnRedis7, describeSimulated } from '../helpers/servers/engines.ts';
import { countsOf, expectAllWell, first, live, useSetUp } from './reshard.shared.ts';

const planned = (text: string): string[] => text.split('\n').filter((line) => /^ {4}Moving slot/.test(line));

function reshard(from: string, to: string, slots: number): string[] {
  return ['reshard', first, '--from', from, '--to', to, '--slots', String(slots)];
}

describeOnRedis7('trib reshard', (redis7) => {
  useSetUp(redis7);

  it.each([1, 7, 100, 1000, 4095])('moves the same %i slots as redis-cli', async (slots) => {
    const ends = ['--cluster-from', 'all', '--cluster-to', live.idOf(2), '--cluster-slots', String(slots)];
    const theirs = await redisCli(['--cluster', 'reshard', first, ...ends], { input: 'no\n' });
    const ours = await trib([...reshard('all', live.idOf(2), slots), '--dry-run']);
    expect(ours.code).toBe(0);
    // Sources with the same number of slots keep the order of CLUSTER NODES, in redis-cli and in trib.
    expect(planned(ours.stdout)).toEqual(planned(theirs.stdout));
  });

  it('moves slots back right after redis-cli has moved them, without losing a key', async () => {
    const [from, to] = [live.idOf(1), live.idOf(2)];
    for (let round = 0; round < 4; round++) {
      const ends = ['--cluster-from', from, '--cluster-to', to, '--cluster-slots', '50', '--cluster-yes'];
      expect((await redisCli(['--cluster', 'reshard', first, ...ends])).code).toBe(0);
      await expectDone(...reshard(to, from, 50), '--yes');
    }
    await expectAllWell();
  });
});

describeSimulated('an interrupted reshard', (redis7) => {
  useSetUp(redis7);
  /** A real server must still be at work when the signal arrives. */
  const slots = redis7.engine === 'bundled' ? 400 : 2500;
  const move = (from: number, to: number): string[] => [
    ...reshard(live.idOf(from), live.idOf(to), slots),
    '--yes',
  ];
  /** Sends the signal after trib has moved some slots. */
  const interrupted = (words: readonly string[], signal: NodeJS.Signals): Promise<Ran> =>
    signalled([...words, '--pipeline', '1'], signal, (stdout) => stdout.includes('\nMoving slot'));

  it.each(['SIGINT', 'SIGTERM'] as const)(
    '%s finishes the slots in progress and prints the command to continue',
    async (signal) => {
      const [before = 0] = await countsOf();
      const ended = await interrupted(move(1, 0), signal);
      expect(ended.code).toBe(signal === 'SIGINT' ? 130 : 143);
      const moved = Number(/Stopped: (\d+) slots moved, (\d+) left\./.exec(ended.stderr)?.[1]);
      expect((await countsOf())[0]).toBe(before + moved);
      expect(moved).toBeLessThan(slots);
      await expectAllWell();
      const words = wordsToContinue(ended);
      expect(words.join(' ')).toMatch(/^resume 127\.0\.0\.1:\d+ --yes$/);
      await cleanly(trib(words));
      expect((await countsOf())[0]).toBe(before + slots);
      await expectAllWell();
      expect((await trib(move(0, 1))).code).toBe(0);
    },
  );

  it('trib apply finishes the saved plan after kill -9, and refuses it when it no longer fits', async () => {
    const file = join(live.dir, 'plan.json');
    const [before = 0] = await countsOf();
    const killed = await interrupted([...move(1, 0), '--plan', file], 'SIGKILL');
    expect(killed.code).toBe(null);
    expect((await countsOf())[0]).toBeLessThan(before + slots);
    expect(await readFile(file, 'utf8')).toContain('"format": "trib-plan"');
    await expectDone('apply', file, '--yes');
    expect((await countsOf())[0]).toBe(before + slots);
    await expectAllWell();
    const again = await trib(['apply', file, '--yes']);
    expect([again.code, again.stdout.match(/^Moving slot/gm)]).toEqual([0, null]);

    const elsewhere = await trib(move(0, 2));
    expect(elsewhere.code).toBe(0);
    const now = await countsOf();
    const stale = await trib(['apply', file, '--yes']);
    expectFailure(stale, 5, 'The plan no longer fits the cluster');
    expect(await countsOf()).toEqual(now);
  });

  it('trib resume finishes the plan after kill -9', async () => {
    const before = await countsOf();
    await interrupted(move(2, 3), 'SIGKILL');
    const rest = await expectDone('resume', first, '--yes', '--json');
    expect(JSON.parse(rest)).toMatchObject({ ok: true, operation: 'reshard', outcome: 'done' });
    expect((await countsOf())[3]).toBe((before[3] ?? 0) + slots);
    await expectAllWell();
  });
});
