/** Creates a cluster from separate nodes. */

import type { Topology } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import type { OperationOptions } from '../../context/options.ts';
import { TribError } from '../../core/errors.ts';
import { seededRandom } from '../../core/random.ts';
import { type WaitForNodesOptions, waitForNodes } from '../../engine/wait-for-nodes.ts';
import { withContext } from '../../engine/with-context.ts';
import type { TribEvent } from '../../events/events.ts';
import { asWiped } from '../../plan/after-wipe.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { probeRights } from '../../survey/probe-rights.ts';
import { resumeCreate } from './earlier.ts';
import type { CreateContext } from './execute.ts';
import { runCreatePlan } from './execute.ts';
import { createIfMissing } from './if-missing.ts';
import {
  type CreateRequest,
  castOf,
  planCast,
  planCreate,
  refuseTooFew,
  requestOf,
  withWipe,
} from './plan.ts';
import type { Wanted } from './plan-used.ts';
import { nodesAt, refuseAnyUsed, refuseOtherMembers } from './plan-used.ts';
import { surveyGiven } from './survey.ts';

export interface CreateOptions
  extends OperationOptions,
    WaitForNodesOptions,
    Partial<Omit<CreateRequest, 'mayPromote'>> {
  /** The addresses of the empty nodes. The first ones become masters, as far as their hosts allow. */
  readonly nodes: readonly Address[];
  /** Succeed if the nodes form a cluster already, and finish one that is half made. */
  readonly ifNotExists?: boolean | undefined;
  /**
   * With `ifNotExists`: a name whose records are all nodes. Reconnects members that have new addresses, and makes a replica of a blank
   * node that announces the hostname of a member which is gone. Promotes no replica. Reconnected replicas copy their masters.
   */
  readonly rejoin?: Address | undefined;
  /** First reset the nodes, which must know no others. Keys need `allowDataLoss`. Not with `ifNotExists` or `rejoin`. */
  readonly reset?: boolean | undefined;
}

/**
 * Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" if the nodes do
 * not join, and others.
 */
export function create(options: CreateOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    refuseResetOfExisting(options);
    const request = requestOf(options, options.replicas ?? 0);
    const { nodes: addresses, ifNotExists = false } = options;
    if (ifNotExists || options.reset || options.waitForNodesMs !== undefined)
      refuseTooFew(addresses.length, request);
    await waitForNodes(addresses, context);
    // A fixed seed, so that a run continues with the placement of an interrupted one.
    const wanted: Wanted = { addresses, request, castOf: (nodes) => castOf(nodes, request, seededRandom(0)) };
    if (ifNotExists) return yield* createIfMissing({ ...wanted, rejoin: options.rejoin }, context);
    if (options.reset === true) return yield* createAnew(wanted, context);
    const topology = await surveyGiven(addresses, context);
    yield { type: 'surveyed', topology };
    const start = yield* resumeCreate(topology, request, context);
    if ('type' in start) return void (yield start);
    refuseTooFew(addresses.length, request);
    refuseAnyUsed(topology, wanted);
    const promotes =
      request.serveAtOnce === true && request.replicas > 0 && (await mayPromote(context, topology));
    const plan = planCreate(topology, { ...request, mayPromote: promotes }, context.random);
    yield* runCreatePlan(plan, topology, context);
  });
}

/** What `--wait` and `--no-wait` ask for. */
export function waitsOf(wait: boolean | undefined): {
  readonly waitServing: boolean;
  readonly serveAtOnce: boolean;
} {
  return { waitServing: wait === true, serveAtOnce: wait !== false };
}

/** Throws a TribError ("usage"). */
export function refuseResetOfExisting({ reset, ifNotExists, rejoin }: Omit<CreateOptions, 'nodes'>): void {
  if (reset === true && (ifNotExists === true || rejoin !== undefined))
    throw new TribError(
      'usage',
      '--reset replaces the cluster that --if-not-exists and --rejoin would keep: give only one of them.',
    );
}

/** Resets the nodes first. Ends with a "finished" event. */
export async function* createAnew(wanted: Wanted, context: CreateContext): AsyncGenerator<TribEvent, void> {
  const { addresses, request } = wanted;
  const topology = await surveyGiven(addresses, context);
  yield { type: 'surveyed', topology };
  const start = yield* resumeCreate(topology, request, context);
  if ('type' in start) return void (yield start);
  refuseOtherMembers(topology, wanted, true);
  const used = { ...topology, nodes: nodesAt(addresses, topology) };
  const wiped = asWiped(used);
  const cast = wanted.castOf(wiped.nodes);
  const promotes =
    request.serveAtOnce === true && cast.replicas.length > 0 && (await mayPromote(context, wiped));
  const plan = planCast(wiped, cast, { ...request, mayPromote: promotes });
  yield* runCreatePlan(withWipe(plan, used), used, context);
}

/** Settings that affect the step activate-masters, with the values under which it is known to work. */
const promotionSettings = new Map([
  ['cluster-require-full-coverage', 'yes'],
  ['cluster-allow-replica-migration', 'yes'],
  ['cluster-replica-no-failover', 'no'],
  ['cluster-migration-barrier', '1'],
  ['min-replicas-to-write', '0'],
  ['replica-serve-stale-data', 'yes'],
]);

/** True if all nodes show that the step activate-masters works on them. It only saves time, so any doubt rules it out. */
export async function mayPromote({ pool }: Context, { nodes }: Topology): Promise<boolean> {
  const commands = ['cluster|replicate', 'cluster|failover', 'client|pause', 'dbsize', 'multi', 'exec'];
  const answers = nodes.map(async (node) => {
    const [settings, denials] = await Promise.all([
      askSettings(pool.at(node), [...promotionSettings.keys()]),
      probeRights(pool.at(node, 'promotion'), commands, []),
    ]);
    const isUsual =
      settings !== undefined && [...settings].every(([name, value]) => promotionSettings.get(name) === value);
    return isUsual && denials.length === 0;
  });
  return !(await Promise.all(answers)).includes(false);
}
