/** HSCAN, SSCAN and ZSCAN. Source: Redis db.c scanGenericCommand. */
import { array, bulk } from '../../protocol/resp/encode.ts';
import { ReplyWriter, tuple } from '../../protocol/resp/reply-writer.ts';
import { globMatches } from '../../protocol/text/glob.ts';
import type { TypeRow } from '../keyspace/types/row.ts';
import type { Collection } from '../keyspace/value.ts';
import { collectionToRead } from './collection.ts';
import type { Context } from './dispatch/context.ts';
import { INVALID_CURSOR, parseCursor, parseScanOptions } from './scan-arguments.ts';
import type { Reply } from './table/row.ts';

export interface Scannable extends Collection {
  /** Visits some elements, with their value or score as text. Returns the next cursor, 0 at the end. */
  scan(cursor: number, visit: (element: string, value?: string) => void): number;
}

const NOTHING = array([bulk('0'), array([])]);
/** Maximum number of steps per requested element. */
const STEPS_PER_ELEMENT = 10;

/** `argv` is command, key, cursor and options. `show` formats the values. */
export function scanElements<V extends Scannable>(
  context: Context,
  argv: readonly string[],
  type: TypeRow<V>,
  show: (value: string) => string = (value) => value,
): Reply {
  let cursor = parseCursor(context, argv[2] as string);
  if (cursor === undefined) return INVALID_CURSOR;
  const value = collectionToRead(context, argv[1] as string, type);
  if (value === undefined) return NOTHING;
  if (typeof value === 'string') return value;
  const options = parseScanOptions(argv, 3, false);
  if (typeof options === 'string') return options;
  const { count, pattern, withoutValues } = options;
  let visited = 0;
  const items = new ReplyWriter();
  const visit = (element: string, companion?: string): void => {
    visited++;
    if (pattern !== undefined && !globMatches(pattern, element)) return;
    items.add(bulk(element));
    if (companion !== undefined && !withoutValues) items.add(bulk(show(companion)));
  };
  let steps = count * STEPS_PER_ELEMENT;
  do cursor = value.scan(cursor, visit);
  while (cursor !== 0 && steps-- > 0 && visited < count);
  return tuple(bulk(String(cursor)), items.array());
}
