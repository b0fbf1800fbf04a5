/** Parses and validates the ranges of slots that a user gives. Pure. */
import { TribError } from '../core/errors.ts';
import { quotedInput } from '../core/secrets.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { formatRange, isSlot, type SlotRange, SlotSet } from '../protocol/slots/slot-set.ts';

/** Parses "100-200,5000". Throws a TribError ("usage"). */
export function parseRanges(text: string): SlotRange[] {
  if (/(?<!\d)[1-9]\d?,0\d\d(?!\d)/.test(text))
    throw new TribError(
      'usage',
      `A comma separates slots, so write the numbers of ${quotedInput(text)} without thousands separators.`,
    );
  return text.split(',').map((word) => {
    const [, first, last = first] = /^\s*(\d+)(?:-(\d+))?\s*$/.exec(word) ?? [];
    const range = { first: Number(first), last: Number(last) };
    refuseInvalid(range, word);
    return range;
  });
}

/** The ranges may overlap. Throws a TribError ("usage"). */
export function validSlots(ranges: readonly SlotRange[]): SlotSet {
  for (const range of ranges) refuseInvalid(range, formatRange(range));
  return SlotSet.fromRanges(ranges);
}

function refuseInvalid({ first, last }: SlotRange, word: string): void {
  if (isSlot(first) && isSlot(last) && first <= last) return;
  throw new TribError(
    'usage',
    `${quotedInput(word)} is neither a slot from 0 to ${SLOT_COUNT - 1} nor an ascending range such as 100-200.`,
  );
}
