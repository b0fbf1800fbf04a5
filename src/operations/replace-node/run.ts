/** Replaces a node by a new one. */

import type { ClientPool } from '../../client/pool.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import type { Successor } from '../../cluster/model/node-state.ts';
import { mayBeReplaced } from '../../cluster/model/node-state.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { type ClusterNode, hasAddress, nodeById } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import type { SeededOptions } from '../../context/options.ts';
import { advice } from '../../core/advice.ts';
import { filterAsync } from '../../core/collections.ts';
import type { Text } from '../../core/text.ts';
import {
  continueEarlier,
  type Earlier,
  resumeEarlier,
  type Start,
  successorOf,
} from '../../engine/requests/resume-earlier.ts';
import { runRequest } from '../../engine/requests/run-request.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import type { TribEvent } from '../../events/events.ts';
import { isJoinedBy } from '../../plan/earlier/half-done.ts';
import type { PlainPlan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { refTo } from '../../plan/steps/step-kind.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { infoNumber } from '../../protocol/text/info.ts';
import { pinnable } from '../../steps/replica-migration.ts';
import { nodeNamed, nodesNamed } from '../../survey/named-node.ts';
import { askSuccessor } from '../../survey/successor.ts';
import { surveyJoiningNode, withoutTraces } from '../add-node/joining-node.ts';
import { mayMigrate, planReplaceNode, stepsWithoutSuccessor } from './plan.ts';

export interface ReplaceNodeOptions extends SeededOptions {
  /** The address of the empty node that takes the place of the old one. */
  readonly newNode: Address;
  /** Returns the ID or address of the leaving node for the surveyed cluster. */
  readonly oldId: (topology: Topology) => string;
}

/**
 * Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" and others
 * later.
 */
export function replaceNode(options: ReplaceNodeOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const { pool } = context;
    const found = await surveySettled(context, options.seeds);
    yield { type: 'checked', topology: found, findings: findProblems(found) };
    const start = yield* resumeEarlier(found, context);
    if ('type' in start) return void (yield start);
    const { projected: topology, earlier } = start;
    const word = options.oldId(topology);
    if (earlier !== undefined && (await isOnlyRemovalLeft(word, earlier, context)))
      return void (yield yield* continueEarlier(earlier.saved, context));
    const old = await nodeNamed(context, topology, word, {
      forGone: (id) => advice`trib replace-node ${seedsOf(topology)} ${id} ${formatAddress(options.newNode)}`,
      insteadFor: await stepsForUnplaced(start, options.newNode, pool),
    });
    const oldId = old.id;
    const successor = mayBeReplaced(topology, old) ? await findSuccessor(old, start, pool) : 'none';
    const surveyed = await surveyJoiningNode(context, topology, options.newNode);
    const isHalfAdded = isJoinedBy(earlier?.saved, surveyed.node);
    const joiningNode = isHalfAdded ? await withoutTraces(pool, topology, surveyed) : surveyed;
    const masterId = typeof successor === 'string' ? (old.masterId ?? oldId) : successor.id;
    const members = mayMigrate(topology, masterId, joiningNode).map((node) => ({ node, emptiedId: oldId }));
    const pinned = (await pinnable(members, pool)).map(({ node }) => node);
    const plan = planReplaceNode(topology, joiningNode, oldId, pinned, successor);
    const request = { operation: 'replace-node', oldId, node: refTo(joiningNode.node) } as const;
    yield* runRequest({ ...start, plan: await withRefusedSyncs(plan, pool), request }, context);
  });
}

/**
 * True if the new node has taken over, or the old one has left. Only the saved plan can judge that hand-over.
 */
async function isOnlyRemovalLeft(
  oldWord: string,
  { saved, actual }: Earlier,
  context: Context,
): Promise<boolean> {
  const member = nodeById(actual, stepsOf(saved.steps, 'join')[0]?.node.id ?? '');
  if (member === undefined) return false;
  return member.slotCount > 0 || (await nodesNamed(context, actual, oldWord)).length === 0;
}

/** Returns other advice, by ID, for the dead masters without an address that the planner would refuse. */
async function stepsForUnplaced(
  start: Start,
  newNode: Address,
  pool: ClientPool,
): Promise<Map<string, Text[]>> {
  const { projected: topology } = start;
  const lost = topology.nodes.filter((node) => !hasAddress(node) && mayBeReplaced(topology, node));
  const unplaced = await filterAsync(
    lost,
    async (node) => (await findSuccessor(node, start, pool)) === 'unknown',
  );
  return new Map(
    unplaced.map((node) => [node.id, stepsWithoutSuccessor(topology, node, formatAddress(newNode))]),
  );
}

/** The plan of an earlier run knows the shard of a dead master even if the nodes do not show it. */
async function findSuccessor(dead: ClusterNode, start: Start, pool: ClientPool): Promise<Successor> {
  const promotedReplica = nodeById(start.projected, successorOf(dead, start)) ?? dead;
  return promotedReplica === dead ? askSuccessor(pool, start.projected, dead) : promotedReplica;
}

/** A server that was reset keeps its statistics, by which a resumed plan judges the hand-over. */
async function withRefusedSyncs(plan: PlainPlan, pool: ClientPool): Promise<PlainPlan> {
  const [takeOver] = stepsOf(plan.steps, 'take-over');
  const refusedSyncs = takeOver && infoNumber(await pool.at(takeOver.node).info('stats'), 'sync_partial_err');
  if (!refusedSyncs) return plan;
  return { ...plan, steps: plan.steps.map((step) => (step === takeOver ? { ...step, refusedSyncs } : step)) };
}
