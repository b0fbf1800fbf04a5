/** Adds a new, empty node to a cluster. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { findProblems } from '../../cluster/health.ts';
import { isFailing } from '../../cluster/merge.ts';
import { isUp } from '../../cluster/node-state.ts';
import { isNewMaster, loads, missingFor } from '../../cluster/readiness.ts';
import { mastersOf, nameOfNode, slotHolders, type Topology } from '../../cluster/topology.ts';
import type { Context } from '../../context/context.ts';
import { type TribEvent, unchanged, warning } from '../../context/events.ts';
import { inTurn } from '../../context/jobs/take-turns.ts';
import type { SeededOptions } from '../../context/options.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { surveySettled } from '../../engine/settle.ts';
import { type WaitForNodesOptions, waitForNodes } from '../../engine/wait-for-nodes.ts';
import { withContext } from '../../engine/with-context.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { type NodeRef, nameOfRef } from '../../plan/steps/step-kind.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { fetchNodes, fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { librariesOf } from '../../survey/libraries.ts';
import { masterNamed, nodeNamed } from '../../survey/named-node.ts';
import { survey } from '../../survey/survey.ts';
import { surveyNewcomer } from './newcomer.ts';
import { type AddNodeRequest, type Newcomer, planAddNode } from './plan.ts';
import { planRestOfAddNode, roleOf } from './plan-rest.ts';

export interface AddNodeOptions extends SeededOptions, WaitForNodesOptions {
  /** Succeed if the node is a member already, and finish adding it if needed. */
  readonly ifNotExists?: boolean | undefined;
  readonly newNode: Address;
  /** Returns the request for the surveyed cluster, with nodes named by ID or address. */
  readonly request: (topology: Topology) => AddNodeRequest;
}

/**
 * Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" and others
 * later.
 */
export function addNode(options: AddNodeOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    await waitForNodes([options.newNode], context, (pool) => whyUnavailable(pool, options));
    const first = await surveySettled(context, options.seeds);
    const request = options.request(first);
    // Runs that chose at the same time would all choose the same master.
    const choosesMaster = request.as === 'replica' && request.masterId === undefined;
    if (options.ifNotExists !== true && !choosesMaster) {
      yield* add(first, request, context);
      return;
    }
    yield* inTurn('add-node', slotHolders(first), context, async function* () {
      const topology = await surveySettled(context, options.seeds);
      yield* add(topology, request, context);
    });
  });
}

/** The script that creates the cluster may still be running. */
async function whyUnavailable(pool: ClientPool, { seeds }: AddNodeOptions): Promise<string[]> {
  const topology = await survey(pool, seeds);
  const nodes = topology.nodes.filter(({ slotCount, view }) => slotCount > 0 || !isNewMaster(view));
  return [...loads(mastersOf(topology)), ...missingFor('ok', { ...topology, nodes })].map(
    (reason) => `${reason}.`,
  );
}

async function* add(
  topology: Topology,
  { as, masterId }: AddNodeRequest,
  context: Context & AddNodeOptions,
): AsyncGenerator<TribEvent, void> {
  const { pool, ifNotExists } = context;
  yield { type: 'checked', topology, findings: findProblems(topology) };
  const named = ifNotExists ? nodeNamed : masterNamed;
  const master = masterId === undefined ? undefined : await named(pool, topology, masterId);
  const newcomer = await surveyNewcomer(pool, context.newNode);
  const request = { as, masterId: master?.id };
  const plan = ifNotExists
    ? planRestOfAddNode(topology, await withoutCopiedLibraries(pool, topology, newcomer), request)
    : planAddNode(topology, newcomer, request);
  if (plan !== undefined) {
    yield* join(plan, topology, context);
    return;
  }
  const state = `${nameOfNode(newcomer.node)} is in the cluster already, as ${roleOf(topology, newcomer.node)}.`;
  yield* unchanged('add-node', state, context.elapsedMs());
}

/** The cluster can give a replica another master while it gets its first copy. */
async function* join(plan: Plan, topology: Topology, context: Context): AsyncGenerator<TribEvent, void> {
  const finished = yield* runPlan(plan, topology, context);
  for (const { node, master } of finished.outcome === 'done' ? stepsOf(plan.steps, 'replicate') : []) {
    const { masterId } = (await fetchOwnNode(context.pool.at(node)).catch(ifFailed(undefined))) ?? {};
    if (masterId === undefined) await refuseFailed(node, master, context.pool);
    const other = mastersOf(topology).find(({ id }) => id === masterId && id !== master.id);
    if (other === undefined) continue;
    yield warning(
      `${nameOfRef(node)} follows ${nameOfNode(other)} instead of ${nameOfRef(master)}: the cluster moves spare replicas to masters that have none. To give ${nameOfRef(master)} one more, add another node.`,
    );
  }
  yield finished;
}

/** Steps do not wait for a node that the cluster has marked as failed. Throws a TribError ("failed"). */
async function refuseFailed(node: NodeRef, master: NodeRef, pool: ClientPool): Promise<void> {
  const lines = await fetchNodes(pool.at(master)).catch(ifFailed([]));
  if (lines.some((line) => line.id === node.id && isFailing(line)))
    throw new TribError('failed', `${nameOfRef(node)} has joined the cluster, but has failed since.`, {
      hint: `See: ${advice`trib check ${nameOfRef(master)}`}`,
    });
}

/** An interrupted run may have given the node the functions of the cluster. */
async function withoutCopiedLibraries(
  pool: ClientPool,
  topology: Topology,
  newcomer: Newcomer,
): Promise<Newcomer> {
  const source = slotHolders(topology).find(isUp);
  if (newcomer.libraries === 0 || source === undefined) return newcomer;
  const shared = await librariesOf(pool.at(source));
  const own = await librariesOf(pool.at(newcomer.node));
  return { ...newcomer, libraries: [...own].filter(([name, code]) => shared.get(name) !== code).length };
}
