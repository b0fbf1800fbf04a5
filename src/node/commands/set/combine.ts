/** Intersections, unions and differences of sets. Source: Redis t_set.c. */
import { error, integer, ZERO } from '../../../protocol/resp/encode.ts';
import { bulks } from '../../../protocol/resp/reply-writer.ts';
import { setType } from '../../keyspace/types/set/row.ts';
import { MemberSet } from '../../keyspace/types/set/set.ts';
import { collectionToRead } from '../collection.ts';
import type { Context } from '../dispatch/context.ts';
import { parseAtLeast } from '../table/arguments.ts';
import { NEGATIVE_LIMIT, SYNTAX_ERROR, TOO_FEW_KEYS } from '../table/errors.ts';
import { type CommandRow, countedKeys, keys, type Reply } from '../table/row.ts';

const TOO_MANY_KEYS = error("ERR Number of keys can't be greater than number of args");

/** Undefined if the key does not exist. */
type Operand = MemberSet | undefined;
/** Returns the distinct members of the result. */
type Combine = (context: Context, sets: readonly Operand[]) => Iterable<string>;

/** Looks up the sets at these keys, or returns the error reply. */
function operands(context: Context, names: readonly string[]): Operand[] | string {
  const sets: Operand[] = [];
  for (const key of names) {
    const set = collectionToRead(context, key, setType);
    if (typeof set === 'string') return set;
    sets.push(set);
  }
  return sets;
}

/** Iterates over the smallest set and checks the others. */
function* intersection(_context: Context, sets: readonly Operand[]): Iterable<string> {
  const present = sets.filter((set) => set !== undefined);
  if (present.length < sets.length) return;
  const [smallest, ...others] = present.sort((a, b) => a.size - b.size);
  for (const member of smallest ?? []) if (others.every((set) => set.has(member))) yield member;
}

function union(context: Context, sets: readonly Operand[]): Iterable<string> {
  const all = new MemberSet(context.node);
  for (const set of sets) for (const member of set ?? []) all.add(member);
  return all;
}

/**
 * Either checks each member of the first set against the others, or removes the others' members from it,
 * whichever takes fewer steps.
 */
function difference(context: Context, [first, ...others]: readonly Operand[]): Iterable<string> {
  const rest = new MemberSet(context.node);
  if (first === undefined || others.includes(first)) return rest;
  const present = others.filter((set) => set !== undefined);
  const checkCost = (first.size * (present.length + 1)) / 2;
  const removeCost = present.reduce((sum, set) => sum + set.size, first.size);
  if (checkCost <= removeCost) {
    present.sort((a, b) => b.size - a.size);
    for (const member of first) if (!present.some((set) => set.has(member))) rest.add(member);
    return rest;
  }
  for (const member of first) rest.add(member);
  for (const set of present) for (const member of set) rest.delete(member);
  return rest;
}

function reply(context: Context, argv: readonly string[], combine: Combine): Reply {
  const sets = operands(context, argv.slice(1));
  if (typeof sets === 'string') return sets;
  return bulks(combine(context, sets)).set(context.resp);
}

/** Stores the result at argv[1], or deletes that key if the result is empty. */
function store(context: Context, argv: readonly string[], combine: Combine): Reply {
  const sets = operands(context, argv.slice(2));
  if (typeof sets === 'string') return sets;
  const key = argv[1] as string;
  const result = new MemberSet(context.node);
  for (const member of combine(context, sets)) result.add(member);
  const { db } = context;
  if (result.size === 0) {
    if (db.delete(key)) db.notify('g', 'del', key);
    return ZERO;
  }
  db.set(key, result);
  db.notify('s', context.row.name, key);
  return integer(result.size);
}

function sintercard(context: Context, argv: readonly string[]): Reply {
  const keyCount = parseAtLeast(argv[1] as string, 1, TOO_FEW_KEYS);
  if (typeof keyCount === 'string') return keyCount;
  if (keyCount > argv.length - 2) return TOO_MANY_KEYS;
  let limit = 0;
  for (let at = 2 + keyCount; at < argv.length; at += 2) {
    const text = argv[at + 1];
    if (argv[at]?.toLowerCase() !== 'limit' || text === undefined) return SYNTAX_ERROR;
    const given = parseAtLeast(text, 0, NEGATIVE_LIMIT);
    if (typeof given === 'string') return given;
    limit = given;
  }
  const sets = operands(context, argv.slice(2, 2 + keyCount));
  if (typeof sets === 'string') return sets;
  let count = 0;
  for (const _member of intersection(context, sets)) if (++count === limit) break;
  return integer(count);
}

const common = { categories: ['set'], group: 'set', since: '1.0.0' } as const satisfies Partial<CommandRow>;

const readsAll = {
  ...common,
  arity: -2,
  flags: ['readonly'],
  keySpecs: [keys(['RO', 'access'], 1, -1)],
  tips: ['nondeterministic_output_order'],
} as const satisfies Partial<CommandRow>;

const stores = {
  ...common,
  arity: -3,
  flags: ['write', 'denyoom'],
  keySpecs: [keys(['OW', 'update']), keys(['RO', 'access'], 2, -1)],
} as const satisfies Partial<CommandRow>;

const OF_SMALLEST = 'O(N*M) for M sets, the smallest of N members';
const OF_ALL = 'O(N) for N members in all sets';

export const combineRows: readonly CommandRow[] = [
  {
    ...readsAll,
    name: 'sinter',
    summary: 'Returns the intersection of several sets',
    complexity: OF_SMALLEST,
    handler: (context, argv) => reply(context, argv, intersection),
  },
  {
    ...stores,
    name: 'sinterstore',
    keySpecs: [keys(['RW', 'update']), keys(['RO', 'access'], 2, -1)],
    summary: 'Stores the intersection of several sets',
    complexity: OF_SMALLEST,
    handler: (context, argv) => store(context, argv, intersection),
  },
  {
    ...common,
    name: 'sintercard',
    arity: -3,
    flags: ['readonly'],
    keySpecs: [countedKeys(['RO', 'access'], 1)],
    summary: 'Counts the members in the intersection of several sets',
    since: '7.0.0',
    complexity: OF_SMALLEST,
    handler: sintercard,
  },
  {
    ...readsAll,
    name: 'sunion',
    summary: 'Returns the union of several sets',
    complexity: OF_ALL,
    handler: (context, argv) => reply(context, argv, union),
  },
  {
    ...stores,
    name: 'sunionstore',
    summary: 'Stores the union of several sets',
    complexity: OF_ALL,
    handler: (context, argv) => store(context, argv, union),
  },
  {
    ...readsAll,
    name: 'sdiff',
    summary: 'Returns the members of the first set that are in none of the others',
    complexity: OF_ALL,
    handler: (context, argv) => reply(context, argv, difference),
  },
  {
    ...stores,
    name: 'sdiffstore',
    summary: 'Stores the members of the first set that are in none of the others',
    complexity: OF_ALL,
    handler: (context, argv) => store(context, argv, difference),
  },
];
