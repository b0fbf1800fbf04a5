/** `trib restore`: restores a backup into a cluster. */

import { existsSync } from 'node:fs';
import { boolean, string } from '@oclif/core/flags';
import { clusterOf, databaseNamedBy, namesDatabaseZero } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { withWorkingLine } from '../../cli/endings/other-database.ts';
import { nameOfFile, readNamedFile } from '../../cli/files/named-file.ts';
import { selectionFlags, selectionOf } from '../../cli/flags/selection.ts';
import { dataLossFlags, guardFlags, planFlags, standaloneFlags } from '../../cli/flags/shared.ts';
import { isProfileName } from '../../cli/profiles/word.ts';
import { refuseKeyAsAddress } from '../../cli/usage/split-lists.ts';
import { repeatPatterns, warnOfSecondAddress, warnOfStrayPattern } from '../../cli/usage/stray-words.ts';
import { unlessWrong } from '../../cli/usage/usage-error.ts';
import { TribError } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { parseRanges } from '../../plan/slot-ranges.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { output } from './lines.ts';
import { restore } from './run.ts';

const usage = 'Usage: trib restore DIR HOST:PORT';

export class Restore extends TribCommand {
  static override group = { name: 'data', position: 3 } as const;
  static override summary = 'Restore a backup or other RDB files into a cluster of any number of shards.';
  static override description =
    'Reads RDB files of Redis up to 8.8 and Valkey up to 9.1, whatever the version of the cluster. The files must cover every slot exactly once, by backup.json or the nodes.json of redis-cli; keys outside the slots of their file are left out. Without these, the *.rdb files of DIR are restored, unless they overlap. DIR may also be one file, and files may be gzipped. An append only file with writes after its snapshot is refused, with the commands that convert it. All files are verified before the first key is written, and keys that the cluster cannot hold are reported with the reason.\n\nEach key goes to the master of its slot, with its database and time to live. A database other than 0 in the URL or profile of the cluster is the only one that gets keys; for database 0 alone, add --from-db 0. Clients can use the cluster meanwhile.\n\nExisting keys are not overwritten: identical keys are skipped, conflicting ones reported, and the exit code is 5. A value that the cluster rejects is named, and all others are restored. Keys that the backup does not contain stay. Run the command again to finish an interrupted restore.';
  static override usage = 'restore DIR HOST:PORT';
  static override examples = [
    '<%= config.bin %> restore backups/today 127.0.0.1:7000',
    '<%= config.bin %> restore backups/today 127.0.0.1:7000 --dry-run',
    '<%= config.bin %> restore /var/lib/redis 127.0.0.1:7000 --only-db0 --yes',
  ];
  static override flags = {
    replace: boolean({ summary: 'Overwrite conflicting keys and functions.' }),
    ...standaloneFlags,
    ...selectionFlags,
    range: string({
      summary: 'Restore only the keys of these slots, such as 100-200,5000, and no functions.',
      helpValue: 'SLOTS',
      multiple: true,
      multipleNonGreedy: true,
    }),
    'range-file': string({
      summary: 'Read the slots of --range from this file.',
      helpValue: 'FILE',
      exclusive: ['range'],
    }),
    'only-db0': boolean({ summary: 'Restore only the keys of database 0.' }),
    partial: boolean({ summary: 'Accept a backup that lacks slots, or was made while slots moved.' }),
    functions: boolean({
      summary: 'Load the function libraries of the backup into every master.',
      default: true,
      allowNo: true,
    }),
    ...guardFlags,
    ...dataLossFlags,
    ...planFlags,
  };

  override async run(): Promise<void> {
    const { flags, words, afterPatterns, typed } = await this.read(Restore);
    const [dir, ...nodes] = words;
    if (dir === undefined || dir === '' || (isProfileName(dir) && !existsSync(dir))) {
      throw new TribError('usage', 'Expected DIR and HOST:PORT.', { hint: usage });
    }
    // Other commands begin with the address, so the error for a wrong one shows the order.
    const cluster = await clusterOf(nodes, { asks: this.mayAsk(flags) }).catch((cause: unknown) => {
      if (!(cause instanceof TribError)) throw cause;
      throw new TribError(cause.code, cause.text, {
        hint: [...cause.remedies, usage],
        cause,
      });
    });
    const selection = selectionOf(flags, databaseNamedBy(cluster, nodes));
    const rangeFile = flags['range-file'];
    const ranges = rangeFile === undefined ? flags.range?.flatMap(parseRanges) : await readRanges(rangeFile);
    const session = await this.session(flags, cluster);
    await refuseKeyAsAddress(nodes, repeatPatterns, session);
    warnOfStrayPattern(nodes, afterPatterns, session);
    if (afterPatterns.length === 0) warnOfSecondAddress(nodes, 'To choose keys, use --match.', session);
    const reword = (error: unknown) =>
      withWorkingLine(error, { command: 'restore', path: dir, typed }, session);
    const question = 'Do you want to restore these keys?';
    await this.operate(session, { output, flags, question, reword }, restore, {
      dir,
      standalone: flags.standalone,
      replace: flags.replace,
      ...selection,
      namesZero: namesDatabaseZero(cluster, nodes),
      ranges,
      functions: flags.functions,
      partial: flags.partial,
    });
  }
}

/** Throws a TribError ("usage"). */
async function readRanges(file: string): Promise<SlotRange[]> {
  const text = await readNamedFile(file, { limit: limits.slotList });
  const words = text.split(/[\s,]+/).filter((word) => word !== '');
  // The error of the parser would quote a file that may hold anything.
  const ranges = unlessWrong(() => parseRanges(words.join(',')));
  if (ranges !== undefined) return ranges;
  throw new TribError('usage', `${nameOfFile(file)} must list slots, such as 100-200,5000.`);
}
