/** Finds the node that has a key, following redirections as a client does, and reads its type and size. Only reads. */
import { type Command, type Reply, ReplyError, refusal } from '../client/command.ts';
import { type NodeClient, NoSuchDatabase } from '../client/node-client.ts';
import { migrationsIn } from '../cluster/migrations.ts';
import { describeState } from '../cluster/node-state.ts';
import {
  answeringNodes,
  type ClusterNode,
  nameOfNode,
  nodeById,
  replicasOf,
  type Topology,
} from '../cluster/topology.ts';
import { type Clock, delay } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import type { Address } from '../protocol/text/addresses.ts';
import { isRedirection } from '../protocol/text/server-replies.ts';

interface Value {
  /** As TYPE replies: "none" if the key does not exist. Null if that is unknown. */
  readonly type: string | null;
  /** MEMORY USAGE, which is an estimate for collections. */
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

const lengthCommands: Readonly<Record<string, string>> = {
  string: 'STRLEN',
  list: 'LLEN',
  set: 'SCARD',
  zset: 'ZCARD',
  hash: 'HLEN',
  stream: 'XLEN',
  vectorset: 'VCARD',
};

/** While a slot changes its owner, both ends may redirect to each other for a moment. */
const maxRedirections = 16;
const pauseMs = 10;

/** Throws a TribError if access is denied or the database does not exist; other failures are part of the result. */
export async function locateKey(
  key: Buffer,
  topology: Topology,
  connect: (address: Address) => NodeClient,
  clock: Clock,
): Promise<KeyLocation> {
  const slot = keySlot(key.latin1Slice());
  let [owner] = topology.nodes
    .filter(({ slots }) => includes(slots, slot))
    .sort((a, b) => b.configEpoch - a.configEpoch);
  let importer: ClusterNode | undefined;
  const located = (value: Value, holder: ClusterNode | undefined, error: string | null): KeyLocation => ({
    key: key.toString(),
    slot,
    master: nameOf(owner),
    replicas: replicasOf(topology, owner?.id ?? '')
      .map(nameOfNode)
      .sort(),
    movingTo: nameOf(importer ?? targetOf(slot, owner, topology)),
    foundOn: nameOf(holder),
    ...value,
    error,
  });
  const failed = (error: string): KeyLocation =>
    located({ type: null, bytes: null, length: null }, undefined, error);
  try {
    for (let redirections = 0; redirections < maxRedirections; redirections++) {
      // A slot that moved during the survey seems to have no owner.
      const node = importer ?? owner ?? (answeringNodes(topology)[0] as ClusterNode);
      if (node.view === undefined) return failed(`${nameOfNode(node)} ${describeState(topology, node)}.`);
      const value = await readValue(connect(node.address), key, node === importer);
      if (!(value instanceof ReplyError))
        return located(value, value.type === 'none' ? undefined : node, null);
      const next = nodeIn(value, topology) ?? targetOf(slot, node, topology);
      if (next === undefined)
        return failed(`${nameOfNode(node)} redirects to an unknown node: ${value.message}`);
      [owner, importer] = value.code === 'ASK' ? [node, next] : [next, undefined];
      await delay(clock, redirections * pauseMs);
    }
    return failed(`The nodes redirect slot ${slot} to each other.`);
  } catch (error) {
    if (!(error instanceof TribError) || error.code === 'auth' || error instanceof NoSuchDatabase)
      throw error;
    return failed(error.message);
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
    ask(['MEMORY', 'USAGE', key]),
    lengthCommand === undefined ? null : ask([lengthCommand, key]),
  ]);
  const [bytes = null, length = null] = sizes.map((size) => (typeof size === 'number' ? size : null));
  return (
    sizes.filter((size) => size instanceof ReplyError).find(({ message }) => isRedirection(message)) ?? {
      type,
      bytes,
      length,
    }
  );
}

/** The node in "MOVED 3999 10.0.0.1:6379". */
function nodeIn({ message }: ReplyError, { nodes }: Topology): ClusterNode | undefined {
  const endpoint = message.split(' ')[2];
  return nodes.find(({ id, ip, hostname, address, view }) => {
    const { port } = view?.lines.find((line) => line.id === id) ?? address;
    return [ip, hostname, address.host].some((host) => host !== '' && `${host}:${port}` === endpoint);
  });
}

function targetOf(slot: number, owner: ClusterNode | undefined, topology: Topology): ClusterNode | undefined {
  const id =
    owner?.migrating.find((open) => open.slot === slot)?.nodeId ??
    migrationsIn(topology)?.find(({ slots }) => includes(slots, slot))?.targetId;
  return id === undefined || id === owner?.id ? undefined : nodeById(topology, id);
}

function includes(ranges: readonly SlotRange[], slot: number): boolean {
  return ranges.some(({ first, last }) => first <= slot && slot <= last);
}

function nameOf(node: ClusterNode | undefined): string | null {
  return node === undefined ? null : nameOfNode(node);
}
