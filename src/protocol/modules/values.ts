/** Compares values of modules in the way that known.ts lists for their type. Pure. */
import { BytesError } from '../../core/bytes.ts';
import { unlessMalformed } from '../rdb/malformed.ts';
import type { RawObject } from '../rdb/raw-object.ts';
import { type Comparison, moduleOfType } from './known.ts';
import { joinParts, moduleTypeOf, type Part, Parts } from './parts.ts';
import { contentOfSeries } from './time-series.ts';

interface Content {
  readonly bytes: Buffer;
  /** Other bytes prove another value only between contents of the same format. Undefined: they never do. */
  readonly format: string | undefined;
}

/** What stays of a value when another server loads and saves it. Throws BytesError. */
export function contentOf(object: RawObject): Content {
  const parts = new Parts(object);
  const comparison = comparisonOf(object);
  if (comparison === 'time series') return { bytes: joinParts(contentOfSeries(parts)), format: comparison };
  return {
    bytes: joinParts(comparison === 'top-k' ? withoutAddresses(parts) : parts.all),
    format: comparison && `${comparison} ${parts.version}`,
  };
}

/** True if a copy may have another `contentOf` than its original. Servers with other JSON modules convert a document. */
export function mayBeRewritten(object: RawObject | undefined): boolean {
  return moduleTypeOf(object) !== undefined && [undefined, 'json'].includes(comparisonOf(object));
}

/** For values of which one is that of a module, and no vector set. Undefined if they are equal. */
export function differenceOfModuleValues(
  a: RawObject,
  b: RawObject,
): 'type' | 'value' | 'undecided' | undefined {
  if (moduleTypeOf(a) !== moduleTypeOf(b)) return 'type';
  return unlessMalformed('undecided', () => {
    const [first, second] = [contentOf(a), contentOf(b)];
    if (first.format !== second.format) return 'undecided';
    if (first.bytes.equals(second.bytes)) return undefined;
    if (first.format === undefined) return 'undecided';
    return comparisonOf(a) === 'json' && differsOnlyInNotation(a, b) ? 'undecided' : 'value';
  });
}

function comparisonOf(object: RawObject | undefined): Comparison | undefined {
  const type = moduleTypeOf(object) ?? '';
  return moduleOfType(type)?.types[type];
}

/** An entry of the heap has a fingerprint, the length and address of its item, a count, and padding. */
const heapEntry = { bytes: 24, count: 16 };

/** The items of a Top-K follow its heap. Source: RedisBloom rm_topk.c TopKRdbSave. */
function withoutAddresses(parts: Parts): Part[] {
  const [size, sketch, heap] = [parts.count(), parts.take(4), parts.bytes()];
  if (heap.length !== size * heapEntry.bytes) throw new BytesError('a Top-K has an unknown heap');
  const entries = Array.from({ length: size }, (_, index) =>
    [0, heapEntry.count].map((offset) => heap.readUInt32LE(index * heapEntry.bytes + offset)),
  );
  return [size, ...sketch, ...entries.flat(), ...parts.all.slice(parts.at)];
}

/** Modules write numbers and escapes differently. Parsing rounds large integers, so it does not prove equality. */
function differsOnlyInNotation(a: RawObject, b: RawObject): boolean {
  const [[first], [second]] = [new Parts(a).all, new Parts(b).all];
  if (!Buffer.isBuffer(first) || !Buffer.isBuffer(second)) return false;
  try {
    return JSON.stringify(JSON.parse(String(first))) === JSON.stringify(JSON.parse(String(second)));
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}
