/** Runs `trib replace-node`. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { refuseMore } from '../../cli/words.ts';
import { TribError } from '../../core/errors.ts';
import { takeEndpoint } from '../../protocol/text/addresses.ts';
import { output } from './lines.ts';
import { replaceNode } from './run.ts';

const usage = 'replace-node HOST:PORT OLD_NODE NEW_HOST:PORT';

export async function runReplaceNode(
  words: readonly string[],
  flags: ChangeFlags,
  openSession: OpenSession,
): Promise<void> {
  const { seeds, rest } = takeSeeds(words);
  const [old, ...newWords] = rest;
  if (old === undefined || newWords.length === 0) {
    throw new TribError('usage', 'Expected OLD_NODE and NEW_HOST:PORT.', {
      hint: `Usage: trib ${usage}`,
    });
  }
  const { endpoint: newNode, rest: more } = takeEndpoint(newWords);
  refuseMore(more, usage);
  await runChange(
    await openSession([...seeds, newNode]),
    { output, flags, question: 'Do you want to replace this node?' },
    (options) =>
      replaceNode({
        ...options,
        seeds,
        newNode,
        oldId: () => old,
      }),
  );
}
