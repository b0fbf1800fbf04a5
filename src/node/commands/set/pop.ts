/** SPOP. Source: Redis t_set.c spopCommand, spopWithCountCommand. */
import { bulk, nullBulk, set as setReply } from '../../../protocol/resp/encode.ts';
import { bulks } from '../../../protocol/resp/reply-writer.ts';
import { setType } from '../../keyspace/types/set/row.ts';
import type { MemberSet } from '../../keyspace/types/set/set.ts';
import { collectionToChange, settleCollection } from '../collection.ts';
import { serverDeletion } from '../deletion.ts';
import type { Context } from '../dispatch/context.ts';
import { parseAtLeast } from '../table/arguments.ts';
import { NEGATIVE_COUNT, SYNTAX_ERROR } from '../table/errors.ts';
import { type CommandRow, keys, type Reply } from '../table/row.ts';

/** Maximum number of members in one propagated SREM. */
const MAX_PROPAGATED = 1024;

function spop(context: Context, argv: readonly string[]): Reply {
  if (argv.length > 3) return SYNTAX_ERROR;
  const key = argv[1] as string;
  if (argv[2] !== undefined) return popSeveral(context, key, argv[2]);
  const set = collectionToChange(context, key, setType);
  if (set === undefined) return nullBulk(context.resp);
  if (typeof set === 'string') return set;
  const member = popRandom(context, set);
  context.db.notify('s', 'spop', key);
  // Propagate the chosen member, because replicas would choose another one.
  if (context.node.propagation.wanted) context.propagateAs(['SREM', key, member]);
  settleCollection(context, key, set, 1);
  return bulk(member);
}

function popSeveral(context: Context, key: string, countText: string): Reply {
  const count = parseAtLeast(countText, 0, NEGATIVE_COUNT);
  if (typeof count === 'string') return count;
  const set = collectionToChange(context, key, setType);
  if (typeof set === 'string') return set;
  if (set === undefined || count === 0) return setReply([], context.resp);
  context.db.notify('s', 'spop', key);
  const popped = count < set.size ? popRandomMembers(context, key, set, count) : popAll(context, key, set);
  settleCollection(context, key, set, popped.length);
  return bulks(popped).set(context.resp);
}

function popRandom({ node }: Context, set: MemberSet): string {
  const member = set.random(node.random);
  set.delete(member);
  return member;
}

function popRandomMembers(context: Context, key: string, set: MemberSet, count: number): string[] {
  const taken: string[] = [];
  while (taken.length < count) taken.push(popRandom(context, set));
  // Older releases propagate each member on its own.
  const batch = context.node.commands.has('7.4.0,valkey-8.0.0') ? MAX_PROPAGATED : 1;
  for (let at = 0; at < taken.length; at += batch)
    context.propagateAs(['SREM', key, ...taken.slice(at, at + batch)]);
  return taken;
}

function popAll(context: Context, key: string, set: MemberSet): string[] {
  const taken = [...set];
  set.clear();
  context.propagateAs([serverDeletion(context), key]);
  return taken;
}

export const popRows: readonly CommandRow[] = [
  {
    name: 'spop',
    arity: -2,
    flags: ['write', 'fast'],
    categories: ['set'],
    keySpecs: [keys(['RW', 'access', 'delete'])],
    summary: 'Removes and returns random members of a set',
    since: '1.0.0',
    group: 'set',
    complexity: 'O(1), with a count O(N) for N members',
    tips: ['nondeterministic_output'],
    handler: spop,
  },
];
