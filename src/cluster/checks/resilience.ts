/**
 * Finds what would aggravate the next failure: replicas that lag or share the host or zone of their master, and a
 * host or zone with more masters than necessary or with their majority. Pure.
 */

import { advice, type Remedy } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { type ClusterNode, nodeById, replicasOf, slotHolders, type Topology } from '../model/topology.ts';
import { tolerableLagBytes } from '../outages/copies.ts';
import {
  advisedPromotions,
  kindsOfPlaces,
  nameOfPlace,
  type PlaceKind,
  placeOf,
} from '../placement/master-spread.ts';
import { separatingRemedies } from '../remedies/by-spread.ts';
import { seedsOf } from '../remedies/remedy.ts';

/** An idle master sends only pings, every ten seconds by default. */
const tolerableMissedPings = 3;

export function findRisks(topology: Topology): Finding[] {
  return [
    ...replicasBehind(topology),
    ...replicasBesideMaster(topology),
    ...tooFewVoters(topology),
    ...crowdedPlaces(topology),
  ];
}

function replicasBehind(topology: Topology): Finding[] {
  return topology.nodes.flatMap((node) => {
    const { view } = node;
    if (view === undefined || view.masterLinkUp !== true) return [];
    const master = nodeById(topology, node.masterId ?? '');
    const name = say`Replica ${mention(node)}`;
    const { offset, silentSeconds } = view.replication;
    const ahead = master?.view?.replication.offset;
    const lagBytes = offset === undefined || ahead === undefined ? 0 : ahead - offset;
    if (lagBytes > tolerableLagBytes && master !== undefined) {
      const message = say`${name} is ${(lagBytes / 1e6).toFixed(1)} MB behind its master ${mention(master)}.`;
      return [finding('replica-behind', 'warning', message, [node])];
    }
    const pingSeconds = Math.max(10, Number(master?.view?.settings?.get('repl-ping-replica-period') ?? 0));
    if (silentSeconds === undefined || silentSeconds <= tolerableMissedPings * pingSeconds) return [];
    const message = say`${name} has received nothing from its master for ${silentSeconds} s.`;
    return [finding('replica-behind', 'warning', message, [node])];
  });
}

function replicasBesideMaster(topology: Topology): Finding[] {
  return kindsOfPlaces(topology.nodes).flatMap((kind) => {
    const preposition = kind === 'host' ? 'on' : 'in';
    return topology.nodes.flatMap((node) => {
      const master = nodeById(topology, node.masterId ?? '');
      if (master === undefined || placeOf(master, kind) !== placeOf(node, kind)) return [];
      const message = say`Replica ${mention(node)} is ${preposition} the ${kind} of its master ${mention(master)}: ${nameOfPlace(node, kind)}.`;
      const remedies = separatingRemedies(topology, node, kind);
      return [
        { ...finding('replica-beside-master', 'warning', message, [node]), ...(remedies && { remedies }) },
      ];
    });
  });
}

/** A failed master still counts among the voters. Without replicas, no failover is expected. */
function tooFewVoters(topology: Topology): Finding[] {
  const voters = slotHolders(topology);
  if (voters.length > 2 || voters.every(({ id }) => replicasOf(topology, id).length === 0)) return [];
  const message = `No automatic failover can win a vote: only masters with slots vote, and if ${voters.length === 1 ? 'the only one' : 'one of the 2'} fails, no majority is left.`;
  return [finding('no-failover-majority', 'warning', message, voters)];
}

/** Advises `failover --spread` for a majority only if that ends the risk. */
function crowdedPlaces(topology: Topology): Finding[] {
  const voters = slotHolders(topology);
  const kinds = kindsOfPlaces(topology.nodes);
  const risks = kinds.flatMap((kind) => majoritiesAtRisk(voters, kind));
  const promotions = advisedPromotions(topology);
  if (promotions.length === 0) return risks;
  const remedies: Remedy[] = [
    {
      action: 'run',
      text: `Spread the masters with ${counted(promotions.length, 'failover')}`,
      command: advice`trib failover ${seedsOf(topology)} --spread`,
    },
  ];
  const later = voters.map((node) => promotions.find(({ master }) => master === node)?.replica ?? node);
  const advised = kinds.flatMap((kind) =>
    majoritiesAtRisk(voters, kind).map((found) =>
      majoritiesAtRisk(later, kind).length === 0 ? { ...found, remedies } : found,
    ),
  );
  if (advised.some((found) => found.remedies !== undefined)) return advised;
  const message = `The masters are spread unevenly over the ${kinds.map((kind) => `${kind}s`).join(' and ')}.`;
  const masters = promotions.map(({ master }) => master);
  return [...risks, { ...finding('uneven-masters', 'warning', message, masters), remedies }];
}

function majoritiesAtRisk(voters: readonly ClusterNode[], kind: PlaceKind): Finding[] {
  const majority = Math.floor(voters.length / 2) + 1;
  return [...groupBy(voters, (node) => placeOf(node, kind)).values()].flatMap((there) => {
    if (voters.length - there.length >= majority) return [];
    const count = `${there.length} of ${voters.length} masters`;
    const message = `If ${kind} ${nameOfPlace(there[0], kind)} fails, ${count} fail with it. The rest is no majority, so no replica can be promoted.`;
    return [finding('majority-at-risk', 'warning', message, there)];
  });
}
