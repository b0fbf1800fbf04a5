/** Hands the slots of a master to a replica before its restart, and back at the end. */

import { asFailure } from '../../client/command.ts';
import { whyUnsteady } from '../../cluster/checks/restart-risks.ts';
import { type ClusterNode, nameOfId, nodeById, replicasOf } from '../../cluster/model/topology.ts';
import { isElectable } from '../../cluster/placement/master-spread.ts';
import type { StepContext, StepOutcome } from '../../context/context.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { refTo } from '../../plan/plan.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import type { FailBack } from '../../plan/steps/restart.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { serverHas } from '../../protocol/text/server-replies.ts';
import { failover } from '../failover/run.ts';
import { copyInFull } from './full-copy.ts';
import { type Observer, observing } from './observer.ts';

/**
 * A master that sees an unassigned slot within 2 s of its start replies CLUSTERDOWN for the rest of that time, and the
 * uptime is rounded. Source: Redis cluster.c CLUSTER_WRITABLE_DELAY.
 */
const minUptimeSeconds = 3;

/** Why a replica should not take over yet. */
export function whyUnfit(replica: ClusterNode, observer: Observer): Text | undefined {
  const { uptimeSeconds = minUptimeSeconds } = replica.view ?? {};
  const isYoung =
    uptimeSeconds < minUptimeSeconds && !(replica.view && serverHas(replica.view, 'serves-at-once'));
  return observer.whyBehind(replica) ?? (isYoung ? say`${mention(replica)} has just started` : undefined);
}

/** Promotes one of the replicas that are fit, if possible one that the operator has not barred from elections. */
export async function handOver(observer: Observer): Promise<void> {
  const { node, topology } = observer;
  const fit = replicasOf(topology, node.id).filter((replica) => whyUnfit(replica, observer) === undefined);
  const successor = fit.find(isElectable) ?? fit[0];
  if (successor !== undefined) await promote(successor, node, observer);
}

export function failBack(step: FailBack, context: StepContext): Promise<StepOutcome> {
  return observing(step.node, context, async (observer) => {
    await observer.until(
      (topology) => whyUnsteady(topology) ?? whyUnfit(observer.node, observer),
      say`${mention(observer.name)} cannot become a master again`,
    );
    const master = nodeById(observer.topology, observer.node.masterId ?? '');
    const isInShard =
      master !== undefined &&
      master.slotCount > 0 &&
      (step.replicas.some(({ id }) => id === master.id) ||
        master.slots.some(({ first, last }) => first <= step.slot && step.slot <= last));
    if (isInShard) {
      await promote(observer.node, master, observer);
      await observer.until(
        (topology) => whyUnsteady(topology),
        say`${mention(observer.name)} was promoted, but the cluster has not settled`,
      );
    }
    warnAboutStrays(step, observer);
    return isInShard ? 'done' : 'already';
  });
}

async function promote(replica: ClusterNode, master: ClusterNode, observer: Observer): Promise<void> {
  // An earlier run may have restarted the replica, and have died before its full copy.
  await copyInFull(replica, observer);
  const step: Failover = { kind: 'failover', replica: refTo(replica), master: refTo(master), way: 'manual' };
  for (const warning of await observer.context.restarts.vet(step, observer.topology)) observer.warn(warning);
  if (observer.context.signal.aborted) throw new Interrupted();
  observer.ignoreInterrupts();
  const error = await failover(step, observer.context).catch(asFailure);
  // Its advice to force the failover would lose writes for the sake of maintenance.
  if (error instanceof TribError)
    throw new TribError(error.code, error.text, { hint: say`See ${observer.checkCommand}.`, cause: error });
}

/** The cluster gives spare replicas to a master whose own are away (cluster-migration-barrier). */
function warnAboutStrays({ node, replicas }: FailBack, observer: Observer): void {
  const { topology } = observer;
  for (const { id } of [node, ...replicas]) {
    const masterId = nodeById(topology, id)?.masterId;
    if (masterId === undefined || masterId === node.id) continue;
    observer.warn(
      say`${mention(nameOfId(topology, id))} has become a replica of ${mention(nameOfId(topology, masterId))} meanwhile, and stays there.`,
    );
  }
}
