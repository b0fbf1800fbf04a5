/** `trib sync`: copies a live data set to another cluster. */

import { resolve } from 'node:path';
import { boolean, string } from '@oclif/core/flags';
import { lineWithAccess } from '../../cli/access/advised-access.ts';
import { clusterOf, databaseNamedBy, namesDatabaseZero, noCluster } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { withWorkingLine } from '../../cli/endings/other-database.ts';
import { rateFlag } from '../../cli/flags/move.ts';
import { changeFlags, guardFlags, milliseconds, riskFlag } from '../../cli/flags/shared.ts';
import { scopeOf, sourceOf, syncFlags } from '../../cli/flags/sync.ts';
import { Runner } from '../../cli/runner.ts';
import { SavedPlans } from '../../cli/runs/saved-plans.ts';
import type { Session } from '../../cli/session.ts';
import { refuseKeyAsAddress } from '../../cli/usage/split-lists.ts';
import {
  refuseStrayNode,
  repeatPatterns,
  warnOfStray,
  warnOfStrayPattern,
} from '../../cli/usage/stray-words.ts';
import { advice } from '../../core/advice.ts';
import { type TribEvent, warning } from '../../events/events.ts';
import { targetDatabase } from '../../transfer/live/slash-zero.ts';
import { output } from './lines.ts';
import { releaseSource, sync } from './run.ts';

export class Sync extends TribCommand {
  static override group = { name: 'data', position: 4 } as const;
  static override summary = 'Copy a live cluster or server to a cluster, and follow its changes.';
  static override description =
    'Makes the target equal to the source while applications write to the source: values, times to live, stream groups, functions and deletions. Each side may be Redis or Valkey, and may fail over or be resharded meanwhile. The target is consistent only when it has caught up.\n\nA database other than 0 in the URL or profile of the target is the only one that gets keys.\n\nWithout --once or --cutover it runs until it is stopped, or until the same command with --cutover takes over on the same machine. The same command continues, without a new full copy as long as the replication backlog of the source allows.\n\nA target with keys that trib cannot show to be its own copies is refused, and writes of others to the target stop the sync. A cutover is final until --release. Keys that the target cannot hold are named, and the exit code is 5.';
  static override usage = 'sync HOST:PORT --from HOST:PORT';
  static override examples = [
    '<%= config.bin %> sync 127.0.0.1:7000 --from 127.0.0.1:6379',
    "<%= config.bin %> sync 127.0.0.1:7000 --from 127.0.0.1:6379 --match 'user:*' --once --yes",
    '<%= config.bin %> sync 127.0.0.1:7000 --from 127.0.0.1:6379 --cutover',
    '<%= config.bin %> sync --from 127.0.0.1:6379 --release',
  ];
  static override flags = {
    from: string({
      summary: 'The source: a node of a cluster, a server, or a Sentinel.',
      helpValue: 'HOST:PORT',
    }),
    once: boolean({ summary: 'Exit when the target has caught up.', exclusive: ['cutover'] }),
    cutover: boolean({
      summary: 'Catch up, make the source refuse all writes, copy the last ones, and exit.',
    }),
    'cutover-timeout': milliseconds({
      summary: 'Give up the cutover if writes have to wait longer; 10s by default.',
      min: 1,
      max: 3_600_000,
    }),
    release: boolean({
      summary: 'Only let the source accept writes again after a cutover.',
      exclusive: ['once', 'cutover', 'dry-run'],
    }),
    rate: rateFlag,
    'state-dir': string({
      summary: 'Folder for the progress; by default ~/.local/state/trib/sync.',
      helpValue: 'DIR',
    }),
    'replace-target': riskFlag(
      'Overwrite the keys and functions of the target, and delete those that the source lacks.',
    ),
    'start-over': boolean({
      summary: 'Disregard an earlier sync or cutover to this target.',
      helpGroup: 'SAFETY',
      exclusive: ['release'],
    }),
    'allow-data-loss': riskFlag(
      'Also delete keys that the source has lost, or most keys of a target that was cut over to; accept losses of time series.',
    ),
    ...syncFlags,
    ...guardFlags,
    ...changeFlags,
  };

  override async run(): Promise<void> {
    const { flags, words, afterFrom, afterPatterns, followers, typed } = await this.read(Sync);
    refuseStrayNode(followers, 'from');
    const cluster = flags.release
      ? noCluster
      : await clusterOf(words, { asks: this.mayAsk(flags) && flags.from !== undefined });
    const source = await sourceOf(flags);
    const given = { source: source.seeds, fromMaster: flags['from-master'] };
    const session = await this.session(flags, cluster, { source });
    if (words.length > 1) warnOfStray(afterFrom, session);
    await refuseKeyAsAddress(words, repeatPatterns, session);
    warnOfStrayPattern(words, afterPatterns, session);
    const ownDir = flags['state-dir'] ? resolve(flags['state-dir']) : undefined;
    const stateDir = ownDir ?? new SavedPlans().syncDir;
    const question = flags.cutover
      ? 'Do you want to sync, then stop all writes on the source?'
      : 'Do you want to sync these keys?';
    const reword = (error: unknown) => withWorkingLine(error, { command: 'sync', typed }, session);
    const runner = new Runner(session, flags.release ? { output } : { output, flags, question, reword });
    if (flags.release) return runner.run(releaseSource({ ...runner.options, ...given, stateDir }));
    const chosen = { fromDb: flags['from-db'], onlyDb0: flags['only-db0'] };
    const request = {
      ...{ ...given, ...scopeOf(flags, targetDatabase(databaseNamedBy(cluster, words), chosen)) },
      namesZero: namesDatabaseZero(cluster, words, flags.from),
      until: flags.cutover ? 'cutover' : flags.once ? 'caught-up' : 'stopped',
      standalone: flags.standalone,
      replaceTarget: flags['replace-target'],
      keysPerSecond: flags.rate,
      cutoverTimeoutMs: flags['cutover-timeout'],
      startOver: flags['start-over'],
      stateDir,
    } as const;
    const events = sync({ ...runner.options, ...request });
    await runner.run(
      withAdvice(events, stateDir !== undefined, releaseCommand(given.fromMaster, session, ownDir)),
    );
  }
}

async function* withAdvice(
  events: AsyncIterable<TribEvent>,
  isSaved: boolean,
  release: string,
): AsyncIterable<TribEvent> {
  if (!isSaved)
    yield warning(
      'Without HOME or --state-dir the progress is not saved, so another run will need --replace-target and a full copy.',
    );
  for await (const event of events) {
    if (event.type !== 'synced' || event.cutover === null) yield event;
    else yield { ...event, cutover: { ...event.cutover, release } };
  }
}

function releaseCommand(
  fromMaster: string | undefined,
  { sides }: Session,
  stateDir: string | undefined,
): string {
  const flags = [
    ...(fromMaster === undefined ? [] : ['--from-master', fromMaster]),
    ...(stateDir === undefined ? [] : ['--state-dir', stateDir]),
  ];
  return lineWithAccess(advice`trib sync --from HOST:PORT ${flags} --release`, sides);
}
