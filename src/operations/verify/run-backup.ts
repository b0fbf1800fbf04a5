/** Compares a data set with the files of a backup. */
import type { FoundFile } from '../../plan/steps/restore-files.ts';
import { Crc64 } from '../../protocol/rdb/crc64.ts';
import type { Ends } from '../../steps/sync-keys/ends.ts';
import { readItems } from '../../transfer/backup/verify.ts';
import { readKeys } from '../../transfer/live/read-keys.ts';
import { idOfKey, nameOfKey } from '../../transfer/live/scope.ts';
import type { Entry, KeyName } from '../../transfer/write/entries.ts';
import type { Findings } from './run-findings.ts';
import type { Reading } from './run-reading.ts';

/** Throws a TribError. */
export async function compareBackup(
  files: readonly FoundFile[],
  { target, scope }: Omit<Ends, 'source'>,
  findings: Findings,
  reading: Reading,
): Promise<void> {
  // Eight bytes for each key, since their names may not fit into memory.
  const checksums = new BigUint64Array(files.reduce((sum, { keys, otherKeys }) => sum + keys + otherKeys, 0));
  reading.total += checksums.length;
  let count = 0;
  for (const { file } of files) {
    for await (const items of readItems(file)) {
      const saved = items.flatMap((item) => (item.kind === 'key' && scope.has(item.key) ? [item.key] : []));
      const found = await reading.patiently(() => readKeys(target, saved));
      const { nowMs } = target;
      for (const [index, entry] of saved.entries()) {
        checksums[count++] = checksumOf(entry);
        const kind = findings.differenceBetween(entry, found[index] as Entry, nowMs);
        if (kind !== undefined) findings.addDifference(nameOfKey(entry), kind);
      }
      reading.count(saved.length);
    }
  }
  findings.keys += count;
  const sorted = checksums.subarray(0, count).sort();
  for await (const names of reading.keysOf(target)) {
    for (const name of names.filter((each) => !includes(sorted, checksumOf(each)))) {
      findings.keys++;
      findings.addDifference(nameOfKey(name), 'extra');
    }
  }
}

function checksumOf(name: KeyName): bigint {
  const { high, low } = new Crc64().update(Buffer.from(idOfKey(name), 'latin1'));
  return (BigInt(high) << 32n) | BigInt(low);
}

function includes(sorted: BigUint64Array, value: bigint): boolean {
  let first = 0;
  for (let end = sorted.length; first < end; ) {
    const middle = (first + end) >>> 1;
    if ((sorted[middle] as bigint) < value) first = middle + 1;
    else end = middle;
  }
  return sorted[first] === value;
}
