/**
 * Checks whether the copies of a key on source and target are equal in value and time to live, including those of
 * hash fields.
 *
 * Compares the payloads of DUMP, and decodes them if their bytes differ (order of a hash table, encoding of another
 * server). DEBUG DIGEST-VALUE is disabled by default since 7.0, and commands like HGETALL do not return all parts of
 * a value.
 */
import { type Command, type Reply, ReplyError, refusal } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { isSameObject, objectOfPayload } from '../../protocol/rdb/raw-object.ts';
import { isRedirection } from '../../protocol/text/server-replies.ts';

export interface Comparison {
  /** On both nodes, equal. */
  readonly equal: readonly Buffer[];
  /** On both nodes, but different. */
  readonly differing: readonly Buffer[];
  /** Only on the source. */
  readonly missing: readonly Buffer[];
}

/**
 * Tolerated difference of expiry times: MIGRATE sends the remaining time to live, so a copy expires later by the
 * transfer time.
 */
const ttlToleranceMs = 1000;
/** Keys per comparison; limits the values in memory. */
const chunkKeys = 32;

/** Two nodes with copies; the target imports or owns the slot. */
interface CopyEnds {
  readonly source: NodeClient;
  readonly target: NodeClient;
  /** True if the source does not own the slot. */
  readonly sourceImports?: boolean;
}

/** Ignores keys that the source no longer has. Throws a TribError. */
export async function compareCopies(ends: CopyEnds, keys: readonly Buffer[]): Promise<Comparison> {
  const { source, target, sourceImports: asking = false } = ends;
  const found: { equal: Buffer[]; differing: Buffer[]; missing: Buffer[] } = {
    equal: [],
    differing: [],
    missing: [],
  };
  for (let at = 0; at < keys.length; at += chunkKeys) {
    const chunk = keys.slice(at, at + chunkKeys);
    const [here, there] = await Promise.all([copiesOn(source, chunk, asking), copiesOn(target, chunk, true)]);
    for (const [index, key] of chunk.entries()) {
      const [own, copy] = [here[index], there[index]];
      if (own === undefined) continue;
      if (copy === undefined) found.missing.push(key);
      else if (sameTtl(own, copy) && sameValue(own, copy)) found.equal.push(key);
      else found.differing.push(key);
    }
  }
  return found;
}

interface Copy {
  readonly payload: Buffer;
  /** -1: no expiry. */
  readonly ttlMs: number;
}

/** The copy of each key, or undefined. A node that imports the slot answers only after ASKING. */
async function copiesOn(
  client: NodeClient,
  keys: readonly Buffer[],
  asking: boolean,
): Promise<(Copy | undefined)[]> {
  const replies = await askAbout(
    client,
    keys.flatMap((key) => [
      ['DUMP', key],
      ['PTTL', key],
    ]),
    asking,
  );
  return keys.map((_, index) => {
    const payload = replies[index * 2];
    return Buffer.isBuffer(payload) ? { payload, ttlMs: Number(replies[index * 2 + 1]) } : undefined;
  });
}

/**
 * Replies to commands about keys of an open slot. The redirection for a missing key (ASK, TRYAGAIN) counts as null.
 */
async function askAbout(client: NodeClient, commands: readonly Command[], asking: boolean): Promise<Reply[]> {
  const sent = asking ? commands.flatMap((command) => [['ASKING'], command]) : commands;
  const replies = await client.pipeline(sent, { repeatable: true });
  return commands.map((command, index) => {
    const reply = replies[asking ? index * 2 + 1 : index] ?? null;
    if (!(reply instanceof ReplyError)) return reply;
    if (isRedirection(reply.message)) return null;
    throw refusal(client.address, command, reply);
  });
}

function sameTtl(a: Copy, b: Copy): boolean {
  if (a.ttlMs < 0 || b.ttlMs < 0) return a.ttlMs === b.ttlMs;
  return Math.abs(a.ttlMs - b.ttlMs) <= ttlToleranceMs;
}

function sameValue(a: Copy, b: Copy): boolean {
  const [here, there] = [objectOfPayload(a.payload), objectOfPayload(b.payload)];
  return here !== undefined && there !== undefined && isSameObject(here, there);
}
