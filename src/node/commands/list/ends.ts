/**
 * Pops, pushes and moves at the ends of lists, with notifications and propagation.
 * Source: Redis t_list.c getListPositionFromObjectOrReply, listElementsRemoved, lmoveGenericCommand.
 */
import { bulk } from '../../../protocol/resp/encode.ts';
import { type Encoded, ReplyWriter, tuple } from '../../../protocol/resp/reply-writer.ts';
import { List } from '../../keyspace/types/list/list.ts';
import { listType } from '../../keyspace/types/list/row.ts';
import { collectionToChange, collectionToFill, settleCollection } from '../collection.ts';
import type { Context } from '../dispatch/context.ts';
import { WRONG_TYPE } from '../table/errors.ts';

export type End = 'LEFT' | 'RIGHT';

export function parseEnd(word: string): End | undefined {
  const end = word.toUpperCase();
  return end === 'LEFT' || end === 'RIGHT' ? end : undefined;
}

export const createList = (): List => new List();

/** Call after `count` elements were popped: notifies, and deletes an empty list. */
export function settlePop(context: Context, key: string, list: List, end: End, count: number): void {
  context.db.notify('l', end === 'LEFT' ? 'lpop' : 'rpop', key);
  settleCollection(context, key, list, count);
}

/** Pops up to `count` elements, and returns them encoded. */
export function popMany(context: Context, key: string, list: List, end: End, count: number): ReplyWriter {
  const { size } = list;
  const taken = Math.min(count, size);
  const start = end === 'LEFT' ? 0 : size - taken;
  const elements = new ReplyWriter();
  list.visit(start, taken, end === 'RIGHT', (element) => elements.add(bulk(element)));
  list.removeRange(start, taken);
  settlePop(context, key, list, end, taken);
  return elements;
}

/** LMPOP for one key. Returns undefined if it does not exist. Propagates LPOP or RPOP. */
export function popWithKey(context: Context, key: string, end: End, count: number): Encoded | undefined {
  const list = collectionToChange(context, key, listType);
  if (list === undefined || typeof list === 'string') return list;
  const elements = popMany(context, key, list, end, count);
  context.propagateAs([end === 'LEFT' ? 'LPOP' : 'RPOP', key, String(elements.count)]);
  return tuple(bulk(key), elements.array());
}

/** Moves one element. Returns undefined if the source does not exist. Does not propagate. */
export function moveElement(
  context: Context,
  source: string,
  target: string,
  from: End,
  to: End,
): string | undefined {
  const { db } = context;
  const list = collectionToChange(context, source, listType);
  if (list === undefined || typeof list === 'string') return list;
  const entry = db.lookupWrite(target);
  if (entry !== undefined && !listType.holds(entry.value)) return WRONG_TYPE;
  const element = from === 'LEFT' ? list.popHead() : list.popTail();
  const targetList = collectionToFill(context, target, listType, createList);
  if (typeof targetList === 'string') return targetList;
  if (to === 'LEFT') targetList.pushHead(element);
  else targetList.pushTail(element);
  db.notify('l', to === 'LEFT' ? 'lpush' : 'rpush', target);
  if (source !== target) db.changed(target, 0);
  settlePop(context, source, list, from, 1);
  return bulk(element);
}
