/** HRANDFIELD. Source: Redis t_hash.c hrandfieldCommand. */
import { bulk, EMPTY_ARRAY, nullBulk } from '../../../protocol/resp/encode.ts';
import { arrayOf, bulks, ReplyWriter } from '../../../protocol/resp/reply-writer.ts';
import { hashType } from '../../keyspace/types/hash/row.ts';
import { collectionToRead } from '../collection.ts';
import type { Context } from '../dispatch/context.ts';
import { chooseElements, parseCountAndOption } from '../random-elements.ts';
import { type CommandRow, keys, type Reply } from '../table/row.ts';

function hrandfield(context: Context, argv: readonly string[]): Reply {
  if (argv.length > 2) return randomFields(context, argv);
  const hash = collectionToRead(context, argv[1] as string, hashType);
  if (hash === undefined) return nullBulk(context.resp);
  if (typeof hash === 'string') return hash;
  if (hash.visibleSize === 0) return nullBulk(context.resp);
  return bulk(hash.fieldSampler(context.node.random)());
}

function randomFields(context: Context, argv: readonly string[]): Reply {
  const request = parseCountAndOption(argv, 'withvalues');
  if (typeof request === 'string') return request;
  const hash = collectionToRead(context, argv[1] as string, hashType);
  if (hash === undefined) return EMPTY_ARRAY;
  if (typeof hash === 'string') return hash;
  if (hash.visibleSize === 0) return EMPTY_ARRAY;
  const { random } = context.node;
  const choices = { size: hash.visibleSize, all: () => hash.fields(), pick: hash.fieldSampler(random) };
  const chosen = chooseElements(choices, request.count, random);
  if (typeof chosen === 'string') return chosen;
  if (!request.withValues) return bulks(chosen).array();
  const valueReply = (field: string): string => bulk(hash.get(field) ?? '');
  if (context.resp === 3) return arrayOf(chosen, (field) => `*2\r\n${bulk(field)}${valueReply(field)}`);
  const items = new ReplyWriter();
  for (const field of chosen) {
    items.add(bulk(field));
    items.add(valueReply(field));
  }
  return items.array();
}

export const randomRows: readonly CommandRow[] = [
  {
    name: 'hrandfield',
    arity: -2,
    flags: ['readonly'],
    categories: ['hash'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Returns random fields of a hash',
    since: '6.2.0',
    group: 'hash',
    complexity: 'O(N) for N fields',
    tips: ['nondeterministic_output'],
    handler: hrandfield,
  },
];
