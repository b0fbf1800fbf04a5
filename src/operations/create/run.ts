/** Creates a cluster from separate nodes. */

import type { Topology } from '../../cluster/topology.ts';
import type { Context } from '../../context/context.ts';
import type { TribEvent } from '../../context/events.ts';
import type { OperationOptions } from '../../context/options.ts';
import { seededRandom } from '../../core/random.ts';
import { type WaitForNodesOptions, waitForNodes } from '../../engine/wait-for-nodes.ts';
import { withContext } from '../../engine/with-context.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { probeRights } from '../../survey/probe-rights.ts';
import { surveyEach } from '../../survey/survey.ts';
import { runCreatePlan } from './execute.ts';
import { createIfMissing } from './if-missing.ts';
import { type CreateRequest, castOf, planCreate, refuseTooFew, requestOf } from './plan.ts';

export interface CreateOptions
  extends OperationOptions,
    WaitForNodesOptions,
    Partial<Omit<CreateRequest, 'mayPromote'>> {
  /** Masters come first, as far as hosts allow. */
  readonly nodes: readonly Address[];
  /** Succeed if the nodes form a cluster already, and finish one that is half made. */
  readonly ifNotExists?: boolean | undefined;
  /**
   * With `ifNotExists`: a name whose records are all nodes. Reconnects members that have new addresses, and makes a replica of a blank
   * node that announces the hostname of a member which is gone. Promotes no replica. Reconnected replicas copy their masters.
   */
  readonly rejoin?: Address | undefined;
}

/**
 * Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" if the nodes do
 * not join, and others.
 */
export function create(options: CreateOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const request = requestOf(options, options.replicas ?? 0);
    const { nodes: addresses, ifNotExists = false } = options;
    if (ifNotExists || options.waitForNodesMs !== undefined) refuseTooFew(addresses.length, request);
    await waitForNodes(addresses, context);
    if (ifNotExists) {
      // A fixed seed, so that a run continues with the placement of an interrupted one.
      yield* createIfMissing(
        {
          addresses,
          request,
          rejoin: options.rejoin,
          castOf: (nodes) => castOf(nodes, request, seededRandom(0)),
        },
        context,
      );
      return;
    }
    const topology = await surveyEach(context.pool, addresses);
    yield { type: 'surveyed', topology };
    const promotes =
      request.serveAtOnce === true && request.replicas > 0 && (await mayPromote(context, topology));
    const plan = planCreate(topology, { ...request, mayPromote: promotes }, context.random);
    yield* runCreatePlan(plan, topology, context);
  });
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
