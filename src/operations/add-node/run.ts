/** Adds a new, empty node to a cluster. */

import type { ClientPool } from '../../client/pool.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import { isNewMaster, loads, missingFor } from '../../cluster/model/readiness.ts';
import { mastersOf, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import type { SeededOptions } from '../../context/options.ts';
import { say, type Text } from '../../core/text.ts';
import { resumeEarlier } from '../../engine/requests/resume-earlier.ts';
import { nothingLeftOf, runRequest } from '../../engine/requests/run-request.ts';
import { surveySettled } from '../../engine/settle.ts';
import { inTurn } from '../../engine/take-turns.ts';
import { type WaitForNodesOptions, waitForNodes } from '../../engine/wait-for-nodes.ts';
import { withContext } from '../../engine/with-context.ts';
import { type TribEvent, unchanged } from '../../events/events.ts';
import { isJoinedBy } from '../../plan/earlier/half-done.ts';
import { refTo } from '../../plan/steps/step-kind.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { masterNamed, nodeNamed } from '../../survey/named-node.ts';
import { survey } from '../../survey/survey.ts';
import { surveyJoiningNode, withoutTraces } from './joining-node.ts';
import { type AddNodeRequest, planAddNode } from './plan.ts';
import { planRestOfAddNode, roleOf } from './plan-rest.ts';

export interface AddNodeOptions extends SeededOptions, WaitForNodesOptions {
  /** Succeed if the node is a member already, and finish adding it if needed. */
  readonly ifNotExists?: boolean | undefined;
  /** The address of the empty node to add. */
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
async function whyUnavailable(pool: ClientPool, { seeds }: AddNodeOptions): Promise<Text[]> {
  const topology = await survey(pool, seeds);
  const nodes = topology.nodes.filter(({ slotCount, view }) => slotCount > 0 || !isNewMaster(view));
  return [...loads(mastersOf(topology)), ...missingFor('ok', { ...topology, nodes })].map(
    (reason) => say`${reason}.`,
  );
}

async function* add(
  found: Topology,
  { as, masterId }: AddNodeRequest,
  context: Context<AddNodeOptions>,
): AsyncGenerator<TribEvent, void> {
  const { pool } = context;
  yield { type: 'checked', topology: found, findings: findProblems(found) };
  const start = yield* resumeEarlier(found, context);
  if ('type' in start) return void (yield start);
  const { projected: topology, earlier } = start;
  const named = context.options.ifNotExists || earlier ? nodeNamed : masterNamed;
  const master = masterId === undefined ? undefined : await named(context, topology, masterId);
  const joiningNode = await surveyJoiningNode(context, topology, context.options.newNode);
  const { node } = joiningNode;
  const asked = { as, masterId: master?.id };
  // A node that was added as a master and has become a replica is not half added, so it is refused as usual.
  const isHalfAdded = isJoinedBy(earlier?.saved, node) && (as === 'replica' || node.masterId === undefined);
  const rest =
    context.options.ifNotExists || isHalfAdded
      ? planRestOfAddNode(topology, await withoutTraces(pool, topology, joiningNode), asked)
      : planAddNode(topology, joiningNode, asked);
  const plan = rest ?? (earlier && nothingLeftOf(earlier));
  const request = { operation: 'add-node', node: refTo(node), ...asked } as const;
  if (plan !== undefined) return yield* runRequest({ ...start, plan, request }, context);
  const state = say`${mention(node)} is in the cluster already, as ${roleOf(topology, node)}.`;
  yield* unchanged('add-node', state, context.elapsedMs());
}
