/** Finds nodes whose clients use up their connections or their memory. Pure. */

import { advice, type Remedy } from '../../core/advice.ts';
import { byteCount } from '../../core/byte-count.ts';
import { sumOf } from '../../core/collections.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type InfoFields, infoNumber } from '../../protocol/text/info.ts';
import { type Finding, finding } from '../findings/finding.ts';
import type { Topology } from '../model/topology.ts';
import { inspect, seedsOf } from '../remedies/remedy.ts';
import { isNearLimit, memoryOf } from '../settings/memory.ts';

const nearShare = 0.9;
/** Of maxmemory. */
const fillingShare = 0.25;

/** `limit`: undefined if it is unknown. Redis 6.0 has it only among its settings, and does not count its two links to each of the other `nodes`. */
export function connectionsOf(
  info: InfoFields,
  settings: ReadonlyMap<string, string> | undefined,
  nodes: number,
): { readonly used: number; readonly limit: number | undefined } {
  const clients = sumOf(['connected_clients', 'connected_slaves'], (name) => infoNumber(info, name) ?? 0);
  const limit = infoNumber(info, 'maxclients') ?? (Number(settings?.get('maxclients')) || undefined);
  return { used: clients + (infoNumber(info, 'cluster_connections') ?? 2 * (nodes - 1)), limit };
}

/** A clause. Undefined unless they are what fills a server. */
export function whatClientsFill(info: InfoFields): string | undefined {
  const memory = memoryOf(info);
  // Redis 8.8 can take seconds to add the second to the first.
  const bytes = Math.max(
    ...['mem_clients_normal', 'mem_clients_normal_unshared'].map((name) => infoNumber(info, name) ?? 0),
  );
  if (!isNearLimit(memory) || bytes < memory.limitBytes * fillingShare) return undefined;
  return `buffers of clients take ${byteCount(bytes)}, and its maxmemory is ${byteCount(memory.limitBytes)}`;
}

export function findClientsRemedy(seed: string): Remedy {
  return inspect('Moving slots does not help. Find these clients', advice`trib clients ${seed}`);
}

/** Empty if INFO was not queried. */
export function findClientLimits(topology: Topology): Finding[] {
  return topology.nodes.flatMap((node) => {
    const { info, settings } = node.view ?? {};
    if (info === undefined) return [];
    const { used, limit = Number.POSITIVE_INFINITY } = connectionsOf(info, settings, topology.nodes.length);
    const filled = whatClientsFill(info);
    const found = [
      used > nearShare * limit &&
        finding(
          'many-clients',
          'warning',
          say`Node ${mention(node)} uses ${used} of its ${limit} connections (maxclients).`,
          [node],
        ),
      filled !== undefined &&
        finding('client-buffers', 'warning', say`Node ${mention(node)} is full: ${filled}.`, [node]),
    ];
    return found.flatMap((one) => (one ? { ...one, remedies: [findClientsRemedy(seedsOf(topology))] } : []));
  });
}
