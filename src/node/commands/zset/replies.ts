/** Encodes members and their scores. Source: Redis t_zset.c zrangeResultEmitCBufferToClient, genericZpopCommand. */
import { bulk, double } from '../../../protocol/resp/encode.ts';
import { arrayOf, type Encoded, ReplyWriter } from '../../../protocol/resp/reply-writer.ts';
import { formatDigits, formatDouble, formatShortest } from '../../../protocol/text/double.ts';
import type { ScoredMember } from '../../keyspace/types/zset/sorted-set.ts';
import type { Context } from '../dispatch/context.ts';

/** Before Redis 7.2, scores have 17 digits. */
function scoreFormat({ node: { commands } }: Pick<Context, 'node'>): (score: number) => string {
  return commands.answersAs('7.2.0') ? formatShortest : formatDouble;
}

/** Formats scores for DEBUG DIGEST. */
export function digestFormat({ node }: Pick<Context, 'node'>): (score: number) => string {
  return node.commands.has('7.2.0') ? formatDigits : formatDouble;
}

export function scoreReply(context: Context, score: number): string {
  return double(score, context.resp, scoreFormat(context));
}

/** An array of [member, score] pairs. */
export function pairsReply(context: Context, members: Iterable<ScoredMember>): Encoded {
  const format = scoreFormat(context);
  return arrayOf(members, ({ key, score }) => `*2\r\n${bulk(key)}${double(score, context.resp, format)}`);
}

/** With scores: a flat array in RESP2, pairs in RESP3. */
export function membersReply(
  context: Context,
  members: Iterable<ScoredMember>,
  withScores: boolean,
): Encoded {
  if (!withScores) return arrayOf(members, ({ key }) => bulk(key));
  return context.resp === 2 ? flatReply(context, members) : pairsReply(context, members);
}

/** Alternating members and scores. */
export function flatReply(context: Context, members: Iterable<ScoredMember>): Encoded {
  const format = scoreFormat(context);
  const items = new ReplyWriter();
  for (const { key, score } of members) {
    items.add(bulk(key));
    items.add(double(score, context.resp, format));
  }
  return items.array();
}
