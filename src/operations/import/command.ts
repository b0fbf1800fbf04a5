/** `trib import`: imports the keys of a server outside the cluster. */

import { boolean, string } from '@oclif/core/flags';
import {
  clusterOf,
  databaseNamedBy,
  namesDatabaseZero,
  parseCluster,
  requireFromDb,
} from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { withWorkingLine } from '../../cli/endings/other-database.ts';
import { moveFlags, moveOptionsOf } from '../../cli/flags/move.ts';
import { databaseFlags, fromDbOf } from '../../cli/flags/selection.ts';
import { dataLossFlags, guardFlags, planFlags } from '../../cli/flags/shared.ts';
import { sourceFlags } from '../../cli/flags/source.ts';
import { isProfileName } from '../../cli/profiles/word.ts';
import { operateOrContinue } from '../../cli/runs/repeated.ts';
import { writeHeadline } from '../../cli/session.ts';
import { refuseKeyAsAddress } from '../../cli/usage/split-lists.ts';
import { refuseStrayNode, warnOfSecondAddress, warnOfStray } from '../../cli/usage/stray-words.ts';
import { requireFrom } from '../../cli/usage/words.ts';
import { writeWarning } from '../../cli/views/marks.ts';
import { unavoidable } from '../../core/unavoidable.ts';
import type { Plan } from '../../plan/plan.ts';
import { defaultMoveOptions } from '../../plan/plan.ts';
import { databasesOfStep } from '../../plan/steps/import-keys.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { formatAddress, parseEndpoint } from '../../protocol/text/addresses.ts';
import { isZeroOpen } from '../../transfer/live/slash-zero.ts';
import { endingEarlierSyncs } from './earlier-syncs.ts';
import { output } from './lines.ts';
import { type ImportOptions, importKeys } from './run.ts';

const { engine: _, durable: __, 'no-promote': ___, ...importMoveFlags } = moveFlags;

export class Import extends TribCommand {
  static override group = { name: 'data', position: 1 } as const;
  static override summary = 'Import keys from a server outside the cluster.';
  static override description =
    'Moves keys of all types from the source to the cluster and deletes them on the source; with --copy they stay there. The source must be able to connect to the masters, and cannot be a read-only replica.\n\nExisting keys are not overwritten: identical keys count as imported, conflicting ones are reported, and the exit code is 5. To finish an interrupted import, run trib resume.\n\nKeys stay in their database, unless --from-db or the URL of the source chooses one, which becomes database 0. A database other than 0 in the URL or profile of the cluster is the only one that gets keys. A source with keys in a database that the cluster does not have needs --from-db: Redis clusters have only database 0, Valkey 9 clusters as many as cluster-databases says.';
  static override usage = 'import HOST:PORT --from HOST:PORT';
  static override examples = [
    '<%= config.bin %> import 127.0.0.1:7000 --from 127.0.0.1:6379',
    '<%= config.bin %> import 127.0.0.1:7000 --from 127.0.0.1:6379 --copy --yes',
    '<%= config.bin %> import 127.0.0.1:7000 --from 127.0.0.1:26379 --from-master mymaster --copy',
    'TRIB_FROM_AUTH=secret <%= config.bin %> import 127.0.0.1:7000 --from 10.0.0.9:6379 --replace',
  ];
  static override flags = {
    from: string({
      summary: 'Server to import the keys from, or a Sentinel that watches it.',
      helpValue: 'HOST:PORT',
    }),
    'from-master': string({
      summary: 'Name of the master, if --from is a Sentinel that watches several.',
      helpValue: 'NAME',
    }),
    ...databaseFlags,
    copy: boolean({ summary: 'Keep the keys on the source.' }),
    ...sourceFlags,
    ...importMoveFlags,
    ...guardFlags,
    ...dataLossFlags,
    ...planFlags,
  };

  override async run(): Promise<void> {
    const { flags, words, afterFrom, followers, typed } = await this.read(Import);
    refuseStrayNode(followers, 'from', 'Run the command once for each source.');
    const cluster = await clusterOf(words, { asks: this.mayAsk(flags) && flags.from !== undefined });
    const word = requireFrom(flags.from, 'the server to import from');
    const from = isProfileName(word) ? await parseCluster([word]) : { seeds: [parseEndpoint(word)] };
    const [source = parseEndpoint(word)] = from.seeds;
    const toDb = databaseNamedBy(cluster, words) || undefined;
    const fromDb = fromDbOf(flags, toDb);
    requireFromDb(from, fromDb);
    const namesZero = namesDatabaseZero(cluster, words, word);
    const session = await this.session(flags, cluster, { source: from, sharesTls: true });
    if (words.length > 1) warnOfStray(afterFrom, session);
    await refuseKeyAsAddress(words, 'trib imports all keys of the source.', session);
    if (afterFrom === undefined) warnOfSecondAddress(words, 'trib imports all keys of the source.', session);
    const { profile } = session.sides.cluster;
    if (profile !== undefined && session.connection.credentials !== undefined) {
      const text = unavoidable(
        'import-password',
        `The source sends the keys itself, so it gets the password of @${profile.name}. trib sync --once copies keys without that.`,
      );
      writeWarning(text, session);
    }
    writeHeadline(
      session,
      `Importing data from ${formatAddress(source)} to cluster ${formatAddress(cluster.seeds[0] ?? source)}`,
    );
    const moveOptions = moveOptionsOf({
      ...flags,
      engine: defaultMoveOptions.engine,
      'no-promote': false,
    });
    const asked = {
      words: [
        'import',
        formatAddress(source),
        fromDb,
        flags['from-master'],
        flags.copy,
        ...(toDb ? [toDb] : []),
      ],
      moveOptions,
      resumes: (plan: Plan) =>
        !(isZeroOpen({ namesZero, fromDb, toDb }) && flags.replace && sparesOthers(plan)),
    };
    const reword = (error: unknown) => withWorkingLine(error, { command: 'import', typed }, session);
    const setup = {
      output,
      flags,
      question: 'Do you want to import these keys?',
      request: () => asked,
      reword,
    };
    const request = { source, fromDb, toDb, moveOptions, fromMaster: flags['from-master'], copy: flags.copy };
    await operateOrContinue(
      session,
      setup,
      (options: ImportOptions) =>
        endingEarlierSyncs(
          importKeys({ ...options, namesZero, takesDatabaseZero: session.dialect !== undefined }),
        ),
      request,
    );
  }
}

/**
 * True if the plan covers other databases than 0, and overwrites nothing. With --replace it is a new import.
 */
function sparesOthers({ steps, options }: Plan): boolean {
  return (
    !options.replace &&
    stepsOf(steps, 'import-keys').some((step) => databasesOfStep(step).some((db) => db !== 0))
  );
}
