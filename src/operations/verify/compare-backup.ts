/** Compares a data set with the files of a backup. */

import { KeyChecksums } from '../../backup/key-checksums.ts';
import { readKeysOf } from '../../backup/validate.ts';
import { interleave, oneAhead } from '../../core/interleave.ts';
import type { FoundFile } from '../../plan/steps/restore-files.ts';
import { isSeries } from '../../protocol/modules/time-series.ts';
import type { Ends } from '../../sync/ends.ts';
import { type ReadKey, readKeys } from '../../transfer/live/read-keys.ts';
import { nameOfKey } from '../../transfer/live/scope.ts';
import { orOtherRules, withOtherSavedRules } from './compare-rules.ts';
import type { Findings } from './findings.ts';
import type { ComparisonReader } from './reading.ts';

/** A file has the keys of one master, so several files keep several masters busy. */
const filesAtOnce = 3;

/** Throws a TribError. */
export async function compareBackup(
  files: readonly FoundFile[],
  { target, scope }: Omit<Ends, 'source'>,
  findings: Findings,
  reading: ComparisonReader,
): Promise<void> {
  const total = files.reduce((sum, { keys, otherKeys }) => sum + keys + otherKeys, 0);
  const inFiles = new KeyChecksums(total);
  reading.total += total;
  async function* readBoth(some: readonly FoundFile[]) {
    for (const file of some) {
      findings.strayKeys += file.strayKeys;
      for await (const { keys } of readKeysOf(file)) {
        const saved = keys.flatMap((key) => scope.fromSource(key) ?? []);
        yield { saved, found: await reading.retry(() => readKeys(target, saved)) };
      }
    }
  }
  const lanes = Array.from({ length: filesAtOnce }, (_, lane) =>
    readBoth(files.filter((_, index) => index % filesAtOnce === lane)),
  );
  for await (const { saved, found } of interleave(lanes)) {
    const series = saved.filter((entry, index) => isSeries(entry) && isSeries(found[index] as ReadKey));
    const otherRules = await reading.retry(() => withOtherSavedRules(series, { target, scope }));
    for (const [index, entry] of saved.entries()) {
      inFiles.add(entry);
      const copy = found[index] as ReadKey;
      const nowMs = target.nowMsOn(copy.moment.address) ?? 0;
      const kind = orOtherRules(findings.differenceBetween(entry, copy, nowMs), entry, otherRules);
      if (kind !== undefined) findings.addDifference(nameOfKey(entry), kind);
      else if (copy.object === undefined) findings.expiredKeys++;
    }
    reading.count(saved.length);
  }
  findings.keys += inFiles.size - findings.expiredKeys;
  for await (const names of oneAhead(reading.keysOf(target))) {
    for (const name of names.filter((each) => !inFiles.has(each))) {
      findings.keys++;
      findings.addDifference(nameOfKey(name), 'extra');
    }
  }
}
