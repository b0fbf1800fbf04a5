/**
 * Decides how a cluster gets its data back: which slots are not served, where their copies are, and which copy is to
 * serve them. `fix` turns these decisions into steps, `check` into remedies, and the preflight compares every plan with
 * them. Pure.
 */
import type { Text } from '../../core/text.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { hasLostAddresses } from '../addresses/separation.ts';
import { hasLostItsAddress, isAlone, isGone, isUp, stateOf, strangerAt } from '../model/node-state.ts';
import {
  type ClusterNode,
  countSlots,
  homeAddressOf,
  lineIn,
  nodeById,
  slotHolders,
  type Topology,
  viewsOf,
} from '../model/topology.ts';
import { homeFor } from '../placement/replica-homes.ts';
import {
  hasForeignData,
  hasSynced,
  keysIn,
  keysLost,
  keysOf,
  lagBehind,
  rankCopies,
  rootOf,
  slotsFollowedBy,
  unexpiredKeys,
  unplacedCopies,
} from './copies.ts';
import { writesMissed } from './copy-age.ts';
import { type Ahead, replicasAhead } from './detached-replicas.ts';
import { findSides, type Sides } from './sides.ts';

type Decision =
  /** A replica replaces its master. */
  | { readonly action: 'promote'; readonly promotedReplica: ClusterNode; readonly master: ClusterNode }
  /** A node that has the keys, but is no replica of their master, becomes the master. */
  | { readonly action: 'adopt'; readonly promotedReplica: ClusterNode }
  /** A node that runs may have the best copy, and cannot be asked. */
  | { readonly action: 'wait'; readonly node: ClusterNode }
  /** The best copy cannot serve the slots without a loss: the operator has to save it or give it up. */
  | { readonly action: 'save'; readonly node: ClusterNode }
  /** No node that answers has the data. */
  | { readonly action: 'give-up'; readonly master: ClusterNode };

/** Slots that are not served from their data. */
export interface Outage {
  readonly slots: SlotSet;
  /** Undefined for unassigned slots. If it is up, it has lost its data. */
  readonly master: ClusterNode | undefined;
  /** The best first, without the master. */
  readonly copies: readonly ClusterNode[];
  readonly decision: Decision;
}

/** A replica that follows a replica, an old ID or an unknown node, and the master that it is to follow. */
interface Rehoming {
  readonly replica: ClusterNode;
  readonly master: ClusterNode;
}

export interface Recovery extends Sides {
  readonly outages: readonly Outage[];
  readonly rehomings: readonly Rehoming[];
  /** Old IDs for which some node still lists slots that another master serves. */
  readonly ghosts: readonly ClusterNode[];
  /** Why nodes have to meet again. */
  readonly reconnect: 'new-addresses' | 'forgotten' | undefined;
  /** The replicas that a meeting at new addresses would overwrite, apart from the copies of outages. */
  readonly ahead: readonly Ahead[];
  /** True if the network separates nodes, which no command repairs. */
  readonly isPartitioned: boolean;
}

export function planRecovery(topology: Topology): Recovery {
  const hasMoved = hasLostAddresses(topology);
  const sides = findSides(topology, hasMoved);
  const outages = [...unservedShards(topology), ...emptiedShards(topology)];
  const ghosts = ghostsIn(topology, outages);
  return {
    ...sides,
    ghosts,
    outages,
    rehomings: [...rehomingsIn(topology, outages), ...rehomingsFromGone(topology, outages)],
    reconnect: hasMoved ? 'new-addresses' : sides.hasForgotten ? 'forgotten' : undefined,
    ahead: (hasMoved ? replicasAhead(topology) : []).filter(({ replica }) =>
      outages.every(({ copies }) => !copies.includes(replica)),
    ),
    isPartitioned: !hasMoved && isCutByNetwork(sides),
  };
}

/** Groups that have forgotten each other have no links either, but a MEET joins them. */
function isCutByNetwork({ partitions }: Sides): boolean {
  if (partitions.length < 2) return false;
  const sideOf = new Map(partitions.flatMap((group) => group.map(({ id }) => [id, group] as const)));
  return partitions.some((group) =>
    group.some(({ view }) => view?.lines.some(({ id }) => (sideOf.get(id) ?? group) !== group)),
  );
}

/** True if the repair replaces a master that may return, which takes --fix-with-unreachable-masters. */
export function replacesUnreachable(topology: Topology, { master, decision }: Outage): boolean {
  if (master === undefined || master.view !== undefined) return false;
  return decision.action !== 'adopt' || stateOf(topology, master) !== 'replaced';
}

/** The keys of other copies that the decision overwrites. */
export function keysDiscarded({ copies, decision }: Outage): number {
  return 'promotedReplica' in decision
    ? Math.max(0, ...copies.map((copy) => keysLost(decision.promotedReplica, copy)))
    : 0;
}

/** The writes that the promoted replica may lack, and that only the files of the absent master would have: a noun phrase. */
export function writesAtRisk(topology: Topology, { master, decision }: Outage): Text | undefined {
  if (master === undefined || isUp(master) || !('promotedReplica' in decision)) return undefined;
  // The master itself has returned with a new ID.
  if (decision.promotedReplica.role === 'master' && hasReplaced(topology, decision.promotedReplica, master))
    return undefined;
  return writesMissed(topology, decision.promotedReplica, master);
}

/** Peers drop the address of an old ID, and only its replicas keep it. */
function hasReplaced(topology: Topology, node: ClusterNode, master: ClusterNode): boolean {
  if (stateOf(topology, master) !== 'replaced') return false;
  const stranger = strangerAt(topology, master);
  return stranger === undefined || stranger.id === node.id;
}

/** The keys of a replica outside any shard, unless a master continues its history. */
export function strandedKeys(topology: Topology, replica: ClusterNode): number {
  if ((replica.view?.keysBySlot ?? replica.view?.countFailure) === undefined) return 0;
  const successors = slotHolders(topology).filter((master) => lagBehind(master, replica) !== undefined);
  return Math.min(keysOf(replica), ...successors.map((master) => keysLost(master, replica)));
}

function unservedShards(topology: Topology): Outage[] {
  const holders = slotHolders(topology);
  const served = holders.filter(isUp).flatMap(({ slots }) => slots);
  if (holders.every(isUp) && countSlots(served) === SLOT_COUNT) return [];
  const taken = SlotSet.fromRanges(served);
  const unplaced = unplacedCopies(topology);
  const absent = holders.filter((node) => !isUp(node)).sort((a, b) => b.configEpoch - a.configEpoch);
  const outages = absent.flatMap((master): Outage[] => {
    const slots = taken.complement().within(master.slots);
    if (slots.size === 0) return [];
    taken.addAll(slots);
    const replicas = topology.nodes.filter((node) => node !== master && rootOf(topology, node) === master);
    // An adoption that was interrupted leaves a master without slots.
    const mayBeHidden =
      absent.length === 1 &&
      stateOf(topology, master) === 'replaced' &&
      replicas.every((node) => keysOf(node) === 0);
    const copies = rankCopies([
      ...unplaced.filter((node) => holdsMostly(node, slots) || (mayBeHidden && hidesKeys(node))),
      ...replicas.filter((node) => isUp(node) && !hasForeignData(topology, node)),
    ]);
    return [{ slots, master, copies, decision: decide(topology, master, replicas, copies) }];
  });
  const unassigned = taken.complement();
  return [
    ...outages.reverse(),
    ...(unassigned.size === 0 ? [] : masterlessShards(topology, unassigned, unplaced)),
  ];
}

function masterlessShards(topology: Topology, slots: SlotSet, unplaced: readonly ClusterNode[]): Outage[] {
  const unasked = topology.outsiders?.find((node) => !isUp(node)) ?? uncountedNode(topology);
  if (unasked !== undefined)
    return [{ slots, master: undefined, copies: [], decision: { action: 'wait', node: unasked } }];
  const holders = unplaced.filter((node) => holdsMostly(node, slots));
  const copies = rankCopies(unplaced.filter((node) => node.role === 'replica' && hidesKeys(node)));
  const [hidden] = copies;
  if (hidden === undefined || holders.length > 0) return unassignedShards(topology, slots, holders);
  return [{ slots, master: undefined, copies, decision: { action: 'save', node: hidden } }];
}

/** A node whose keys may belong to any slot. */
function uncountedNode({ nodes, outsiders = [] }: Topology): ClusterNode | undefined {
  return [...nodes, ...outsiders].find(({ view }) => view?.countFailure !== undefined);
}

/** Since 8.4, Redis counts only the keys of slots that a node or its master owns or imports. */
function hidesKeys({ view }: ClusterNode): boolean {
  return view?.keysBySlot?.size === 0;
}

/** A few keys may be those of a half-moved slot, or of an unrelated data set. */
function holdsMostly(node: ClusterNode, slots: SlotSet): boolean {
  return keysIn(node, slots) > keysOf(node) / 2;
}

function decide(
  topology: Topology,
  master: ClusterNode,
  replicas: readonly ClusterNode[],
  [best]: readonly ClusterNode[],
): Decision {
  const running = [master, ...replicas, ...(topology.outsiders ?? [])].find(
    (node) => !isUp(node) && !isGone(topology, node),
  );
  const unknown = running ?? uncountedNode(topology);
  if (unknown !== undefined) return { action: 'wait', node: unknown };
  // A replica copies whichever server has the address of its master.
  if (best === undefined || (keysOf(best) === 0 && (hasLostItsAddress(topology, master) || !hasSynced(best))))
    return { action: 'give-up', master };
  return best.masterId === master.id
    ? { action: 'promote', promotedReplica: best, master }
    : adoption(topology, best);
}

/** Servers refuse to promote a replica whose master they do not know, and a MEET with another cluster merges both. */
function adoption(topology: Topology, node: ClusterNode): Decision {
  if (!isUp(node)) return { action: 'wait', node };
  const isPossible =
    nodeById(topology, node.id) === undefined
      ? isAlone(node)
      : node.role === 'master' || nodeById(topology, node.masterId ?? '') !== undefined;
  return isPossible ? { action: 'adopt', promotedReplica: node } : { action: 'save', node };
}

/** Nodes with keys of the same slots form a shard. Slots without keys go to the shard of their neighbours. */
function unassignedShards(
  topology: Topology,
  unassigned: SlotSet,
  holders: readonly ClusterNode[],
): Outage[] {
  const shards: { slots: SlotSet; copies: [ClusterNode, ...ClusterNode[]] }[] = [];
  for (const node of rankCopies(holders)) {
    const shard = shards.find(({ slots }) => holdsMostly(node, slots));
    const isFree = (slot: number): boolean =>
      unassigned.has(slot) && !shards.some(({ slots }) => slots.has(slot));
    if (shard !== undefined) shard.copies.push(node);
    else
      shards.push({
        slots: new SlotSet([...(node.view?.keysBySlot?.keys() ?? [])].filter(isFree)),
        copies: [node],
      });
  }
  for (const range of shards.length === 0 ? [] : unassigned.ranges()) {
    const owners = [...SlotSet.fromRanges([range])].map((slot) =>
      shards.find(({ slots }) => slots.has(slot)),
    );
    let current = owners.find((owner) => owner !== undefined);
    for (const [index, owner] of owners.entries()) {
      current = owner ?? current;
      current?.slots.add(range.first + index);
    }
  }
  return (
    shards
      // The repair of single slots finds the keys of masters.
      .filter(({ copies: [best] }) => nodeById(topology, best.id)?.role !== 'master')
      .map(({ slots, copies }) => ({
        slots,
        master: undefined,
        copies,
        decision: adoption(topology, copies[0]),
      }))
  );
}

/** Masters that have lost data which a replica still has, until its next synchronization. */
function emptiedShards(topology: Topology): Outage[] {
  const detached = topology.nodes
    .filter((node) => node.view?.masterLinkUp === false && isUp(node) && keysOf(node) > 0)
    .filter((node) => !hasForeignData(topology, node))
    .map((node) => ({ node, followed: slotsFollowedBy(node) }));
  if (detached.length === 0) return [];
  return slotHolders(topology)
    .filter(isUp)
    .flatMap((master): Outage[] => {
      const slots = SlotSet.fromRanges(master.slots);
      const fuller = detached
        .filter(({ node }) => hasLostDataOf(master, node))
        // A replica that is cut off may not know the successor of its master.
        .filter(({ node, followed }) => node.masterId === master.id || followed.equals(slots));
      const copies = rankCopies(fuller.map(({ node }) => node));
      const [best] = copies;
      if (best === undefined) return [];
      const isLossless = keysOf(master) === 0 && best.masterId === master.id;
      const decision: Decision = isLossless
        ? { action: 'promote', promotedReplica: best, master }
        : { action: 'save', node: best };
      return [{ slots, master, copies, decision }];
    });
}

function hasLostDataOf(master: ClusterNode, replica: ClusterNode): boolean {
  if (unexpiredKeys(replica.view, master.view) <= keysOf(master)) return false;
  const lagBytes = lagBehind(master, replica);
  if (lagBytes !== undefined) return lagBytes > 0 && keysLost(master, replica) > 0;
  // A replica that has restarted may have loaded keys that its master has deleted since.
  const isOlderFile =
    !hasSynced(replica) &&
    (master.view?.uptimeSeconds ?? 0) > (replica.view?.uptimeSeconds ?? 0) + sameRestartSeconds;
  return !isOlderFile && keysOf(master) < unexpiredKeys(replica.view, master.view) / 2;
}

/** Nodes that started within this time were restarted by the same event. */
const sameRestartSeconds = 300;

function rehomingsIn(topology: Topology, outages: readonly Outage[]): Rehoming[] {
  return topology.nodes.flatMap((replica): Rehoming[] => {
    if (replica.role === 'master' || !isUp(replica)) return [];
    const followed = nodeById(topology, replica.masterId ?? '');
    if (followed?.role === 'master') return [];
    const decision = outages.find(({ copies }) => copies.includes(replica))?.decision;
    if (decision !== undefined) {
      const follows =
        'promotedReplica' in decision &&
        ![replica.id, replica.masterId].includes(decision.promotedReplica.id);
      return follows ? [{ replica, master: decision.promotedReplica }] : [];
    }
    if (outages.some(({ copies }) => followed !== undefined && copies.includes(followed))) return [];
    const master =
      rootOf(topology, replica) ??
      homeFor(topology, { host: homeAddressOf(replica).host, except: new Set() });
    return master !== undefined && isUp(master) ? [{ replica, master }] : [];
  });
}

/**
 * A node that finds a new ID at the address of an old one may record the new epoch for the old ID. No claim of the new ID
 * wins there until the old one is forgotten. Source: Redis 7.0 cluster.c getNodeFromLinkAndMsg.
 */
function ghostsIn(topology: Topology, outages: readonly Outage[]): ClusterNode[] {
  return topology.nodes.filter(
    (node) =>
      isSuperseded(topology, outages, node) &&
      viewsOf(topology).some((view) => (lineIn(view, node.id)?.slots.length ?? 0) > 0),
  );
}

function isSuperseded(topology: Topology, outages: readonly Outage[], node: ClusterNode): boolean {
  return (
    node.role === 'master' &&
    stateOf(topology, node) === 'replaced' &&
    !outages.some(({ master }) => master === node)
  );
}

/** A replica cannot forget its own master. */
function rehomingsFromGone(topology: Topology, outages: readonly Outage[]): Rehoming[] {
  return topology.nodes.flatMap((replica): Rehoming[] => {
    const followed = nodeById(topology, replica.masterId ?? '');
    if (!isUp(replica) || followed === undefined || !isSuperseded(topology, outages, followed)) return [];
    if (outages.some(({ copies }) => copies.includes(replica))) return [];
    const slots = slotsFollowedBy(replica);
    const master =
      slotHolders(topology).find(
        (node) =>
          isUp(node) &&
          (lagBehind(node, replica) !== undefined || node.slots.some(({ first }) => slots.has(first))),
      ) ?? homeFor(topology, { host: homeAddressOf(replica).host, except: new Set() });
    return master === undefined ? [] : [{ replica, master }];
  });
}
