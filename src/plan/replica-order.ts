/** Orders the steps that give replicas other masters, so that no shard is without a copy of its data meanwhile. Pure. */

import { type ClusterNode, replicasOf, slotHolders, type Topology } from '../cluster/model/topology.ts';
import { isLinked } from '../cluster/placement/replica-spread.ts';
import { groupBy } from '../core/collections.ts';
import type { Plan } from './plan.ts';
import { type Step, stepsOf } from './steps/kinds.ts';
import type { Replicate } from './steps/replicate.ts';

/** The last replicas of a shard leave only when those that replace them have the data. In a ring of shards with one replica each, none can wait. */
export function inSafeOrder(steps: readonly Replicate[], topology: Topology): Step[] {
  const hasStayer = (masterId: string): boolean =>
    replicasOf(topology, masterId).some(
      (replica) => isLinked(replica) && steps.every(({ node }) => node.id !== replica.id),
    );
  const ordered: Step[] = [];
  for (let left = steps; left.length > 0;) {
    const pending = left;
    const awaits = (step: Replicate, other: Replicate): boolean =>
      other !== step &&
      other.master.id === step.formerMasterId &&
      other.formerMasterId !== other.master.id &&
      step.master.id !== step.formerMasterId &&
      !hasStayer(step.formerMasterId);
    const free = pending.filter((step) => !pending.some((other) => awaits(step, other)));
    const round = free.length > 0 ? free : firstOfRings(pending, ordered, topology);
    left = pending.filter((step) => !round.includes(step));
    const awaited = round.filter((other) => left.some((step) => awaits(step, other)));
    ordered.push(...round, ...awaited.map(waitForCopy));
  }
  return ordered;
}

export function waitForCopy({ node, master }: Replicate): Step {
  return { kind: 'wait-replica-sync', replica: node, master };
}

/** Of steps that all wait for others, those that leave a copy of their shard's data behind. All if there are none. */
function firstOfRings(
  pending: readonly Replicate[],
  earlier: readonly Step[],
  topology: Topology,
): readonly Replicate[] {
  const supplied = stepsOf(earlier, 'wait-replica-sync').map(({ master }) => master.id);
  const moved = stepsOf(earlier, 'replicate').map(({ node }) => node.id);
  const leaving = groupBy(pending, ({ formerMasterId }) => formerMasterId);
  const bringsSubstitute = ({ master, formerMasterId }: Replicate): boolean => {
    const reached = new Set([master.id]);
    for (const id of reached) for (const step of leaving.get(id) ?? []) reached.add(step.master.id);
    return reached.has(formerMasterId);
  };
  const first = [...leaving].flatMap(([id, own]) => {
    if (supplied.includes(id)) return own;
    const copies = replicasOf(topology, id).filter((node) => isLinked(node) && !moved.includes(node.id));
    return (
      own.find((step) => copies.some((copy) => copy.id !== step.node.id) && bringsSubstitute(step)) ?? []
    );
  });
  return first.length > 0 ? first : pending;
}

/** The masters whose replicas all leave before a new one has their data. */
export function mastersLeftAlone(
  { operation, steps }: Pick<Plan, 'operation' | 'steps'>,
  topology: Topology,
): ClusterNode[] {
  return (operation === 'topology' || operation === 'replicate' ? slotHolders(topology) : []).filter(
    (master) => {
      const leavings = replicasOf(topology, master.id)
        .filter(isLinked)
        .map(({ id }) =>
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
    },
  );
}
