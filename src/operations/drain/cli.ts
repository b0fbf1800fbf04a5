/** Runs `trib drain`. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { type MoveFlags, moveOptionsOf } from '../../cli/move-flags.ts';
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { onlyWord } from '../../cli/words.ts';
import { output } from './lines.ts';
import { drain } from './run.ts';

export async function runDrain(
  words: readonly string[],
  flags: ChangeFlags & MoveFlags,
  openSession: OpenSession,
): Promise<void> {
  const { seeds, rest } = takeSeeds(words);
  const node = onlyWord(rest, 'Missing NODE, the master to drain.', 'drain HOST:PORT NODE');
  await runChange(
    await openSession(seeds),
    { output, flags, question: 'Do you want to move these slots?' },
    (options) =>
      drain({
        ...options,
        seeds,
        request: () => ({ nodeId: node, options: moveOptionsOf(flags) }),
      }),
  );
}
