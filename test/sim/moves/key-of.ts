import { slotTags } from '../../helpers/data/slot-tags.ts';

export const keyOf = (slot: number, index: number): string => `{${slotTags()[slot]}}${index}`;
