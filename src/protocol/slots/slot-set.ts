/**
 * Provides a mutable set of hash slots. It converts to and from the 2048-byte bitmap of the cluster bus (bit s is at
 * byte s>>3, 1<<(s&7)) and ranges such as "0-5460 5462".
 */
import { type Mention, say, type Text } from '../../core/text.ts';
import { SLOT_COUNT } from './key-slot.ts';

export const SLOT_BITMAP_BYTES = SLOT_COUNT / 8;

/** The slots from `first` to `last`, inclusive. */
export interface SlotRange {
  readonly first: number;
  readonly last: number;
}

export class SlotSet implements Iterable<number> {
  readonly bitmap: Uint8Array = new Uint8Array(SLOT_BITMAP_BYTES);
  #size = 0;

  constructor(slots: Iterable<number> = []) {
    for (const slot of slots) this.add(slot);
  }

  /** Copies a bitmap of the cluster bus. Throws RangeError if it is not 2048 bytes long. */
  static fromBitmap(bitmap: Uint8Array): SlotSet {
    if (bitmap.length !== SLOT_BITMAP_BYTES)
      throw new RangeError(`a slot bitmap has ${SLOT_BITMAP_BYTES} bytes`);
    const set = new SlotSet();
    set.bitmap.set(bitmap);
    for (let i = 0; i < SLOT_BITMAP_BYTES; i++) {
      for (let byte = bitmap[i] as number; byte !== 0; byte &= byte - 1) set.#size++;
    }
    return set;
  }

  static fromRanges(ranges: Iterable<SlotRange>): SlotSet {
    const set = new SlotSet();
    let slot = Number.NEGATIVE_INFINITY;
    for (const { first, last } of [...ranges].sort((one, other) => one.first - other.first)) {
      // In this order, all bytes from `slot` on are still empty.
      for (slot = Math.max(slot, first); slot <= last;) {
        const bytes = slot % 8 === 0 && isSlot(slot) && isSlot(last) ? (last + 1 - slot) >> 3 : 0;
        if (bytes === 0) set.add(slot++);
        else set.bitmap.fill(0xff, slot / 8, slot / 8 + bytes);
        set.#size += 8 * bytes;
        slot += 8 * bytes;
      }
    }
    return set;
  }

  get size(): number {
    return this.#size;
  }

  has(slot: number): boolean {
    return ((this.bitmap[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0;
  }

  /** Returns false if the slot was already in the set. Throws RangeError outside 0..16383. */
  add(slot: number): boolean {
    if (!isSlot(slot)) throw new RangeError(`slot ${slot} is not between 0 and ${SLOT_COUNT - 1}`);
    if (this.has(slot)) return false;
    this.bitmap[slot >> 3] = (this.bitmap[slot >> 3] as number) | (1 << (slot & 7));
    this.#size++;
    return true;
  }

  /** Returns false if the slot was not in the set. */
  delete(slot: number): boolean {
    if (!this.has(slot)) return false;
    this.bitmap[slot >> 3] = (this.bitmap[slot >> 3] as number) & ~(1 << (slot & 7));
    this.#size--;
    return true;
  }

  clear(): void {
    this.bitmap.fill(0);
    this.#size = 0;
  }

  copy(): SlotSet {
    return SlotSet.fromBitmap(this.bitmap);
  }

  equals(other: SlotSet): boolean {
    return this.#size === other.#size && Buffer.compare(this.bitmap, other.bitmap) === 0;
  }

  *[Symbol.iterator](): Iterator<number> {
    for (let index = 0; index < SLOT_BITMAP_BYTES; index++) {
      const byte = this.bitmap[index] as number;
      if (byte === 0) continue;
      for (let bit = 0; bit < 8; bit++) if (byte & (1 << bit)) yield index * 8 + bit;
    }
  }

  /** The slots that are not in the set. */
  complement(): SlotSet {
    return SlotSet.fromBitmap(this.bitmap.map((byte) => ~byte));
  }

  /** Those of its slots that are in the ranges. */
  within(ranges: Iterable<SlotRange>): SlotSet {
    const { bitmap } = SlotSet.fromRanges(ranges);
    return SlotSet.fromBitmap(bitmap.map((byte, index) => byte & (this.bitmap[index] as number)));
  }

  /** Adds the slots of `other`. */
  addAll(other: SlotSet): void {
    for (let index = 0; index < SLOT_BITMAP_BYTES; index++) {
      const byte = this.bitmap[index] as number;
      const added = (other.bitmap[index] as number) & ~byte;
      if (added === 0) continue;
      this.bitmap[index] = byte | added;
      for (let left = added; left !== 0; left &= left - 1) this.#size++;
    }
  }

  /** Returns the longest possible ranges in ascending order. */
  ranges(): SlotRange[] {
    const ranges: SlotRange[] = [];
    if (this.#size === 0) return ranges;
    const words = new Int32Array(this.bitmap.buffer);
    let first = -1;
    for (let index = 0; index < words.length; index++) {
      // Most words continue a range or a gap.
      if (words[index] === (first < 0 ? 0 : -1)) continue;
      for (let slot = index * 32; slot < (index + 1) * 32; slot++) {
        const isSet = this.has(slot);
        if (isSet === first >= 0) continue;
        if (!isSet) ranges.push({ first, last: slot - 1 });
        first = isSet ? slot : -1;
      }
    }
    if (first >= 0) ranges.push({ first, last: SLOT_COUNT - 1 });
    return ranges;
  }

  /** Formats the slots as in CLUSTER NODES: "0-5460 5462". */
  toString(): string {
    return formatRanges(this.ranges());
  }
}

export function isSlot(slot: number): boolean {
  return Number.isInteger(slot) && slot >= 0 && slot < SLOT_COUNT;
}

/** Merges ascending slots into ranges. */
export function rangesOf(slots: Iterable<number>): SlotRange[] {
  const ranges: { first: number; last: number }[] = [];
  for (const slot of slots) {
    const range = ranges.at(-1);
    if (range?.last === slot - 1) range.last = slot;
    else ranges.push({ first: slot, last: slot });
  }
  return ranges;
}

export function formatRange({ first, last }: SlotRange): string {
  return first === last ? `${first}` : `${first}-${last}`;
}

/** "slot 7" or "slots 0-99,500" */
export function nameSlots(slots: Iterable<number>): Text {
  const set = new SlotSet(slots);
  return say`${set.size === 1 ? 'slot' : 'slots'} ${slotList(set.ranges())}`;
}

/** Names slots in a text: "0-99,500". JSON and the library get the whole list, and people the beginning of a long one. */
export function slotList(ranges: readonly SlotRange[]): Mention {
  return { of: 'slots', words: formatRanges(ranges, ','), brief: listRanges(ranges) };
}

export function formatRanges(ranges: readonly SlotRange[], separator = ' '): string {
  return ranges.map(formatRange).join(separator);
}

/** For a message. Of a long list, only the beginning is shown: "3-9,12,15 and 2941 more". */
export function listRanges(ranges: readonly SlotRange[]): string {
  const list = formatRanges(ranges, ',');
  if (list.length <= 40) return list;
  return `${formatRanges(ranges.slice(0, 3), ',')} and ${SlotSet.fromRanges(ranges.slice(3)).size} more`;
}
