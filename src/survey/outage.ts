/** The questions that a survey asks only if something is wrong: why a node refuses, and which slots stray keys belong to. */
import type { NodeClient } from '../client/node-client.ts';
import type { ClientPool } from '../client/pool.ts';
import { unplacedCopies } from '../cluster/copies.ts';
import type { ClusterNode, Refusal, Silence, Topology } from '../cluster/topology.ts';
import { messageOf, TribError, type TribErrorOptions } from '../core/errors.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import {
  isBusy,
  isLoading,
  isMaxClients,
  isUnavailable,
  sentinelHostsIn,
} from '../protocol/text/server-replies.ts';
import { countKeys } from './slot-keys.ts';

/** A node runs, but does not tell its view. */
export class NodeRefuses extends TribError {
  readonly refusal: Refusal;
  readonly loadedPercent: number | undefined;

  constructor(
    refusal: Refusal,
    message: string,
    options: TribErrorOptions & { readonly loadedPercent?: number | undefined } = {},
  ) {
    super('failed', message, options);
    this.refusal = refusal;
    this.loadedPercent = options.loadedPercent;
  }
}

/** The state that a server's error reply shows, if any. */
export function refusalIn(reply: string): Refusal | undefined {
  if (isLoading(reply)) return 'loading';
  if (isBusy(reply)) return 'busy';
  return isUnavailable(reply) ? 'stale' : undefined;
}

/** What the failure of a query tells about a node. */
export function silenceOf(address: Address, error: unknown): Silence {
  const reason = messageOf(error);
  if (error instanceof NodeRefuses)
    return { address, reason, refusal: error.refusal, loadedPercent: error.loadedPercent };
  if (error instanceof TribError && error.code === 'auth') return { address, reason, refusal: 'denied' };
  // The server's last words are part of the error of a lost connection.
  return isMaxClients(reason) ? { address, reason, refusal: 'max-clients' } : { address, reason };
}

/** Undefined unless INFO shows that the node is loading. */
export function loadedPercentIn(info: InfoFields): number | undefined {
  return info.get('loading') === '1' ? Number.parseFloat(info.get('loading_loaded_perc') ?? '0') : undefined;
}

/** The error for a server without cluster mode. Sentinels show among the clients of the servers that they watch. */
export async function notClustered(client: NodeClient): Promise<NodeRefuses> {
  const clients = await client.call(['CLIENT', 'LIST']).catch(() => '');
  const hosts = sentinelHostsIn(String(clients));
  return new NodeRefuses(
    'not-clustered',
    `[ERR] Node ${formatAddress(client.address)} is not configured as a cluster node.`,
    {
      hint:
        hosts.length === 0
          ? 'Restart it with --cluster-enabled yes.'
          : `Sentinels on ${hosts.join(', ')} watch it. Give trib one of them, usually on port 26379: trib check ${hosts[0]}:PORT`,
    },
  );
}

/** Adds `keysBySlot` to the nodes that hold keys outside any shard. */
export async function withKeysBySlot(pool: ClientPool, topology: Topology): Promise<Topology> {
  const unplaced = new Set(unplacedCopies(topology));
  if (unplaced.size === 0) return topology;
  const slots = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);
  const count = async (node: ClusterNode): Promise<ClusterNode> => {
    if (!unplaced.has(node) || node.view === undefined) return node;
    try {
      const counts = await countKeys(pool.at(node), slots);
      const keysBySlot = new Map([...counts.entries()].filter(([, keys]) => keys > 0));
      return { ...node, view: { ...node.view, keysBySlot } };
    } catch (error) {
      // It has begun to load or has failed since it answered.
      if (error instanceof TribError && error.code !== 'auth') return node;
      throw error;
    }
  };
  return {
    ...topology,
    nodes: await Promise.all(topology.nodes.map(count)),
    outsiders: await Promise.all((topology.outsiders ?? []).map(count)),
  };
}
