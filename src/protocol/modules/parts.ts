/** Splits the value of a module into the numbers and strings that the module has saved. */
import { ByteReader, BytesError } from '../../core/bytes.ts';
import { readLength, readLength64 } from '../rdb/lengths.ts';
import { readModuleName } from '../rdb/modules.ts';
import { MODULE_VALUE } from '../rdb/objects.ts';
import { moduleParts } from '../rdb/opcodes.ts';
import type { RawObject } from '../rdb/raw-object.ts';
import { readBytes } from '../rdb/strings.ts';

/** An integer, a floating-point number or a string. */
export type Part = bigint | number | Buffer;

const VERSION_MASK = 0x3ffn;
const ID_BYTES = 9;

/** Undefined unless it is the value of a module. */
export function moduleTypeOf(object: RawObject | undefined): string | undefined {
  if (object?.type !== MODULE_VALUE || object.body.length < ID_BYTES) return undefined;
  return readModuleName(new ByteReader(object.body));
}

/** Each method throws BytesError if the next part is of another kind. */
export class Parts {
  /** Of the module's encoding. */
  readonly version: number;
  readonly all: readonly Part[];
  at = 0;

  /** Throws BytesError. */
  constructor({ body }: RawObject) {
    const reader = new ByteReader(body);
    this.version = Number(readLength64(reader) & VERSION_MASK);
    this.all = [...readParts(reader)];
  }

  integer(): bigint {
    const part = this.all[this.at++];
    if (typeof part !== 'bigint') throw new BytesError(`part ${this.at} is no integer`);
    return part;
  }

  count(): number {
    return Number(this.integer());
  }

  bytes(): Buffer {
    const part = this.all[this.at++];
    if (!Buffer.isBuffer(part)) throw new BytesError(`part ${this.at} is no string`);
    return part;
  }

  take(count: number): Part[] {
    this.at += count;
    return this.all.slice(this.at - count, this.at);
  }
}

/** Reads up to the end mark. Throws BytesError. */
export function* readParts(reader: ByteReader): Generator<Part, void> {
  for (let kind = readLength(reader); kind !== moduleParts.eof; kind = readLength(reader))
    yield readPart(reader, kind);
}

function readPart(reader: ByteReader, kind: number): Part {
  switch (kind) {
    case moduleParts.signed:
    case moduleParts.unsigned:
      return readLength64(reader);
    case moduleParts.float:
      return reader.view(4).readFloatLE();
    case moduleParts.double:
      return reader.f64le();
    case moduleParts.string:
      return readBytes(reader);
    default:
      throw new BytesError(`unknown part ${kind} in module data`);
  }
}

/** Equal parts give equal bytes, whether or not the server has compressed their strings. */
export function joinParts(parts: readonly Part[]): Buffer {
  return Buffer.concat(
    parts.flatMap((part) =>
      Buffer.isBuffer(part) ? [Buffer.from(`${part.length}:`), part] : Buffer.from(`${part};`),
    ),
  );
}
