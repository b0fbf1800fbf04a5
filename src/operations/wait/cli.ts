/** Runs `trib wait`. */

import { play } from '../../cli/play.ts';
import { seedsOf } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import type { Output } from '../../cli/views/output.ts';
import { closing } from '../../cli/views/plan-lines.ts';
import type { Condition } from '../../cluster/readiness.ts';
import { wait } from './run.ts';

const output: Output = {
  pipe: { finished: closing('The cluster is ready.') },
  terminal: { ending: () => 'The cluster is ready after' },
};

export interface WaitFlags {
  readonly for: readonly Condition[];
  readonly timeout: number;
}

export async function runWait(
  words: readonly string[],
  flags: WaitFlags,
  openSession: OpenSession,
): Promise<void> {
  const seeds = seedsOf(words);
  const session = await openSession(seeds);
  await play(session, { output }, (options) =>
    wait({ ...options, seeds, for: flags.for, timeoutMs: flags.timeout }),
  );
}
