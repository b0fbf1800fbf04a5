/**
 * XREAD and XREADGROUP, including BLOCK.
 * Source: Redis t_stream.c xreadCommand; blocked.c serveClientsBlockedOnStreamKey.
 */
import { bulk, error, nullArray, type RespVersion } from '../../../protocol/resp/encode.ts';
import { arrayOf, type Encoded, ReplyWriter, tuple } from '../../../protocol/resp/reply-writer.ts';
import {
  compareIds,
  MAX_ID,
  MIN_ID,
  nextId,
  previousId,
  type StreamId,
} from '../../../protocol/text/stream-id.ts';
import type { Group } from '../../keyspace/types/stream/group.ts';
import { streamType } from '../../keyspace/types/stream/row.ts';
import type { Stream } from '../../keyspace/types/stream/stream.ts';
import { collectionToRead } from '../collection.ts';
import type { Context } from '../dispatch/context.ts';
import { WRONG_TYPE } from '../table/errors.ts';
import { BLOCKED, type CommandRow, type KeySpec, type Reply } from '../table/row.ts';
import { parseStrictId } from './arguments.ts';
import { deliverNew, deliverPending, type Reader, readingConsumer } from './deliver.ts';
import { countWrites, noSuchKeyOrGroup, streamOf, streamToServe } from './lookup.ts';
import { parseReadArguments, type ReadArguments, streamKeys } from './read-arguments.ts';
import { entriesReply } from './replies.ts';

const LAST_MEANS_NOTHING = error(
  'ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.',
);
const PLUS_MEANS_NOTHING = error(
  'ERR The + ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The + ID would just return an empty result set.',
);
const NEW_NEEDS_GROUP = error(
  'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.',
);
const GROUP_DELETED = error('NOGROUP the consumer group this client was blocked on no longer exists');
const STREAM_DELETED = error('UNBLOCKED the stream key no longer exists');

/** Default number of entries for a client that was blocked. */
const WAITING_COUNT = 1000;

/** Stands for ">": entries that the group has not read yet. */
const NEW = MAX_ID;

/** Encodes the streams with their entries, which are already encoded. */
function streamsReply(
  read: readonly (readonly [key: string, entries: Encoded])[],
  resp: RespVersion,
): Encoded {
  if (resp === 2) return arrayOf(read, ([key, entries]) => tuple(bulk(key), entries));
  const items = new ReplyWriter();
  for (const [key, entries] of read) {
    items.add(bulk(key));
    items.add(entries);
  }
  return items.map(resp);
}

const noSuchGroupToRead = (key: string, { group }: Reader): string =>
  noSuchKeyOrGroup(key, group, ' in XREADGROUP with GROUP option');

/** Since Redis 7.2, the reply is the same as without BLOCK. */
function deletedReply({ node }: Context, key: string, exists: boolean, reader: Reader): string {
  if (!node.commands.has('7.2.0')) return STREAM_DELETED;
  return exists ? WRONG_TYPE : noSuchGroupToRead(key, reader);
}

interface GroupArguments {
  readonly count: number;
  readonly reader: Reader;
}

/** The position for "+", which returns the last entry only. */
function beforeLast(stream: Stream | undefined): StreamId {
  const last = stream?.lastEntry?.id;
  return last === undefined ? (stream?.lastId ?? MIN_ID) : (previousId(last) ?? MIN_ID);
}

function parsePosition(
  text: string,
  stream: Stream | undefined,
  reader: Reader | undefined,
  hasPlus: boolean,
): StreamId | string {
  if (text === '$') return reader === undefined ? (stream?.lastId ?? MIN_ID) : LAST_MEANS_NOTHING;
  if (text === '>') return reader === undefined ? NEW_NEEDS_GROUP : NEW;
  if (text === '+' && hasPlus) return reader === undefined ? beforeLast(stream) : PLUS_MEANS_NOTHING;
  return parseStrictId(text);
}

/** Parses all positions before reading, because "$" means the current end of a stream. */
function parsePositions(context: Context, { keys, positions, reader }: ReadArguments): StreamId[] | string {
  const found: StreamId[] = [];
  const hasPlus = context.node.commands.has('7.4.0,valkey-8.0.0');
  for (const [index, key] of keys.entries()) {
    const stream = collectionToRead(context, key, streamType);
    if (typeof stream === 'string') return stream;
    if (reader !== undefined && stream?.groups.has(reader.group) !== true)
      return noSuchGroupToRead(key, reader);
    const position = parsePosition(positions[index] as string, stream, reader, hasPlus);
    if (typeof position === 'string') return position;
    found.push(position);
  }
  return found;
}

/** Returns the start of the entries after `id`, or undefined if there are none. */
function startAfter(stream: Stream, id: StreamId): StreamId | undefined {
  const { lastEntry } = stream;
  return lastEntry === undefined || compareIds(lastEntry.id, id) <= 0 ? undefined : nextId(id);
}

/** For ">", delivers new entries, if any. Otherwise returns the consumer's pending entries. */
function readGroup(
  context: Context,
  key: string,
  stream: Stream,
  group: Group,
  { count, reader }: GroupArguments,
  position: StreamId,
): Encoded | undefined {
  const isNew = compareIds(position, NEW) === 0;
  const start = isNew ? startAfter(stream, group.lastId) : nextId(position);
  if (start === undefined) {
    if (context.node.commands.has('7.2.0')) readingConsumer(context, key, group, reader);
    return undefined;
  }
  const consumer = readingConsumer(context, key, group, reader);
  // Since Redis 7.4, reading pending entries again is no write.
  if (isNew || !context.node.commands.answersAs('7.4.0')) countWrites(context, 1);
  return isNew
    ? deliverNew(context, key, stream, group, consumer, start, count, reader.noAck)
    : deliverPending(context, stream, consumer, start, count);
}

/** Reads one key. Returns undefined if there is nothing to return. */
function readKey(
  context: Context,
  key: string,
  { count, reader }: ReadArguments,
  position: StreamId,
): Encoded | undefined {
  if (reader === undefined) {
    const stream = collectionToRead(context, key, streamType);
    if (stream === undefined || typeof stream === 'string') return undefined;
    const start = startAfter(stream, position);
    return start && entriesReply(stream.entries(start), count);
  }
  const stream = streamToServe(context, key);
  if (stream === undefined || typeof stream === 'string') return undefined;
  const group = stream.groups.get(reader.group);
  return group && readGroup(context, key, stream, group, { count, reader }, position);
}

/** Serves a blocked client. Returns undefined if it must stay blocked. */
function serve(
  context: Context,
  key: string,
  { count, reader }: ReadArguments,
  position: StreamId,
): Encoded | undefined {
  const stream = streamOf(context, context.db.peek(key));
  if (stream === undefined) return undefined;
  const group = reader && stream.groups.get(reader.group);
  if (reader !== undefined && group === undefined)
    return context.node.commands.has('7.2.0') ? noSuchGroupToRead(key, reader) : GROUP_DELETED;
  const seen = group?.lastId ?? position;
  const start = nextId(seen);
  if (start === undefined || compareIds(stream.lastId, seen) <= 0) return undefined;
  const most = count === 0 ? WAITING_COUNT : count;
  if (reader === undefined || group === undefined)
    return streamsReply([[key, entriesReply(stream.entries(start), most)]], context.resp);
  const consumer = readingConsumer(context, key, group, reader);
  const entries = deliverNew(context, key, stream, group, consumer, start, most, reader.noAck);
  return streamsReply([[key, entries]], context.resp);
}

function read(context: Context, argv: readonly string[], hasGroup: boolean): Reply {
  const request = parseReadArguments(context, argv, hasGroup);
  if (typeof request === 'string') return request;
  const positions = parsePositions(context, request);
  if (typeof positions === 'string') return positions;
  // Propagate only the resulting changes, not this command.
  context.preventPropagation();
  const found: [string, Encoded][] = [];
  for (const [index, key] of request.keys.entries()) {
    const entries = readKey(context, key, request, positions[index] as StreamId);
    if (entries !== undefined) found.push([key, entries]);
  }
  const { resp, client } = context;
  if (found.length > 0) return streamsReply(found, resp);
  const { blockMs, keys, reader } = request;
  if (blockMs === undefined || !context.mayBlock) return nullArray(resp);
  const positionOf = new Map<string, StreamId>();
  for (const [index, key] of keys.entries())
    if (!positionOf.has(key)) positionOf.set(key, positions[index] as StreamId);
  context.node.keyWaiters.wait(client, {
    keys,
    type: 'stream',
    timeoutMs: blockMs,
    timeoutReply: nullArray(resp),
    ...(reader && { deletedReply: (key, exists) => deletedReply(context, key, exists, reader) }),
    argv,
    serve: (key) => serve(context, key, request, positionOf.get(key) as StreamId),
  });
  return BLOCKED;
}

function keysAfterStreams(startFrom: number): KeySpec {
  return {
    flags: ['RO', 'access'],
    begin: { type: 'keyword', keyword: 'STREAMS', startFrom },
    find: { type: 'range', lastKey: -1, step: 1, limit: 2 },
  };
}

const common = { categories: ['stream'], group: 'stream', since: '5.0.0' } as const;

export const readRows: readonly CommandRow[] = [
  {
    ...common,
    name: 'xread',
    arity: -4,
    flags: ['readonly', 'blocking', 'movablekeys'],
    keySpecs: [keysAfterStreams(1)],
    getKeys: streamKeys,
    summary: 'Returns the entries after given ids in several streams, or blocks until there are some',
    complexity: 'O(N) for N returned entries',
    handler: (context, argv) => read(context, argv, false),
  },
  {
    ...common,
    name: 'xreadgroup',
    arity: -7,
    flags: ['write', 'blocking', 'movablekeys'],
    keySpecs: [keysAfterStreams(4)],
    getKeys: streamKeys,
    summary: 'Delivers entries of several streams to a consumer of a group, or blocks until there are some',
    complexity: 'O(N) for N returned entries',
    handler: (context, argv) => read(context, argv, true),
  },
];
