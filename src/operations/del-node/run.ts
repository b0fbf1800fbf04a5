/** Removes a node from a cluster. */

import { withViews } from '../../cluster/model/merge.ts';
import { isUp, seemsJustFailed, stateOf } from '../../cluster/model/node-state.ts';
import {
  hasAddress,
  nameOfNode,
  nodeById,
  slotHolders,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import type { SeededOptions } from '../../context/options.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { quotedInput } from '../../core/secrets.ts';
import { say, type Text } from '../../core/text.ts';
import {
  refuseReplacedSource,
  resumeEarlier,
  type Start,
  successorOf,
} from '../../engine/requests/resume-earlier.ts';
import { nothingLeftOf, runRequest } from '../../engine/requests/run-request.ts';
import { surveySettled } from '../../engine/settle.ts';
import { inTurn } from '../../engine/take-turns.ts';
import { withContext } from '../../engine/with-context.ts';
import { type TribEvent, unchanged, warning } from '../../events/events.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { planOrExplain } from '../../survey/explain-node.ts';
import { findForgotten } from '../../survey/forgotten.ts';
import { measureRoom } from '../../survey/measure-room.ts';
import { nodeNamed, nodesNamed, withNamedNode } from '../../survey/named-node.ts';
import { survey } from '../../survey/survey.ts';
import { type DelNodeRequest, planDelNode, refuseToEmptyAnother } from './plan.ts';

/** The seeds may include the leaving node. */
export interface DelNodeOptions extends SeededOptions {
  /** Gets the cluster, and returns which node to remove and how. */
  readonly request: (topology: Topology) => DelNodeRequest | Promise<DelNodeRequest>;
  /** Succeed if the node has left already, and finish removing it if needed. */
  readonly ifExists?: boolean | undefined;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, and others. */
export function delNode(options: DelNodeOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    if (options.ifExists !== true) return yield* removeFrom(options.seeds, context);
    const holders = slotHolders(await survey(context.pool, options.seeds));
    // The run before this one may remove the seed.
    const seeds = [...options.seeds, ...holders.filter(hasAddress).map(({ address }) => address)];
    yield* inTurn('del-node', holders, context, () => removeFrom(seeds, context));
  });
}

async function* removeFrom(
  seeds: readonly Address[],
  context: Context<DelNodeOptions>,
): AsyncGenerator<TribEvent, void> {
  const found = await surveySettled(context, seeds);
  yield { type: 'surveyed', topology: found };
  const start = yield* resumeEarlier(found, context);
  if ('type' in start) return void (yield start);
  const { projected: topology, earlier } = start;
  const request = await context.options.request(topology);
  if (earlier !== undefined && (await nodesNamed(context, topology, request.nodeId.trim())).length === 0) {
    // The node may still be a member although the typed name no longer matches it. Its ID is in the first
    // forget step of the saved plan.
    const named = nodeById(topology, stepsOf(earlier.saved.steps, 'forget')[0]?.id ?? '');
    if (named !== undefined) return yield* remove(start, { ...request, nodeId: named.id }, context);
    return yield* runRequest({ ...start, plan: nothingLeftOf(earlier) }, context);
  }
  if (context.options.ifExists !== true) return yield* remove(start, request, context);
  const state = yield* removeIfPresent(start, request, context);
  if (state !== undefined) yield* unchanged('del-node', state, context.elapsedMs());
}

async function* remove(
  start: Start,
  asked: DelNodeRequest,
  context: Context,
): AsyncGenerator<TribEvent, void> {
  const { projected: surveyed, earlier } = start;
  const named = await nodeNamed(context, surveyed, asked.nodeId, {
    forGone: (id) => advice`trib del-node ${seedsOf(surveyed)} ${id}`,
  });
  const { id: nodeId } = named;
  const topology = await withNamedNode(context.pool, surveyed, named);
  const leaving = nodeById(topology, nodeId) ?? named;
  if (asked.drain) refuseReplacedSource(leaving, start);
  if (leaving.slotCount === 0 && stateOf(topology, leaving) === 'unreachable-from-here') {
    const message = seemsJustFailed(topology, leaving)
      ? say`${mention(leaving)} has probably just failed, so it will not be reset. If it returns, run CLUSTER RESET HARD on it.`
      : say`${mention(leaving)} seems to run, but trib cannot reach it, so it will not be reset. Afterwards, run CLUSTER RESET HARD on it from a host that does.`;
    yield warning(message);
  }
  if (earlier !== undefined) refuseToEmptyAnother(nodeId, earlier, topology);
  const room = asked.drain
    ? await measureRoom(context.pool, earlier?.actual ?? topology, nodeId, earlier?.halfMoved)
    : undefined;
  const plan = await planOrExplain(
    (cluster) => planDelNode(cluster, { ...asked, nodeId }, { room, earlier: earlier?.plan }),
    { pool: context.pool, topology },
    // A node that is down gets no advice about a successor, because this command is meant to remove a dead
    // master without slots.
    isUp(leaving) ? [nodeId] : [],
  );
  const request = { operation: 'del-node', nodeId, withReplicas: asked.withReplicas === true } as const;
  const promotedReplicaId = successorOf(leaving, start);
  const planNotes =
    asked.drain && promotedReplicaId !== nodeId ? undrained(promotedReplicaId, topology, seedsOf(plan)) : [];
  yield* runRequest({ projected: topology, earlier, plan, request, planNotes }, context);
}

/** Warns if an earlier run has begun to drain the node's shard, whose new master stays with its slots. */
function undrained(masterId: string, topology: Topology, seeds: string): TribEvent[] {
  const master = nodeById(topology, masterId);
  if (!master?.slotCount) return [];
  const name = nameOfNode(master);
  const remove = advice`trib del-node ${seeds} ${name} --drain`;
  return [
    warning(
      say`${mention(name)} stays, with ${counted(master.slotCount, 'slot')}. To drain and remove it too: ${remove}`,
    ),
  ];
}

/** Returns a sentence if there is nothing to do. */
async function* removeIfPresent(
  start: Start,
  request: DelNodeRequest,
  context: Context,
): AsyncGenerator<TribEvent, Text | undefined> {
  const topology = start.projected;
  const word = request.nodeId.trim();
  const isFound = (await nodesNamed(context, topology, word)).length > 0;
  if (topology.nodes.length === 1 && slotHolders(topology).length === 0) {
    const state = say`${mention(topology.seed)} is not part of a cluster.`;
    if (isFound) return state;
    throw new TribError('unsafe', state, {
      hint: `To find out whether ${quotedInput(word)} has left, give a node that stays in the cluster as HOST:PORT.`,
    });
  }
  if (isFound) {
    yield* remove(start, request, context);
    return undefined;
  }
  const forgotten = await findForgotten(context.pool, topology, word);
  if (forgotten === undefined) return `No node of the cluster matches ${quotedInput(word)}.`;
  // Slots that it still claims are not its to give.
  const rest = { ...request, nodeId: forgotten.id, drain: false };
  const actual = withViews(topology, [...viewsOf(topology), forgotten]);
  yield* remove({ projected: actual, actual }, rest, context);
  return undefined;
}
