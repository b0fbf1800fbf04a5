/** Runs `trib sync`. */

import { join, resolve } from 'node:path';
import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { Journal } from '../../cli/journal.ts';
import { play } from '../../cli/play.ts';
import { proxyWords } from '../../cli/proxy-flags.ts';
import { seedsOf } from '../../cli/seeds.ts';
import type { Session } from '../../cli/session.ts';
import { type GivenSource, type SyncFlags, scopeOf, sourceOf } from '../../cli/sync-flags.ts';
import { shellWord } from '../../core/shell-words.ts';
import { type Endpoint, formatAddress } from '../../protocol/text/addresses.ts';
import { warning } from '../../runtime/events.ts';
import { output } from './lines.ts';
import { releaseSource, sync } from './run.ts';

interface Flags extends ChangeFlags, SyncFlags {
  readonly once: boolean;
  readonly cutover: boolean;
  readonly release: boolean;
  readonly 'cutover-timeout'?: number | undefined;
  readonly rate?: number | undefined;
  readonly 'state-dir'?: string | undefined;
  readonly 'replace-target': boolean;
  readonly 'start-over': boolean;
}

export async function runSync(
  words: readonly string[],
  flags: Flags,
  openSession: (endpoints: readonly Endpoint[], source: Endpoint) => Promise<Session>,
): Promise<void> {
  const seeds = flags.release ? [] : seedsOf(words);
  const given = await sourceOf(flags);
  const session = await openSession(seeds, given.source[0] as Endpoint);
  const { dir } = new Journal();
  const ownDir = flags['state-dir'] ? resolve(flags['state-dir']) : undefined;
  const stateDir = ownDir ?? (dir && join(dir, 'sync'));
  if (flags.release)
    return play(session, { output }, (options) => releaseSource({ ...options, ...given, stateDir }));
  const request = {
    ...{ ...given, ...scopeOf(flags), seeds },
    until: flags.cutover ? 'cutover' : flags.once ? 'caught-up' : 'stopped',
    replaceTarget: flags['replace-target'],
    keysPerSecond: flags.rate,
    cutoverTimeoutMs: flags['cutover-timeout'],
    startOver: flags['start-over'],
    stateDir,
  } as const;
  const question = flags.cutover
    ? 'Do you want to sync, then stop all writes on the source?'
    : 'Do you want to sync these keys?';
  await runChange(session, { output, flags, question }, async function* (options) {
    if (request.stateDir === undefined) {
      const message =
        'Without HOME or --state-dir the progress is not saved, so another run will need --replace-target and a full copy.';
      yield warning(message);
    }
    for await (const event of sync({ ...options, ...request })) {
      if (event.type !== 'synced' || event.cutover === null) yield event;
      else yield { ...event, cutover: { ...event.cutover, release: releaseCommand(given, session, ownDir) } };
    }
  });
}

function releaseCommand(
  { source, fromMaster, tlsWords }: GivenSource,
  { sourceCredentials, client }: Session,
  stateDir: string | undefined,
): string {
  const user = sourceCredentials?.username;
  const words = [
    ...['--from', source.map(formatAddress).join(',')],
    ...(fromMaster === undefined ? [] : ['--from-master', fromMaster]),
    ...(user === undefined ? [] : ['--from-user', user]),
    ...proxyWords('--from-proxy', client.sourceProxy),
    ...tlsWords,
    ...(stateDir === undefined ? [] : ['--state-dir', stateDir]),
  ];
  return `trib sync ${words.map(shellWord).join(' ')} --release`;
}
