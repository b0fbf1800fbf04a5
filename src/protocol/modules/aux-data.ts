/** Says what the auxiliary data of a module in an RDB file holds, as far as that is possible without the module. Pure. */
import { ByteReader } from '../../core/bytes.ts';
import { readModuleName } from '../rdb/modules.ts';
import { INDEX_TYPE } from './known.ts';
import { type Part, readParts } from './parts.ts';

export interface AuxData {
  readonly type: string;
  /** The names of its search indexes, if it has any and they could be read. */
  readonly indexes?: readonly string[] | undefined;
}

/** `body`: what follows the opcode. Undefined if it has only zeros and empty strings, as a module without data writes. */
export function describeAux(body: Buffer): AuxData | undefined {
  const reader = new ByteReader(body);
  const type = readModuleName(reader);
  if (type === 'unknown') return { type };
  const parts = readParts(reader);
  // The first part is the server's: when to load the rest.
  parts.next();
  if (type === INDEX_TYPE) {
    const [count = 0, ...rest] = parts;
    return isEmpty(count) ? undefined : { type, indexes: indexNames(Number(count), rest) };
  }
  for (const part of parts) if (!isEmpty(part)) return { type };
  return undefined;
}

/**
 * The layout of an index changes with the release, but it begins with its name, flags, number of fields and first field.
 * Other parts can look the same, so the names count only if there are as many as the file declares.
 */
function indexNames(count: number, parts: readonly Part[]): string[] | undefined {
  const isName = (at: number): boolean => String(parts[at]).endsWith('\0');
  const isNumber = (at: number): boolean => at < parts.length && !Buffer.isBuffer(parts[at]);
  const isPositive = (at: number): boolean => isNumber(at) && Number(parts[at]) > 0;
  const begins = (at: number): boolean =>
    isName(at) && isPositive(at + 1) && isPositive(at + 2) && isName(at + 3) && isNumber(at + 4);
  const names = parts.filter((_, at) => begins(at));
  if (!begins(0) || names.length !== count) return undefined;
  return names.map((name) => String(name).slice(0, -1));
}

function isEmpty(part: Part): boolean {
  return Buffer.isBuffer(part) ? part.length === 0 : Number(part) === 0;
}
