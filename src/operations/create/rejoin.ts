/** The part of `trib create --rejoin` that asks the nodes and runs the plans of plan-rejoin.ts. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { mergeViews } from '../../cluster/model/merge.ts';
import { isAlone } from '../../cluster/model/node-state.ts';
import { type ClusterNode, nameOfNode, type Topology } from '../../cluster/model/topology.ts';
import { keysOf } from '../../cluster/outages/copies.ts';
import { type Context, withOptions } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { runPlan } from '../../engine/run-plan.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import type { Plan } from '../../plan/plan.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { ipsOf } from '../../survey/addresses.ts';
import { findNodeAt } from '../../survey/ask-node.ts';
import { visibleLibrariesOf } from '../../survey/libraries.ts';
import { mayFollow, planReconnect, planSuccession, successionsIn } from './plan-rejoin.ts';

/** Runs the next plan. Undefined if there is none now. Throws a TribError. */
export async function* rejoinNext(
  cluster: Topology,
  context: Context,
): AsyncGenerator<TribEvent, Finished | undefined> {
  const plan = planReconnect(cluster) ?? (await nextSuccession(cluster, context.pool));
  // The next run begins with what this one has left.
  return plan && (yield* runPlan(plan, cluster, withOptions(context, { savePlan: undefined })));
}

async function nextSuccession(cluster: Topology, pool: ClientPool): Promise<Plan | undefined> {
  const succession = successionsIn(cluster).find((one) => mayFollow(cluster, one));
  if (succession === undefined) return undefined;
  const libraries = await visibleLibrariesOf(pool.at(succession.node));
  return planSuccession(cluster, succession, libraries?.size ?? 0);
}

/**
 * Why it is not known that the nodes behind `service` are blank or among the `given` ones. Throws a TribError ("unsafe") if one of them
 * belongs to another cluster.
 */
export async function whyNotOnlyCluster(
  pool: ClientPool,
  service: Address,
  given: readonly ClusterNode[],
): Promise<Text[]> {
  const ips = await ipsOf(pool, service.host);
  if (ips.length === 0) return [`${service.host} does not resolve`];
  using quickPool = pool.withoutRetries();
  const whyNot = async (address: Address): Promise<Text[]> => {
    const view = await findNodeAt(quickPool, address, { waitMs: 0 }).catch(ifFailed(undefined));
    if (view === undefined || view.loadedPercent !== undefined)
      return [say`${mention(address)}, a record of ${service.host}, does not answer yet`];
    const [node] = mergeViews(address, [view]).nodes as [ClusterNode];
    if (given.some(({ id }) => id === node.id) || (isAlone(node) && node.slotCount + keysOf(node) === 0))
      return [];
    throw new TribError(
      'unsafe',
      say`${mention(node)}, a record of ${service.host}, has keys or belongs to a cluster, but not to one with the given nodes.`,
      {
        reason: 'not-empty',
        node: nameOfNode(node),
        hint: say`trib does not merge clusters. See: ${advice`trib check ${nameOfNode(node)}`}`,
      },
    );
  };
  const asking = Promise.all(ips.map((host) => whyNot({ host, port: service.port })));
  return (await asking).flat();
}
