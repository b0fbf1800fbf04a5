/** Checks a cluster that a plan has created. */

import type { ClientPool } from '../../client/pool.ts';
import { findProblems, hasErrors } from '../../cluster/findings/health.ts';
import { lineIn, replicasOf, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { type Context, joinLimits, stillWaiting } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import type { Finished } from '../../events/events.ts';
import { type TribEvent, warning } from '../../events/events.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import type { Plan } from '../../plan/plan.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { failureAt } from '../../survey/announced-address.ts';
import { askReplicaQuota } from '../../survey/ask-settings.ts';
import { surveySettled } from '../settle.ts';

import { confirmRequest } from './confirm.ts';

/** Ends the run of a plan that has made a cluster. Returns its last event. */
export async function* checkCreated(
  plan: Plan,
  finished: Finished,
  context: Context,
): AsyncGenerator<TribEvent, Finished> {
  // Nodes may announce addresses that trib cannot reach, such as behind NAT, so use the given ones.
  const given = nodesInPlan(plan).map(({ address }) => address);
  const made = await surveySettled(context, [plan.seed, ...given]);
  if (plan.steps.some(({ kind }) => kind === 'activate-masters' || kind === 'wait-serving'))
    await untilWritable(made, context);
  const findings = findProblems(made);
  yield { type: 'checked', topology: made, findings };
  const unreachable = await unreachableAnnounced(context, made);
  if (unreachable.length > 0)
    yield warning(
      say`Clients on this machine cannot reach the addresses that the nodes announce: ${joinText(unreachable.map(mention), ', ')}. To make them reachable, set cluster-announce-ip and cluster-announce-port.`,
    );
  if (hasErrors(findings)) return { ...finished, ok: false };
  yield* confirmRequest({ plan, before: made, after: made }, context);
  return { ...finished, ok: true };
}

/** Announced addresses that trib cannot reach, although it reaches the nodes at the given ones. */
async function unreachableAnnounced({ pool }: Context, { nodes }: Topology): Promise<string[]> {
  const answers = await Promise.all(
    nodes.map(async ({ id, address, view }) => {
      const line = view && lineIn(view, id);
      if (line === undefined || line.ip === '') return [];
      const announced = { host: line.ip, port: line.port };
      if (formatAddress(announced) === formatAddress(address)) return [];
      return (await failureAt(pool, id, announced)) === undefined ? [] : [formatAddress(announced)];
    }),
  );
  return answers.flat();
}

/** Waits until masters with min-replicas-to-write have their replicas. Throws a TribError ("timeout"). */
async function untilWritable(made: Topology, context: Context): Promise<void> {
  await poll(() => lackingReplicas(context.pool, made), {
    ...joinLimits(context),
    until: (reasons) => reasons.length === 0,
    onWait: (reasons) => stillWaiting(context, reasons[0] as Text, reasons.length),
    giveUp: ([example = '']) =>
      new TribError('timeout', say`The cluster was created, but ${example}.`, {
        hint: say`See: ${advice`trib check ${seedsOf(made)}`}`,
      }),
  });
}

/**
 * A sentence without a full stop for each master that refuses writes until more of its replicas are in sync.
 */
export async function lackingReplicas(pool: ClientPool, topology: Topology): Promise<Text[]> {
  const reasons = slotHolders(topology).map(async (node) => {
    const { id, address, view } = node;
    const replicas = replicasOf(topology, id).length;
    if (view === undefined || replicas === 0) return [];
    const { good, wanted } = await askReplicaQuota(pool.at(node));
    return good < Math.min(replicas, wanted)
      ? [say`${mention(address)} refuses writes until its replicas are in sync`]
      : [];
  });
  return (await Promise.all(reasons)).flat();
}
