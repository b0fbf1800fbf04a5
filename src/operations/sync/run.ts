/** Copies a cluster or server to another cluster while applications write to it, and releases it after a cutover. */

import { whyNoStream } from '../../client/replication-link.ts';
import { findProblems } from '../../cluster/health.ts';
import { slotHolders } from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import { type Selection, savedSelection } from '../../core/selection.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { withTools } from '../../engine/with-tools.ts';
import { refuseUnwritable } from '../../plan/obstacles.ts';
import { defaultMoveOptions, PLAN_VERSION, type Plan, refTo } from '../../plan/plan.ts';
import { defaultCutoverTimeoutMs, type SyncKeys } from '../../plan/steps/sync-keys.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import { channel } from '../../runtime/channel.ts';
import { type Finished, finishedWithoutMoves, type TribEvent } from '../../runtime/events.ts';
import { accessOf, type OperationOptions, type SeededOptions } from '../../runtime/options.ts';
import { surveySettled } from '../../runtime/settle.ts';
import { admit, type Start } from '../../steps/sync-keys/admit.ts';
import { Checkpoint } from '../../steps/sync-keys/checkpoint.ts';
import { planCutover } from '../../steps/sync-keys/cutover-checks.ts';
import { type Ends, type SourceAddress, withEnds } from '../../steps/sync-keys/ends.ts';
import { releaseNodes } from '../../steps/sync-keys/release.ts';
import { defaultWatchMs, warnOfUsage, watchUsage } from '../../steps/sync-keys/watch-usage.ts';
import { lackingDatabases } from '../../survey/databases.ts';
import { clocksBetween } from '../../transfer/clock-warnings.ts';
import { emptyDatabase } from '../../transfer/live/from-db.ts';
import { patiently } from '../../transfer/live/patiently.ts';
import { Scope } from '../../transfer/live/scope.ts';

export interface SyncOptions extends SeededOptions, SourceAddress, Selection {
  /** Default: "stopped", by `signal`. */
  readonly until?: SyncKeys['until'];
  /** Copy function libraries; default true. */
  readonly functions?: boolean;
  /** Overwrite and delete the keys that the target has. */
  readonly replaceTarget?: boolean;
  readonly keysPerSecond?: number | undefined;
  /** How long the writes of the source may wait during a cutover. */
  readonly cutoverTimeoutMs?: number | undefined;
  /** How long a dry run watches the writes of a source that is no cluster; default 3000, and 0 for not at all. */
  readonly watchMs?: number | undefined;
  /** Folder for the progress. Without it, another run cannot continue this one. */
  readonly stateDir?: string | undefined;
}

export type ReleaseOptions = OperationOptions & SourceAddress;

/**
 * Ends with a "finished" event. Throws a TribError: "unsafe" if the target has other keys or cannot hold a key, "auth"
 * if the source denies what is needed.
 */
export function sync(options: SyncOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const topology = yield* surveySettled(tools, options.seeds);
    yield { type: 'checked', topology, findings: findProblems(topology) };
    refuseUnwritable(topology, 'syncing');
    const masters = slotHolders(topology).map(refTo);
    const request = { ...options, target: masters.map(({ address }) => address), scope: new Scope(options) };
    const step = yield* channel<TribEvent, SyncKeys>((emit) =>
      withEnds(request, { ...accessOf(tools, options), emit }, async (ends) => {
        const empty = emptyDatabase(options.fromDb, ends.source.realDatabases, 'the source');
        if (empty !== undefined) emit({ type: 'note', severity: 'warning', message: empty });
        const planned = await planStep(options, masters, ends);
        const { found } = new Checkpoint(options.stateDir, ends);
        const start = await admit(planned, ends, found);
        if (start === 'continued' && planned.readsStream)
          emit({
            type: 'note',
            severity: 'note',
            message: 'Continuing an earlier sync: the keys on the target are its copies.',
          });
        for (const message of warningsOf(planned, ends, start))
          emit({ type: 'note', severity: 'warning', message });
        if (planned.until === 'cutover' && start !== 'complete') {
          const access = { ...accessOf(tools, options), emit };
          const warnings = await planCutover(ends, (read) =>
            patiently(access, planned.source[0] as Address, read),
          );
          for (const message of warnings) emit({ type: 'note', severity: 'warning', message });
        }
        // Before the question, so that the operator can still say no.
        if (start === 'continued' && found?.usage) warnOfUsage(found.usage, 'During earlier runs', emit);
        if (options.dryRun && planned.readsStream && start !== 'complete')
          await watchUsage(ends, options.watchMs ?? defaultWatchMs, { ...accessOf(tools, options), emit });
        return planned;
      }),
    );
    const plan: Plan = {
      version: PLAN_VERSION,
      operation: 'sync',
      seed: topology.seed,
      options: { ...defaultMoveOptions, replace: true, keysPerSecond: options.keysPerSecond },
      steps: [step],
    };
    // The checkpoint takes the place of a saved plan.
    yield* withResultLast(runPlan(plan, topology, tools, { ...options, savePlan: async () => undefined }));
  });
}

/** The account can still find a loss, so the success is reported after it. */
async function* withResultLast(
  running: AsyncGenerator<TribEvent, Finished>,
): AsyncGenerator<TribEvent, void> {
  const events = (async function* () {
    yield yield* running;
  })();
  let result: (TribEvent & { type: 'synced' }) | undefined;
  try {
    for await (const event of events) {
      if (event.type === 'finished' && result !== undefined) yield result;
      if (event.type === 'synced') result = event;
      else yield event;
    }
  } catch (error) {
    const message =
      'The source refuses writes. To release it, run the command with --release instead of --cutover.';
    if (result?.cutover) yield { type: 'note', severity: 'warning', message };
    throw error;
  }
}

async function planStep(options: SyncOptions, masters: SyncKeys['masters'], ends: Ends): Promise<SyncKeys> {
  const { source, scope } = ends;
  const { until = 'stopped', functions = true, replaceTarget = false, fromMaster, stateDir } = options;
  await refuseDatabases(ends);
  return {
    kind: 'sync-keys',
    source: options.source.map(({ host, port }) => ({ host, port })),
    sourceMasters: source.shards.map(({ address }) => address),
    sourceIds: source.shards.map(({ id }) => id),
    sourceNames: source.layout.names,
    keys: scope.countIn(source.shards),
    readsStream: await hasStream(until, ends),
    cutoverTimeoutMs: options.cutoverTimeoutMs ?? defaultCutoverTimeoutMs,
    ...{
      fromMaster,
      masters,
      ...savedSelection(scope.selection),
      functions,
      replaceTarget,
      until,
      stateDir,
    },
  };
}

/** Throws a TribError if the source does not offer what `until` needs. */
async function hasStream(until: SyncKeys['until'], { source }: Ends): Promise<boolean> {
  const hint = 'Stop the applications that write to the source, then use --once.';
  for (const shard of source.shards) {
    const { address, info } = shard;
    const name = formatAddress(address);
    const { major, minor } = versionOf(info);
    // Redis 4.0 has introduced replication IDs.
    const isTooOld = major < 4 && !info.has('master_replid');
    if (isTooOld && until === 'caught-up') return false;
    if (isTooOld)
      throw new TribError(
        'unsafe',
        `trib cannot follow the changes of ${name}: that needs Redis 4.0, and it runs ${major}.${minor}.`,
        { hint },
      );
    const reason = await whyNoStream(source.pool.at(shard, 'probe'), info);
    if (reason !== undefined && until === 'caught-up') return false;
    if (reason !== undefined)
      throw new TribError(
        'auth',
        `trib cannot follow the changes of ${name}, which denies PSYNC or REPLCONF: ${reason}`,
        { hint },
      );
    if (until === 'cutover' && (major < 6 || (major === 6 && minor < 2)))
      throw new TribError('unsafe', `${name} cannot pause its writes for a cutover: that needs Redis 6.2.`, {
        hint,
      });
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
      `The source has keys in database ${lacking.join(', ')}, which ${formatAddress(shard.address)} does not have.`,
      {
        hint: 'To sync only database 0, add --only-db0; to sync another one into database 0, add --from-db N. Otherwise use a Valkey 9 cluster with enough databases (cluster-databases).',
      },
    );
  }
}

function* warningsOf(step: SyncKeys, { source, target, scope }: Ends, start: Start): Generator<string> {
  if (start === 'complete') return;
  if (!step.readsStream)
    yield 'The source denies PSYNC or is too old for it, so trib copies with SCAN and DUMP. Writers must be stopped: their changes would be missed.';
  const present = scope.countIn(target.shards);
  if (step.replaceTarget && start === 'new' && present > 0) {
    const { match, exclude } = scope.selection;
    const which = !scope.hasPatterns
      ? `The ${present} keys of the target`
      : `On the target, the ${new Scope({ match, exclude }).describe()}`;
    yield `${which} will be overwritten or deleted.`;
  }
  yield* clocksBetween(source.clocks, target.clocks);
  if (step.readsStream && source.shards.some(({ info }) => info.has('min_slaves_good_slaves')))
    yield 'A master of the source counts trib for min-replicas-to-write while none of its replicas keeps up.';
}

/** Lets the source of a cutover accept writes again. Ends with a "finished" event. Throws a TribError. */
export function releaseSource(options: ReleaseOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const startMs = tools.clock.monotonicMs();
    yield* channel<TribEvent, void>(async (emit) => {
      const { nodes, failures } = await releaseNodes(options, { ...accessOf(tools, options), emit });
      if (failures.length === 0) return emit({ type: 'source-released', nodes });
      throw new TribError(
        'failed',
        ['These nodes of the source may still refuse writes:', ...failures].join('\n  '),
        {
          hint: 'All others accept writes. Run the command again when these nodes allow it.',
        },
      );
    });
    yield finishedWithoutMoves('sync', true, tools.clock.monotonicMs() - startMs);
  });
}
