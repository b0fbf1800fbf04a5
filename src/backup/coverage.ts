/** Checks that the files of a folder are those of one backup, and cover every slot exactly once. Pure. */

import { orWithFlag } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { type SlotRange, SlotSet, slotList } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { Description, SavedShard } from './description.ts';
import { withRestAsList } from './many-files.ts';

const maxRangesShown = 10;

/**
 * `names`: the RDB files in `dir`. Throws a TribError if they are not one set, or are incomplete and not `partial`.
 * Returns what they lack. Only the `wanted` slots have to be complete.
 */
export function checkCoverage(
  dir: string,
  { source, shards, open: allOpen }: Description,
  names: readonly string[],
  partial: boolean,
  wanted = new SlotSet().complement(),
): Text[] {
  const stranger = names.find((name) => !shards.some((shard) => shard.name === name));
  if (stranger !== undefined)
    throw mixedFiles(`${stranger} in ${dir} is not a file of the backup that ${source} describes.`);
  const unowned = wanted.within(unownedSlots(shards, source)).ranges();
  const open = wanted.within(allOpen).ranges();
  const absent = shards.filter(({ name, slots }) => !names.includes(name) && wanted.within(slots).size > 0);
  const gaps = [
    ...absent.map(
      ({ name, master, slots }) =>
        say`The backup lacks ${name}, the file of ${mention(master)} with slots ${slotsInBrief(slots)}.`,
    ),
    ...(unowned.length > 0 ? [say`The backup has no file for slots ${slotsInBrief(unowned)}.`] : []),
    ...(open.length > 0
      ? [
          say`Slots ${slotsInBrief(open)} were moving during the backup, so some of their keys may be in no file.`,
        ]
      : []),
  ];
  if (gaps.length === 0 || partial) return gaps;
  const remedy = absent.length > 0 ? `Put what is missing into ${dir}.` : 'Use a complete backup.';
  // A file that backup.json lists and that is gone counts as damage.
  throw new TribError(
    absent[0]?.expected === undefined ? 'unsafe' : 'failed',
    joinText(withRestAsList(gaps)),
    {
      unchanged: true,
      hint: orWithFlag(`${remedy} To use the keys that are there, add --partial.`, '--partial'),
    },
  );
}

export function mixedFiles(message: Text): TribError {
  return new TribError('unsafe', message, {
    unchanged: true,
    hint: 'Move the files that you do not mean out of the folder, or name each file that you mean instead of the folder, one per run.',
  });
}

/** Throws a TribError ("unsafe") if a slot has two owners. */
function unownedSlots(shards: readonly SavedShard[], source: string): SlotRange[] {
  const owners = new Array<SavedShard | undefined>(SLOT_COUNT).fill(undefined);
  for (const shard of shards) {
    for (const slot of SlotSet.fromRanges(shard.slots)) {
      const other = owners[slot];
      if (other !== undefined)
        throw new TribError(
          'unsafe',
          `${source} gives slot ${slot} to both ${other.name} and ${shard.name}.`,
          {
            unchanged: true,
            hint: 'Name each file instead of the folder, one per run, beginning with the one whose values are to stay.',
          },
        );
      owners[slot] = shard;
    }
  }
  return new SlotSet(owners.flatMap((owner, slot) => (owner === undefined ? [slot] : []))).ranges();
}

/** "0-5460,5462". The ranges may overlap and be in any order. */
export function slotsInBrief(slots: readonly SlotRange[]): Text {
  const ranges = SlotSet.fromRanges(slots).ranges();
  const more = ranges.length - maxRangesShown;
  return say`${slotList(ranges.slice(0, maxRangesShown))}${more > 0 ? ` and ${more} more ranges` : ''}`;
}
