/** Runs `trib del-node`. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { type MoveFlags, moveOptionsOf } from '../../cli/move-flags.ts';
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { onlyWord } from '../../cli/words.ts';
import { output } from './lines.ts';
import { delNode } from './run.ts';

export interface DelNodeFlags extends ChangeFlags, MoveFlags {
  readonly 'if-exists': boolean;
  readonly drain: boolean;
}

export async function runDelNode(
  words: readonly string[],
  flags: DelNodeFlags,
  openSession: OpenSession,
): Promise<void> {
  const { seeds, rest } = takeSeeds(words);
  const node = onlyWord(rest, 'Missing NODE, the node to remove.', 'del-node HOST:PORT NODE [--drain]');
  await runChange(
    await openSession(seeds),
    { output, flags, question: 'Do you want to remove this node?' },
    (options) =>
      delNode({
        ...options,
        seeds,
        ifExists: flags['if-exists'],
        request: () => ({
          nodeId: node,
          drain: flags.drain,
          options: moveOptionsOf(flags),
        }),
      }),
  );
}
