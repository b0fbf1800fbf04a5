/** Compares the compaction rules of time series, which their DUMP lacks. */
import { aggregationOf, type CompactionRule } from '../../protocol/modules/compaction.ts';
import { rulesInValue } from '../../protocol/modules/time-series.ts';
import type { RdbKey } from '../../protocol/rdb/scanner.ts';
import type { Ends } from '../../sync/ends.ts';
import type { CopyDifference } from '../../transfer/copy-difference.ts';
import { absentFrom } from '../../transfer/live/read-keys.ts';
import { idOfKey } from '../../transfer/live/scope.ts';
import { inDataSet, rulesFrom } from '../../transfer/series/read-rules.ts';
import type { KeyName } from '../../transfer/write/entries.ts';

/** The `idOfKey` of those of the series whose rules on the target are not the `wanted` ones. Throws a TribError. */
export async function withOtherRules(
  series: readonly KeyName[],
  wanted: readonly CompactionRule[],
  { target, scope }: Omit<Ends, 'source'>,
): Promise<Set<string>> {
  const found = await rulesFrom(inDataSet(target), series);
  const others = [...without(wanted, found), ...without(found, wanted)]
    .map(({ db, source, destination }) => ({ db, source, key: destination }))
    .filter((destination) => scope.has(destination));
  // Skip rules whose destination the target lacks: it was deleted before the backup, or is reported as a missing key.
  const gone = new Set(others.length === 0 ? [] : await absentFrom(target, others));
  return new Set(
    others.filter((each) => !gone.has(each)).map(({ db, source }) => idOfKey({ db, key: source })),
  );
}

/** Like `withOtherRules`, for the series of a file. Leaves out those in an unknown encoding. */
export function withOtherSavedRules(
  series: readonly RdbKey[],
  ends: Omit<Ends, 'source'>,
): Promise<Set<string>> {
  const rules = series.map(({ db, key, object }) => rulesInValue(db, key, object));
  const known = series.filter((_, index) => rules[index] !== undefined);
  return withOtherRules(
    known,
    rules.flatMap((own) => own ?? []),
    ends,
  );
}

/** Reports different rules only if the values are equal. */
export function orOtherRules(
  kind: CopyDifference | undefined,
  name: KeyName,
  otherRules: ReadonlySet<string>,
): CopyDifference | undefined {
  return otherRules.size > 0 && (kind ?? 'undecided') === 'undecided' && otherRules.has(idOfKey(name))
    ? 'rules'
    : kind;
}

function without(rules: readonly CompactionRule[], others: readonly CompactionRule[]): CompactionRule[] {
  const textOf = (rule: CompactionRule): string =>
    JSON.stringify([rule.db, rule.source, rule.destination, aggregationOf(rule)]);
  const texts = new Set(others.map(textOf));
  return rules.filter((rule) => !texts.has(textOf(rule)));
}
