/** Adds what planners leave to the engine: accepted risks, protective steps, and records for resuming the plan. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { nodeById, type Topology } from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import { filterAsync } from '../core/collections.ts';
import type { EarlierRuns } from '../move/recovery/left-journals.ts';
import { withPredecessors } from '../move/recovery/plan-shards.ts';
import { withTemporarySettings } from '../plan/earlier/settings.ts';
import { emptiedShards, hasLoneReceiver, misledFollowers, newFollowers } from '../plan/hold-followers.ts';
import { isPinned, isPlaced, membersToPin, withEmptyTaker, withPinnedMembers } from '../plan/pin-members.ts';
import type { NodeRef, Plan } from '../plan/plan.ts';
import { withShards } from '../plan/shards.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { distinctNodes, idsOf } from '../plan/steps/step-kind.ts';
import { withLibraries } from '../preflight/applications.ts';
import { hasJoined } from '../preflight/ask-setups.ts';
import { withCaches } from '../preflight/caches.ts';
import { withRules } from '../preflight/compactions.ts';
import type { Facts } from '../preflight/facts.ts';
import type { Inspector } from '../preflight/inspector.ts';
import { askMisplacedKeys } from '../preflight/misplaced-keys.ts';
import { nameOfServer } from '../protocol/text/server-replies.ts';
import { nodesToHold } from '../steps/replica-failover.ts';
import { pinnable } from '../steps/replica-migration.ts';
import { readsFormatOf } from '../transfer/readable/format.ts';

/** Returns the complete plan with the facts about it. */
export async function completePlan(
  given: Plan,
  topology: Topology,
  inspector: Inspector,
  context: Context,
  earlier: EarlierRuns,
): Promise<Facts> {
  const facts = await withProtections(given, [], topology, inspector, context, earlier);
  const misplaced = await askMisplacedKeys(facts, context.pool);
  if (misplaced.length === 0) return facts;
  const staying = misplaced.map(({ master }) => master.id);
  return { ...(await withProtections(given, staying, topology, inspector, context, earlier)), misplaced };
}

/** `staying`: IDs of masters that must not follow their last slot. */
async function withProtections(
  given: Plan,
  staying: readonly string[],
  topology: Topology,
  inspector: Inspector,
  context: Context,
  earlier: EarlierRuns,
): Promise<Facts> {
  const { allowEviction, ignoreLaggingReplicas, replicaTimeoutMs, redirectTimeMs, maxLoadPercent } =
    context.options;
  const { durable, failOnDoubt } = context.options;
  const options = {
    ...given.options,
    // A move that began with --durable keeps it.
    ...(durable !== undefined && given.options.durable !== true && { durable }),
    ...(failOnDoubt !== undefined && { failOnDoubt }),
    ...(context.options.noSave === true && { noSave: true }),
    ...(context.options.noPromote === true && { noPromote: true }),
    ...(allowEviction === true && { allowEviction }),
    ...(ignoreLaggingReplicas === true && { ignoreLaggingReplicas }),
    ...(replicaTimeoutMs !== undefined && { replicaTimeoutMs }),
    ...(redirectTimeMs !== undefined && { redirectTimeMs }),
    ...(maxLoadPercent !== undefined && { maxLoadPercent }),
    ...context.pace?.keptOptions,
  };
  // Saved steps that copy libraries are dropped, because a resumed plan copies those that are missing now. So
  // are steps that copy a setup to a node that has joined, because `withSetups` decides about members.
  const steps = given.steps
    .map((step) => withPredecessors(step, topology))
    .filter(
      (step) =>
        step.kind !== 'copy-libraries' && !(step.kind === 'copy-setup' && hasJoined(step.target, topology)),
    );
  const listed = topology.listed === undefined ? [] : [topology.seed, ...topology.listed];
  const unfit = await unfitToFollow(given, topology, context.pool);
  const unfitShards = unfit.map(({ emptiedId }) => emptiedId);
  const members = await pinnable(membersToPin(given, topology, [...staying, ...unfitShards]), context.pool);
  // The last slot of a held node moves separately.
  const misled = misledFollowers(given, topology);
  const always = [...withEmptyTaker(members, given, topology), ...idsOf(misled)];
  const hasKeys = topology.nodes.some(({ view }) => (view?.keyCount ?? 0) > 0);
  const risks = { always, hasKeys, isAlone: misled.length > 0 || hasLoneReceiver(given, topology) };
  const unsure = distinctNodes([...newFollowers(given, topology), ...misled]);
  const { held: followers, unheld } = await nodesToHold(unsure, risks, context);
  const standalone = context.pool.options.standalone === true && { standalone: true as const };
  const pinned = withPinnedMembers(
    { ...given, ...standalone, ...(listed.length > 0 && { listed }), options, steps },
    members,
  );
  const { earlierPlan } = earlier;
  const barred = withTemporarySettings(pinned, { followers, unsure }, earlierPlan, topology);
  const held = withShards(barred, topology);
  const facts = await inspector.inspect(held, topology);
  const plan = withCaches(withRules(withLibraries(facts), facts), facts, earlierPlan);
  // Additional steps need additional permissions.
  return {
    ...(plan.steps.length === held.steps.length
      ? { ...facts, plan }
      : await inspector.inspect(plan, topology)),
    unheld,
    unreadable: unfit.filter(({ node }) => !isPlaced(node, plan.steps) && !isPinned(node, plan.steps)),
  };
}

/** The members of emptied shards that could follow a newer release. They would repeat full synchronizations without end. */
async function unfitToFollow({ steps }: Plan, topology: Topology, pool: ClientPool) {
  const releaseOf = ({ id }: NodeRef): string | undefined => {
    const view = nodeById(topology, id)?.view;
    return view && nameOfServer(view);
  };
  const pairs = emptiedShards(steps, topology).flatMap(({ node, emptiedId }) =>
    stepsOf(steps, 'move-slots')
      .filter(({ source, target }) => source.id === emptiedId && releaseOf(target) !== releaseOf(node))
      .map(({ target }) => ({ node, emptiedId, target })),
  );
  return filterAsync(
    pairs,
    async ({ node, target }) =>
      (await readsFormatOf(pool.at(target), pool.at(node)).catch(ifFailed(true))) === false,
  );
}
