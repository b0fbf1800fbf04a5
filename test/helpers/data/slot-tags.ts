/** Finds a hash tag for every slot. */
import { keySlot, SLOT_COUNT } from '../../../src/protocol/slots/key-slot.ts';

let known: readonly string[] | undefined;

export function slotTags(): string[] {
  known ??= findTags();
  return [...known];
}

function findTags(): string[] {
  const tags: string[] = new Array(SLOT_COUNT);
  for (let number = 0, found = 0; found < SLOT_COUNT; number++) {
    const tag = number.toString(36);
    const slot = keySlot(tag);
    if (tags[slot] !== undefined) continue;
    tags[slot] = tag;
    found++;
  }
  return tags;
}
