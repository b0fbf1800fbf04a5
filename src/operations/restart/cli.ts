/** Runs `trib restart`. */
import { type ChangeFlags, runChange } from '../../cli/change.ts';
import type { RestartFlags } from '../../cli/restart-flags.ts';
import { seedsOf } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { TribError } from '../../core/errors.ts';
import { restartMeansOf } from './exec.ts';
import { output } from './lines.ts';
import { restart } from './run.ts';

export async function runRestart(
  words: readonly string[],
  flags: ChangeFlags & RestartFlags & { readonly 'allow-downtime': boolean },
  openSession: OpenSession,
): Promise<void> {
  const seeds = seedsOf(words);
  if (flags.exec === undefined && !flags['dry-run'])
    throw new TribError('usage', 'Missing --exec COMMAND, the command that restarts a node.', {
      hint: `For example: --exec 'ssh "$TRIB_NODE_HOST" sudo systemctl restart "redis@$TRIB_NODE_PORT"'`,
    });
  const means = restartMeansOf(flags);
  await runChange(
    await openSession(seeds),
    { output, flags, question: 'Do you want to restart these nodes?' },
    (options) => restart({ ...options, ...means, seeds, allowDowntime: flags['allow-downtime'] }),
  );
}
