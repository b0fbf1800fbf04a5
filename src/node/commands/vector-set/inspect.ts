/**
 * VINFO, VLINKS and VRANDMEMBER.
 * Source: Redis 8 modules/vector-sets vset.c VINFO_RedisCommand, VLINKS_RedisCommand, VRANDMEMBER_RedisCommand.
 */
import {
  array,
  bulk,
  double,
  EMPTY_ARRAY,
  error,
  integer,
  map,
  nullArray,
  nullBulk,
  simple,
} from '../../../protocol/resp/encode.ts';
import { arrayOf } from '../../../protocol/resp/reply-writer.ts';
import { formatShortest } from '../../../protocol/text/double.ts';
import type { VectorElement } from '../../keyspace/types/vector-set/vector-set.ts';
import type { Context } from '../dispatch/context.ts';
import { chooseElements } from '../random-elements.ts';
import { parseInteger } from '../table/arguments.ts';
import { wrongArity } from '../table/errors.ts';
import type { CommandRow, Reply } from '../table/row.ts';
import { common, elementToRead, setToRead, withArguments } from './lookup.ts';

const COUNT_NOT_AN_INTEGER = error('ERR COUNT value is not an integer');

function vinfo(context: Context, argv: readonly string[]): Reply {
  const set = setToRead(context, argv[1] as string);
  if (typeof set === 'string') return set;
  if (set === undefined) return nullArray(context.resp);
  const { form, graph } = set;
  const numbers = {
    'hnsw-m': form.density,
    'vector-dim': form.dimension,
    'projection-input-dim': form.projection?.inputDimension ?? 0,
    size: set.size,
    'max-level': graph.topLayer,
    'attributes-count': set.attributeCount,
    'vset-uid': set.id,
    'hnsw-max-node-uid': graph.lastId,
  };
  const items = Object.entries(numbers).flatMap(([name, value]) => [simple(name), integer(value)]);
  return map([simple('quant-type'), simple(form.quantization), ...items], context.resp);
}

function vlinks(context: Context, argv: readonly string[]): Reply {
  const { resp } = context;
  const withScores = argv.length === 4;
  if (withScores && argv[3]?.toUpperCase() !== 'WITHSCORES') return wrongArity('VLINKS');
  const found = elementToRead(context, argv[1] as string, argv[2] as string);
  if (typeof found === 'string') return found;
  const node = found?.element.node;
  if (found === undefined || node === undefined) return nullBulk(resp);
  const { graph } = found.set;
  const nameOf = (row: number): string => bulk(graph.nodeAt(row).value.key);
  const scoreOf = (row: number): string =>
    double(Math.fround(1 - graph.distance(node.row, row) / 2), resp, formatShortest);
  return array(
    node.layers.toReversed().map(({ links }) => {
      if (!withScores) return array(links.map(nameOf));
      return map(
        links.flatMap((row) => [nameOf(row), scoreOf(row)]),
        resp,
      );
    }),
  );
}

function vrandmember(context: Context, argv: readonly string[]): Reply {
  const { node, resp } = context;
  const count = argv[2] === undefined ? undefined : parseInteger(argv[2]);
  if (argv[2] !== undefined && count === undefined) return COUNT_NOT_AN_INTEGER;
  if (count === 0) return EMPTY_ARRAY;
  const set = setToRead(context, argv[1] as string);
  if (typeof set === 'string') return set;
  if (set === undefined) return count === undefined ? nullBulk(resp) : EMPTY_ARRAY;
  const pick = (): VectorElement => set.random(node.random) as VectorElement;
  if (count === undefined) return bulk(pick().key);
  const choices = { size: set.size, all: () => set.elements(), pick };
  const chosen = chooseElements(choices, count, node.random);
  return typeof chosen === 'string' ? chosen : arrayOf(chosen, ({ key }) => bulk(key));
}

export const inspectRows: readonly CommandRow[] = [
  {
    ...common,
    name: 'vinfo',
    flags: ['readonly', 'fast'],
    summary: 'Returns information about a vector set',
    complexity: 'O(1)',
    handler: withArguments('VINFO', 2, 2, vinfo),
  },
  {
    ...common,
    name: 'vlinks',
    flags: ['readonly', 'fast'],
    summary: 'Returns the neighbors of an element on each layer of the graph',
    complexity: 'O(1)',
    handler: withArguments('VLINKS', 3, 4, vlinks),
  },
  {
    ...common,
    name: 'vrandmember',
    flags: ['readonly'],
    summary: 'Returns random elements of a vector set',
    complexity: 'O(N) for N returned elements',
    handler: withArguments('VRANDMEMBER', 2, 3, vrandmember),
  },
];
