/**
 * Looks for signs that nodes.json does not describe the files beside it, as after a reshard between the two. Keys outside
 * the slots of their file would then be live data, and not the leftovers of an abandoned move. Pure.
 */

import { basename } from 'node:path';
import { orWithFlag } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { NODES_FILE } from '../plan/backup-manifest.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { slotsInBrief } from './coverage.ts';
import type { ListedFile } from './list-files.ts';
import { withRestAsList } from './many-files.ts';
import type { KeysBySlot } from './validate.ts';

export interface CountedFile extends ListedFile, KeysBySlot {}

/** So many keys of slots that are empty on their owner pass as leftovers of keys that were deleted there. */
const maxLeftovers = 3;

/**
 * Looks for signs that nodes.json does not describe the files beside it, as after a reshard between the two. Keys outside
 * the slots of their file would then be live data, and not the leftovers of an abandoned move.
 * Throws a TribError ("unsafe") unless `partial`; then it returns the signs as warnings.
 */
export function checkStrayKeys(files: readonly CountedFile[], partial: boolean): Text[] {
  // The slots in backup.json were verified during the backup.
  const signs = files.flatMap((file) => (file.expected === undefined ? (signIn(file, files) ?? []) : []));
  if (signs.length === 0) return [];
  const doubt = `${NODES_FILE} may be of another time than the files, so trib cannot tell whether these keys are data or leftovers.`;
  const message = joinText([...withRestAsList(signs), doubt]);
  if (partial) return [message];
  throw new TribError('unsafe', message, {
    unchanged: true,
    hint: orWithFlag(
      `To use these keys, move ${NODES_FILE} out of the folder, and name the folder or each file, one per run. To leave them out, add --partial.`,
      '--partial',
    ),
  });
}

function signIn(
  { file, slots = [], own, stray }: CountedFile,
  all: readonly CountedFile[],
): Text | undefined {
  if (stray.size === 0) return undefined;
  if (own.size === 0 && slots.length > 0)
    return say`All keys of ${basename(file)} are outside its slots ${slotsInBrief(slots)}.`;
  const alone = [...stray].filter(([slot]) => !all.some((other) => other.own.has(slot)));
  const keys = alone.reduce((sum, [, count]) => sum + count, 0);
  if (keys <= maxLeftovers) return undefined;
  const where = slotsInBrief(new SlotSet(alone.map(([slot]) => slot)).ranges());
  const owner = all.length === 1 ? 'which are not its own' : 'in which the file of their owner has no key';
  return say`${basename(file)} has ${counted(keys, 'key')} of slots ${where}, ${owner}.`;
}
