/** Finds the keys that a repair has to take for possible old copies, and words what it may do with them. */

import type { ClientPool } from '../../client/pool.ts';
import type { ClusterNode, Topology } from '../../cluster/model/topology.ts';
import { nodeById } from '../../cluster/model/topology.ts';
import { rootOf } from '../../cluster/outages/copies.ts';
import { type HiddenKeys, oldCopiesInDoubt, slotsOfKeys } from '../../cluster/slots/old-copies.ts';
import { answeringMasters, claimantsBySlot, type SlotFacts } from '../../cluster/slots/slot-facts.ts';
import { hintText } from '../../core/advice.ts';
import { groupBy, sumOf } from '../../core/collections.ts';
import { joinText } from '../../core/text.ts';
import { doubtWarning, type TribEvent } from '../../events/events.ts';
import { attemptsIn } from '../../losses/evidence/records.ts';
import type { LeftJournal } from '../../move/journal/folder.ts';
import { slotsOf } from '../../move/journal/left.ts';
import { oldCopiesWarning } from '../../move/recovery/hidden-keys.ts';
import { findPossibleCopies } from '../../move/recovery/possible-copies.ts';
import type { DeleteOldCopies } from '../../plan/steps/recovery.ts';
import { type NodeRef, refTo } from '../../plan/steps/step-kind.ts';
import type { SlotSet } from '../../protocol/slots/slot-set.ts';

export interface OldCopies {
  readonly node: NodeRef;
  readonly owner: NodeRef;
  readonly hidden: readonly HiddenKeys[];
}

/** Among the `slots`. Throws a TribError. */
export async function askOldCopies(
  pool: ClientPool,
  { topology, facts }: { readonly topology: Topology; readonly facts: SlotFacts },
  slots: SlotSet,
  left: readonly LeftJournal[],
): Promise<OldCopies[]> {
  const claimants = claimantsBySlot(topology);
  // An attempt that was continued is in its journal twice.
  const journal = left.flatMap((one) =>
    Array.from(
      new Map(attemptsIn(one.records).map((attempt) => [attempt.id, attempt])).values(),
      (attempt) => ({
        attempt,
        slots: slotsOf(one, attempt.id),
      }),
    ),
  );
  const masterOf = async (own: ClusterNode) => ({
    own,
    client: pool.at(own),
    info: await pool.at(own).info(),
  });
  const found: OldCopies[] = [];
  for (const holder of answeringMasters(topology)) {
    const held = [...slots].filter((slot) => facts.keys.get(slot)?.has(holder.id));
    for (const [owner, some] of groupBy(held, (slot) => claimants[slot]?.[0])) {
      if (owner === undefined || owner === holder) continue;
      // A move to a third master says nothing about the keys of this one.
      const migrating = owner.migrating.filter(({ nodeId }) => !isThirdShard(topology, nodeId, holder));
      const hidden = await findPossibleCopies(
        await masterOf(holder),
        await masterOf({ ...owner, migrating }),
        some,
        journal,
      );
      if (hidden.length > 0) found.push({ node: refTo(holder), owner: refTo(owner), hidden });
    }
  }
  return found;
}

function isThirdShard(topology: Topology, id: string, holder: ClusterNode): boolean {
  const node = nodeById(topology, id);
  const master = node && rootOf(topology, node);
  return master !== undefined && master !== holder && (master.slotCount > 0 || master.importing.length > 0);
}

/** Those of slots that the owner moves to a third master. That move is finished first, as if they were not there. */
export function besideOpenSlots(all: readonly OldCopies[], topology: Topology): OldCopies[] {
  return all
    .map((copies) => {
      const open = new Set(nodeById(topology, copies.owner.id)?.migrating.map(({ slot }) => slot));
      return { ...copies, hidden: copies.hidden.filter(({ slot }) => open.has(slot)) };
    })
    .filter(({ hidden }) => hidden.length > 0);
}

export function withoutCopies(facts: SlotFacts, all: readonly OldCopies[]): SlotFacts {
  const keys = new Map(facts.keys);
  for (const { node, hidden } of all)
    for (const { slot } of hidden)
      keys.set(slot, new Map([...(keys.get(slot) ?? [])].filter(([id]) => id !== node.id)));
  return { ...facts, keys };
}

export function slotsOfCopies(all: readonly OldCopies[]): SlotSet {
  return slotsOfKeys(all.flatMap(({ hidden }) => hidden));
}

export function deletionOf({ node, owner, hidden }: OldCopies): DeleteOldCopies {
  const [slots, keys] = [slotsOfKeys(hidden).ranges(), sumOf(hidden, (one) => one.keys)];
  return { kind: 'delete-old-copies', node, owner, slots, keys };
}

export function oldCopiesNote({ node, owner, hidden }: OldCopies): TribEvent {
  const { text, remedies } = oldCopiesInDoubt(node.address, owner.address, hidden);
  return doubtWarning('hidden-keys', joinText([text, hintText(remedies)]));
}

export function gatheringNote({ node, hidden }: OldCopies): TribEvent {
  return oldCopiesWarning(node.address, [...slotsOfKeys(hidden)]);
}
