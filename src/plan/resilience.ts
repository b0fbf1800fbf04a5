/** Finds how a plan weakens a cluster: masters that become replicas, too few voters, shards without a replica. Pure. */

import { fewestMasters } from '../cluster/placement.ts';
import { counted } from '../core/counted.ts';
import type { Roles } from './predict-roles.ts';

function countReplicas(roles: Roles, id: string): number {
  return [...roles.values()].filter(({ masterId, isDown }) => masterId === id && isDown !== true).length;
}

/** IDs of the masters with slots that have fewer replicas afterwards. */
export function losingReplicas(before: Roles, after: Roles): string[] {
  return [...after]
    .filter(([id, { slots }]) => slots > 0 && countReplicas(after, id) < countReplicas(before, id))
    .map(([id]) => id);
}

/**
 * A sentence for each way in which the cluster is weaker afterwards. A failover within a shard is none. `minReplicas`:
 * min-replicas-to-write of the masters that lose replicas.
 */
export function weakenings(
  before: Roles,
  after: Roles,
  when: 'planned' | 'done',
  minReplicas: ReadonlyMap<string, number> = new Map(),
): string[] {
  const [becomes, has, have] =
    when === 'planned' ? ['will become', 'will have', 'will have'] : ['is now', 'now has', 'now have'];
  const holdersOf = (roles: Roles): string[] =>
    [...roles].filter(([, { slots }]) => slots > 0).map(([id]) => id);
  const hasReplica = (roles: Roles, id: string): boolean => countReplicas(roles, id) > 0;
  const [former, holders] = [holdersOf(before), holdersOf(after)];
  const nameOf = (id: string): string => after.get(id)?.name ?? id;

  const demoted = former.flatMap((id) => {
    const masterId = after.get(id)?.masterId;
    if (masterId === undefined || before.get(masterId)?.masterId === id || !before.has(masterId)) return [];
    return `${nameOf(id)} ${becomes} a replica of ${nameOf(masterId)}, which ${when === 'planned' ? 'takes' : 'took'} its last slot.`;
  });
  const voters =
    holders.length < Math.min(former.length, fewestMasters)
      ? [
          `Only ${counted(holders.length, 'master')} ${holders.length === 1 ? has : have} slots. Automatic failover needs at least ${fewestMasters}.`,
        ]
      : [];
  // A new shard counts if all others have replicas.
  const hadReplica = (id: string): boolean =>
    former.includes(id)
      ? hasReplica(before, id)
      : former.length > 0 && former.every((other) => hasReplica(before, other));
  const unprotected = holders
    .filter((id) => !hasReplica(after, id) && hadReplica(id))
    .map((id) => `${nameOf(id)} ${has} slots but no live replica.`);
  const unwritable = [...minReplicas]
    .filter(([id, wanted]) => holders.includes(id) && countReplicas(after, id) < wanted)
    .map(
      ([id]) =>
        `${nameOf(id)} ${when === 'planned' ? 'will refuse' : 'now refuses'} every write (NOREPLICAS) until you add a replica or lower its min-replicas-to-write.`,
    );
  return [...demoted, ...voters, ...unprotected, ...unwritable];
}
