/** Finds how a plan weakens a cluster: masters that become replicas, too few voters, shards without a replica. Pure. */

import { fewestMasters } from '../cluster/placement/new-cluster.ts';
import { advice } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { say, type Text } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { Roles } from './predict-roles.ts';

function countReplicas(roles: Roles, id: string): number {
  return [...roles.values()].filter(({ masterId, isDown }) => masterId === id && isDown !== true).length;
}

/** True if a replica of the master answers, even one that is still getting its copy. */
function hasRunningReplica(roles: Roles, id: string): boolean {
  return [...roles.values()].some(({ masterId, isSilent }) => masterId === id && isSilent !== true);
}

/** IDs of the masters with slots that have fewer replicas afterwards. */
export function losingReplicas(before: Roles, after: Roles): string[] {
  return [...after]
    .filter(([id, { slots }]) => slots > 0 && countReplicas(after, id) < countReplicas(before, id))
    .map(([id]) => id);
}

function holdersOf(roles: Roles): string[] {
  return [...roles].filter(([, { slots }]) => slots > 0).map(([id]) => id);
}

/** A message for each master that becomes a replica in another shard. `seeds`: for the advice to drain it. */
export function demotions(before: Roles, after: Roles, seeds?: string): Text[] {
  return holdersOf(before).flatMap((id) => {
    const { name, masterId } = after.get(id) ?? {};
    const master = before.get(masterId ?? '');
    if (master === undefined || master.masterId === id) return [];
    const effect = say`${mention(name ?? id)} will become a replica of ${mention(master.name)}, which takes its last slot.`;
    if (seeds === undefined) return effect;
    return say`${effect} To keep it a master, give its slots to all other masters instead: ${advice`trib drain ${seeds} ${name ?? id}`}`;
  });
}

/** IDs of the masters that the plan leaves without a replica. A new shard counts if all others have replicas. */
export function leftUnprotected(before: Roles, after: Roles): string[] {
  const former = holdersOf(before);
  const hadReplica = (id: string): boolean => countReplicas(before, id) > 0;
  const losesReplica = (id: string): boolean =>
    hadReplica(id) || (hasRunningReplica(before, id) && !hasRunningReplica(after, id));
  return holdersOf(after)
    .filter((id) => countReplicas(after, id) === 0)
    .filter((id) => (former.includes(id) ? losesReplica(id) : former.length > 0 && former.every(hadReplica)));
}

/** A sentence for each lack of voters or replicas. `minReplicas`: min-replicas-to-write of the masters that lose replicas. */
export function weakenings(before: Roles, after: Roles, minReplicas: ReadonlyMap<string, number>): Text[] {
  const holders = holdersOf(after);
  const nameOf = (id: string): string => after.get(id)?.name ?? id;
  const tooFew = `Only ${counted(holders.length, 'master')} will have slots. Automatic failover needs at least ${fewestMasters}.`;
  const unwritable = [...minReplicas]
    .filter(([id, wanted]) => holders.includes(id) && countReplicas(after, id) < wanted)
    .map(
      ([id]) =>
        say`${mention(nameOf(id))} will refuse every write (NOREPLICAS) until you add a replica or lower its min-replicas-to-write.`,
    );
  return [
    ...(holders.length < Math.min(holdersOf(before).length, fewestMasters) ? [tooFew] : []),
    ...leftUnprotected(before, after).map(
      (id) => say`${mention(nameOf(id))} will have slots but no live replica.`,
    ),
    ...unwritable,
  ];
}
