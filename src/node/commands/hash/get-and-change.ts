/** HGETEX and HGETDEL. Source: Redis 8 and Valkey 9 t_hash.c hgetexCommand, hgetdelCommand. */
import { bulkOrNull } from '../../../protocol/resp/encode.ts';
import { ReplyWriter } from '../../../protocol/resp/reply-writer.ts';
import type { Hash } from '../../keyspace/types/hash/hash.ts';
import { hashType } from '../../keyspace/types/hash/row.ts';
import { collectionToChange, settleCollection } from '../collection.ts';
import type { Context } from '../dispatch/context.ts';
import { isPast } from '../expiry.ts';
import { WRONG_TYPE } from '../table/errors.ts';
import { type CommandRow, keys, type Reply } from '../table/row.ts';
import { isWrongType, persistField } from './expire.ts';
import { expireNow, expiryCommand, setFieldExpiries } from './expiring.ts';
import {
  type FieldTimeUnit,
  findFields,
  isRedis,
  parseFieldOptions,
  parseFields,
  parseFieldTime,
  WRONG_COUNT,
} from './field-arguments.ts';

interface GetRequest {
  /** Unix ms; undefined without a new expiry. */
  readonly timeMs: number | undefined;
  readonly persists: boolean;
  readonly fields: readonly string[];
}

function parseLikeRedis(context: Context, argv: readonly string[]): GetRequest | string {
  const word = (argv[2] as string).toUpperCase();
  const hasTime = /^(?:EX|PX|EXAT|PXAT)$/.test(word);
  const timeMs = hasTime ? parseFieldTime(context, argv[3] as string, word as FieldTimeUnit) : undefined;
  if (typeof timeMs === 'string') return timeMs;
  const persists = word === 'PERSIST';
  const first = parseFields(context, argv, hasTime ? 4 : persists ? 3 : 2);
  return typeof first === 'string' ? first : { timeMs, persists, fields: argv.slice(first) };
}

function parseLikeValkey(context: Context, argv: readonly string[]): GetRequest | string {
  const at = findFields(argv, 2);
  if (at === undefined) return WRONG_COUNT;
  const options = parseFieldOptions(argv, at, false);
  if (typeof options === 'string') return options;
  const first = parseFields(context, argv, at);
  if (typeof first === 'string') return first;
  const { time, keepsOrPersists } = options;
  const timeMs = time === undefined ? undefined : parseFieldTime(context, time.text, time.unit);
  if (typeof timeMs === 'string') return timeMs;
  return { timeMs, persists: keepsOrPersists, fields: argv.slice(first) };
}

function hgetex(context: Context, argv: readonly string[]): Reply {
  const key = argv[1] as string;
  const redis = isRedis(context);
  if (redis && isWrongType(context, key)) return WRONG_TYPE;
  const request = (redis ? parseLikeRedis : parseLikeValkey)(context, argv);
  if (typeof request === 'string') return request;
  // Valkey counts the lookup as a read, and notifies about a missing key.
  if (!redis) context.db.lookupRead(key);
  const hash = collectionToChange(context, key, hashType);
  if (typeof hash === 'string') return hash;
  const { timeMs, fields } = request;
  const past = timeMs !== undefined && isPast(context, timeMs);
  const existing = new Set<string>();
  const values = new ReplyWriter();
  for (const field of fields) {
    // A time in the past has already deleted the field.
    const value = past && existing.has(field) ? undefined : hash?.get(field);
    if (value !== undefined) existing.add(field);
    values.add(bulkOrNull(value, context.resp));
  }
  if (hash !== undefined) changeExpiry(context, key, hash, [...existing], request, past);
  return values.array();
}

function changeExpiry(
  context: Context,
  key: string,
  hash: Hash,
  existing: readonly string[],
  { timeMs, persists }: GetRequest,
  past: boolean,
): void {
  if (persists) {
    const changed = existing.filter((field) => persistField(hash, field) > 0);
    if (changed.length === 0) return;
    context.propagateAs(['HPERSIST', key, 'FIELDS', String(changed.length), ...changed]);
    context.db.notify('h', 'hpersist', key);
    context.db.changed(key, changed.length);
  } else if (past) {
    settleCollection(context, key, hash, expireNow(context, key, hash, existing));
  } else if (timeMs !== undefined && existing.length > 0) {
    setFieldExpiries(context, key, hash, existing, timeMs);
    context.propagateAs(expiryCommand(key, timeMs, existing));
    context.db.notify('h', 'hexpire', key);
    context.db.changed(key, existing.length);
  }
}

function hgetdel(context: Context, argv: readonly string[]): Reply {
  const key = argv[1] as string;
  if (isRedis(context) && isWrongType(context, key)) return WRONG_TYPE;
  const first = parseFields(context, argv, 2);
  if (typeof first === 'string') return first;
  const hash = collectionToChange(context, key, hashType);
  if (typeof hash === 'string') return hash;
  const deleted: string[] = [];
  const values = new ReplyWriter();
  for (const field of argv.slice(first)) {
    const value = hash?.get(field);
    if (hash?.delete(field)) deleted.push(field);
    values.add(bulkOrNull(value, context.resp));
  }
  if (hash !== undefined && deleted.length > 0) {
    context.propagateAs(['HDEL', key, ...deleted]);
    context.db.notify('h', 'hdel', key);
    settleCollection(context, key, hash, deleted.length);
  }
  return values.array();
}

const common = {
  categories: ['hash'],
  group: 'hash',
  arity: -5,
  flags: ['write', 'fast'],
  complexity: 'O(N) for N fields',
} as const satisfies Partial<CommandRow>;

export const getAndChangeRows: readonly CommandRow[] = [
  {
    ...common,
    name: 'hgetex',
    keySpecs: [keys(['RW', 'access', 'update'])],
    summary: 'Returns the values of hash fields and changes when they expire',
    since: '8.0.0,valkey-9.0.0',
    handler: hgetex,
  },
  {
    ...common,
    name: 'hgetdel',
    keySpecs: [keys(['RW', 'access', 'delete'])],
    summary: 'Returns the values of hash fields and deletes the fields',
    since: '8.0.0,valkey-9.1.0',
    handler: hgetdel,
  },
];
