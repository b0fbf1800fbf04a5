/** Finds the node that has a key, following redirections as a client does, and reads its type and size. Only reads. */

import { type Command, type Reply, ReplyError, refusal } from '../client/command.ts';
import { NoSuchDatabase } from '../client/login.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { describeState } from '../cluster/model/node-state.ts';
import {
  answeringNodes,
  type ClusterNode,
  nameOfNode,
  nodeById,
  replicasOf,
  type Topology,
} from '../cluster/model/topology.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { mention } from '../protocol/text/addresses.ts';
import { isRedirection } from '../protocol/text/server-replies.ts';
import type { KeyRouter } from './key-router.ts';

interface Value {
  /** As TYPE replies: "none" if the key does not exist. Null if that is unknown. */
  readonly type: string | null;
  /** MEMORY USAGE, which is an estimate beyond `maxSamples` elements. */
  readonly bytes: number | null;
  /** Bytes of a string, or elements of a collection. */
  readonly length: number | null;
}

/** Nodes are named as host:port. */
export interface KeyLocation extends Value {
  readonly key: string;
  readonly slot: number;
  /** The owner of the slot. */
  readonly master: string | null;
  readonly replicas: readonly string[];
  readonly movingTo: string | null;
  /** The master that has the key: while the slot moves, either end. */
  readonly foundOn: string | null;
  /** Why the key could not be read. */
  readonly error: string | null;
}

/** For MEMORY USAGE: measuring more elements would block a server for too long. */
export const maxSamples = 100_000;

export const lengthCommands: Readonly<Record<string, string>> = {
  string: 'STRLEN',
  list: 'LLEN',
  set: 'SCARD',
  zset: 'ZCARD',
  hash: 'HLEN',
  stream: 'XLEN',
  vectorset: 'VCARD',
};

interface Surveyed {
  readonly topology: Topology;
  readonly router: KeyRouter;
  readonly pool: ClientPool;
}

/** Throws a TribError if access is denied or the database does not exist; other failures are part of the result. */
export async function locateKey(
  key: Buffer,
  database: number,
  { topology, router, pool }: Surveyed,
): Promise<KeyLocation> {
  const slot = keySlot(key.latin1Slice());
  const nameOf = (peer: Peer | undefined): string | null => (peer === undefined ? null : nameOfNode(peer));
  let importer: Peer | undefined;
  const located = (value: Value, holder: Peer | undefined, error: string | null): KeyLocation => {
    const owner = router.of(slot);
    const target = importer ?? router.importerOf(slot);
    return {
      key: key.toString(),
      slot,
      master: nameOf(owner),
      replicas: replicasOf(topology, owner?.id ?? '')
        .map(nameOfNode)
        .sort(),
      movingTo: target === owner ? null : nameOf(target),
      foundOn: nameOf(holder),
      ...value,
      error,
    };
  };
  try {
    // A slot that moved during the survey seems to have no owner.
    const start = answeringNodes(topology)[0] as ClusterNode;
    return await router.visit(slot, start, pool.clock, async (peer, isAsking) => {
      importer = isAsking ? peer : undefined;
      const node = nodeById(topology, peer.id);
      if (node !== undefined && node.view === undefined)
        throw new TribError('connect', say`${mention(node)} ${describeState(topology, node)}.`);
      const value = await readValue(pool.at(peer).in(database), key, isAsking);
      return value instanceof ReplyError
        ? value
        : located(value, value.type === 'none' ? undefined : peer, null);
    });
  } catch (error) {
    if (!(error instanceof TribError) || error.code === 'auth' || error instanceof NoSuchDatabase)
      throw error;
    return located({ type: null, bytes: null, length: null }, undefined, error.message);
  }
}

/** Returns the redirection if the key is elsewhere, or leaves between two commands. Throws a TribError. */
async function readValue(client: NodeClient, key: Buffer, asking: boolean): Promise<Value | ReplyError> {
  const ask = async (command: Command): Promise<Reply> =>
    (await client.pipeline(asking ? [['ASKING'], command] : [command], { repeatable: true })).at(-1) ?? null;
  const reply = await ask(['TYPE', key]);
  if (reply instanceof ReplyError) {
    if (isRedirection(reply.message)) return reply;
    throw refusal(client.address, ['TYPE'], reply);
  }
  const type = String(reply);
  if (type === 'none') return { type, bytes: null, length: null };
  const lengthCommand = lengthCommands[type];
  const sizes = await Promise.all([
    ask(['MEMORY', 'USAGE', key, 'SAMPLES', maxSamples]),
    lengthCommand === undefined ? null : ask([lengthCommand, key]),
  ]);
  const [bytes = null, length = null] = sizes.map((size) => (typeof size === 'number' ? size : null));
  const errors = sizes.filter((size) => size instanceof ReplyError);
  return errors.find(({ message }) => isRedirection(message)) ?? { type, bytes, length };
}
