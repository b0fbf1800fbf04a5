/** Orders the steps that give replicas other masters, so that no shard is without a copy of its data meanwhile. Pure. */

import { type ClusterNode, replicasOf, slotHolders, type Topology } from '../cluster/topology.ts';
import type { Plan } from './plan.ts';
import { type Step, stepsOf } from './steps/kinds.ts';
import type { Replicate } from './steps/replicate.ts';

/** The last replicas of a shard leave only when those that replace them have the data. Those of a ring cannot wait for each other. */
export function inSafeOrder(steps: readonly Replicate[], topology: Topology): Step[] {
  const hasStayer = (masterId: string): boolean =>
    replicasOf(topology, masterId).some(
      ({ id, view }) => view?.masterLinkUp === true && steps.every(({ node }) => node.id !== id),
    );
  const ordered: Step[] = [];
  for (let left = steps; left.length > 0; ) {
    const pending = left;
    const awaits = (step: Replicate, other: Replicate): boolean =>
      other !== step &&
      other.master.id === step.formerMasterId &&
      other.formerMasterId !== other.master.id &&
      step.master.id !== step.formerMasterId &&
      !hasStayer(step.formerMasterId);
    const free = pending.filter((step) => !pending.some((other) => awaits(step, other)));
    const round = free.length > 0 ? free : pending;
    left = pending.filter((step) => !round.includes(step));
    const awaited = round.filter((other) => left.some((step) => awaits(step, other)));
    ordered.push(
      ...round,
      ...awaited.map(({ node, master }): Step => ({ kind: 'wait-replica-sync', replica: node, master })),
    );
  }
  return ordered;
}

/** The masters whose replicas all leave before a new one has their data. */
export function mastersLeftAlone(
  { operation, steps }: Pick<Plan, 'operation' | 'steps'>,
  topology: Topology,
): ClusterNode[] {
  return (operation === 'topology' ? slotHolders(topology) : []).filter((master) => {
    const leavings = replicasOf(topology, master.id).map(({ id }) =>
      steps.findIndex(
        (step) =>
          (step.kind === 'release' || (step.kind === 'replicate' && step.master.id !== master.id)) &&
          step.node.id === id,
      ),
    );
    const isAwaited = stepsOf(steps.slice(0, Math.max(0, ...leavings)), 'wait-replica-sync').some(
      (step) => step.master.id === master.id,
    );
    const getsAnother = stepsOf(steps, 'replicate').some((step) => step.master.id === master.id);
    return leavings.length > 0 && !leavings.includes(-1) && getsAnother && !isAwaited;
  });
}
