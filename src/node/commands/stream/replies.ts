/** Encodes IDs and entries. Source: Redis t_stream.c streamReplyWithRange, addReplyStreamID. */
import { bulk, nullArray, type RespVersion } from '../../../protocol/resp/encode.ts';
import { type Encoded, ReplyWriter } from '../../../protocol/resp/reply-writer.ts';
import { idText, type StreamId } from '../../../protocol/text/stream-id.ts';
import type { StreamEntry } from '../../keyspace/types/stream/node.ts';

export function idReply(id: StreamId): string {
  return bulk(idText(id));
}

/** The ID, then alternating names and values. */
export function entryReply({ id, names, values }: StreamEntry): string {
  let reply = `*2\r\n${idReply(id)}*${2 * names.length}\r\n`;
  for (let at = 0; at < names.length; at++) reply += bulk(names[at] as string) + bulk(values[at] as string);
  return reply;
}

/** A pending entry that was deleted from the stream. */
export function deletedEntryReply(id: StreamId, resp: RespVersion): string {
  return `*2\r\n${idReply(id)}${nullArray(resp)}`;
}

/** Up to `count` entries; 0 means all. */
export function entriesReply(entries: Iterable<StreamEntry>, count: number): Encoded {
  const replies = new ReplyWriter();
  for (const entry of entries) {
    replies.add(entryReply(entry));
    if (replies.count === count) break;
  }
  return replies.array();
}
