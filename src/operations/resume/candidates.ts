/** Compares the unfinished plans of this machine with their clusters. */

import type { Access } from '../../cli/connection.ts';
import type { Journal, Unfinished } from '../../cli/journal.ts';
import { type Left, leftOf, unmovedSlots } from '../../cli/left-of-plan.ts';
import { asFailure, ifFailed } from '../../client/command.ts';
import type { Topology } from '../../cluster/topology.ts';
import { nodeById, viewsOf } from '../../cluster/topology.ts';
import type { RunningJob } from '../../context/jobs/messages.ts';
import { TribError } from '../../core/errors.ts';
import { leavesEvidence } from '../../move/journal/open.ts';
import { splitShardsOf } from '../../move/recovery/plan-shards.ts';
import { withNewIds } from '../../plan/after-wipe.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import { describeDropped, followFailovers, withSuccessions } from '../../plan/follow-failovers.ts';
import { describeBarred } from '../../plan/hold-followers.ts';
import type { Plan } from '../../plan/plan.ts';
import { type Address, type Endpoint, formatAddress } from '../../protocol/text/addresses.ts';
import { surveyCluster } from '../check/run.ts';
import { changePace } from '../pace/run.ts';

/** A plan compared with the current cluster. */
export interface Candidate extends Unfinished {
  /** Undefined if the cluster could not be asked. */
  readonly left: Left | undefined;
  readonly topology?: Topology;
  /** Why not: a sentence. */
  readonly failure?: string;
  /** True if slots outside the plan have changed owners since it was started. */
  readonly hasChanged: boolean;
  /** A target has returned as a master beside its promoted replica. */
  readonly hasSplit?: boolean;
  /** Failovers have made steps of a topology file impossible. `apply` says which. */
  readonly hasDropped?: boolean;
  /** The warning if nodes are still barred from elections by it. */
  readonly barred?: string | undefined;
}

export function isDone({ plan, left, hasSplit, hasDropped }: Candidate): boolean {
  // These steps restore settings, and the cluster does not show whether that is done.
  const setsBack = plan.steps.some(({ kind }) => kind === 'replica-failover' || kind === 'replica-migration');
  // A node with a new run ID may still be loading, or have lost its keys.
  return (
    left?.steps === 0 && !setsBack && hasSplit !== true && hasDropped !== true && plan.operation !== 'restart'
  );
}

/** False if it is done, and its keys are checked. */
export function needsResume(candidate: Candidate, journal: Journal): boolean {
  const { plan, topology } = candidate;
  return (
    !isDone(candidate) ||
    (leavesEvidence(plan) && journal.hasEvidenceOf(nodesInPlan(plan))) ||
    (topology !== undefined && journal.hasRestartIn(plan, topology))
  );
}

/** Older plans need confirmation: the operator may have abandoned them. */
const maxAgeWithoutConfirmationMs = 24 * 3600 * 1000;

/** False for a plan that needs a new confirmation: it is old, or the cluster has changed. */
export function isExpected({ begunMs, left, hasChanged }: Candidate): boolean {
  const isOld = begunMs !== undefined && Date.now() - begunMs > maxAgeWithoutConfirmationMs;
  // Finishing half-moved slots is a repair, always expected.
  return left?.isHalfDone === true || (!isOld && !hasChanged);
}

export function beside(entry: Unfinished, topology: Topology | undefined): Candidate {
  if (topology === undefined) return { ...entry, left: undefined, hasChanged: false };
  const now = unmovedSlots(entry.plan, topology);
  const hasChanged = entry.otherSlots !== undefined && entry.otherSlots.join() !== now.join();
  // Restarted nodes may have left all addresses of the plan.
  const plan = entry.plan.operation === 'restart' ? { ...entry.plan, seed: topology.seed } : entry.plan;
  const followed = withSuccessions(topology, plan);
  const present = followFailovers(plan, topology);
  const left = leftOf(present, followed);
  const hasDropped = describeDropped(plan, present, topology).length > 0;
  const hasSplit = splitShardsOf(plan, topology).length > 0;
  return {
    ...entry,
    plan,
    left,
    topology,
    hasChanged,
    hasSplit,
    hasDropped,
    barred: describeBarred(plan, topology),
  };
}

/** Plans for the cluster, matched by node ID, since addresses may be reused. */
export async function ofCluster(
  plans: readonly Unfinished[],
  seeds: readonly Endpoint[],
  access: Access,
): Promise<Candidate[]> {
  // If the given node has failed, query the other nodes of its plan.
  const names = new Set(seeds.map(formatAddress));
  // The credentials of a profile do not go to the nodes in the plans of other clusters.
  const { profile } = access.sides.cluster;
  const near = plans
    .filter(({ plan }) => profile === undefined || plan.profile === profile.name)
    .filter(({ plan }) => addressesIn(plan).some((address) => names.has(formatAddress(address))));
  // Such a plan may have changed the password of the seed. It asks for the new one, and then verifies the IDs.
  const ofPassword = near.filter(({ plan }) => changesPassword(plan));
  const others = near.flatMap(({ plan }) => addressesIn(plan));
  const topology = await topologyOf([...seeds, ...others], access).catch((error: unknown) => {
    if (ofPassword.length > 0 && error instanceof TribError && error.code === 'auth') return undefined;
    throw error;
  });
  if (topology === undefined) return ofPassword.map((entry) => beside(entry, undefined));

  return plans.filter(({ plan }) => isFor(plan, topology)).map((entry) => beside(entry, topology));
}

/** Compares each plan with its own cluster, if that answers. */
export async function besideTheirClusters(
  plans: readonly Unfinished[],
  accessFor: (plan: Plan) => Promise<Access>,
): Promise<Candidate[]> {
  return Promise.all(
    plans.map(async (entry) => {
      const topology = await accessFor(entry.plan)
        .then((access) => topologyOf(access.cluster.profile?.addresses ?? addressesIn(entry.plan), access))
        .catch((error: unknown) => asFailure(error).message);
      if (typeof topology === 'object' && isFor(entry.plan, topology)) return beside(entry, topology);
      const other = `Another cluster answers at ${formatAddress(entry.plan.seed)}.`;
      return { ...beside(entry, undefined), failure: typeof topology === 'string' ? topology : other };
    }),
  );
}

/** What runs in the one cluster of these plans, as far as it tells. Another process may have resumed them. */
export async function jobsBeside(
  [first]: readonly Candidate[],
  accessFor: (plan: Plan) => Promise<Access>,
): Promise<readonly RunningJob[]> {
  if (first?.left === undefined) return [];
  const { cluster, connection } = await accessFor(first.plan);
  const seeds = cluster.seeds.length > 0 ? cluster.seeds : addressesIn(first.plan);
  return changePace({ ...connection, seeds }).catch(ifFailed([]));
}

export function changesPassword({ steps }: Plan): boolean {
  return steps.some((step) => step.kind === 'set-config' && step.name === 'requirepass');
}

function isFor(plan: Plan, topology: Topology): boolean {
  return nodesInPlan(withNewIds(plan, viewsOf(topology))).some(({ id }) => nodeById(topology, id));
}

function addressesIn(plan: Plan): Address[] {
  return [plan.seed, ...(plan.listed ?? []), ...nodesInPlan(plan).map(({ address }) => address)];
}

async function topologyOf(seeds: readonly Address[], { connection }: Access): Promise<Topology | undefined> {
  for await (const event of surveyCluster({ ...connection, seeds })) {
    if (event.type === 'surveyed') return event.topology;
  }
  return undefined;
}
