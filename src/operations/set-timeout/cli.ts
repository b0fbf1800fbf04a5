/** Runs `trib set-timeout`. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { onlyWord } from '../../cli/words.ts';
import { parseDuration } from '../../core/duration.ts';
import { TribError } from '../../core/errors.ts';
import { output } from './lines.ts';
import { shortestNodeTimeoutMs } from './plan.ts';
import { setTimeoutOfNodes } from './run.ts';

/** Redis stores the timeout in signed 32-bit integers in places. */
const longestMs = 2_147_483_647;

export async function runSetTimeout(
  words: readonly string[],
  flags: Pick<ChangeFlags, 'dry-run'>,
  openSession: OpenSession,
): Promise<void> {
  const { seeds, rest } = takeSeeds(words);
  const timeoutMs = timeoutOf(
    onlyWord(rest, 'Missing MS, the timeout in milliseconds.', 'set-timeout HOST:PORT MS'),
  );
  await runChange(
    await openSession(seeds),
    {
      output,
      flags: { ...flags, yes: true },
      question: 'Do you want to set this timeout?',
    },
    (options) => setTimeoutOfNodes({ ...options, seeds, timeoutMs }),
  );
}

function timeoutOf(word: string): number {
  const timeoutMs = parseDuration(word, 'ms');
  if (timeoutMs === undefined || !Number.isInteger(timeoutMs) || timeoutMs > longestMs) {
    throw new TribError(
      'usage',
      `The timeout must be a whole number of milliseconds or a duration such as 15s, not "${word}".`,
    );
  }
  if (timeoutMs >= shortestNodeTimeoutMs) return timeoutMs;
  throw new TribError(
    'usage',
    `Setting a node timeout of less than ${shortestNodeTimeoutMs} milliseconds is a bad idea.`,
  );
}
