/** Commands that read a hash. Source: Redis t_hash.c. */
import { bulk, bulkOrNull, EMPTY_ARRAY, integer, ONE, ZERO } from '../../../protocol/resp/encode.ts';
import { arrayOf, ReplyWriter } from '../../../protocol/resp/reply-writer.ts';
import type { Hash } from '../../keyspace/types/hash/hash.ts';
import { hashType } from '../../keyspace/types/hash/row.ts';
import { collectionToRead } from '../collection.ts';
import type { Context } from '../dispatch/context.ts';
import { scanElements } from '../scan-elements.ts';
import { type CommandRow, keys, type Reply } from '../table/row.ts';

/** The hash at argv[1], undefined if it does not exist, or the error reply. */
const hashToRead = (context: Context, argv: readonly string[]): Hash | string | undefined =>
  collectionToRead(context, argv[1] as string, hashType);

function hget(context: Context, argv: readonly string[]): Reply {
  const hash = hashToRead(context, argv);
  if (typeof hash === 'string') return hash;
  return bulkOrNull(hash?.get(argv[2] as string), context.resp);
}

function hmget(context: Context, argv: readonly string[]): Reply {
  const hash = hashToRead(context, argv);
  if (typeof hash === 'string') return hash;
  return arrayOf(argv.slice(2), (field) => bulkOrNull(hash?.get(field), context.resp));
}

function hgetall(context: Context, argv: readonly string[]): Reply {
  const hash = hashToRead(context, argv);
  if (typeof hash === 'string') return hash;
  const items = new ReplyWriter();
  for (const [field, value] of hash?.entries() ?? []) {
    items.add(bulk(field));
    items.add(bulk(value));
  }
  return items.map(context.resp);
}

/** Replies with all fields (0) or all values (1). */
function column(context: Context, argv: readonly string[], index: 0 | 1): Reply {
  const hash = hashToRead(context, argv);
  if (hash === undefined) return EMPTY_ARRAY;
  if (typeof hash === 'string') return hash;
  return arrayOf(hash.entries(), (entry) => bulk(entry[index]));
}

function hlen(context: Context, argv: readonly string[]): Reply {
  const hash = hashToRead(context, argv);
  return typeof hash === 'string' ? hash : integer(hash?.visibleSize ?? 0);
}

function hstrlen(context: Context, argv: readonly string[]): Reply {
  const hash = hashToRead(context, argv);
  if (typeof hash === 'string') return hash;
  return integer(hash?.get(argv[2] as string)?.length ?? 0);
}

function hexists(context: Context, argv: readonly string[]): Reply {
  const hash = hashToRead(context, argv);
  if (typeof hash === 'string') return hash;
  return hash?.has(argv[2] as string) ? ONE : ZERO;
}

const common = { categories: ['hash'], group: 'hash', since: '2.0.0' } as const satisfies Partial<CommandRow>;

export const readRows: readonly CommandRow[] = [
  {
    ...common,
    name: 'hget',
    arity: 3,
    flags: ['readonly', 'fast'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Returns the value of a hash field',
    complexity: 'O(1)',
    handler: hget,
  },
  {
    ...common,
    name: 'hmget',
    arity: -3,
    flags: ['readonly', 'fast'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Returns the values of several hash fields',
    complexity: 'O(N) for N fields',
    handler: hmget,
  },
  {
    ...common,
    name: 'hgetall',
    arity: 2,
    flags: ['readonly'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Returns all fields and values of a hash',
    complexity: 'O(N) for a hash of N fields',
    tips: ['nondeterministic_output_order'],
    handler: hgetall,
  },
  {
    ...common,
    name: 'hkeys',
    arity: 2,
    flags: ['readonly'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Returns all fields of a hash',
    complexity: 'O(N) for a hash of N fields',
    tips: ['nondeterministic_output_order'],
    handler: (context, argv) => column(context, argv, 0),
  },
  {
    ...common,
    name: 'hvals',
    arity: 2,
    flags: ['readonly'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Returns all values of a hash',
    complexity: 'O(N) for a hash of N fields',
    tips: ['nondeterministic_output_order'],
    handler: (context, argv) => column(context, argv, 1),
  },
  {
    ...common,
    name: 'hlen',
    arity: 2,
    flags: ['readonly', 'fast'],
    keySpecs: [keys(['RO'])],
    summary: 'Counts the fields of a hash',
    complexity: 'O(1)',
    handler: hlen,
  },
  {
    ...common,
    name: 'hstrlen',
    arity: 3,
    flags: ['readonly', 'fast'],
    keySpecs: [keys(['RO'])],
    summary: 'Returns the length of the value of a hash field',
    since: '3.2.0',
    complexity: 'O(1)',
    handler: hstrlen,
  },
  {
    ...common,
    name: 'hexists',
    arity: 3,
    flags: ['readonly', 'fast'],
    keySpecs: [keys(['RO'])],
    summary: 'Checks whether a hash field exists',
    complexity: 'O(1)',
    handler: hexists,
  },
  {
    ...common,
    name: 'hscan',
    arity: -3,
    flags: ['readonly'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Iterates over the fields and values of a hash',
    since: '2.8.0',
    complexity: 'O(1) for each call, O(N) for all N fields',
    tips: ['nondeterministic_output'],
    handler: (context, argv) => scanElements(context, argv, hashType),
  },
];
