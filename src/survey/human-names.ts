/** Asks nodes for their cluster-announce-human-nodename. Only a node itself tells it, so a dead one has none. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import type { ClusterNode, Topology } from '../cluster/model/topology.ts';
import { hasTrait } from '../protocol/text/releases.ts';
import { versionFrom } from '../protocol/text/server-replies.ts';

const question = ['CONFIG', 'GET', 'cluster-announce-human-nodename'];

/** By node ID, so that each node is asked once in a run. */
const answers = new WeakMap<ClientPool['directory'], Map<string, Promise<string>>>();

/** Asks the others only if the seed has such a name. Throws no TribError. */
export async function withHumanNames(pool: ClientPool, topology: Topology): Promise<Topology> {
  const known = answers.getOrInsertComputed(pool.directory, () => new Map<string, Promise<string>>());
  const ask = async (node: ClusterNode): Promise<string> => {
    if (node.view === undefined || !hasTrait(versionFrom(node.view), 'has-human-names'))
      return known.get(node.id) ?? '';
    return known.getOrInsertComputed(node.id, async () => {
      const reply = await pool.at(node).call(question, { timeoutMs: 1000, waitMs: 0 }).catch(ifFailed([]));
      return Array.isArray(reply) ? String(reply[1] ?? '') : '';
    });
  };
  const [seed] = topology.nodes;
  if (seed === undefined || (await ask(seed)) === '') return topology;
  const asking = topology.nodes.map(async (node) => ({ ...node, humanName: await ask(node) }));
  return { ...topology, nodes: await Promise.all(asking) };
}
