/** Runs `trib failover`. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { onlyWord, refuseMore } from '../../cli/words.ts';
import { TribError } from '../../core/errors.ts';
import { output, placementOutput } from './lines.ts';
import { failover } from './run.ts';

export interface FailoverFlags extends ChangeFlags {
  readonly force: boolean;
  readonly takeover: boolean;
  readonly 'away-from'?: string | undefined;
  readonly spread: boolean;
  /** Name of the master, if Sentinels watch several. */
  readonly master?: string | undefined;
}

const usage = 'failover HOST:PORT REPLICA [--force|--takeover]';

export async function runFailover(
  words: readonly string[],
  flags: FailoverFlags,
  openSession: OpenSession,
): Promise<void> {
  const { seeds, rest } = takeSeeds(words);
  const [replica, ...others] = rest;
  refuseMore(others, usage);
  const awayFrom = flags['away-from'];
  const isPlacement = flags.spread || awayFrom !== undefined;
  if (isPlacement && replica !== undefined)
    throw new TribError('usage', '--away-from and --spread choose the replicas. Leave out REPLICA.');
  await runChange(
    await openSession(seeds),
    {
      output: isPlacement ? placementOutput(awayFrom) : output,
      flags: { ...flags, yes: true },
      question: 'Do you want to promote this replica?',
    },
    (options) =>
      failover({
        ...options,
        seeds,
        ofGroup: () => {
          if (isPlacement)
            throw new TribError(
              'usage',
              '--away-from and --spread are only for clusters, not for Sentinels.',
            );
          if (flags.plan !== undefined)
            throw new TribError('usage', 'A failover by Sentinels has no plan to save. Leave out --plan.');
          return { replica, master: flags.master, force: flags.force || flags.takeover };
        },
        request: () => {
          if (isPlacement) return awayFrom === undefined ? { spread: true } : { awayFrom };
          const word = onlyWord(rest, 'Missing REPLICA, the replica to promote.', usage);
          if (flags.master !== undefined)
            throw new TribError(
              'usage',
              '--master is only for Sentinels; REPLICA says which master this is.',
            );
          return {
            replicaId: word,
            way: flags.takeover ? 'takeover' : flags.force ? 'force' : 'manual',
          };
        },
      }),
  );
}
