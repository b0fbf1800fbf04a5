/** Plans a sync, and reports its risks before the approval. */

import { whyNoStream } from '../../client/replication-link.ts';
import { slotHolders, type Topology } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import type { TargetOptions } from '../../context/options.ts';
import { asAlternative, withFlag } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { type Selection, savedSelection, sourceDbOf } from '../../core/selection.ts';
import { say } from '../../core/text.ts';
import { refuseLocked } from '../../engine/run-plan.ts';
import { note, warning } from '../../events/events.ts';
import { defaultMoveOptions, plainPlan, refTo } from '../../plan/plan.ts';
import { defaultCutoverTimeoutMs, type SyncKeys } from '../../plan/steps/sync-keys.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { replicationIdOf } from '../../protocol/text/history.ts';
import { canLockWrites } from '../../protocol/text/server-bugs.ts';
import { lacksPermission, versionOf } from '../../protocol/text/server-replies.ts';
import { lackingDatabases, targetWithDatabases } from '../../survey/databases.ts';
import { type Admission, admit, continuing, isSourceLocked } from '../../sync/admit.ts';
import { Checkpoint } from '../../sync/checkpoint.ts';
import { checkExpiries, planCutover, type Retry } from '../../sync/cutover-checks.ts';
import { filledWithZero, missedWayBack, wayBackBesideZero } from '../../sync/databases.ts';
import type { Ends, SourceAddress } from '../../sync/ends.ts';
import { inspect } from '../../sync/inspect.ts';
import { judgeZeroOfSync } from '../../sync/other-databases.ts';
import { workersWarning } from '../../sync/proof/queues.ts';
import { refuseSourceLoss } from '../../sync/proof/source-loss.ts';
import { defaultWatchMs, warnOfUsage, watchUsage } from '../../sync/watch-usage.ts';
import { clocksBetween } from '../../transfer/clock-warnings.ts';
import { emptyDatabase } from '../../transfer/live/from-db.ts';
import { withOtherLine } from '../../transfer/live/other-line.ts';
import { retryUnavailable } from '../../transfer/live/retry-unavailable.ts';
import type { TypedUrls } from '../../transfer/live/slash-zero.ts';
import { isZeroOpen } from '../../transfer/live/slash-zero.ts';
import { findPredecessor } from './predecessor.ts';

export interface SyncOptions extends TargetOptions, SourceAddress, Selection {
  /**
   * When the sync ends: once it has "caught-up", after a "cutover", or when "stopped" by `signal` (the
   * default).
   */
  readonly until?: SyncKeys['until'];
  /** Copy function libraries; default true. */
  readonly functions?: boolean;
  /** Overwrite and delete the keys that the target has. */
  readonly replaceTarget?: boolean;
  /** Disregard an earlier sync or cutover to this target. */
  readonly startOver?: boolean | undefined;
  /** The most keys to copy in a second. */
  readonly keysPerSecond?: number | undefined;
  /** How long the writes of the source may wait during a cutover. */
  readonly cutoverTimeoutMs?: number | undefined;
  /** How long a dry run watches the writes of a source that is no cluster; default 3000, and 0 for not at all. */
  readonly watchMs?: number | undefined;
  /** Folder for the progress. Without it, another run cannot continue this one. */
  readonly stateDir?: string | undefined;
}

/** Plans the sync, and notes which running sync it takes over from. Changes no server. Throws a TribError. */
export async function planSync(
  options: SyncOptions & TypedUrls,
  topology: Topology,
  given: Ends,
  context: Context,
): Promise<SyncKeys> {
  const warn = (message: string): void => context.emit(warning(message));
  const empty = emptyDatabase(options.fromDb, given.source.realDatabases, 'the source');
  if (empty !== undefined) warn(empty);
  const { ends, zeroMeans } = await chooseDatabases(options, given, context);
  const masters = slotHolders(topology).map(refTo);
  const step = { ...(await planStep(options, masters, ends)), ...(zeroMeans && { zeroMeans }) };
  const predecessor = await findPredecessor(step, ends);
  context.learned.predecessor = predecessor;
  // Otherwise the copies of a sync on another machine would be refused as foreign keys, with advice to replace them.
  if (step.until === 'cutover' && !options.dryRun)
    await refuseLocked(plainPlan('sync', topology.seed, [step], defaultMoveOptions), topology, context);
  const { start, saved } = await admitPlanned(step, ends, context);
  if (start === 'complete') {
    context.learned.predecessor = undefined;
    return step;
  }
  if (predecessor !== undefined)
    context.emit(
      note('A running sync follows this source. It goes on until the cutover takes over from it.'),
    );
  for await (const message of warningsOf(step, ends)) warn(message);
  const retry: Retry = (read) => retryUnavailable(context, step.source[0] as Address, read);
  if (step.until === 'caught-up') await checkExpiries(ends, retry);
  if (step.until === 'cutover') for (const event of await planCutover(ends, retry)) context.emit(event);
  if (saved?.usage) warnOfUsage(saved.usage, 'During earlier runs', context.emit);
  if (options.dryRun && step.readsStream) await watchUsage(ends, options.watchMs ?? defaultWatchMs, context);
  return step;
}

/**
 * Chooses the databases to sync. The record of a sync in the opposite direction decides first, and otherwise
 * the rule for a URL that ends in /0. Throws a TribError.
 */
async function chooseDatabases(
  options: SyncOptions & TypedUrls,
  given: Ends,
  context: Context,
): Promise<{ readonly ends: Ends } & Pick<SyncKeys, 'zeroMeans'>> {
  const opposites = new Checkpoint(options, given).toReverse;
  const narrowed = (): Ends => ({ ...given, scope: given.scope.inDatabaseZero() });
  const isBackFromZero = isZeroOpen(options) && filledWithZero(given.scope.selection, opposites) === 0;
  const ends = isBackFromZero ? narrowed() : given;
  await refuseDatabases(ends);
  refuseOtherWayBack(options, ends, opposites);
  if (isBackFromZero)
    context.emit(note('The sync in the other direction covered only database 0, so /0 means that alone.'));
  if (isBackFromZero || !isZeroOpen(options)) return { ends };
  const zero = await judgeZeroOfSync(
    { ...options, replaceTarget: options.replaceTarget ?? false },
    given,
    context,
  );
  if (zero.is === 'unclear') throw zero.refusal;
  for (const remark of zero.remarks) context.emit(remark);
  return { ends: zero.is === 'alone' ? narrowed() : given, zeroMeans: zero.is };
}

async function planStep(options: SyncOptions, masters: SyncKeys['masters'], ends: Ends): Promise<SyncKeys> {
  const { source, scope } = ends;
  const { until = 'stopped', functions = true, replaceTarget = false, fromMaster, stateDir } = options;
  return {
    kind: 'sync-keys',
    source: options.source.map(({ host, port }) => ({ host, port })),
    sourceMasters: source.shards.map(({ address }) => address),
    sourceIds: source.shards.map(({ id }) => id),
    sourceNames: source.layout.names,
    keys: scope.countIn(source.shards),
    readsStream: await hasStream(until, ends),
    cutoverTimeoutMs: options.cutoverTimeoutMs ?? defaultCutoverTimeoutMs,
    fromMaster,
    masters,
    ...savedSelection(scope.selection),
    functions,
    replaceTarget,
    startOver: options.startOver || undefined,
    until,
    stateDir,
  };
}

/** Throws a TribError if the source does not offer what `until` needs. */
async function hasStream(until: SyncKeys['until'], { source }: Ends): Promise<boolean> {
  const hint = 'Stop the applications that write to the source, then use --once.';
  const aclHint = say`Add to the ACL rules of the source's user: +sync +psync +replconf\nIf you cannot, stop the applications that write to the source, then use --once.`;
  for (const shard of source.shards) {
    const { address, info } = shard;
    const name = mention(address);
    const { major, minor } = versionOf(info);
    // Redis 4.0 has introduced replication IDs.
    const isTooOld = major < 4 && replicationIdOf(info) === undefined;
    if (isTooOld && until === 'caught-up') return false;
    if (isTooOld)
      throw new TribError(
        'unsafe',
        say`trib cannot follow the changes of ${name}: that needs Redis 4.0, and it runs ${major}.${minor}.`,
        { reason: 'incompatible', hint },
      );
    const reason = await whyNoStream(source.pool.at(shard, 'probe'), info);
    if (reason !== undefined && until === 'caught-up') return false;
    if (reason !== undefined)
      throw new TribError(
        'auth',
        say`trib cannot follow the changes of ${name}, which denies PSYNC or REPLCONF: ${reason}`,
        { hint: lacksPermission(reason) ? aclHint : hint },
      );
    if (until === 'cutover' && !canLockWrites(info))
      throw new TribError(
        'unsafe',
        say`${name} cannot pause its writes for a cutover: that needs Redis 6.2.6.`,
        {
          reason: 'incompatible',
          hint,
        },
      );
  }
  return true;
}

/** With a pattern, the keys of such a database are named when they are found. */
async function refuseDatabases({ source, target, scope }: Ends): Promise<void> {
  const used = source.databases.filter((db) => db !== 0 && scope.hasDatabase(db) && !scope.hasPatterns);
  for (const shard of target.shards) {
    const lacking = await lackingDatabases(target.pool.at(shard), used);
    if (lacking.length === 0) continue;
    throw new TribError(
      'unsafe',
      say`The source has keys in database ${lacking.join(', ')}, which ${mention(shard.address)} does not have.`,
      {
        reason: 'incompatible',
        hint: withFlag(
          `To sync only database 0, add --only-db0; to sync another one into database 0, add --from-db N. Otherwise use ${targetWithDatabases(target.pool)}.`,
          '--only-db0',
          '--from-db',
        ),
      },
    );
  }
}

/** Throws a TribError ("usage") if the way back would put keys into another database than they came from. */
function refuseOtherWayBack(
  options: SyncOptions & TypedUrls,
  ends: Ends,
  opposites: readonly Selection[],
): void {
  const { selection } = ends.scope;
  const isOfAll = sourceDbOf(selection) === 'all';
  // Naming a database of the target overrides this check. A sync of all databases cannot name one, so there
  // --start-over overrides it.
  if (isOfAll ? options.startOver : options.toDb !== undefined) return;
  const used = ends.source.realDatabases.map(({ database }) => database);
  const way =
    missedWayBack(selection, opposites, used) ??
    (isZeroOpen(options) ? wayBackBesideZero(selection, opposites) : undefined);
  if (way === undefined) return;
  const { fromDb, toDb } = way;
  const effect = `This one would ${!isOfAll ? 'write to database 0' : fromDb === toDb ? 'take other databases too' : 'keep the numbers of the databases'}.`;
  const other =
    isOfAll && !isZeroOpen(options)
      ? withFlag('If this is not the way back, add --start-over.', '--start-over')
      : "If you mean database 0, end the target's URL in /0, and choose the database of the source with --from-db.";
  throw new TribError(
    'usage',
    `The sync in the other direction has copied database ${toDb} of this target to database ${fromDb} of this source. ${effect}`,
    {
      unchanged: true,
      hint: [
        withOtherLine({ ...way, aim: `To bring the keys back to database ${toDb}`, keepsConsent: false }),
        asAlternative(other),
      ],
    },
  );
}

async function* warningsOf(step: SyncKeys, { source, target }: Ends): AsyncGenerator<string> {
  if (!step.readsStream)
    yield 'The source denies PSYNC or is too old for it, so trib copies with SCAN and DUMP. Writers must be stopped: their changes would be missed.';
  yield* clocksBetween(source.clocks, target.clocks);
  const workers = await workersWarning(target);
  if (workers !== undefined) yield workers;
  const isStrict = source.shards.some(({ info }) => info.has('min_slaves_good_slaves'));
  if (isStrict && (await isSourceLocked(source)))
    yield 'The source refuses writes: a cutover has locked it. --release ends that.';
  else if (step.readsStream && isStrict)
    yield 'A master of the source counts trib for min-replicas-to-write while none of its replicas keeps up.';
}

/** Throws a TribError ("unsafe"). */
async function admitPlanned(step: SyncKeys, ends: Ends, context: Context): Promise<Admission> {
  const { dryRun, approve } = context.options;
  const warn = (message: string): void => context.emit(warning(message));
  const checkpoint = new Checkpoint(step, ends);
  for (const file of checkpoint.unreadable)
    warn(`Cannot read ${file}, which may record a cutover. It is ignored.`);
  const admission = await admit(step, ends, checkpoint);
  const { start, saved, libraries } = admission;
  if (libraries.length > 0)
    warn(`On the target, function libraries will be replaced or deleted: ${libraries.join(', ')}.`);
  // A running sync watches the target, and its writes would look like those of another client.
  if (context.learned.predecessor !== undefined) return admission;
  // The step inspects the target anyway. Do it here too only for a dry run, a first run, or before asking about
  // --replace-target.
  const isNeeded = dryRun || (step.replaceTarget ? approve !== undefined : saved === undefined);
  const inspection = { request: step, ends, checkpoint, admission };
  const isContinued =
    start === 'doubtful' && isNeeded ? await inspect(inspection, context) : start === 'continued';
  if (!dryRun || !isContinued || !step.readsStream) return admission;
  if (!context.options.allowDataLoss)
    await refuseSourceLoss(saved?.feeds ?? [], [], { ends, checkpoint, signal: context.signal });
  context.emit(note(continuing));
  return admission;
}
