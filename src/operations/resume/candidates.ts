/** Finds and asks the clusters of this machine's saved plans. */

import type { Access } from '../../cli/access/connection.ts';
import { changesPassword } from '../../cli/runs/describe-run.ts';
import { type EarlierRun, runsIn } from '../../cli/runs/meaning-of-run.ts';
import type { Unfinished } from '../../cli/runs/saved-plans.ts';
import { asFailure, ifFailed } from '../../client/command.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { withStandalone } from '../../engine/with-context.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import type { RunningJob } from '../../plan/job-reports.ts';
import type { Plan } from '../../plan/plan.ts';
import { type Address, type Endpoint, formatAddress, mention } from '../../protocol/text/addresses.ts';
import { NotTheMaster } from '../../survey/standalone.ts';
import { surveyCluster } from '../check/run.ts';
import { changePace } from '../pace/run.ts';

/** The plans for the cluster of these seeds. */
export async function ofCluster(
  plans: readonly Unfinished[],
  seeds: readonly Endpoint[],
  access: Access,
): Promise<EarlierRun[]> {
  // If the given node has failed, query the other nodes of its plan.
  const names = new Set(seeds.map(formatAddress));
  // The credentials of a profile do not go to the nodes in the plans of other clusters.
  const { profile } = access.sides.cluster;
  const near = plans
    .filter(({ plan }) => profile === undefined || plan.profile === profile.name)
    .filter(({ plan }) => addressesIn(plan).some((address) => names.has(formatAddress(address))));
  // Such a plan may have changed the password of the seed. It asks for the new one, and then verifies the IDs.
  const ofPassword = near.filter(({ plan }) => changesPassword(plan));
  const ofServer = await ofStandalone(plans, near, seeds, access);
  if (ofServer !== undefined) return ofServer;
  const others = near.flatMap(({ plan }) => addressesIn(plan));
  const topology = await topologyOf([...seeds, ...others], access).catch((error: unknown) => {
    if (ofPassword.length > 0 && error instanceof TribError && error.code === 'auth') return undefined;
    throw error;
  });
  return topology === undefined ? ofPassword : runsIn(topology, plans);
}

/** Returns the plans for a single server, or undefined for other seeds. Those in `near` have its address. */
async function ofStandalone(
  plans: readonly Unfinished[],
  near: readonly Unfinished[],
  seeds: readonly Endpoint[],
  access: Access,
): Promise<EarlierRun[] | undefined> {
  const own = plans.filter(({ plan }) => plan.standalone);
  if (own.length === 0) return undefined;
  const topology = await topologyOf(seeds, access, true).catch(asFailure);
  if (topology instanceof NotTheMaster) return own.filter((one) => near.includes(one));
  if (topology === undefined || topology instanceof TribError) return undefined;
  // After a restart only the address is left, and the plan must still be explained or forgotten.
  return own.flatMap((one) => runsIn(topology, [one])[0] ?? (near.includes(one) ? one : []));
}

/** Compares each plan with its own cluster, if that answers. */
export async function besideTheirClusters(
  plans: readonly Unfinished[],
  accessFor: (plan: Plan) => Promise<Access>,
): Promise<EarlierRun[]> {
  return Promise.all(
    plans.map(async (entry) => {
      const topology = await accessFor(entry.plan)
        .then((access) =>
          topologyOf(
            access.cluster.profile?.addresses ?? addressesIn(entry.plan),
            access,
            entry.plan.standalone,
          ),
        )
        .catch((error: unknown) => asFailure(error).message);
      if (typeof topology === 'string') return { ...entry, failure: topology };
      const [run] = topology === undefined ? [] : runsIn(topology, [entry]);
      const other = entry.plan.standalone ? 'server process' : 'cluster';
      return run ?? { ...entry, failure: say`Another ${other} answers at ${mention(entry.plan.seed)}.` };
    }),
  );
}

/** What runs in the one cluster of these plans, as far as it tells. Another process may have resumed them. */
export async function jobsBeside(
  [first]: readonly EarlierRun[],
  accessFor: (plan: Plan) => Promise<Access>,
): Promise<readonly RunningJob[]> {
  if (first?.left === undefined) return [];
  const { cluster, connection } = await accessFor(first.plan);
  const seeds = cluster.seeds.length > 0 ? cluster.seeds : addressesIn(first.plan);
  return changePace(withStandalone({ ...connection, seeds }, first.plan.standalone)).catch(ifFailed([]));
}

function addressesIn(plan: Plan): Address[] {
  return [plan.seed, ...(plan.listed ?? []), ...nodesInPlan(plan).map(({ address }) => address)];
}

async function topologyOf(
  seeds: readonly Address[],
  { connection }: Access,
  standalone?: boolean,
): Promise<Topology | undefined> {
  for await (const event of surveyCluster(withStandalone({ ...connection, seeds }, standalone))) {
    if (event.type === 'surveyed') return event.topology;
  }
  return undefined;
}
