/** Runs `trib verify`. */

import { existsSync } from 'node:fs';
import { play } from '../../cli/play.ts';
import { seedsOf } from '../../cli/seeds.ts';
import type { Session } from '../../cli/session.ts';
import { type SyncFlags, scopeOf, sourceOf } from '../../cli/sync-flags.ts';
import { TribError } from '../../core/errors.ts';
import type { Endpoint } from '../../protocol/text/addresses.ts';
import { output } from './lines.ts';
import { verify } from './run.ts';

export async function runVerify(
  words: readonly string[],
  flags: SyncFlags & {
    readonly partial: boolean;
    readonly 'max-lag'?: number | undefined;
    readonly 'max-load'?: number | undefined;
    readonly 'ttl-tolerance'?: number | undefined;
  },
  openSession: (endpoints: readonly Endpoint[], source: Endpoint | undefined) => Promise<Session>,
): Promise<void> {
  const seeds = seedsOf(words);
  const { from = '' } = flags;
  const isFolder = from !== '' && (!from.includes(':') || existsSync(from));
  const given = isFolder ? undefined : await sourceOf(flags);
  if (flags.partial && !isFolder) throw new TribError('usage', '--partial needs a backup in --from.');
  const limits = {
    maxLagMs: flags['max-lag'],
    ttlToleranceMs: flags['ttl-tolerance'],
    maxLoadPercent: flags['max-load'],
  };
  const request = {
    seeds,
    source: { dir: from },
    partial: flags.partial,
    ...given,
    ...scopeOf(flags),
    ...limits,
  };
  await play(await openSession(seeds, given?.source[0]), { output }, (options) =>
    verify({ ...options, ...request }),
  );
}
