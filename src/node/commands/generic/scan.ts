/**
 * KEYS, SCAN, RANDOMKEY and TYPE.
 * Source: Redis db.c keysCommand, scanGenericCommand, randomkeyCommand, typeCommand.
 */

import { bulk, bulkOrNull, error, simple } from '../../../protocol/resp/encode.ts';
import { ReplyWriter, tuple } from '../../../protocol/resp/reply-writer.ts';
import { globMatches } from '../../../protocol/text/glob.ts';
import type { Entry } from '../../keyspace/entry.ts';
import { typeOf, typeRows } from '../../keyspace/types/types.ts';
import type { Context } from '../dispatch/context.ts';
import { INVALID_CURSOR, parseCursor, parseScanOptions } from '../scan-arguments.ts';
import { type CommandRow, keys, type Reply } from '../table/row.ts';

/** Maximum number of buckets that SCAN visits per requested element. */
const BUCKETS_PER_ELEMENT = 10;

function keysMatching(context: Context, argv: readonly string[]): Reply {
  const pattern = argv[1] as string;
  const found = new ReplyWriter();
  for (const entry of context.db.entries()) {
    const matches = pattern === '*' || globMatches(pattern, entry.key);
    if (matches && !context.db.isExpired(entry)) found.add(bulk(entry.key));
  }
  return found.array();
}

/** Name of the type as in the reply of TYPE; "none" if the key does not exist. */
function typeName(context: Context, key: string): string {
  const entry = context.db.lookupNoTouch(key);
  return entry === undefined ? 'none' : typeOf(entry.value).name;
}

/** Only Valkey refuses unknown types. Tools ask Redis for the types of modules. */
function refusesType({ node }: Context, type: string): boolean {
  return node.commands.answersAs('valkey-8.0.0') && !typeRows.some(({ name }) => name === type);
}

function scan(context: Context, argv: readonly string[]): Reply {
  let cursor = parseCursor(context, argv[1] as string);
  if (cursor === undefined) return INVALID_CURSOR;
  const options = parseScanOptions(argv, 2, true);
  if (typeof options === 'string') return options;
  const { count, pattern, type } = options;
  if (type !== undefined && refusesType(context, type)) return error(`ERR unknown type name '${type}'`);
  const db = context.db;
  const visited: Entry[] = [];
  const visit = (entry: Entry): void => {
    visited.push(entry);
  };
  let buckets = count * BUCKETS_PER_ELEMENT;
  do cursor = db.scan(cursor, visit);
  while (cursor !== 0 && buckets-- > 0 && visited.length < count);
  const found = new ReplyWriter();
  // In Redis, the check of the type deletes expired keys.
  const typeNameOf = context.node.commands.answersAs('valkey-8.0.0')
    ? ({ value }: Entry) => typeOf(value).name
    : ({ key }: Entry) => typeName(context, key);
  for (const entry of visited) {
    if (pattern !== undefined && !globMatches(pattern, entry.key)) continue;
    if (type !== undefined && typeNameOf(entry) !== type) continue;
    if (!db.expireIfNeeded(entry)) found.add(bulk(entry.key));
  }
  return tuple(bulk(String(cursor)), found.array());
}

export const scanRows: readonly CommandRow[] = [
  {
    name: 'keys',
    arity: 2,
    flags: ['readonly'],
    categories: ['keyspace', 'dangerous'],
    keySpecs: [],
    summary: 'Lists all keys that match a pattern',
    since: '1.0.0',
    group: 'generic',
    complexity: 'O(N) for N keys in the database',
    tips: ['request_policy:all_shards', 'nondeterministic_output_order'],
    handler: keysMatching,
  },
  {
    name: 'scan',
    arity: -2,
    flags: ['readonly', 'touches_arbitrary_keys'],
    categories: ['keyspace'],
    keySpecs: [],
    summary: 'Iterates over the keys of the database',
    since: '2.8.0',
    group: 'generic',
    complexity: 'O(1) for each call, O(N) for all N keys',
    tips: ['nondeterministic_output', 'request_policy:special'],
    handler: scan,
  },
  {
    name: 'randomkey',
    arity: 1,
    flags: ['readonly', 'touches_arbitrary_keys'],
    categories: ['keyspace'],
    keySpecs: [],
    summary: 'Returns a random key',
    since: '1.0.0',
    group: 'generic',
    complexity: 'O(1)',
    tips: ['request_policy:all_shards', 'nondeterministic_output'],
    handler: (context) => bulkOrNull(context.db.randomKey(), context.resp),
  },
  {
    name: 'type',
    arity: 2,
    flags: ['readonly', 'fast'],
    categories: ['keyspace'],
    keySpecs: [keys(['RO'])],
    summary: 'Returns the type of a key',
    since: '1.0.0',
    group: 'generic',
    complexity: 'O(1)',
    handler: (context, argv) => simple(typeName(context, argv[1] as string)),
  },
];
