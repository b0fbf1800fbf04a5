/**
 * Gives the nodes that a plan adds the setup of the cluster, and does so again if a restart has undone it.
 */

import type { ClientPool } from '../client/pool.ts';
import { isUp } from '../cluster/model/node-state.ts';
import { nodeById, slotHolders } from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import { rendered } from '../core/render.ts';
import { restartedNewNodes } from '../plan/earlier/new-nodes.ts';
import type { Plan } from '../plan/plan.ts';
import type { CopySetup } from '../plan/steps/copy-setup.ts';
import type { Step } from '../plan/steps/kinds.ts';
import { describeStep } from '../plan/steps/kinds.ts';
import { idsOf, refTo } from '../plan/steps/step-kind.ts';
import type { Facts, JoiningNodeFacts } from '../preflight/facts.ts';
import type { Inspector } from '../preflight/inspector.ts';
import { setupFor, setupSteps } from '../preflight/joining-nodes.ts';
import { runIdOf } from '../protocol/text/history.ts';
import { visibleLibrariesOf } from '../survey/libraries.ts';

/** The steps come first, so that the files of the nodes get no temporary setting. */
export async function withSetups(given: Facts, inspector: Inspector, context: Context): Promise<Facts> {
  const copies = await approvedCopies(given, context);
  const added = [...copies, ...(await lostLibraries(given, context.pool))];
  const whole = { ...given.plan, steps: [...added, ...given.plan.steps] };
  const plan = withNewNodes(whole, given.joiningNodes ?? [], context);
  if (added.length === 0) return { ...given, plan };
  return { ...given, ...(await inspector.inspect(plan, given.topology)) };
}

/**
 * Returns the steps that copy a setup and have the operator's consent. Consent that a saved plan records also
 * covers copying again after the node has restarted.
 */
async function approvedCopies(facts: Facts, { options: { copySetup } }: Context): Promise<CopySetup[]> {
  const copies = setupSteps(facts);
  const approved = copies.filter(({ target }) =>
    facts.plan.newNodes?.some(({ node, copiesSetup }) => node.id === target.id && copiesSetup),
  );
  if (approved.length === copies.length) return copies;
  const agrees =
    typeof copySetup === 'function'
      ? await copySetup(copies.map(describeStep).map(rendered), copies)
      : copySetup;
  return agrees ? copies : approved;
}

/**
 * Records the new nodes in the plan, because the plan of a repeated command may have no step that adds them.
 */
function withNewNodes(
  plan: Plan,
  joiningNodes: readonly JoiningNodeFacts[],
  { options: { copySetup } }: Context,
): Plan {
  const byId = new Map(plan.newNodes?.map((one) => [one.node.id, one]));
  for (const { setup, model, isMember } of joiningNodes) {
    const [{ node }, runId] = [setup, runIdOf(setup.info)];
    if (isMember || runId === undefined) continue;
    const copiesSetup = byId.get(node.id)?.copiesSetup === true;
    byId.set(node.id, { node, runId, modelId: model.node.id, copiesSetup });
  }
  const newNodes = [...byId.values()].map((one) => ({
    ...one,
    copiesSetup: one.copiesSetup || copySetup === true || setupFor(one.node.id, plan) !== undefined,
  }));
  return newNodes.length === 0 ? plan : { ...plan, newNodes };
}

/** Returns the steps for restarted masters that no other step gives their functions. */
async function lostLibraries({ plan, topology }: Facts, pool: ClientPool): Promise<Step[]> {
  const supplied = plan.steps.flatMap((step) => {
    if (step.kind === 'copy-functions' || step.kind === 'copy-libraries') return step.target.id;
    // A replica gets functions from its master.
    return step.kind === 'replicate' || step.kind === 'take-over' ? step.node.id : [];
  });
  const restarted = restartedNewNodes(plan, topology).map(({ node }) => node);
  const source = slotHolders(topology).find((node) => isUp(node) && !idsOf(restarted).includes(node.id));
  if (source === undefined) return [];
  const asking = restarted
    .filter(({ id }) => nodeById(topology, id)?.role === 'master' && !supplied.includes(id))
    .map(async (target): Promise<Step[]> => {
      const [wanted, present] = await Promise.all(
        [source, target].map((node) => visibleLibrariesOf(pool.at(node))),
      );
      const libraries = [...(wanted?.keys() ?? [])].filter((name) => present?.has(name) === false);
      if (libraries.length === 0) return [];
      const { address, id: sourceId } = refTo(source);
      return [{ kind: 'copy-libraries', source: address, sourceId, isExternal: false, target, libraries }];
    });
  return (await Promise.all(asking)).flat();
}
