/** Runs `trib backup`. */

import { play } from '../../cli/play.ts';
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { TribError } from '../../core/errors.ts';
import { output } from './lines.ts';
import { backup } from './run.ts';

export interface BackupFlags {
  readonly partial: boolean;
}

export async function runBackup(
  words: readonly string[],
  { partial }: BackupFlags,
  openSession: OpenSession,
): Promise<void> {
  const { seeds, rest } = takeSeeds(words);
  const [dir, ...others] = rest;
  if (dir === undefined || dir === '' || others.length > 0)
    throw new TribError('usage', 'Expected one DIR for the backup.', {
      hint: 'Usage: trib backup HOST:PORT DIR',
    });
  const session = await openSession(seeds);
  await play(session, { output }, (options) => backup({ ...options, seeds, dir, partial }));
}
