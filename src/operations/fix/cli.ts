/** Runs `trib fix`. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { type MoveFlags, moveOptionsOf } from '../../cli/move-flags.ts';
import { seedsOf } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { output } from './lines.ts';
import { fix } from './run.ts';

export interface FixFlags extends ChangeFlags, MoveFlags {
  readonly 'search-multiple-owners': boolean;
  readonly 'fix-with-unreachable-masters': boolean;
  readonly 'roll-back': boolean;
  readonly 'fix-moving-slots': boolean;
}

export async function runFix(
  words: readonly string[],
  flags: FixFlags,
  openSession: OpenSession,
): Promise<void> {
  const seeds = seedsOf(words);
  const session = await openSession(seeds);
  await runChange(session, { output, flags, question: 'Do you want to apply these repairs?' }, (options) =>
    fix({
      ...options,
      seeds,
      searchOwners: flags['search-multiple-owners'],
      withUnreachable: flags['fix-with-unreachable-masters'],
      rollBack: flags['roll-back'],
      includeMoving: flags['fix-moving-slots'],
      moveOptions: moveOptionsOf(flags),
      judge: session.dialect?.judge,
    }),
  );
}
