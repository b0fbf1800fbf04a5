/** Says what the auxiliary data of a module in an RDB file holds, as far as that is possible without the module. Pure. */
import { ByteReader } from '../../core/bytes.ts';
import { type ModulePart, readModuleName, readModuleParts } from '../rdb/modules.ts';
import { INDEX_TYPE } from './known.ts';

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
  const parts = readModuleParts(reader);
  // The first part is the server's: when to load the rest.
  parts.next();
  if (type === INDEX_TYPE) {
    const [count = 0, ...rest] = parts;
    return count === 0 ? undefined : { type, indexes: indexNames(count, rest) };
  }
  for (const part of parts) if (part !== 0 && part !== '') return { type };
  return undefined;
}

/**
 * The layout of an index changes with the release, but it begins with its name, flags, number of fields and first field.
 * Other parts can look the same, so the names count only if there are as many as the file declares.
 */
function indexNames(count: ModulePart, parts: readonly ModulePart[]): string[] | undefined {
  const isName = (at: number): boolean => String(parts[at]).endsWith('\0');
  const isPositive = (at: number): boolean => typeof parts[at] === 'number' && parts[at] > 0;
  const begins = (at: number): boolean =>
    isName(at) &&
    isPositive(at + 1) &&
    isPositive(at + 2) &&
    isName(at + 3) &&
    typeof parts[at + 4] === 'number';
  const names = parts.filter((_, at) => begins(at));
  if (!begins(0) || names.length !== count) return undefined;
  return names.map((name) => Buffer.from(String(name).slice(0, -1), 'latin1').toString());
}
