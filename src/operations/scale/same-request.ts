/** Says whether a plan is that of a request, also after its nodes have left the cluster. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import type { Plan, ScalePlan } from '../../plan/plan.ts';
import { formerHoldersOf } from '../../plan/relocate.ts';
import { nodesOfShard, shardsIn } from '../../plan/shards.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { findNodeAt } from '../../survey/ask-node.ts';
import { atAddress, formerHolder, nodesNamed } from '../../survey/named-node.ts';
import type { ScaleOptions } from './run.ts';

type NamedNodes = Pick<ScaleOptions, 'add' | 'remove' | 'replicas' | 'ifExists'>;

export async function isSameRequest(
  request: NamedNodes,
  plan: Plan,
  topology: Topology,
  pool: ClientPool,
): Promise<boolean> {
  if (plan.operation !== 'scale') return false;
  return (await addsSame(request, plan, topology, pool)) && removesSame(request, plan, topology, pool);
}

async function addsSame(
  { add = [], replicas }: NamedNodes,
  plan: ScalePlan,
  topology: Topology,
  pool: ClientPool,
): Promise<boolean> {
  if (add.length !== plan.added.length || (replicas ?? plan.replicas) !== plan.replicas) return false;
  const asking = add.map(async (address) => {
    const view = await findNodeAt(pool, address).catch(ifFailed(undefined));
    const former = await formerHolder(
      { pool },
      topology,
      formatAddress(address),
      formerHoldersOf(plan, topology),
    );
    return [view ?? (await atAddress(pool, plan.added, address)), former ?? []].flat();
  });
  const ids = idsOf((await Promise.all(asking)).flat());
  return plan.added.every(({ id }) => ids.includes(id));
}

/** True if all words name nodes that the plan removes, and no shard of the plan is left out. */
async function removesSame(
  { remove = [], ifExists }: NamedNodes,
  plan: ScalePlan,
  topology: Topology,
  pool: ClientPool,
): Promise<boolean> {
  const leaving = stepsOf(plan.steps, 'forget');
  const ids: string[] = [];
  for (const word of remove) {
    const former = await formerHolder({ pool }, topology, word, formerHoldersOf(plan, topology));
    const isLeaving = former !== undefined && idsOf(leaving).includes(former.id);
    const members = isLeaving ? [former] : await nodesNamed({ pool }, topology, word);
    const named = members.length > 0 ? members : leaving.filter(({ id }) => id === plan.removedAs?.[word]);
    if (named.length === 0 && ifExists !== true) return false;
    ids.push(...named.map(({ id }) => id));
  }
  const shards = shardsIn(plan).map((shard) => idsOf(nodesOfShard(shard)));
  const shardOf = (id: string): string[] => shards.find((shard) => shard.includes(id)) ?? [id];
  const isLeader = (id: string): boolean =>
    plan.removed.includes(id) || nodeById(topology, id)?.role === 'master';
  return (
    ids.every((id) => leaving.some((node) => node.id === id)) &&
    plan.removed.every((id) => shardOf(id).some((member) => ids.includes(member) && isLeader(member)))
  );
}
