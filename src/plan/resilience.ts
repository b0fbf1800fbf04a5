/** Finds how a plan weakens a cluster: masters that become replicas, too few voters, shards without a replica. Pure. */

import { fewestMasters } from '../cluster/placement.ts';
import { nameOfNode, slotOwners, type Topology } from '../cluster/topology.ts';
import { counted } from '../core/counted.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { nameOfRef, type Plan } from './plan.ts';
import { kindOf } from './steps/kinds.ts';
import type { RoleChanges } from './steps/step-kind.ts';

interface Role {
  readonly name: string;
  /** True if it does not answer or has no link to its master, so that it cannot be relied on to replace it. */
  readonly isDown?: boolean;
  slots: number;
  masterId: string | undefined;
}

/** The members of a cluster by ID. */
export type Roles = ReadonlyMap<string, Readonly<Role>>;

export function rolesOf({ nodes }: Topology): Map<string, Role> {
  return new Map(
    nodes.map((node) => [
      node.id,
      {
        name: nameOfNode(node),
        isDown: node.view === undefined || node.view.masterLinkUp === false,
        slots: node.slotCount,
        masterId: node.masterId,
      },
    ]),
  );
}

/** `staysMaster`: true for a node that does not follow its last slot (cluster-allow-replica-migration no). */
export function rolesAfter({ steps }: Plan, topology: Topology, staysMaster: (id: string) => boolean): Roles {
  const roles = rolesOf(topology);
  const owners = slotOwners(topology);
  const follow = (formerId: string, masterId: string): void => {
    for (const [id, role] of roles)
      if (id === formerId || role.masterId === formerId) role.masterId = masterId;
  };
  const kept = new Set<string>();
  const changes: RoleChanges = {
    move(slots, sourceId, targetId) {
      const [source, target] = [roles.get(sourceId), roles.get(targetId)];
      const left = [...SlotSet.fromRanges(slots)].filter((slot) => owners[slot]?.id !== targetId);
      if (source === undefined || target === undefined || left.length === 0) return;
      source.slots -= left.length;
      target.slots += left.length;
      if (source.slots === 0 && !kept.has(sourceId) && !staysMaster(sourceId)) follow(sourceId, targetId);
    },
    keepAsMaster: (id) => kept.add(id),
    add(node) {
      if (!roles.has(node.id)) roles.set(node.id, { name: nameOfRef(node), slots: 0, masterId: undefined });
    },
    remove: (id) => roles.delete(id),
    setMaster(id, masterId) {
      const role = roles.get(id);
      if (role !== undefined) role.masterId = masterId;
    },
    promote(id, formerId) {
      const [role, former] = [roles.get(id), roles.get(formerId)];
      if (role === undefined || former === undefined || role.slots > 0) return;
      follow(formerId, id);
      [role.masterId, role.slots, former.slots] = [undefined, former.slots, 0];
    },
  };
  for (const step of steps) kindOf(step).predict(step, changes);
  return roles;
}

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
