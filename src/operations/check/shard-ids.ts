/** Finds masters that have the same shard ID. CLUSTER SHARDS lists the slots of only one of them. Only reads. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { type Finding, finding, listNodes } from '../../cluster/findings/finding.ts';
import { type ClusterNode, nameOfNode, type Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { answeringMasters } from '../../cluster/slots/slot-facts.ts';
import { advice, type Remedy } from '../../core/advice.ts';
import { groupBy, minBy } from '../../core/collections.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { serverHas, versionFrom } from '../../protocol/text/server-replies.ts';

/** Empty if the user may not run CLUSTER MYSHARDID. */
export async function shardIdFindings(pool: ClientPool, topology: Topology): Promise<Finding[]> {
  const masters = answeringMasters(topology).filter(
    ({ view }) =>
      view !== undefined && !serverHas(view, 'renews-shard-ids') && hasTrait(versionFrom(view), 'shard-ids'),
  );
  const ask = async (node: ClusterNode) => {
    const [reply] = await pool
      .at(node)
      .pipeline([['CLUSTER', 'MYSHARDID']])
      .catch(ifFailed([]));
    return { node, shardId: Buffer.isBuffer(reply) ? String(reply) : node.id };
  };
  const shards = groupBy(await Promise.all(masters.map(ask)), ({ shardId }) => shardId);
  return [...shards.values()].flatMap((shard) => {
    const nodes = shard.map(({ node }) => node);
    const holders = nodes.filter(({ slotCount }) => slotCount > 0);
    if (holders.length > 1) return describe(holders, topology);
    const [holder] = holders;
    return holder
      ? nodes.filter((node) => node !== holder).map((node) => describeSlotless(node, holder, topology))
      : [];
  });
}

function describeSlotless(node: ClusterNode, holder: ClusterNode, topology: Topology): Finding {
  const [name, master] = [nameOfNode(node), nameOfNode(holder)];
  const command = advice`trib replicate ${seedsOf(topology)} ${name} ${master}`;
  const remedies: Remedy[] = [{ action: 'run', text: 'Make it a replica', command }];
  const message = say`${mention(name)} is a master without slots in the shard of ${mention(master)}, so CLUSTER SHARDS gives clients two masters for these slots.`;
  return { ...finding('shared-shard-id', 'warning', message, [node, holder]), remedies, cure: remedies };
}

function describe(masters: readonly ClusterNode[], topology: Topology): Finding {
  const smallest = minBy(masters, ({ slotCount }) => slotCount) as ClusterNode;
  const [name, seed] = [
    nameOfNode(smallest),
    nameOfNode(masters.find((node) => node !== smallest) ?? smallest),
  ];
  const remedies: Remedy[] = [
    {
      action: 'run',
      text: say`Remove ${mention(name)}, which gives it a new shard ID`,
      command: advice`trib del-node ${seedsOf(topology)} ${name} --drain`,
    },
    { action: 'run', text: 'Add it again', command: advice`trib add-node ${name} ${seed}` },
    {
      action: 'run',
      text: 'Give it slots',
      command: advice`trib rebalance ${seed} --use-empty-masters`,
    },
  ];
  const message = say`The masters ${listNodes(masters)} have the same shard ID, so clients that use CLUSTER SHARDS do not find all slots.`;
  return {
    ...finding('shared-shard-id', 'warning', message, masters),
    remedies,
    cure: remedies,
  };
}
