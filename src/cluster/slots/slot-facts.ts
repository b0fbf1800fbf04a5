/**
 * Combines the topology with the number of keys that each master holds in doubtful slots, and finds those slots.
 * Pure: survey/slot-facts.ts queries the nodes.
 */

import { advice, asAlternative, type Remedy } from '../../core/advice.ts';
import type { Severity } from '../../core/severity.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { listRanges, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Finding } from '../findings/finding.ts';
import { isUp } from '../model/node-state.ts';
import {
  allAgreeAboutSlots,
  type ClusterNode,
  distinctViews,
  mastersOf,
  ownersSeenBy,
  type Topology,
  viewsOf,
} from '../model/topology.ts';
import { seedsOf } from '../remedies/remedy.ts';
import { openSlotsOf } from './replica-slots.ts';

export interface SlotFacts {
  /** Number of keys by slot and master ID; masters without keys are left out. */
  readonly keys: ReadonlyMap<number, ReadonlyMap<string, number>>;
  /** Pairs of masters, as `unreadablePair` formats them, of which the second cannot read keys dumped by the first. */
  readonly unreadable?: ReadonlySet<string> | undefined;
  /** Slots of which another master than the owner may have old copies; see old-copies.ts. */
  readonly withOldCopies?: SlotSet;
}

export function unreadablePair(sourceId: string, targetId: string): string {
  return `${sourceId} ${targetId}`;
}

const noKeys: ReadonlyMap<string, number> = new Map();

/** Number of keys of the slot by master ID. */
export function holdersOf({ keys }: SlotFacts, slot: number): ReadonlyMap<string, number> {
  return keys.get(slot) ?? noKeys;
}

/** Masters that were queried: only a master's own report counts as a claim. */
export function answeringMasters(topology: Topology): ClusterNode[] {
  return mastersOf(topology).filter(isUp);
}

/** Masters that claim each slot, the winner first. Slots with the same claimant share an array. */
export function claimantsBySlot(topology: Topology): readonly (readonly ClusterNode[])[] {
  const nobody: readonly ClusterNode[] = [];
  const claimants = new Array<readonly ClusterNode[]>(SLOT_COUNT).fill(nobody);
  const masters = answeringMasters(topology).sort((a, b) => b.configEpoch - a.configEpoch);
  for (const node of masters) {
    const alone = [node];
    for (const { first, last } of node.slots) {
      for (let slot = first; slot <= last; slot++) {
        const others = claimants[slot] ?? nobody;
        claimants[slot] = others.length === 0 ? alone : [...others, node];
      }
    }
  }
  return claimants;
}

/**
 * Slots that are open, claimed by no master or by several, or assigned by some node to another master than the
 * claimant.
 */
export function slotsInDoubt(topology: Topology): SlotSet {
  const doubtful = new SlotSet(mastersOf(topology).flatMap(openSlotsOf));
  const claimants = claimantsBySlot(topology);
  for (let slot = 0; slot < SLOT_COUNT; slot++) if (claimants[slot]?.length !== 1) doubtful.add(slot);
  const views = distinctViews(viewsOf(topology));
  // If all views agree, the first one suffices.
  for (const view of allAgreeAboutSlots(views) ? views.slice(0, 1) : views) {
    const seen = ownersSeenBy(view);
    for (let slot = 0; slot < SLOT_COUNT; slot++)
      if (seen[slot] !== claimants[slot]?.[0]?.id) doubtful.add(slot);
  }
  return doubtful;
}

/** Slots with exactly one claimant of which other masters hold keys. */
export function slotsWithStrays(topology: Topology, facts: SlotFacts): SlotSet {
  const claimants = claimantsBySlot(topology);
  const strays = new SlotSet();
  for (const [slot, holders] of facts.keys) {
    const [owner, ...others] = claimants[slot] ?? [];
    if (owner === undefined || others.length > 0) continue;
    if ([...holders.keys()].some((id) => id !== owner.id)) strays.add(slot);
  }
  return strays;
}

/** The finding for slots of which other masters than the owner hold keys; none if `slots` is empty. */
export function misplacedKeys(topology: Topology, slots: SlotSet, severity: Severity): Finding[] {
  if (slots.size === 0) return [];
  const command = advice`trib fix ${seedsOf(topology)} --search-multiple-owners`;
  const text = 'Move them to the owners. If they are old copies, keys that were deleted since come back';
  const deletion = advice`trib fix ${seedsOf(topology)} --delete-old-copies`;
  const remedies: Remedy[] = [
    { action: 'run', text, command },
    asAlternative({
      action: 'run',
      text: 'If these slots have moved away from there, delete the old copies',
      command: deletion,
    }),
  ];
  const message = `Keys of slots ${listRanges(slots.ranges())} are on masters that do not own them, where clients cannot reach them.`;
  const cure = remedies;
  return [{ kind: 'misplaced-keys', severity, message, nodes: [], slots: slots.ranges(), remedies, cure }];
}
