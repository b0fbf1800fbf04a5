import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { expectFailure, redisCli } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { describeOnRedis7 } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { bringBack, dir, live, plans, reshardWords, run, seed, useSetUp } from './resume.shared.ts';

describeOnRedis7(
  'trib resume',
  (redis7) => {
    useSetUp(redis7);

    /** Starts a reshard and interrupts it after the first keys have moved. */
    const interrupt = async (from: number, to: number, slots: number): Promise<void> => {
      // Small batches keep few slots open, so that Ctrl-C leaves most of them.
      const words = [...reshardWords(from, to, slots), '--rate', '100', '--pipeline', '1'];
      const program = startTrib(words, { env: { XDG_STATE_HOME: dir } });
      await until(async () => {
        const { jobs } = JSON.parse((await run('pace', seed, '--json')).stdout);
        return jobs[0]?.keys.done > 0 || program.hasEnded;
      }, 'keys to be moved');
      program.signal('SIGINT');
      expect((await program.ended).code).toBe(130);
    };

    const moveWithRedisCli = async (from: number, to: number, slots: number): Promise<void> => {
      const ends = ['--cluster-from', live.idOf(from), '--cluster-to', live.idOf(to)];
      const words = [
        '--cluster',
        'reshard',
        seed,
        ...ends,
        '--cluster-slots',
        String(slots),
        '--cluster-yes',
      ];
      expect((await redisCli(words)).code).toBe(0);
    };

    it('removes plans that are done or replaced by a newer one', async () => {
      await interrupt(0, 1, 150);
      const [first] = plans();
      // Another reshard takes the remaining slots.
      await interrupt(0, 1, 149);
      expect(plans()).toHaveLength(1);
      expect(plans()).not.toContain(first);
      await moveWithRedisCli(0, 1, 150);
      const nothing = await run('resume', seed, '--yes');
      expectFailure(
        nothing,
        2,
        /^There is nothing to resume\.\nRemoved a plan that is already done: reshard, started /,
      );
      expect(plans()).toEqual([]);
      await bringBack();
    });

    it('--yes refuses an old plan, and one after which other slots have moved', async () => {
      await interrupt(0, 1, 100);
      const [name = ''] = plans();
      const old = name.replace(/^\d{4}/, (year) => String(Number(year) - 1));
      renameSync(join(dir, 'trib', name), join(dir, 'trib', old));
      const refused = await run('resume', seed, '--yes');
      expectFailure(
        refused,
        5,
        /^Reshard, started .* \(365 days ago\): \d+ of 100 slots left, and that is too long ago/,
      );
      renameSync(join(dir, 'trib', old), join(dir, 'trib', name));
      await moveWithRedisCli(2, 0, 3);
      const changed = await run('resume', seed, '--yes');
      expectFailure(changed, 5, 'other slots have changed');
      const command = /^ {2}trib (apply .*)$/m.exec(changed.stderr)?.[1] ?? '';
      const applied = await run(...command.split(' '));
      expect([applied.code, applied.stderr, plans()]).toEqual([0, '', []]);
      await bringBack();
    });
  },
  { slow: true },
);
