/**
 * Plans the repair of slots that are open, unassigned, claimed by several masters, or have misplaced keys. Pure.
 *
 * plan-slot.ts judges each slot; this file turns the repairs into steps: first those that make keys reachable. A
 * slot changes its owner only when that cannot lose keys.
 */

import type { ClusterNode, Topology } from '../../cluster/model/topology.ts';
import { type Replacement, splitShards } from '../../cluster/outages/broken-moves.ts';
import { planRecovery } from '../../cluster/outages/recovery.ts';
import { slotsLeftOnReplicas } from '../../cluster/slots/replica-slots.ts';
import { type SlotFacts, slotsInDoubt, slotsWithStrays } from '../../cluster/slots/slot-facts.ts';
import { reunionSteps } from '../../move/recovery/plan-shards.ts';
import { type MoveOptions, type Plan, plainPlan, refTo, type Step } from '../../plan/plan.ts';
import { shareOut } from '../../plan/share-out.ts';
import { cancelFailedMigrations } from '../../plan/steps/cancel-migration.ts';
import { readdressSteps } from '../../plan/steps/readdress.ts';
import { rollBackOf, rollBackSteps } from '../../plan/steps/roll-back.ts';
import { agreementOf } from '../../plan/steps/waits.ts';
import { rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { recoverySteps, refuseRecovery } from './plan-recovery.ts';
import { judge, Picture, type SlotRepair } from './plan-slot.ts';

export interface FixRequest {
  /** Gather misplaced keys of slots that are otherwise in order, too. */
  readonly searchOwners: boolean;
  /** Promote the replicas of unreachable masters, and give up shards of which no copy is left, with their keys. */
  readonly withUnreachable: boolean;
  /** Return half-moved slots to their owners instead of finishing their moves. */
  readonly rollBack?: boolean;
  /** How keys move, such as `defaultMoveOptions`. */
  readonly options: MoveOptions;
  /** Slots that were open in an earlier round. A change of masters may close them and leave keys behind. */
  readonly wereOpen?: SlotSet;
  /** Slots to leave alone. */
  readonly leave?: SlotSet;
}

/**
 * The plan has no steps if there is nothing to repair. Throws a TribError ("unsafe") if masters with slots do not
 * answer, unless `withUnreachable` is set and the other nodes cannot reach them either.
 */
export function planFix(topology: Topology, facts: SlotFacts, request: FixRequest): Plan {
  const recovery = planRecovery(topology);
  refuseRecovery(topology, recovery, request.withUnreachable);
  const recovering = recoverySteps(topology, recovery);
  // Slots can be judged only when each shard has its master, and the nodes reach each other.
  if (recovering.length > 0) return { ...planOf(topology, [], request), steps: recovering };
  const picture = new Picture(topology, facts);
  const hasKeys = (node: ClusterNode, slot: number): boolean => picture.keysOn(slot, node) > 0;
  // The move of a reunion stops at such keys, so they are gathered first if the operator has asked for that.
  const isGathered = ({ former, successor }: Replacement): boolean =>
    request.searchOwners && [...SlotSet.fromRanges(former.slots)].some((slot) => hasKeys(successor, slot));
  const split = request.leave?.size
    ? []
    : splitShards(topology, { hasKeys }).filter((pair) => !isGathered(pair));
  if (split.length > 0)
    return planOf(
      topology,
      split.flatMap((pair) => reunionSteps(pair, topology)),
      request,
    );
  const notReturned = new SlotSet([...(request.leave ?? []), ...(facts.withOldCopies ?? [])]);
  const returns = rollBackSteps(
    topology,
    request.rollBack === true ? notReturned : slotsToReturn(picture, request.leave).complement(),
  );
  if (returns.length > 0) return planOf(topology, returns, request);
  const doubtful = slotsInDoubt(topology);
  const strays = slotsWithStrays(topology, facts);
  for (const slot of strays) if (request.searchOwners || request.wereOpen?.has(slot)) doubtful.add(slot);
  for (const slot of request.leave ?? []) doubtful.delete(slot);
  const repairs = judgeAll(picture, doubtful);
  const emptied = emptiedHolders(picture, repairs, strays);
  const isOnEmptied = (slot: number): boolean => [...emptied].some((node) => picture.keysOn(slot, node) > 0);
  const others = [...strays].filter((slot) => !doubtful.has(slot) && !request.leave?.has(slot));
  const early = judgeAll(picture, new SlotSet(others.filter(isOnEmptied)));
  const onReplicas = slotsLeftOnReplicas(topology).map(
    ({ replica, master, slots }): Step => ({
      kind: 'close-on-replica',
      replica: refTo(replica),
      master: refTo(master),
      slots: rangesOf(slots),
    }),
  );
  const cancels = cancelFailedMigrations(topology, request.leave);
  const [groups, isBack] = [new Groups(), request.rollBack === true];
  for (const repair of [...repairs, ...early]) addSlot(groups, repair, emptied, isBack);
  // Gossip does not change the owner of an importing slot, and a node that knows only a former one refuses all clients.
  const spared = new SlotSet([...(facts.withOldCopies ?? [])].filter((slot) => !doubtful.has(slot)));
  for (const repair of judgeAll(picture, spared)) addAnnouncement(groups, repair);
  // After a failover, these slots are open only once the earlier steps have run.
  const reversed = (step: Step): Step =>
    isBack && step.kind === 'move-slots'
      ? rollBackOf({ source: step.target, target: step.source, slots: step.slots }, topology)
      : step;
  const steps = [...cancels, ...onReplicas, ...groups.steps().map(reversed)];
  // Last, so that an address which cannot be changed holds up no slot.
  const addresses = readdressSteps(topology);
  // The last change may not have propagated yet, above all to replicas, which accept no notification.
  const plan = planOf(topology, steps, request, doubtful.size + steps.length > 0);
  return { ...plan, steps: [...plan.steps, ...addresses] };
}

/** Moves that cannot be finished, and whose targets have keys. Merely closing these slots would hide those keys from clients. */
function slotsToReturn(picture: Picture, leave: SlotSet | undefined): SlotSet {
  const stuck = picture.masters.flatMap((owner) =>
    owner.migrating.filter(({ slot, nodeId }) => {
      const target = picture.masterNow(nodeId);
      return (
        target !== undefined && picture.cannotMove(slot, owner, target) && picture.keysOn(slot, target) > 0
      );
    }),
  );
  return new SlotSet(stuck.map(({ slot }) => slot).filter((slot) => !leave?.has(slot)));
}

function planOf(topology: Topology, steps: readonly Step[], { options }: FixRequest, waits = true): Plan {
  const wait = agreementOf(topology, { roles: false });
  // Atomic migration does not accept open slots.
  return plainPlan('fix', topology.seed, waits ? [...steps, wait] : [], { ...options, engine: 'migrate' });
}

function judgeAll(picture: Picture, slots: SlotSet): SlotRepair[] {
  const unassigned = [...slots].filter(
    (slot) =>
      (picture.claimants[slot] ?? []).length === 0 &&
      picture.holders(slot).length === 0 &&
      picture.reputedOwner(slot) === undefined,
  );
  const takers = takersOf(unassigned, picture);
  return [...slots].map((slot) =>
    judge(picture, slot, () => takers.get(slot) ?? (picture.masters[0] as ClusterNode)),
  );
}

/** Slots between those of one master are assigned to that master; the others are distributed. */
function takersOf(slots: readonly number[], picture: Picture): ReadonlyMap<number, ClusterNode> {
  const takers = new Map<number, ClusterNode>();
  for (const { first, last } of rangesOf(slots)) {
    const [before] = picture.claimants[first - 1] ?? [];
    const [after] = picture.claimants[last + 1] ?? [];
    if (before === undefined || before !== after) continue;
    for (let slot = first; slot <= last; slot++) takers.set(slot, before);
  }
  const rest = slots.filter((slot) => !takers.has(slot));
  return new Map([...takers, ...shareOut(rest, picture.masters)]);
}

/**
 * Masters that would give up their last slot while they hold keys of other masters' slots: they would become replicas
 * and lose those keys. Gather these keys first; move their own slots in the next round.
 */
function emptiedHolders(
  picture: Picture,
  repairs: readonly SlotRepair[],
  strays: SlotSet,
): ReadonlySet<ClusterNode> {
  return new Set(
    picture.masters.filter((node) => {
      const gives = repairs.filter(({ owner, target }) => owner === node && target !== undefined);
      const gets = repairs.filter(({ owner, takes }) => owner === node && takes);
      const drops = repairs.filter((repair) => repair.drops.includes(node));
      if (gives.length === 0 || node.slotCount + gets.length - drops.length > gives.length) return false;
      const holdsStray = [...strays].some(
        (slot) => picture.keysOn(slot, node) > 0 && picture.claimants[slot]?.[0] !== node,
      );
      return holdsStray || repairs.some(({ gathers }) => gathers.includes(node));
    }),
  );
}

/** Phases of a repair, in order. Steps of one phase run in parallel. */
const phases = ['close', 'drop', 'take', 'open', 'announce', 'gather', 'move', 'gather-last'] as const;

type Phase = (typeof phases)[number];

/** Merges steps that differ only in their slots. */
class Groups {
  readonly #byPhase = new Map<Phase, Map<string, { readonly step: Step; readonly slots: number[] }>>();

  /** `ids` identifies the step within its phase. `step` need not have the final slots. */
  add(phase: Phase, slot: number, ids: readonly string[], step: Step): void {
    const groups = this.#byPhase.getOrInsertComputed(phase, () => new Map());
    groups.getOrInsertComputed(ids.join(), () => ({ step, slots: [] })).slots.push(slot);
  }

  steps(): Step[] {
    return phases.flatMap((phase) =>
      [...(this.#byPhase.get(phase)?.values() ?? [])].map(
        ({ step, slots }): Step =>
          'slots' in step ? { ...step, slots: rangesOf(slots.sort((a, b) => a - b)) } : step,
      ),
    );
  }
}

function addSlot(
  groups: Groups,
  repair: SlotRepair,
  emptied: ReadonlySet<ClusterNode>,
  isBack: boolean,
): void {
  const { slot, target, closes, drops, takes, opens, gathers } = repair;
  const owner = refTo(repair.owner);
  const towards = target === undefined ? undefined : refTo(target);
  const slots = rangesOf([slot]);
  for (const { node, state, otherId } of closes) {
    const step: Step = { kind: 'close-slots', node: refTo(node), state, otherId, slots };
    groups.add('close', slot, [node.id, state, otherId], step);
  }
  for (const node of drops) {
    const step: Step = { kind: 'drop-claim', node: refTo(node), owner, slots, opens: node === target };
    groups.add('drop', slot, [node.id, owner.id, String(node === target)], step);
  }
  if (takes) {
    const step: Step = { kind: 'take-slots', node: owner, slots, target: towards };
    groups.add('take', slot, [owner.id, towards?.id ?? ''], step);
  } else if (towards !== undefined && opens && !drops.some(({ id }) => id === towards.id)) {
    const step: Step = { kind: 'open-slots', source: owner, target: towards, slots };
    groups.add('open', slot, [owner.id, towards.id], step);
  }
  // Announce before any key moves: nodes that miss the owner of a slot refuse commands.
  addAnnouncement(groups, repair);
  if (towards !== undefined && !isBack && emptied.has(repair.owner)) return;
  const last = isBack ? owner : (towards ?? owner);
  for (const node of gathers) {
    const step: Step = { kind: 'gather-keys', source: refTo(node), target: last, slots };
    groups.add(towards === undefined ? 'gather' : 'gather-last', slot, [node.id, last.id], step);
  }
  if (towards === undefined) return;
  const step: Step = { kind: 'move-slots', source: owner, target: towards, slots };
  groups.add('move', slot, [owner.id, towards.id], step);
}

function addAnnouncement(groups: Groups, { slot, owner, strangers }: SlotRepair): void {
  if (strangers.length === 0) return;
  const nodes = strangers.map(refTo);
  const step: Step = { kind: 'announce-slots', owner: refTo(owner), slots: rangesOf([slot]), nodes };
  groups.add('announce', slot, [owner.id, ...nodes.map(({ id }) => id)], step);
}
