/** Executes the plan of a new cluster, and checks the result. */

import type { ClientPool } from '../../client/pool.ts';
import { listNodes } from '../../cluster/findings/finding.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { newClusterWarnings, withZones } from '../../cluster/model/zones.ts';
import type { Context } from '../../context/context.ts';
import type { ZonedOptions } from '../../context/options.ts';
import { filterAsync } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { joinText, say } from '../../core/text.ts';
import { checkCreated } from '../../engine/requests/created.ts';
import { runPlan } from '../../engine/run-plan.ts';
import type { WaitForNodesOptions } from '../../engine/wait-for-nodes.ts';
import { type TribEvent, warning } from '../../events/events.ts';
import type { CreatePlan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { askReplicaQuota } from '../../survey/ask-settings.ts';

/** The context of a creation also carries the zones of the topology file, if there is one. */
export type CreateContext = Context<WaitForNodesOptions & Pick<ZonedOptions, 'zones'>>;

/** Ends with a "finished" event. */
export async function* runCreatePlan(
  plan: CreatePlan,
  topology: Topology,
  context: CreateContext,
): AsyncGenerator<TribEvent, void> {
  await refuseOpenNodes(context.pool, topology);
  yield* newClusterWarnings(topology.nodes, context.options.zones).map(warning);
  const unwritable = await tooFewReplicas(context.pool, plan);
  if (unwritable.length > 0)
    yield warning(
      say`Masters with fewer replicas than min-replicas-to-write will refuse every write (NOREPLICAS): ${joinText(unwritable.map(mention), ', ')}. Add replicas with trib add-node --replica, or lower that setting.`,
    );
  const finished = yield* runPlan(plan, withZones(topology, context.options.zones), context);
  yield finished.outcome === 'done' ? yield* checkCreated(plan, finished, context) : finished;
}

/** Throws a TribError ("unsafe") if only some nodes need the password: anybody could read keys on the others. */
async function refuseOpenNodes(pool: ClientPool, { nodes }: Topology): Promise<void> {
  const open = await filterAsync(nodes, async (node) => {
    await pool.at(node).connect();
    return pool.at(node).acceptedCredentials === undefined;
  });
  if (open.length === 0 || open.length === nodes.length) return;
  throw new TribError(
    'unsafe',
    say`Only some nodes have a password, so anybody could read the keys on ${listNodes(open)}.`,
    {
      reason: 'data-at-risk',
      hint: 'Give every node the same requirepass and masterauth.',
    },
  );
}

/** The masters that the plan gives fewer replicas than their min-replicas-to-write. */
async function tooFewReplicas(pool: ClientPool, { steps }: CreatePlan): Promise<string[]> {
  const masters = stepsOf(steps, 'assign-slots').map(({ node }) => node);
  const short = await filterAsync(masters, async (node) => {
    const replicas = stepsOf(steps, 'replicate').filter(({ master }) => master.id === node.id);
    return (await askReplicaQuota(pool.at(node))).wanted > replicas.length;
  });
  return short.map(({ address }) => formatAddress(address));
}
