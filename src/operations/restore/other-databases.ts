/** Applies the rule for a URL that ends in /0 to a restore. Only reads. */

import type { Context } from '../../context/context.ts';
import type { SeededOptions } from '../../context/options.ts';
import { filterAsync } from '../../core/collections.ts';
import type { Selection } from '../../core/selection.ts';
import type { TribEvent } from '../../events/events.ts';
import type { FoundFile } from '../../plan/steps/restore-files.ts';
import type { CopyDifference } from '../../transfer/copy-difference.ts';
import { forReading, openDataSet } from '../../transfer/live/open.ts';
import { Scope } from '../../transfer/live/scope.ts';
import { isZeroOpen, judgeZero, type TypedUrls } from '../../transfer/live/slash-zero.ts';
import { compareBackup } from '../verify/compare-backup.ts';
import { Findings } from '../verify/findings.ts';
import { ComparisonReader } from '../verify/reading.ts';

type Restoring = Context<SeededOptions & Selection & TypedUrls>;

/** Notes whether the target has a key that is not a copy of one in the files. */
class ForeignKeys extends Findings {
  exist = false;

  override addDifference(_name: string, kind: CopyDifference): void {
    this.exist ||= kind !== 'missing';
  }
}

/**
 * `copied`: the databases other than 0 from which the restore takes keys. Returns what the operator should know. Throws a
 * TribError: "usage" if the meaning is unclear.
 */
export async function settleZero(
  files: readonly FoundFile[],
  copied: readonly number[],
  context: Restoring,
): Promise<readonly TribEvent[]> {
  if (copied.length === 0 || !isZeroOpen(context.options)) return [];
  const target = await openDataSet(context.options.seeds, context, forReading(context.pool));
  const used = target.databases.filter((db) => db !== 0);
  target.close();
  const occupied = await filterAsync(
    used,
    async (db) => !copied.includes(db) || (await hasForeignKeys(files, db, context)),
  );
  const verdict = judgeZero({ copied, occupied });
  if (verdict.is === 'unclear') throw verdict.refusal;
  return verdict.remarks;
}

/** A restore leaves no record, so only keys that are equal to those of the files count as its copies. */
async function hasForeignKeys(files: readonly FoundFile[], db: number, context: Restoring): Promise<boolean> {
  using target = await openDataSet(context.options.seeds, context, forReading(context.pool), undefined, db);
  const [scope, foreign] = [new Scope({ fromDb: db, toDb: db }), new ForeignKeys()];
  const reading = new ComparisonReader([target], scope, { ...context, emit: () => {} });
  await compareBackup(files, { target, scope }, foreign, reading);
  return foreign.exist;
}
