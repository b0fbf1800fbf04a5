/** `trib verify`: compares the data of a cluster with its source or a backup. */

import { existsSync, statSync } from 'node:fs';
import { boolean, string } from '@oclif/core/flags';
import { storedAs } from '../../backup/description.ts';
import { clusterOf, databaseNamedBy, namesDatabaseZero } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { withWorkingLine } from '../../cli/endings/other-database.ts';
import { consentGiven, loadFlags, milliseconds } from '../../cli/flags/shared.ts';
import { scopeOf, sourceOf, syncFlags } from '../../cli/flags/sync.ts';
import { isProfileName } from '../../cli/profiles/word.ts';
import { refuseStrayNode, warnOfStray, warnOfStrayPattern } from '../../cli/usage/stray-words.ts';
import { unlessWrong } from '../../cli/usage/usage-error.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { MANIFEST_FILE, NODES_FILE } from '../../plan/backup-manifest.ts';
import { parseEndpoint } from '../../protocol/text/addresses.ts';
import { output } from './lines.ts';
import { verify } from './run.ts';

export class Verify extends TribCommand {
  static override group = { name: 'data', position: 5 } as const;
  static override summary = 'Compare the data of a cluster with another cluster, a server or a backup.';
  static override description =
    'Compares all keys in both directions, by value and not by encoding: types, values, times to live of keys and fields, stream groups and functions. It changes nothing. If something differs, it is named and the exit code is 1.\n\nA key that differs is read again, since a sync may be about to copy it. The exit code is also 1 if keys keep changing on both sides, or if the patterns match none.';
  static override usage = 'verify HOST:PORT --from HOST:PORT|DIR';
  static override examples = [
    '<%= config.bin %> verify 127.0.0.1:7000 --from 127.0.0.1:6379',
    "<%= config.bin %> verify 127.0.0.1:7000 --from 127.0.0.1:6379 --match 'user:*' --json",
    '<%= config.bin %> verify 127.0.0.1:7000 --from backups/today',
  ];
  static override flags = {
    from: string({
      summary: 'The source: a node of a cluster, a server, a Sentinel, or the folder of a backup.',
      helpValue: 'HOST:PORT|DIR',
    }),
    'max-lag': milliseconds({
      summary: 'How long a key may differ before it is reported; 2s by default.',
      min: 0,
      max: 3_600_000,
    }),
    'ttl-tolerance': milliseconds({
      summary: 'How far the expiries of a key may be apart, as after MIGRATE; 1s by default.',
      min: 0,
      max: 3_600_000,
    }),
    partial: boolean({ summary: 'Accept a backup that lacks slots, or was made while slots moved.' }),
    ...loadFlags,
    ...syncFlags,
    yes: consentGiven,
  };

  override async run(): Promise<void> {
    const { flags, words, afterFrom, afterPatterns, followers, typed } = await this.read(Verify);
    const cluster = await clusterOf(words, { onlyReads: true });
    const { from = '' } = flags;
    const isFolder = from !== '' && (existsSync(from) || !(/:|^\d{1,5}$/.test(from) || isProfileName(from)));
    await refuseAmbiguous(from);
    if (!isFolder) refuseStrayNode(followers, 'from');
    const source = isFolder ? undefined : await sourceOf(flags);
    if (flags.partial && !isFolder) throw new TribError('usage', say`--partial needs a backup in --from.`);
    const request = {
      source: source?.seeds ?? { dir: from },
      standalone: flags.standalone,
      partial: flags.partial,
      fromMaster: flags['from-master'],
      ...scopeOf(flags, databaseNamedBy(cluster, words)),
      namesZero: namesDatabaseZero(cluster, words, from),
      maxLagMs: flags['max-lag'],
      ttlToleranceMs: flags['ttl-tolerance'],
    };
    const session = await this.session(flags, cluster, { source });
    if (words.length > 1) warnOfStray(afterFrom, session);
    warnOfStrayPattern(words, afterPatterns, session);
    const reword = (error: unknown) =>
      withWorkingLine(error, { command: 'verify', path: from, typed }, session);
    await this.operate(session, { output, flags, onlyReads: true, reword }, verify, request);
  }
}

/**
 * Throws a TribError ("usage") if the word can mean both a port and a folder, because the data folder of a
 * server is often named after its port.
 */
async function refuseAmbiguous(word: string): Promise<void> {
  const isPort = /^\d+$/.test(word) && unlessWrong(() => parseEndpoint(word)) !== undefined;
  if (!isPort || statSync(word, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  for (const name of [MANIFEST_FILE, NODES_FILE]) if ((await storedAs(word, name)) !== undefined) return;
  throw new TribError('usage', say`--from ${word} can mean a port, or the folder of that name.`, {
    hint: say`For the server, write --from 127.0.0.1:${word}. For the files, write --from ./${word}.`,
  });
}
