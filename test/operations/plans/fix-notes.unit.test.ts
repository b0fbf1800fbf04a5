import { expect, it } from 'vitest';
import { shownEvent } from '../../../src/events/shown-events.ts';
import { leftNotes } from '../../../src/operations/fix/notes.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';

it('advises --replace with the flag that has found the keys', () => {
  const adviceAfter = (searched: boolean): string =>
    JSON.stringify(leftNotes(new SlotSet([1]), [], searched).map(shownEvent));
  expect(adviceAfter(true)).toContain('--search-multiple-owners --replace');
  expect(adviceAfter(false)).not.toContain('--search-multiple-owners');
});
