/** Adds what planners leave to the engine: accepted risks, protective steps, and records for resuming the plan. */

import type { Topology } from '../cluster/topology.ts';
import type { Context } from '../context/context.ts';
import { newFollowers, withHeldFollowers } from '../plan/hold-followers.ts';
import { membersToPin, withEmptyTaker, withPinnedMembers } from '../plan/pin-members.ts';
import type { Plan } from '../plan/plan.ts';
import { withShards } from '../plan/shards.ts';
import { describeStep } from '../plan/steps/kinds.ts';
import { nodesToHold } from '../steps/replica-failover.ts';
import { pinnable } from '../steps/replica-migration.ts';
import { withLibraries } from './preflight/applications.ts';
import { hasJoined } from './preflight/ask-setups.ts';
import { withRules } from './preflight/compactions.ts';
import type { Facts } from './preflight/facts.ts';
import type { Inspector } from './preflight/inspector.ts';
import { setupSteps } from './preflight/newcomers.ts';
import { withCaches } from './preflight/room.ts';

/** Returns the complete plan with the facts about it. */
export async function completePlan(
  given: Plan,
  topology: Topology,
  inspector: Inspector,
  context: Context,
): Promise<Facts> {
  const { allowEviction, ignoreLaggingReplicas, replicaTimeoutMs, maxLoadPercent } = context;
  const options = {
    ...given.options,
    ...(allowEviction === true && { allowEviction }),
    ...(ignoreLaggingReplicas === true && { ignoreLaggingReplicas }),
    ...(replicaTimeoutMs !== undefined && { replicaTimeoutMs }),
    ...(maxLoadPercent !== undefined && { maxLoadPercent }),
  };
  // A resumed plan copies the libraries that are missing now, and nothing to a node that has joined since.
  const steps = given.steps.filter(
    (step) =>
      step.kind !== 'copy-libraries' && !(step.kind === 'copy-setup' && hasJoined(step.target, topology)),
  );
  const listed = topology.listed === undefined ? [] : [topology.seed, ...topology.listed];
  const members = await pinnable(membersToPin(given, topology), context.pool);
  // The last slot of a held node moves separately.
  const always = withEmptyTaker(members, given, topology);
  const { held: followers, unheld } = await nodesToHold(newFollowers(given, topology), always, context);
  const pinned = withPinnedMembers(
    { ...given, ...(listed.length > 0 && { listed }), options, steps },
    members,
  );
  const held = withShards(withHeldFollowers(pinned, followers), topology);
  const facts = await inspector.inspect(held, topology);
  const plan = withCaches(withRules(withLibraries(facts), facts), facts);
  // Additional steps need additional permissions.
  return {
    ...(plan.steps.length === held.steps.length
      ? { ...facts, plan }
      : await inspector.inspect(plan, topology)),
    unheld,
  };
}

/** The steps come first, so that the files of the nodes get no temporary setting. */
export async function withSetups(facts: Facts, inspector: Inspector, { copySetup }: Context): Promise<Facts> {
  const copies = setupSteps(facts);
  if (
    copies.length === 0 ||
    !(typeof copySetup === 'function' ? await copySetup(copies.map(describeStep)) : copySetup)
  )
    return facts;
  const plan = { ...facts.plan, steps: [...copies, ...facts.plan.steps] };
  return { ...facts, ...(await inspector.inspect(plan, facts.topology)) };
}
