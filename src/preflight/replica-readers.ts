/** Warns if clients read from a replica that leaves its shard. Its master keeps the slots, so it does not redirect them. Only reads. */

import type { ClientPool } from '../client/pool.ts';
import { nameOfNode, nodeById, type Topology } from '../cluster/model/topology.ts';
import { say } from '../core/text.ts';
import { newFollowerSteps } from '../plan/hold-followers.ts';
import type { Plan } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { Facts } from './facts.ts';
import { type Rule, warning } from './rule.ts';
import { findClient } from './sample-clients.ts';

/** One such replica. */
export async function askReadReplica(
  { steps }: Plan,
  topology: Topology,
  pool: ClientPool,
): Promise<Facts['readReplica']> {
  const replicas = newFollowerSteps(steps).flatMap(({ node, master }) => {
    const found = nodeById(topology, node.id);
    return found?.view && found.role === 'replica' && found.masterId !== master.id ? found : [];
  });
  const leaving = stepsOf(steps, 'reset').flatMap(({ node }) => nodeById(topology, node.id) ?? []);
  const removed = leaving.filter(
    ({ view, masterId }) => view && masterId && !leaving.some(({ id }) => id === masterId),
  );
  const read = await findClient(
    [...removed, ...replicas],
    pool,
    ({ isReadOnly, name }) => isReadOnly && !name.startsWith('trib'),
  );
  return read && { name: nameOfNode(read.node), isRemoved: removed.includes(read.node) };
}

export const replicaReadersRule: Rule = {
  name: 'replica-readers',
  judge({ readReplica }) {
    if (readReplica === undefined) return undefined;
    const { name, isRemoved } = readReplica;
    return [
      isRemoved
        ? warning(
            say`Clients read from ${mention(name)}, which does not redirect reads before it leaves. Some, such as node-redis, then get CLUSTERDOWN.`,
            'Stop that server as soon as it has left.',
          )
        : warning(
            say`Clients read from replicas, such as ${mention(name)}. A replica that gets another master can answer nil for existing keys until its copy has ended.`,
            'If that matters, let them read from the masters meanwhile.',
          ),
    ];
  },
};
