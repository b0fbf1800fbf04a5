/**
 * Skips values and auxiliary data of modules. Each part encodes its own length, so the data can be copied without the
 * module. Source: Redis rdb.c rdbLoadCheckModuleValue, module.c
 * moduleTypeNameByID.
 */
import { type ByteReader, BytesError } from '../../core/bytes.ts';
import { readLength } from './lengths.ts';
import { moduleParts } from './opcodes.ts';
import { readString } from './strings.ts';

/** Skips the next part; `visit` skips a string. Returns true at the end mark. Throws BytesError. */
export function skipModulePart(reader: ByteReader, visit: (reader: ByteReader) => void): boolean {
  const part = readLength(reader);
  switch (part) {
    case moduleParts.eof:
      return true;
    case moduleParts.signed:
    case moduleParts.unsigned:
      readLength(reader);
      return false;
    case moduleParts.float:
      reader.take(4);
      return false;
    case moduleParts.double:
      reader.take(8);
      return false;
    case moduleParts.string:
      visit(reader);
      return false;
    default:
      throw new BytesError(`unknown part ${part} in module data`);
  }
}

/** Skips auxiliary data: the module's id, a number that says when to load it, then parts. Throws BytesError. */
export function skipModuleAux(reader: ByteReader): void {
  readLength(reader);
  if (readLength(reader) !== moduleParts.unsigned)
    throw new BytesError('module data without its time of loading');
  readLength(reader);
  while (!skipModulePart(reader, readString));
}

const NAME_LENGTH = 9;
const NAME_CHARACTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
/** The lowest 10 bits of the id are the version of the module's encoding. */
const VERSION_BITS = 10n;
const LENGTH_64_BITS = 0x81;

/** The id of version 0 of a data type: the number that begins its values. */
export function moduleId(name: string): bigint {
  let id = 0n;
  for (const character of name) id = (id << 6n) | BigInt(NAME_CHARACTERS.indexOf(character));
  return id << VERSION_BITS;
}

/** Reads the name of the data type: nine characters of 6 bits. */
export function readModuleName(reader: ByteReader): string {
  if (reader.u8() !== LENGTH_64_BITS) return 'unknown';
  let id = reader.u64be() >> VERSION_BITS;
  let name = '';
  for (let place = 0; place < NAME_LENGTH; place++) {
    name = (NAME_CHARACTERS[Number(id & 63n)] ?? '') + name;
    id >>= 6n;
  }
  return name;
}
