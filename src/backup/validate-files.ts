/** Validates the files of a restore or a comparison: each by itself, then whether they are one set. Only reads. */

import type { Text } from '../core/text.ts';
import type { FoundFile } from '../plan/steps/restore-files.ts';
import type { RdbKey } from '../protocol/rdb/scanner.ts';
import type { Listing } from './list-files.ts';
import { withRestAsList } from './many-files.ts';
import { type CountedFile, checkStrayKeys } from './moved-slots.ts';
import { OneSet } from './one-set.ts';
import { validateFile } from './validate.ts';

export interface Validating {
  /** Leave out keys outside the slots of their file even if these may have moved. */
  readonly partial: boolean;
  readonly warn: (message: Text) => void;
  readonly onBytes?: (file: string, bytes: number) => void;
  /** Gets each key of a file's wanted slots. The validation waits for the promise that it may return. */
  readonly check?: (key: RdbKey, file: string) => Promise<void> | undefined;
  readonly onFile?: (file: FoundFile) => void;
}

/** Throws a TribError. */
export async function validateFiles(
  { files, warnings, wanted }: Listing,
  { partial, warn, onBytes, check, onFile }: Validating,
): Promise<FoundFile[]> {
  const set = new OneSet(files);
  const all: FoundFile[] = [];
  const counts: CountedFile[] = [];
  const ofFiles: string[] = [];
  for (const listed of files) {
    const validated = await validateFile(
      listed,
      (bytes) => onBytes?.(listed.file, bytes),
      (key) => {
        set.addKey(listed, key);
        return check?.(key, listed.file);
      },
      wanted,
    );
    const { found, origin, bySlot } = validated;
    counts.push({ ...listed, ...bySlot });
    set.addFile({ ...listed, ...origin, bytes: found.bytes });
    ofFiles.push(...validated.warnings);
    onFile?.(found);
    all.push(found);
  }
  for (const message of withRestAsList(ofFiles)) warn(message);
  await set.end();
  for (const message of [...withRestAsList(warnings), ...checkStrayKeys(counts, partial)]) warn(message);
  return all;
}
