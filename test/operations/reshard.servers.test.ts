import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type Ran, redisCli, signalled, trib, wordsToContinue } from '../helpers/programs/run.ts';
import { describeOnRedis7, runsSlowTests } from '../helpers/servers/engines.ts';
import { countsOf, expectAllWell, first, live, useSetUp } from './reshard.shared.ts';

const planned = (text: string): string[] => text.split('\n').filter((line) => /^ {4}Moving slot/.test(line));

describeOnRedis7('trib reshard', (redis7) => {
  useSetUp(redis7);
  /** Sends the signal after trib has moved some slots. */
  const interrupted = (words: readonly string[], signal: NodeJS.Signals): Promise<Ran> =>
    signalled(words, signal, (stdout) => stdout.includes('\nMoving slot'));

  it.each([1, 7, 100, 1000, 4095])('moves the same %i slots as redis-cli', async (slots) => {
    const ends = ['--cluster-from', 'all', '--cluster-to', live.idOf(2), '--cluster-slots', String(slots)];
    const theirs = await redisCli(['--cluster', 'reshard', first, ...ends], { input: 'no\n' });
    const ours = await trib([
      'reshard',
      first,
      '--from',
      'all',
      '--to',
      live.idOf(2),
      '--slots',
      String(slots),
      '--dry-run',
    ]);
    expect(ours.code).toBe(0);
    // Sources with the same number of slots keep the order of CLUSTER NODES, in redis-cli and in trib.
    expect(planned(ours.stdout)).toEqual(planned(theirs.stdout));
  });

  if (runsSlowTests(redis7.engine))
    it.each(['SIGINT', 'SIGTERM'] as const)(
      '%s finishes the slots in progress and prints the command to continue',
      async (signal) => {
        const before = await countsOf();
        const ended = await interrupted(
          [
            'reshard',
            first,
            '--from',
            live.idOf(1),
            '--to',
            live.idOf(0),
            '--slots',
            '3000',
            '--yes',
            '--pipeline',
            '1',
          ],
          signal,
        );
        expect(ended.code).toBe(signal === 'SIGINT' ? 130 : 143);
        const moved = Number(/Stopped: (\d+) slots moved, (\d+) left\./.exec(ended.stderr)?.[1]);
        const after = await countsOf();
        expect(after[0]).toBe((before[0] ?? 0) + moved);
        expect(moved).toBeLessThan(3000);
        await expectAllWell();
        const words = wordsToContinue(ended);
        expect(words.join(' ')).toMatch(/^resume 127\.0\.0\.1:\d+ --yes$/);
        const rest = await trib(words);
        expect([rest.code, rest.stderr]).toEqual([0, '']);
        expect((await countsOf())[0]).toBe((before[0] ?? 0) + 3000);
        await expectAllWell();
        const back = await trib([
          'reshard',
          first,
          '--from',
          live.idOf(0),
          '--to',
          live.idOf(1),
          '--slots',
          '3000',
          '--yes',
        ]);
        expect(back.code).toBe(0);
      },
    );

  if (runsSlowTests(redis7.engine))
    it('trib apply finishes the saved plan after kill -9, and refuses it when it no longer fits', async () => {
      const file = join(live.dir, 'plan.json');
      const before = await countsOf();
      const killed = await interrupted(
        [
          'reshard',
          first,
          '--from',
          live.idOf(1),
          '--to',
          live.idOf(0),
          '--slots',
          '2500',
          '--yes',
          '--pipeline',
          '1',
          '--plan',
          file,
        ],
        'SIGKILL',
      );
      expect(killed.code).toBe(null);
      expect((await countsOf())[0]).toBeLessThan((before[0] ?? 0) + 2500);
      expect(await readFile(file, 'utf8')).toContain('"format": "trib-plan"');
      const applied = await trib(['apply', file, '--yes']);
      expect([applied.code, applied.stderr]).toEqual([0, '']);
      expect((await countsOf())[0]).toBe((before[0] ?? 0) + 2500);
      await expectAllWell();
      const again = await trib(['apply', file, '--yes']);
      expect([again.code, again.stdout.match(/^Moving slot/gm)]).toEqual([0, null]);

      const elsewhere = await trib([
        'reshard',
        first,
        '--from',
        live.idOf(0),
        '--to',
        live.idOf(2),
        '--slots',
        '4096',
        '--yes',
      ]);
      expect(elsewhere.code).toBe(0);
      const now = await countsOf();
      const stale = await trib(['apply', file, '--yes']);
      expect([stale.code, stale.stderr]).toEqual([
        5,
        expect.stringContaining('The plan no longer fits the cluster'),
      ]);
      expect(await countsOf()).toEqual(now);
    });

  if (runsSlowTests(redis7.engine))
    it('trib resume finishes the plan after kill -9', async () => {
      const before = await countsOf();
      const words = [
        'reshard',
        first,
        '--from',
        live.idOf(2),
        '--to',
        live.idOf(3),
        '--slots',
        '2000',
        '--yes',
      ];
      await interrupted([...words, '--pipeline', '1'], 'SIGKILL');
      const rest = await trib(['resume', first, '--yes', '--json']);
      expect([rest.code, rest.stderr]).toEqual([0, '']);
      expect(JSON.parse(rest.stdout)).toMatchObject({ ok: true, operation: 'reshard', outcome: 'done' });
      expect((await countsOf())[3]).toBe((before[3] ?? 0) + 2000);
      await expectAllWell();
    });

  it('moves slots back right after redis-cli has moved them, without losing a key', async () => {
    const [from, to] = [live.idOf(1), live.idOf(2)];
    for (let round = 0; round < 4; round++) {
      const ends = ['--cluster-from', from, '--cluster-to', to, '--cluster-slots', '200', '--cluster-yes'];
      expect((await redisCli(['--cluster', 'reshard', first, ...ends])).code).toBe(0);
      const back = await trib(['reshard', first, '--from', to, '--to', from, '--slots', '200', '--yes']);
      expect([back.code, back.stderr]).toEqual([0, '']);
    }
    await expectAllWell();
  });
});
