/**
 * Defines the RDB opcodes, which appear in place of a type number. Source: Redis rdb.h; Valkey and Redis 8 for
 * SLOT_INFO, Valkey 9 for SLOT_IMPORT.
 */
export const opcodes = {
  /**
   * Valkey 9: an incomplete slot migration: its name, then the slots being imported. Their keys follow. Redis 8.6 has
   * the same number for metadata that modules attach to a key, which is not read.
   */
  slotImport: 243,
  /** Three lengths: slot, number of keys, number of keys with an expiry. Only a hint. */
  slotInfo: 244,
  /** The code of a function library. */
  function2: 245,
  /** Function library of the release candidates of 7.0: name, engine, whether a description follows, code. */
  functionPreRelease: 246,
  moduleAux: 247,
  /** Idle time of the next key in seconds. */
  idle: 248,
  /** One byte: the LFU counter of the next key. */
  frequency: 249,
  /** Two strings: an auxiliary field. */
  aux: 250,
  /** Two lengths: number of keys, number of keys with an expiry. Only a hint. */
  resizeDb: 251,
  expireMs: 252,
  expireSeconds: 253,
  selectDb: 254,
  eof: 255,
} as const;

/** Numbers that precede each part of a module's data. */
export const moduleParts = { eof: 0, signed: 1, unsigned: 2, float: 3, double: 4, string: 5 } as const;
