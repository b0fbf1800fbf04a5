/** Validates the files of a restore or a comparison: each by itself, then whether they are one set. Only reads. */
import { basename } from 'node:path';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { NODES_FILE } from '../../plan/backup-manifest.ts';
import type { FoundFile } from '../../plan/steps/restore-files.ts';
import type { RdbKey } from '../../protocol/rdb/scanner.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { slotsInBrief } from './coverage.ts';
import type { ListedFile, Listing } from './list-files.ts';
import { OneSet } from './one-set.ts';
import { type KeysBySlot, validateFile } from './validate.ts';

export interface Validating {
  /** Leave out keys outside the slots of their file even if these may have moved. */
  readonly partial: boolean;
  readonly warn: (message: string) => void;
  readonly onBytes?: (file: string, bytes: number) => void;
  /** Gets each key of a file's wanted slots. The validation waits for the promise that it may return. */
  readonly check?: (key: RdbKey, file: string) => Promise<void> | undefined;
  readonly onFile?: (file: FoundFile) => void;
}

interface CountedFile extends ListedFile, KeysBySlot {}

/** So many keys of slots that are empty on their owner pass as leftovers of keys that were deleted there. */
const maxLeftovers = 3;

/** Throws a TribError. */
export async function validateFiles(
  { files, warnings, wanted }: Listing,
  { partial, warn, onBytes, check, onFile }: Validating,
): Promise<FoundFile[]> {
  const set = new OneSet(files);
  const all: FoundFile[] = [];
  const counts: CountedFile[] = [];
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
    for (const message of validated.warnings) warn(message);
    onFile?.(found);
    all.push(found);
  }
  await set.end();
  for (const message of [...warnings, ...checkStrayKeys(counts, partial)]) warn(message);
  return all;
}

/**
 * Looks for signs that nodes.json does not describe the files beside it, as after a reshard between the two. Keys outside
 * the slots of their file would then be live data, and not the leftovers of an abandoned move.
 * Throws a TribError ("unsafe") unless `partial`; then it returns the signs as warnings.
 */
function checkStrayKeys(files: readonly CountedFile[], partial: boolean): string[] {
  // The slots in backup.json were verified during the backup.
  const signs = files.flatMap((file) => (file.expected === undefined ? (signIn(file, files) ?? []) : []));
  if (signs.length === 0) return [];
  const doubt = `${NODES_FILE} may be of another time than the files, so trib cannot tell whether these keys are data or leftovers.`;
  const message = [...signs, doubt].join(' ');
  if (partial) return [message];
  throw new TribError('unsafe', message, {
    hint: `Nothing was changed. To use these keys, move ${NODES_FILE} out of the folder, and name the folder or each file, one per run. To leave them out, add --partial.`,
  });
}

function signIn(
  { file, slots = [], own, stray }: CountedFile,
  all: readonly CountedFile[],
): string | undefined {
  if (stray.size === 0) return undefined;
  if (own.size === 0 && slots.length > 0)
    return `All keys of ${basename(file)} are outside its slots ${slotsInBrief(slots)}.`;
  const alone = [...stray].filter(([slot]) => !all.some((other) => other.own.has(slot)));
  const keys = alone.reduce((sum, [, count]) => sum + count, 0);
  if (keys <= maxLeftovers) return undefined;
  const where = slotsInBrief(new SlotSet(alone.map(([slot]) => slot)).ranges());
  const owner = all.length === 1 ? 'which are not its own' : 'in which the file of their owner has no key';
  return `${basename(file)} has ${counted(keys, 'key')} of slots ${where}, ${owner}.`;
}
