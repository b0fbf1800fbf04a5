/** Finds the old copies of which a repair has no journal, and words what it may do with them. */
import type { ClientPool } from '../../client/pool.ts';
import { oldCopiesInDoubt } from '../../cluster/old-copies.ts';
import { answeringMasters } from '../../cluster/slot-facts.ts';
import type { Topology } from '../../cluster/topology.ts';
import { type TribEvent, warning } from '../../context/events.ts';
import { filterAsync, sumOf } from '../../core/collections.ts';
import type { DeleteOldCopies } from '../../plan/steps/recovery.ts';
import { type NodeRef, refTo } from '../../plan/steps/step-kind.ts';
import { rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { countOldCopies, hasAllKeys } from '../../survey/old-copies.ts';

export interface OldCopies {
  readonly node: NodeRef;
  readonly owner: NodeRef;
  /** By slot. */
  readonly counts: ReadonlyMap<number, number>;
}

/** `leave`: slots that are moving, or that the journal decides. Throws a TribError. */
export async function askOldCopies(
  pool: ClientPool,
  topology: Topology,
  leave: SlotSet,
): Promise<OldCopies[]> {
  const masters = answeringMasters(topology).map((own) => ({ own, client: pool.at(own) }));
  const found: OldCopies[] = [];
  for (const holder of masters.filter(({ own }) => own.importing.length > 0))
    for (const owner of masters) {
      const counts = new Map([...(await countOldCopies(holder, owner))].filter(([slot]) => !leave.has(slot)));
      if (counts.size > 0) found.push({ node: refTo(holder.own), owner: refTo(owner.own), counts });
    }
  return found;
}

/** Without the slots of which the owner has every key: gathering these brings nothing back. Throws a TribError. */
export async function thoseInDoubt(pool: ClientPool, all: readonly OldCopies[]): Promise<OldCopies[]> {
  const found: OldCopies[] = [];
  for (const { node, owner, counts } of all) {
    const lacking = await filterAsync(
      [...counts],
      async ([slot, keys]) => !(await hasAllKeys(pool.at(owner), pool.at(node), slot, keys)),
    );
    if (lacking.length > 0) found.push({ node, owner, counts: new Map(lacking) });
  }
  return found;
}

export function slotsOfCopies(all: readonly OldCopies[]): SlotSet {
  return new SlotSet(all.flatMap(({ counts }) => [...counts.keys()]));
}

export function deletionOf({ node, owner, counts }: OldCopies): DeleteOldCopies {
  return {
    kind: 'delete-old-copies',
    node,
    owner,
    slots: rangesOf([...counts.keys()]),
    keys: sumOf(counts.values()),
  };
}

export function oldCopiesNote(copies: OldCopies): TribEvent {
  const { message, hint } = oldCopiesInDoubt(
    copies.node.address,
    copies.owner.address,
    slotsOfCopies([copies]),
  );
  return warning(`${message}\n${hint}`);
}
