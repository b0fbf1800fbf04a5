/** Compares the keys and functions of a cluster with those of another cluster, a server or a backup. Only reads. */

import { resolve } from 'node:path';
import { Choice } from '../../backup/choice.ts';
import { askLeftOut } from '../../backup/left-out.ts';
import { listFiles } from '../../backup/list-files.ts';
import { validateFiles } from '../../backup/validate-files.ts';
import { ifFailed } from '../../client/command.ts';
import { canEvict } from '../../cluster/settings/eviction.ts';
import { memoryOf } from '../../cluster/settings/memory.ts';
import type { Context } from '../../context/context.ts';
import type { TargetOptions } from '../../context/options.ts';
import { sumOf } from '../../core/collections.ts';
import { Interrupted } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import type { Selection } from '../../core/selection.ts';
import type { Text } from '../../core/text.ts';
import { withContext, withStandalone } from '../../engine/with-context.ts';
import { finishedWithoutMoves, type TribEvent, warning } from '../../events/events.ts';
import { defaultMoveOptions } from '../../plan/plan.ts';
import type { ComparedWith } from '../../plan/reports.ts';
import { librariesIn } from '../../plan/steps/restore-files.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { parseInfo } from '../../protocol/text/info.ts';
import { type Ends, type SourceAddress, scopeBetween, withEnds } from '../../sync/ends.ts';
import { compareLibraries, type LibraryDifference, librariesOn, merged } from '../../sync/functions.ts';
import { otherDatabasesIn } from '../../sync/other-databases.ts';
import { clocksBetween, clockWarnings } from '../../transfer/clock-warnings.ts';
import { emptyDatabase } from '../../transfer/live/from-db.ts';
import { forReading, openDataSet } from '../../transfer/live/open.ts';
import { nameDatabases } from '../../transfer/live/other-line.ts';
import { retryOn } from '../../transfer/live/retry-unavailable.ts';
import { Scope } from '../../transfer/live/scope.ts';
import type { TypedUrls } from '../../transfer/live/slash-zero.ts';
import { isZeroOpen } from '../../transfer/live/slash-zero.ts';
import { uncomparedProtection } from './blessed-keys.ts';
import { compareBackup } from './compare-backup.ts';
import { compareLive } from './compare-live.ts';
import { Findings } from './findings.ts';
import { compareIndexes } from './indexes.ts';
import { ComparisonReader } from './reading.ts';

export interface VerifyOptions extends TargetOptions, Selection, Pick<SourceAddress, 'fromMaster'> {
  /** Nodes of a cluster, a server or Sentinels; or the folder of a backup. */
  readonly source: readonly Address[] | { readonly dir: string };
  /** Accept a backup that lacks slots, or was made while slots moved. */
  readonly partial?: boolean;
  /** Compare function libraries; default true. */
  readonly functions?: boolean;
  /** How long a key may differ from a live source before it is reported. */
  readonly maxLagMs?: number | undefined;
  /** How far the expiries of a key may be apart; default 1000. */
  readonly ttlToleranceMs?: number | undefined;
}

const defaultMaxLagMs = 2000;
const libraryPauseMs = 200;

/** Ends with a "verified" and a "finished" event, which is not `ok` if something differs or could not be compared. Throws a TribError. */
export function verify(options: VerifyOptions & TypedUrls): AsyncGenerator<TribEvent, void> {
  return withContext(withStandalone(options, options.standalone), async function* (context) {
    const { source, seeds } = options;
    context.pace?.start({ ...defaultMoveOptions, maxLoadPercent: options.maxLoadPercent });
    const scope = new Scope(options);
    const findings = new Findings(options.ttlToleranceMs);
    let comparedWith: ComparedWith;
    try {
      if ('dir' in source) comparedWith = await withBackup(source.dir, findings, context);
      else {
        const sides = { ...options, source, target: seeds, readsOnly: true };
        const request = { ...sides, scope: await scopeBetween(sides, context) };
        comparedWith = await withEnds(request, context, async (ends) =>
          withSource(isZeroOpen(options) ? await withMeaningOfZero(ends, context) : ends, findings, context),
        );
      }
    } catch (error) {
      if (!(error instanceof Interrupted)) throw error;
      yield {
        ...finishedWithoutMoves('verify', false, context.elapsedMs()),
        outcome: 'interrupted',
      };
      return;
    }
    const { result } = findings;
    const { match, exclude } = options;
    const patterns = [match ?? []].flat();
    const reason =
      [exclude ?? []].flat().length === 0
        ? `No key matches ${patterns.join(' or ')}`
        : `There are no ${scope.describe()}`;
    const isUnmatched = findings.keys + findings.expiredKeys === 0 && findings.hasKeys && scope.hasPatterns;
    const unmatched = isUnmatched && { unmatched: `${reason}, so none was compared.` };
    yield { type: 'verified', ...result, comparedWith, ...unmatched };
    const open = result.differenceCount + result.changingCount + (result.uncomparedCount ?? 0);
    yield finishedWithoutMoves('verify', open === 0 && !isUnmatched, context.elapsedMs());
  });
}

/**
 * Compares only database 0 for a URL that ends in /0, unless the source has keys in other databases. The keys
 * of the target do not matter here, because a comparison destroys nothing.
 */
async function withMeaningOfZero(ends: Ends, context: Context): Promise<Ends> {
  const { source, scope } = ends;
  const others = await retryOn([source], context, () => otherDatabasesIn(source, scope));
  if (others.length === 0) return { ...ends, scope: scope.inDatabaseZero() };
  const message = `The source has keys in ${nameDatabases(others)} too, so trib compares all databases although a URL ends in /0. For database 0 alone, add --from-db 0.`;
  context.emit(warning(message));
  return ends;
}

async function withSource(
  ends: Ends,
  findings: Findings,
  context: Context<VerifyOptions>,
): Promise<ComparedWith> {
  const { maxLagMs = defaultMaxLagMs, functions = true } = context.options;
  const reading = new ComparisonReader([ends.target, ends.source], ends.scope, context);
  warnOf(
    [emptyDatabase(context.options.fromDb, ends.source.realDatabases, 'the source') ?? []].flat(),
    context,
  );
  findings.hasKeys = ends.source.realDatabases.length + ends.target.realDatabases.length > 0;
  const [from, to] = [ends.source.clocks, ends.target.clocks];
  warnOf(
    [...clocksBetween(from, to), ...clockWarnings(from, 'the source'), ...clockWarnings(to, 'the target')],
    context,
  );
  if (functions) {
    const compare = async () => compareLibraries(merged(await librariesOn(ends.source)), ends);
    const differences = await poll(() => reading.retry(compare), {
      clock: context.clock,
      timeoutMs: maxLagMs,
      pauseMs: libraryPauseMs,
      until: (found) => found.length === 0,
    });
    addLibraries(differences, findings);
  }
  warnOf(await reading.retry(() => compareIndexes(ends)), context);
  for (const side of ['source', 'target'] as const)
    warnOf(await reading.retry(() => uncomparedProtection(ends[side], side)), context);
  await compareLive(ends, maxLagMs, findings, reading);
  if (findings.extraKeys.size > 0)
    findings.evictedOnSource = await countEvictions(ends, [...findings.extraKeys]);
  const { layout, shards } = ends.source;
  const masters = shards.map(({ address }) => formatAddress(address));
  return { kind: layout.lines.length > 0 ? 'cluster' : 'server', masters, ...databasesOf(ends.scope) };
}

function databasesOf({
  selection: { onlyDb0, fromDb, toDb = 0 },
}: Scope): Pick<ComparedWith, 'fromDb' | 'toDb'> {
  return onlyDb0 || fromDb !== undefined ? { fromDb: fromDb ?? 0, toDb } : {};
}

/**
 * Counts the evictions of the masters whose policy can evict one of the extra keys. Skips those that do not
 * answer.
 */
async function countEvictions(
  { source: { pool, shards } }: Ends,
  haveExpiry: readonly (boolean | undefined)[],
): Promise<number> {
  const counting = shards.map(async (shard) => {
    const replies = await pool
      .at(shard)
      .pipeline([['INFO']])
      .catch(ifFailed([]));
    const { policy, evictedKeys } = memoryOf(parseInfo(replies.join('\n')));
    return haveExpiry.some((hasExpiry) => canEvict(policy, hasExpiry)) ? evictedKeys : 0;
  });
  return sumOf(await Promise.all(counting));
}

async function withBackup(
  dir: string,
  findings: Findings,
  context: Context<VerifyOptions>,
): Promise<ComparedWith> {
  const { partial = false } = context.options;
  const listing = await listFiles(dir, partial);
  const choice = new Choice(context.options);
  const ends = {
    target: await openDataSet(
      context.options.seeds,
      context,
      forReading(context.pool),
      undefined,
      context.options.toDb,
    ),
    scope: choice.scope,
  };
  try {
    const files = await validateFiles(listing, {
      partial,
      warn: (message) => warnOf([message], context),
      check: (key, file) => void choice.take(key, file),
    });
    await choice.refuseOtherDatabases(ends.target.shards.map((shard) => ends.target.pool.at(shard)));
    findings.hasKeys = choice.hasKeys || ends.target.realDatabases.length > 0;
    warnOf([choice.emptyDatabase ?? []].flat(), context);
    warnOf(clockWarnings(ends.target.clocks, 'the target'), context);
    const reading = new ComparisonReader([ends.target], ends.scope, context);
    if (context.options.functions !== false)
      addLibraries(await reading.retry(() => compareLibraries(librariesIn(files), ends)), findings);
    warnOf(await reading.retry(() => askLeftOut(files, ends.target.shards, ends.target.pool)), context);
    warnOf(await reading.retry(() => uncomparedProtection(ends.target, 'target')), context);
    await compareBackup(files, ends, findings, reading);
    // A single file without a manifest is reported as a file, because it may be an old one in a server's
    // folder.
    const [only] = files.length === 1 && !listing.isDescribed ? files : [];
    const read =
      only === undefined
        ? ({ kind: 'backup', path: resolve(dir) } as const)
        : ({ kind: 'file', path: only.file } as const);
    return { ...read, ...databasesOf(ends.scope) };
  } finally {
    ends.target.close();
  }
}

function warnOf(messages: readonly Text[], { emit }: Context): void {
  for (const message of messages) emit(warning(message));
}

function addLibraries(differences: readonly LibraryDifference[], findings: Findings): void {
  for (const { name, kind } of differences) findings.addDifference(name, `library-${kind}`);
}
