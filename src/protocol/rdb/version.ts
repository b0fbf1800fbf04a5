/**
 * Defines which RDB versions are read and written, and distinguishes the type numbers of Redis and Valkey.
 * Source: RDB_VERSION in rdb.h of each release of Redis and Valkey.
 */
import { newestRdbVersion, type ServerVersion } from '../text/releases.ts';

/** Files of older versions end with the EOF opcode. */
export const FIRST_VERSION_WITH_CHECKSUM = 5;
/** The version of Redis 7.0, which can therefore read our files. */
export const RDB_VERSION_WRITTEN = 10;
/** The version of Redis 7.2 and Valkey 8: the last one that both families read. */
export const LAST_SHARED_VERSION = 11;
/** The version of Redis 7.4 to 8.4: the last one whose values the bundled node can all hold. */
export const REDIS_8_VERSION = 12;
/** The version of Valkey 9.0 and 9.1. Valkey reserves 12 to 79 for Redis. */
export const VALKEY_RDB_VERSION = 80;

/**
 * From this number on, Redis and Valkey use the same type numbers for different formats. We add VALKEY_TYPES to
 * Valkey's numbers when we read them, and remove it when we write them.
 */
const FIRST_OWN_TYPE = 22;
const FIRST_OPCODE = 242;
export const VALKEY_TYPES = 0x100;

/** Hashes whose fields expire have one format in Redis 7.4 and 8, and another one in Valkey 9. */
export type ExpiringHashFormat = 'redis' | 'valkey';

/** The RDB version of a file or payload with such a hash. */
export const versionOfFormat: Readonly<Record<ExpiringHashFormat, number>> = {
  redis: REDIS_8_VERSION,
  valkey: VALKEY_RDB_VERSION,
};

/** The header of a file. */
export function magicOf(version: number): string {
  const brand = version >= VALKEY_RDB_VERSION ? 'VALKEY' : 'REDIS';
  return brand + String(version).padStart(MAGIC_BYTES - brand.length, '0');
}

/** Length of the header: REDIS and four digits, or VALKEY and three. */
export const MAGIC_BYTES = 9;

/** True if the file begins like an RDB file of any version. */
export function beginsRdb(bytes: Buffer): boolean {
  return /^(?:REDIS|VALKEY)/.test(bytes.latin1Slice(0, MAGIC_BYTES));
}

/** True for the envelope in which Valkey 9.2 can compress a whole file. */
export function beginsCompressed(bytes: Buffer): boolean {
  return bytes.toString('latin1', 0, 3) === 'VCS';
}

/** Returns the version in the header of a file, or undefined if it is not an RDB file. */
export function versionInMagic(magic: string): number | undefined {
  const digits = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/.exec(magic);
  return digits === null ? undefined : Number(digits[1] ?? digits[2]);
}

export type Family = ServerVersion['brand'];

export function familyInMagic(magic: string): Family {
  return magic.startsWith('VALKEY') ? 'valkey' : 'redis';
}

/** For payloads, which have no header. */
export function familyOfVersion(version: number): Family {
  return version >= VALKEY_RDB_VERSION ? 'valkey' : 'redis';
}

export function isKnownVersion(version: number, family: Family): boolean {
  return version >= 1 && familyOfVersion(version) === family && version <= newestRdbVersion(family);
}

/** True if a server that writes version `own` reads data of `version`. */
export function readsRdbVersion(own: number, version: number): boolean {
  return (
    version <= own && (version <= LAST_SHARED_VERSION || familyOfVersion(own) === familyOfVersion(version))
  );
}

/** True if the bundled node accepts payloads of this version, and can follow a master that writes it. */
export function isVersionOfBundledNode(version: number): boolean {
  return (version >= 1 && version <= REDIS_8_VERSION) || version === VALKEY_RDB_VERSION;
}

/** Returns the type for a type byte in a file or payload of this family. */
export function typeOfByte(byte: number, family: Family): number {
  const isOwn = family === 'valkey' && byte >= FIRST_OWN_TYPE && byte < FIRST_OPCODE;
  return isOwn ? VALKEY_TYPES + byte : byte;
}

/** Types are numbered upwards from 0, opcodes downwards from 255. */
export function isOpcode(type: number): boolean {
  return byteOfType(type) >= 128;
}

export function byteOfType(type: number): number {
  return type & 0xff;
}
