/**
 * Reads and writes DUMP payloads, which RESTORE and MIGRATE transfer: type number, value, RDB version (2 bytes) and
 * the CRC64 of everything before it (8 bytes), both little-endian. Source: Redis cluster.c createDumpPayload,
 * verifyDumpPayload.
 */
import { ByteReader, BytesError, type ByteWriter } from '../../core/bytes.ts';
import { Crc64 } from './crc64.ts';
import { isExpiringHash, MODULE_VALUE, type RdbSource, readObject, typeOf, writeObject } from './objects.ts';
import type { RdbValue } from './values.ts';
import {
  byteOfType,
  type ExpiringHashFormat,
  familyOfVersion,
  isVersionOfBundledNode,
  RDB_VERSION_WRITTEN,
  typeOfByte,
  versionOfFormat,
} from './version.ts';

export const DUMP_FOOTER_BYTES = 10;

/** Appends the payload of a value. `compress` corresponds to rdbcompression. */
export function writeDump(
  writer: ByteWriter,
  value: RdbSource,
  compress: boolean,
  format: ExpiringHashFormat = 'valkey',
): void {
  const start = writer.length;
  const type = typeOf(value, format);
  writer.u8(byteOfType(type));
  writeObject(writer, value, compress, format);
  writeDumpFooter(writer, start, payloadVersion(type, format));
}

/** Servers refuse payloads of later versions than their own. The only module values are vector sets. */
function payloadVersion(type: number, format: ExpiringHashFormat): number {
  if (type === MODULE_VALUE) return versionOfFormat.redis;
  return isExpiringHash(type) ? versionOfFormat[format] : RDB_VERSION_WRITTEN;
}

/** True if the format of the payload depends on the server that reads it. */
export function hasExpiries(value: RdbSource): boolean {
  return isExpiringHash(typeOf(value));
}

/** Appends the version, and the checksum of everything since `start`. */
export function writeDumpFooter(writer: ByteWriter, start: number, version = RDB_VERSION_WRITTEN): void {
  writer.u16le(version);
  const crc = new Crc64().update(writer.bytes(), start);
  writer.u32le(crc.low).u32le(crc.high);
}

/** True if RESTORE would accept the version and, unless `checksum` is false, the checksum. */
export function isDumpIntact(payload: Buffer, checksum = true): boolean {
  const footer = payload.length - DUMP_FOOTER_BYTES;
  if (footer < 0 || !isVersionOfBundledNode(payload.readUInt16LE(footer))) return false;
  if (!checksum) return true;
  const crc = new Crc64().update(payload, 0, footer + 2);
  return payload.readUInt32LE(footer + 2) === crc.low && payload.readUInt32LE(footer + 6) === crc.high;
}

/** Decodes a payload, without checking its checksum. Throws BytesError if it is malformed or of an unsupported type. */
export function readDump(payload: Buffer): RdbValue {
  if (payload.length < DUMP_FOOTER_BYTES) throw new BytesError('a DUMP payload without a footer');
  const footer = payload.length - DUMP_FOOTER_BYTES;
  const reader = new ByteReader(payload, 0, footer);
  return readObject(reader, typeOfByte(reader.u8(), familyOfVersion(payload.readUInt16LE(footer))));
}
