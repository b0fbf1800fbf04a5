/**
 * Commands that read one string.
 * Source: Redis t_string.c getGenericCommand, getexCommand, getdelCommand, getrangeCommand, strlenCommand.
 */
import { bulk, EMPTY_BULK, integer, nullBulk, ZERO } from '../../../protocol/resp/encode.ts';
import { ReplyWriter } from '../../../protocol/resp/reply-writer.ts';
import { textOf } from '../../keyspace/types/string/byte-string.ts';
import { isString } from '../../keyspace/types/string/string.ts';
import type { Context } from '../dispatch/context.ts';
import { deleteExpired, isPast } from '../expiry.ts';
import { parseInteger } from '../table/arguments.ts';
import { NOT_AN_INTEGER, SYNTAX_ERROR, WRONG_TYPE } from '../table/errors.ts';
import { type CommandRow, keys, type Reply } from '../table/row.ts';
import { parseExpireTime, parseSetOptions } from './options.ts';

/** The reply of GET. */
export function getReply(context: Context, key: string): string {
  const entry = context.db.lookupRead(key);
  if (entry === undefined) return nullBulk(context.resp);
  const value = entry.value;
  if (typeof value === 'string') return bulk(value);
  return isString(value) ? bulk(textOf(value)) : WRONG_TYPE;
}

function getex(context: Context, argv: readonly string[]): Reply {
  const options = parseSetOptions(argv, 2, 'get');
  if (options === undefined) return SYNTAX_ERROR;
  const key = argv[1] as string;
  const db = context.db;
  const entry = db.lookupRead(key);
  if (entry === undefined) return nullBulk(context.resp);
  if (!isString(entry.value)) return WRONG_TYPE;
  const reply = bulk(textOf(entry.value));
  if (options.persist) {
    if (entry.expireAtMs < 0) return reply;
    db.setExpire(key, -1);
    context.propagateAs(['PERSIST', key]);
    db.notify('g', 'persist', key);
    return reply;
  }
  if (options.unit === undefined) return reply;
  const expireAtMs = parseExpireTime(context, options.time, options.unit);
  if (typeof expireAtMs === 'string') return expireAtMs;
  const absolute = options.unit === 'EXAT' || options.unit === 'PXAT';
  if (absolute && isPast(context, expireAtMs)) {
    deleteExpired(context, key);
  } else {
    db.setExpire(key, expireAtMs);
    context.propagateAs(['PEXPIREAT', key, String(expireAtMs)]);
    db.notify('g', 'expire', key);
  }
  return reply;
}

function getdel(context: Context, argv: readonly string[]): Reply {
  const key = argv[1] as string;
  const reply = getReply(context, key);
  if (reply !== WRONG_TYPE && context.db.delete(key)) {
    const { config, commands } = context.node;
    // Later releases always send DEL.
    const isLazy = config.flag('lazyfree-lazy-user-del') && !commands.has('7.2.0');
    context.propagateAs([isLazy ? 'UNLINK' : 'DEL', key]);
    context.db.notify('g', 'del', key);
  }
  return reply;
}

function mget(context: Context, argv: readonly string[]): Reply {
  context.db.prefetch(argv.slice(1));
  const values = new ReplyWriter();
  for (let i = 1; i < argv.length; i++) {
    const value = context.db.lookupRead(argv[i] as string)?.value;
    values.add(value !== undefined && isString(value) ? bulk(textOf(value)) : nullBulk(context.resp));
  }
  return values.array();
}

function strlen(context: Context, argv: readonly string[]): Reply {
  const value = context.db.lookupRead(argv[1] as string)?.value;
  if (value === undefined) return ZERO;
  return isString(value) ? integer(value.length) : WRONG_TYPE;
}

function getrange(context: Context, argv: readonly string[]): Reply {
  const from = parseInteger(argv[2] as string);
  const to = from === undefined ? undefined : parseInteger(argv[3] as string);
  if (from === undefined || to === undefined) return NOT_AN_INTEGER;
  const value = context.db.lookupRead(argv[1] as string)?.value;
  if (value === undefined) return EMPTY_BULK;
  if (!isString(value)) return WRONG_TYPE;
  if (from < 0 && to < 0 && from > to) return EMPTY_BULK;
  const start = Math.max(0, from < 0 ? value.length + from : from);
  const end = Math.min(value.length - 1, Math.max(0, to < 0 ? value.length + to : to));
  return start > end ? EMPTY_BULK : bulk(value.slice(start, end + 1));
}

const get = (context: Context, argv: readonly string[]): Reply => getReply(context, argv[1] as string);

export const getRows: readonly CommandRow[] = [
  {
    name: 'get',
    arity: 2,
    flags: ['readonly', 'fast'],
    categories: ['string'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Returns the string of a key',
    since: '1.0.0',
    group: 'string',
    complexity: 'O(1)',
    handler: get,
  },
  {
    name: 'getex',
    arity: -2,
    flags: ['write', 'fast'],
    categories: ['string'],
    keySpecs: [
      {
        ...keys(['RW', 'access', 'update']),
        notes: 'The command can change the time to live, so it counts as a write',
      },
    ],
    summary: 'Returns the string of a key and can change its time to live',
    since: '6.2.0',
    group: 'string',
    complexity: 'O(1)',
    handler: getex,
  },
  {
    name: 'getdel',
    arity: 2,
    flags: ['write', 'fast'],
    categories: ['string'],
    keySpecs: [keys(['RW', 'access', 'delete'])],
    summary: 'Returns the string of a key and deletes the key',
    since: '6.2.0',
    group: 'string',
    complexity: 'O(1)',
    handler: getdel,
  },
  {
    name: 'mget',
    arity: -2,
    flags: ['readonly', 'fast'],
    categories: ['string'],
    keySpecs: [keys(['RO', 'access'], 1, -1)],
    summary: 'Returns the strings of several keys',
    since: '1.0.0',
    group: 'string',
    complexity: 'O(N) for N keys',
    tips: ['request_policy:multi_shard'],
    handler: mget,
  },
  {
    name: 'strlen',
    arity: 2,
    flags: ['readonly', 'fast'],
    categories: ['string'],
    keySpecs: [keys(['RO'])],
    summary: 'Returns the length of a string in bytes',
    since: '2.2.0',
    group: 'string',
    complexity: 'O(1)',
    handler: strlen,
  },
  {
    name: 'getrange',
    arity: 4,
    flags: ['readonly'],
    categories: ['string'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Returns a substring',
    since: '2.4.0',
    group: 'string',
    complexity: 'O(N) for N bytes returned',
    handler: getrange,
  },
  {
    name: 'substr',
    arity: 4,
    flags: ['readonly'],
    categories: ['string'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Returns a substring, like GETRANGE',
    since: '1.0.0',
    group: 'string',
    complexity: 'O(N) for N bytes returned',
    handler: getrange,
  },
];
