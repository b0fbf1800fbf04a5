/**
 * Finds problems and risks in a cluster. Pure: reads a topology.
 *
 * An error keeps slots from being served or moved safely; a warning needs the operator; a note is for information, or
 * passes by itself.
 */

import type { Remedy } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import type { Severity } from '../../core/severity.ts';
import { shortList } from '../../core/short-list.ts';
import { joinText, say } from '../../core/text.ts';
import { listRanges, rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isStuck } from '../../protocol/text/slot-migrations.ts';
import { findAddressProblems } from '../checks/addresses.ts';
import { findClientLimits } from '../checks/client-limits.ts';
import { findSharedFiles } from '../checks/data-files.ts';
import { findDrift } from '../checks/drift.ts';
import { findIneligibleReplicas } from '../checks/eligibility.ts';
import { badMixtureOf } from '../checks/mixture.ts';
import { findRefusedWrites } from '../checks/refused-writes.ts';
import { findRisks } from '../checks/resilience.ts';
import { isGettingCopy } from '../checks/sync-failure.ts';
import { findUnfitReplicas } from '../checks/unfit-replicas.ts';
import { settledLineIn } from '../model/merge.ts';
import {
  coversSlots,
  describeAbsence,
  describeStateOfSeveral,
  isAlone,
  isGone,
  isUp,
} from '../model/node-state.ts';
import { isNewMaster } from '../model/readiness.ts';
import {
  type ClusterNode,
  distinctViews,
  inOrder,
  mastersOf,
  type NodeView,
  nameOfId,
  nodeById,
  replicasOf,
  slotHolders,
  slotOwners,
  type Topology,
  viewsOf,
} from '../model/topology.ts';
import { findUntestedVersions } from '../model/versions.ts';
import { findSplitShards } from '../outages/broken-moves.ts';
import { findDisagreements } from '../slots/disagreement.ts';
import {
  describeFailedMigration,
  describeMigration,
  failedMigrationsIn,
  migrationsIn,
} from '../slots/migrations.ts';
import { slotsLeftOnReplicas } from '../slots/replica-slots.ts';
import { diagnose, explainAbout } from './diagnosis.ts';
import { type Finding, finding, listNodes } from './finding.ts';

/** Errors, warnings and notes, each with causes first. The order in which the nodes are listed does not matter. */
export function findProblems(given: Topology): Finding[] {
  const topology: Topology = { ...given, nodes: inOrder(given) };
  return diagnose(topology, [
    ...unreachableNodes(topology),
    ...failingNodes(topology),
    ...findDisagreements(topology),
    ...openSlots(topology),
    ...findSplitShards(topology),
    ...openOnReplicas(topology),
    ...uncoveredSlots(topology),
    ...multipleOwners(topology),
    ...unknownNodes(topology),
    ...unknownMasters(topology),
    ...findAddressProblems(topology),
    ...brokenLinks(topology),
    ...epochCollisions(topology),
    ...replicasWithoutLink(topology),
    ...mastersWithoutReplica(topology),
    ...mastersWithDeadReplicas(topology),
    ...notServing(topology),
    ...findRefusedWrites(topology),
    ...findUnfitReplicas(topology),
    ...findClientLimits(topology),
    ...findSharedFiles(topology),
    ...incompatibleServers(topology),
    ...findRisks(topology),
    ...findIneligibleReplicas(topology),
    ...findDrift(topology),
    ...findUntestedVersions(topology),
    ...atomicMigrations(topology),
    ...notInCluster(topology),
  ]);
}

export function hasErrors(findings: readonly { readonly severity: Severity }[]): boolean {
  return findings.some(({ severity }) => severity === 'error');
}

/** A node that knows no other and has no slots. This is the cause of the errors about slots. */
function notInCluster({ nodes }: Topology): Finding[] {
  const [node, ...others] = nodes;
  const isAlone = node?.view?.lines.length === 1 && others.length === 0;
  if (!isAlone || node.slotCount > 0 || node.masterId !== undefined) return [];
  return [finding('not-in-cluster', 'note', say`Node ${mention(node)} is not in a cluster yet.`, [node])];
}

/** Atomic slot migrations by the servers. Every key stays available meanwhile. */
function atomicMigrations(topology: Topology): Finding[] {
  return [...(migrationsIn(topology) ?? []), ...failedMigrationsIn(topology)].map((migration) => {
    const { sourceId, targetId, slots } = migration;
    const ends = topology.nodes.filter(({ id }) => id === sourceId || id === targetId);
    return isStuck(migration)
      ? finding('failed-migration', 'warning', describeFailedMigration(topology, migration), ends, slots)
      : finding('migrating-slots', 'note', describeMigration(topology, migration), ends, slots);
  });
}

function unreachableNodes(topology: Topology): Finding[] {
  return topology.nodes
    .filter(({ silence }) => silence !== undefined)
    .map((node) => {
      const message = say`Node ${mention(node)} ${describeAbsence(topology, node)}`;
      const noun = node.role === 'master' && node.slotCount === 0 ? 'masters without slots' : `${node.role}s`;
      const predicate = describeStateOfSeveral(topology, node);
      return {
        ...finding('unreachable', 'error', message, [node]),
        ...(predicate !== undefined && { several: { noun, predicate } }),
      };
    });
}

function failingNodes(topology: Topology): Finding[] {
  return topology.nodes
    .filter(({ suspectedBy }) => suspectedBy.length > 0)
    .map((node) => {
      const reporters = topology.nodes.filter(({ id }) => node.suspectedBy.includes(id));
      const by = listNodes(reporters);
      return finding('failing', 'error', say`Node ${mention(node)} is reported as failing by ${by}.`, [node]);
    });
}

function openSlots(topology: Topology): Finding[] {
  return mastersOf(topology).flatMap((node) =>
    (['migrating', 'importing'] as const).flatMap((state) => {
      if (node[state].length === 0) return [];
      const slots = new SlotSet(node[state].map(({ slot }) => slot)).ranges();
      const message = say`Node ${mention(node)} has slots in ${state} state ${listRanges(slots)}.`;
      return [finding('open-slots', 'error', message, [node], slots)];
    }),
  );
}

function openOnReplicas(topology: Topology): Finding[] {
  return slotsLeftOnReplicas(topology).map(({ replica, master, slots }) => {
    const ranges = rangesOf(slots);
    const message = say`Replica ${mention(replica)} has slots open that are closed on its master ${mention(master)}: ${listRanges(ranges)}.`;
    return finding('open-on-replica', 'warning', message, [replica], ranges);
  });
}

/** Slots without a master, and slots whose master is gone. */
function uncoveredSlots(topology: Topology): Finding[] {
  const owners = slotOwners(topology);
  if (!owners.includes(undefined) && topology.nodes.every(({ silence }) => silence === undefined)) return [];
  const byOwner = groupBy(owners.keys(), (slot) => owners[slot]);
  const unreachable = [...byOwner.keys()].filter((owner) => owner && !coversSlots(topology, owner));
  return [undefined, ...unreachable].flatMap((owner) => {
    const its = byOwner.get(owner);
    if (its === undefined) return [];
    const slots = rangesOf(its);
    const [have, belong] = its.length === 1 ? ['has', 'belongs'] : ['have', 'belong'];
    const state =
      owner === undefined ? `${have} no master` : say`${belong} to the unreachable master ${mention(owner)}`;
    const message = say`${counted(its.length, 'slot')} ${state}: ${listRanges(slots)}.`;
    return [finding('uncovered-slots', 'error', message, owner === undefined ? [] : [owner], slots)];
  });
}

function multipleOwners(topology: Topology): Finding[] {
  const claimed = mastersOf(topology)
    .flatMap(({ slots }) => slots)
    .sort((a, b) => a.first - b.first);
  if (claimed.every(({ first }, index) => first > (claimed[index - 1]?.last ?? -1))) return [];
  const claims = new Map<number, ClusterNode[]>();
  for (const node of mastersOf(topology))
    for (const slot of SlotSet.fromRanges(node.slots)) claims.getOrInsertComputed(slot, () => []).push(node);
  const contested = [...claims].filter(([, nodes]) => nodes.length > 1);
  const byRivals = groupBy(contested, ([, nodes]) => nodes.map(({ id }) => id).join());
  return [...byRivals.values()].map((its) => {
    const [, nodes] = its[0];
    const ranges = new SlotSet(its.map(([slot]) => slot)).ranges();
    const names = shortList(nodes.map(mention), ' and ');
    const message = say`Slots ${listRanges(ranges)} are claimed by ${names}.`;
    return finding('multiple-owners', 'error', message, nodes, ranges);
  });
}

/** Nodes that others do not know. A master that does not know a node cannot exchange slots with it. */
function unknownNodes(topology: Topology): Finding[] {
  const views = viewsOf(topology);
  const distinct = distinctViews(views);
  return topology.nodes.flatMap((node) => {
    const isStranger = (view: NodeView): boolean => settledLineIn(view, node.id) === undefined;
    if (!distinct.some(isStranger)) return [];
    const names = listNodes(views.filter(isStranger));
    return [finding('unknown-node', 'error', say`Node ${mention(node)} is not known to ${names}.`, [node])];
  });
}

function unknownMasters(topology: Topology): Finding[] {
  return topology.nodes
    .filter(({ masterId }) => masterId !== undefined && nodeById(topology, masterId) === undefined)
    .map((node) =>
      finding(
        'unknown-master',
        'error',
        say`${mention(node)} claims to be slave of unknown node ID ${node.masterId ?? ''}.`,
        [node],
      ),
    );
}

/** Bus links that are down although no node reports the peer as failing. */
function brokenLinks(topology: Topology): Finding[] {
  const views = viewsOf(topology);
  const distinct = distinctViews(views);
  return topology.nodes.flatMap((node) => {
    if (node.suspectedBy.length > 0 || node.silence !== undefined) return [];
    const isCut = (view: NodeView): boolean => settledLineIn(view, node.id)?.linkState === 'disconnected';
    if (!distinct.some(isCut)) return [];
    const names = listNodes(views.filter(isCut));
    const message = say`The bus port ${node.busPort} of ${mention(node)} is not connected to ${names}.`;
    return [finding('broken-link', 'warning', message, [node])];
  });
}

function epochCollisions(topology: Topology): Finding[] {
  const byEpoch = groupBy(slotHolders(topology), ({ configEpoch }) => configEpoch);
  return [...byEpoch].flatMap(([epoch, nodes]) => {
    if (nodes.length < 2) return [];
    const names = shortList(nodes.map(mention), ' and ');
    const message = say`Masters ${names} have the same config epoch ${epoch}.`;
    return [finding('epoch-collision', 'note', message, nodes)];
  });
}

function replicasWithoutLink(topology: Topology): Finding[] {
  const unlinked = topology.nodes.filter(
    ({ role, view }) => role === 'replica' && view?.masterLinkUp === false,
  );
  const copying = unlinked.filter((node) => isGettingCopy(topology, node));
  const warnings = unlinked
    .filter((node) => !copying.includes(node))
    .map((node) => {
      const state = node.view?.replication.syncing ? 'is loading the data of' : 'is not connected to';
      const message = say`Replica ${mention(node)} ${state} its master ${mention(nameOfId(topology, node.masterId ?? ''))}.`;
      return finding('replica-without-link', 'warning', message, [node]);
    });
  if (copying.length === 0) return warnings;
  const message = say`Replicas that are still getting their copy: ${listNodes(copying)}.`;
  return [...warnings, finding('replica-without-link', 'note', message, copying)];
}

/** If some masters have replicas, one without is probably an oversight; if none has, it is probably intended. */
function mastersWithoutReplica(topology: Topology): Finding[] {
  const masters = slotHolders(topology);
  const alone = masters.filter(({ id }) => replicasOf(topology, id).length === 0);
  if (alone.length === 0) return [];
  const names = listNodes(alone);
  const plural = alone.length > 1;
  const message = say`${plural ? 'Masters' : 'Master'} without a replica: ${names}.`;
  return [
    finding('master-without-replica', alone.length < masters.length ? 'warning' : 'note', message, alone),
  ];
}

/** The findings about the dead replicas have the remedies. */
function mastersWithDeadReplicas(topology: Topology): Finding[] {
  const alone = slotHolders(topology).filter((master) => {
    const replicas = replicasOf(topology, master.id);
    return isUp(master) && replicas.length > 0 && replicas.every((replica) => isGone(topology, replica));
  });
  if (alone.length === 0) return [];
  const message = say`${alone.length > 1 ? 'Masters' : 'Master'} without a live replica: ${listNodes(alone)}.`;
  return [{ ...finding('master-without-replica', 'warning', message, alone), remedies: [] }];
}

/** Nodes that answer CLUSTERDOWN although slots and masters give no reason for it. */
function notServing(topology: Topology): Finding[] {
  const down = topology.nodes.filter(({ view }) => view?.state === 'fail');
  if (down.length === 0) return [];
  const names = listNodes(down);
  if (down.every(({ view }) => isNewMaster(view)))
    return [finding('not-serving', 'note', say`New masters accept clients within 5 s: ${names}.`, down)];
  const message = say`These nodes refuse clients (cluster_state:fail): ${names}.`;
  return [finding('not-serving', 'warning', message, down)];
}

function incompatibleServers({ nodes }: Topology): Finding[] {
  const mixture = badMixtureOf(nodes);
  if (mixture === undefined) return [];
  const names = joinText(mixture.nodes.map(listNodes), ' and ');
  return [finding('incompatible-servers', 'error', say`${mixture.effect} (${names}).`, mixture.nodes.flat())];
}

/**
 * What `trib check` says about these nodes, for the hint of a refusal. Empty if it has no remedy for them.
 */
export function adviceAbout(topology: Topology, ...nodes: readonly ClusterNode[]): Remedy[] {
  // If one of the nodes is alone, as after a reset, the advice covers all nodes, because the findings about
  // that name the other members.
  const concerned = nodes.some(isAlone) ? topology.nodes : nodes;
  return explainAbout(
    topology,
    findProblems(topology),
    concerned.map(({ id }) => id),
  );
}
