/** Compares the keys and functions of a cluster with those of another cluster, a server or a backup. Only reads. */

import { pollFor } from '../../core/clock.ts';
import type { Selection } from '../../core/selection.ts';
import { withTools } from '../../engine/with-tools.ts';
import { defaultMoveOptions } from '../../plan/plan.ts';
import { librariesIn } from '../../plan/steps/restore-files.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { channel } from '../../runtime/channel.ts';
import { type Access, Interrupted } from '../../runtime/context.ts';
import { finishedWithoutMoves, type TribEvent } from '../../runtime/events.ts';
import { accessOf, type SeededOptions } from '../../runtime/options.ts';
import { type Ends, openDataSet, withEnds } from '../../steps/sync-keys/ends.ts';
import {
  compareLibraries,
  type LibraryDifference,
  librariesOn,
  merged,
} from '../../steps/sync-keys/functions.ts';
import { Choice } from '../../transfer/backup/choice.ts';
import { listFiles } from '../../transfer/backup/list-files.ts';
import { verifyFiles } from '../../transfer/backup/verify-files.ts';
import { clocksBetween, clockWarnings } from '../../transfer/clock-warnings.ts';
import { emptyDatabase } from '../../transfer/live/from-db.ts';
import { Scope } from '../../transfer/live/scope.ts';
import { compareBackup } from './run-backup.ts';
import { Findings } from './run-findings.ts';
import { compareLive } from './run-live.ts';
import { Reading } from './run-reading.ts';

export interface VerifyOptions extends SeededOptions, Selection {
  /** Nodes of a cluster, a server or Sentinels; or the folder of a backup. */
  readonly source: readonly Address[] | { readonly dir: string };
  /** Name of the master, if the Sentinels watch several. */
  readonly fromMaster?: string | undefined;
  /** Accept a backup that lacks slots, or was made while slots moved. */
  readonly partial?: boolean;
  /** Compare function libraries; default true. */
  readonly functions?: boolean;
  /** How long a key may differ from a live source before it is reported. */
  readonly maxLagMs?: number | undefined;
  /** How far the expiries of a key may be apart; default 0. */
  readonly ttlToleranceMs?: number | undefined;
}

const defaultMaxLagMs = 2000;
const libraryPauseMs = 200;

/** Ends with a "verified" and a "finished" event, which is not `ok` if something differs. Throws a TribError. */
export function verify(options: VerifyOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const startMs = tools.clock.monotonicMs();
    const { source, fromMaster, seeds } = options;
    tools.pace.start({ ...defaultMoveOptions, maxLoadPercent: options.maxLoadPercent });
    const scope = new Scope(options);
    const findings = new Findings(options.ttlToleranceMs ?? 0);
    try {
      yield* channel<TribEvent, void>((emit) => {
        const access = { ...accessOf(tools, options), pace: tools.pace, emit };
        if ('dir' in source) return withBackup(source.dir, options, findings, access);
        const request = { source, fromMaster, target: seeds, scope };
        return withEnds(request, access, (ends) => withSource(ends, options, findings, access));
      });
    } catch (error) {
      if (!(error instanceof Interrupted)) throw error;
      yield {
        ...finishedWithoutMoves('verify', false, tools.clock.monotonicMs() - startMs),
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
    if (result.keys === 0 && (patterns.length > 0 || scope.hasPatterns))
      yield {
        type: 'note',
        severity: 'warning',
        message: `${reason}, so none was compared.`,
      };
    yield { type: 'verified', ...result };
    yield finishedWithoutMoves('verify', result.differenceCount === 0, tools.clock.monotonicMs() - startMs);
  });
}

async function withSource(
  ends: Ends,
  options: VerifyOptions,
  findings: Findings,
  access: Access,
): Promise<void> {
  const { maxLagMs = defaultMaxLagMs, functions = true } = options;
  const reading = new Reading([ends.target, ends.source], ends.scope, access);
  warnOf([emptyDatabase(options.fromDb, ends.source.realDatabases, 'the source') ?? []].flat(), access);
  const [from, to] = [ends.source.clocks, ends.target.clocks];
  warnOf(
    [...clocksBetween(from, to), ...clockWarnings(from, 'the source'), ...clockWarnings(to, 'the target')],
    access,
  );
  if (functions) {
    let differences: LibraryDifference[] = [];
    await pollFor(access.clock, { timeoutMs: maxLagMs, pauseMs: libraryPauseMs }, async () => {
      differences = await reading.patiently(async () =>
        compareLibraries(merged(await librariesOn(ends.source)), ends),
      );
      return differences.length === 0 || undefined;
    });
    addLibraries(differences, findings);
  }
  await compareLive(ends, maxLagMs, findings, reading);
}

async function withBackup(
  dir: string,
  options: VerifyOptions,
  findings: Findings,
  access: Access,
): Promise<void> {
  const { partial = false } = options;
  const listing = await listFiles(dir, partial);
  const choice = new Choice(options);
  const ends = { target: await openDataSet(options.seeds, access), scope: choice.scope };
  try {
    const files = await verifyFiles(listing, {
      partial,
      warn: (message) => warnOf([message], access),
      check: (key, file) => void choice.take(key, file),
    });
    warnOf([choice.emptyDatabase ?? []].flat(), access);
    warnOf(clockWarnings(ends.target.clocks, 'the target'), access);
    const reading = new Reading([ends.target], ends.scope, access);
    if (options.functions !== false)
      addLibraries(await reading.patiently(() => compareLibraries(librariesIn(files), ends)), findings);
    await compareBackup(files, ends, findings, reading);
  } finally {
    ends.target.close();
  }
}

function warnOf(messages: readonly string[], { emit }: Access): void {
  for (const message of messages) emit({ type: 'note', severity: 'warning', message });
}

function addLibraries(differences: readonly LibraryDifference[], findings: Findings): void {
  for (const { name, kind } of differences) findings.addDifference(name, `library-${kind}`);
}
