/**
 * CLUSTERSCAN: iterates over the keys of the cluster, slot by slot. The cursor names the slot by a hash tag, so that
 * clients send the next call to the right node: "fingerprint-{tag}-position". A position only holds for the node with
 * that fingerprint; another one begins the slot again.
 * Source: Valkey 9.1 db.c clusterscanCommand.
 */
import { array, bulk, error } from '../../../protocol/resp/encode.ts';
import { arrayOf, tuple } from '../../../protocol/resp/reply-writer.ts';
import { keySlot, SLOT_COUNT } from '../../../protocol/slots/key-slot.ts';
import { globMatches } from '../../../protocol/text/glob.ts';
import { parseScanOptions } from '../../commands/scan-arguments.ts';
import { type CommandRow, keys, type Reply } from '../../commands/table/row.ts';
import type { Database } from '../../keyspace/database.ts';
import type { Entry } from '../../keyspace/entry.ts';
import { typeOf, typeRows } from '../../keyspace/types/types.ts';
import type { Context } from '../node.ts';
import { NO_CLUSTER } from './row.ts';
import { tagOf } from './slot-tags.ts';
import { BAD_SLOT, parseSlot } from './slots.ts';

const INVALID_CURSOR = error('ERR Invalid cursor');
const OTHER_SLOT = error('ERR Cursor slot mismatch with SLOT argument');
/** Maximum number of buckets to visit per requested element. */
const BUCKETS_PER_ELEMENT = 10;

interface Cursor {
  readonly fingerprint: string;
  readonly slot: number;
  readonly position: number;
}

function parseCursor(text: string): Cursor | undefined {
  const [, fingerprint = '', position = ''] = /^([0-9A-Za-z]+)-.*-(\d{1,15})$/.exec(text) ?? [];
  return fingerprint === '' ? undefined : { fingerprint, slot: keySlot(text), position: Number(position) };
}

/** Takes `SLOT number` out of the options. */
function splitSlot(argv: readonly string[]): {
  readonly words: readonly string[];
  readonly slot: string | undefined;
} {
  for (let at = 2; at + 1 < argv.length; at += 2) {
    if (argv[at]?.toLowerCase() !== 'slot') continue;
    return { words: [...argv.slice(0, at), ...argv.slice(at + 2)], slot: argv[at + 1] };
  }
  return { words: argv, slot: undefined };
}

function scan(context: Context, argv: readonly string[]): Reply {
  const { db, node } = context;
  if (node.cluster === undefined) return NO_CLUSTER;
  const { words, slot: slotText } = splitSlot(argv);
  const only = slotText === undefined ? undefined : parseSlot(slotText);
  if (slotText !== undefined && only === undefined) return BAD_SLOT;
  const options = parseScanOptions(words, 2, true);
  if (typeof options === 'string') return options;
  const { count, pattern, type } = options;
  if (type !== undefined && !typeRows.some(({ name }) => name === type))
    return error(`ERR unknown type name '${type}'`);
  const text = argv[1] as string;
  if (text === '0') return array([bulk(`0-{${tagOf(only ?? slotOfPattern(pattern) ?? 0)}}-0`), array([])]);
  const cursor = parseCursor(text);
  if (cursor === undefined) return INVALID_CURSOR;
  if (only !== undefined && cursor.slot !== only) return OTHER_SLOT;

  const { fingerprint } = node.cluster;
  let position = cursor.fingerprint === fingerprint ? cursor.position : 0;
  const visited: Entry[] = [];
  let buckets = count * BUCKETS_PER_ELEMENT;
  const visit = (entry: Entry): void => {
    visited.push(entry);
  };
  do position = scanSlot(db, cursor.slot, position, visit);
  while (position !== 0 && buckets-- > 0 && visited.length < count);
  const found = visited
    .filter((entry) => pattern === undefined || globMatches(pattern, entry.key))
    .filter((entry) => type === undefined || typeOf(entry.value).name === type)
    .filter((entry) => !db.expireIfNeeded(entry));
  const next = position === 0 ? slotAfter(context, cursor.slot, only ?? slotOfPattern(pattern)) : cursor.slot;
  const nextCursor =
    next === undefined ? '0' : `${position === 0 ? '0' : fingerprint}-{${tagOf(next)}}-${position}`;
  return tuple(
    bulk(nextCursor),
    arrayOf(found, ({ key }) => bulk(key)),
  );
}

/** One step of SCAN within a slot. Returns the next position, 0 at its end. */
function scanSlot(db: Database, slot: number, position: number, visit: (entry: Entry) => void): number {
  const next = db.scan(position * SLOT_COUNT + slot, visit);
  return next % SLOT_COUNT === slot ? Math.floor(next / SLOT_COUNT) : 0;
}

/** The slot to continue with: the next one that is another node's or has keys here. */
function slotAfter({ db, node }: Context, slot: number, only: number | undefined): number | undefined {
  if (only !== undefined) return undefined;
  let next = slot + 1;
  while (next < SLOT_COUNT && node.cluster?.ownsSlot(next) && db.countInSlot(next) === 0) next++;
  return next < SLOT_COUNT ? next : undefined;
}

/** The only slot that can have matching keys, if the pattern has a literal hash tag. */
function slotOfPattern(pattern: string | undefined): number | undefined {
  const tag = /^[^{*?[\\]*\{([^}*?[\\]+)\}/.exec(pattern ?? '')?.[1];
  return tag === undefined ? undefined : keySlot(tag);
}

export const clusterScanRow: CommandRow<Context> = {
  name: 'clusterscan',
  arity: -2,
  flags: ['readonly'],
  categories: ['keyspace'],
  keySpecs: [keys(['not_key'])],
  summary: 'Iterates over the keys of the cluster',
  since: 'valkey-9.1.0',
  group: 'cluster',
  complexity: 'O(1) for each call, O(N) for all N keys',
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  handler: scan,
};
