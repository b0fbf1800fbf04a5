/**
 * Maps keys to hash slots: the CRC16 (XMODEM: polynomial 0x1021, initial value 0) of the key or its hash tag.
 * Source: Redis Cluster specification, "Hash tags"; Redis cluster.c keyHashSlot, crc16.c.
 */

export const SLOT_COUNT = 16384;

const crc16Table = new Uint16Array(256);
for (let byte = 0; byte < 256; byte++) {
  let crc = byte << 8;
  for (let bit = 0; bit < 8; bit++) crc = crc & 0x8000 ? (crc << 1) ^ 0x1021 : crc << 1;
  crc16Table[byte] = crc & 0xffff;
}

/** The CRC16 after one more byte. */
export function crc16With(crc: number, byte: number): number {
  return ((crc << 8) & 0xffff) ^ (crc16Table[((crc >> 8) ^ byte) & 0xff] as number);
}

/** Calculates the CRC16 of the characters [start, end) of a latin1 string. */
export function crc16(text: string, start = 0, end = text.length): number {
  let crc = 0;
  for (let i = start; i < end; i++) crc = crc16With(crc, text.charCodeAt(i));
  return crc;
}

/**
 * Returns the slot of a key, given as a latin1 string. If the text between the first `{` and the next `}` is not empty,
 * only this hash tag is hashed.
 */
export function keySlot(key: string): number {
  const open = key.indexOf('{');
  if (open >= 0) {
    const close = key.indexOf('}', open + 1);
    if (close > open + 1) return crc16(key, open + 1, close) & (SLOT_COUNT - 1);
  }
  return crc16(key) & (SLOT_COUNT - 1);
}

/** Undefined if the whole key is hashed. */
export function hashTagOf(key: string): string | undefined {
  return /^[^{]*\{([^}]+)\}/.exec(key)?.[1];
}
