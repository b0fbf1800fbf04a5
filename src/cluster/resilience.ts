/**
 * Finds what would aggravate the next failure: replicas that lag or share the host or zone of their master, and a
 * host or zone with the majority of the masters. Pure.
 */
import { tolerableLagBytes } from './copies.ts';
import type { Finding, FindingKind } from './health.ts';
import {
  type ClusterNode,
  nameOfNode,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
} from './topology.ts';

/** A master sends a ping every ten seconds by default (repl-ping-replica-period). */
const tolerableSilenceSeconds = 30;

export function findRisks(topology: Topology): Finding[] {
  return [
    ...replicasBehind(topology),
    ...replicasBesideMaster(topology),
    ...tooFewVoters(topology),
    ...majoritiesAtRisk(topology),
  ];
}

function replicasBehind(topology: Topology): Finding[] {
  return topology.nodes.flatMap((node) => {
    const { view } = node;
    if (view === undefined || view.masterLinkUp !== true) return [];
    const master = nodeById(topology, node.masterId ?? '');
    const name = `Replica ${nameOfNode(node)}`;
    const { offset, silentSeconds } = view.replication;
    const ahead = master?.view?.replication.offset;
    const lagBytes = offset === undefined || ahead === undefined ? 0 : ahead - offset;
    if (lagBytes > tolerableLagBytes && master !== undefined) {
      const megabytes = (lagBytes / 1e6).toFixed(1);
      return [
        risk('replica-behind', `${name} is ${megabytes} MB behind its master ${nameOfNode(master)}.`, [node]),
      ];
    }
    if (silentSeconds !== undefined && silentSeconds > tolerableSilenceSeconds) {
      return [
        risk('replica-behind', `${name} has received nothing from its master for ${silentSeconds} s.`, [
          node,
        ]),
      ];
    }
    return [];
  });
}

type PlaceKind = 'host' | 'zone';

function placeOf({ address, ip, view }: ClusterNode, kind: PlaceKind): string {
  // The seed may have been given by another name of its host, such as localhost.
  return kind === 'zone' ? (view?.zone ?? '') : ip || address.host;
}

/** Kinds of places that distinguish the nodes: with a single host, or without zones, there is no choice. */
function kindsOfPlaces({ nodes }: Topology): PlaceKind[] {
  return (['host', 'zone'] as const).filter((kind) => {
    const places = new Set(nodes.map((node) => placeOf(node, kind)));
    return places.size > 1 && !places.has('');
  });
}

function replicasBesideMaster(topology: Topology): Finding[] {
  return kindsOfPlaces(topology).flatMap((kind) => {
    const preposition = kind === 'host' ? 'on' : 'in';
    return topology.nodes.flatMap((node) => {
      const master = nodeById(topology, node.masterId ?? '');
      if (master === undefined || placeOf(master, kind) !== placeOf(node, kind)) return [];
      const message = `Replica ${nameOfNode(node)} is ${preposition} the ${kind} of its master ${nameOfNode(master)}: ${placeOf(node, kind)}.`;
      return [risk('replica-beside-master', message, [node])];
    });
  });
}

/** A failed master still counts among the voters. Without replicas, no failover is expected. */
function tooFewVoters(topology: Topology): Finding[] {
  const voters = slotHolders(topology);
  if (voters.length > 2 || voters.every(({ id }) => replicasOf(topology, id).length === 0)) return [];
  const message = `No automatic failover can win a vote: only masters with slots vote, and if ${voters.length === 1 ? 'the only one' : 'one of the 2'} fails, no majority is left.`;
  return [risk('no-failover-majority', message, voters)];
}

function majoritiesAtRisk(topology: Topology): Finding[] {
  const voters = slotHolders(topology);
  const majority = Math.floor(voters.length / 2) + 1;
  return kindsOfPlaces(topology).flatMap((kind) => {
    const places = new Set(voters.map((node) => placeOf(node, kind)));
    return [...places].flatMap((place) => {
      const there = voters.filter((node) => placeOf(node, kind) === place);
      if (voters.length - there.length >= majority) return [];
      const count = `${there.length} of ${voters.length} masters`;
      const message = `If ${kind} ${place} fails, ${count} fail with it. The rest is no majority, so no replica can be promoted.`;
      return [risk('majority-at-risk', message, there)];
    });
  });
}

function risk(kind: FindingKind, message: string, nodes: readonly ClusterNode[]): Finding {
  return { kind, severity: 'warning', message, nodes: nodes.map(({ id }) => id), slots: [] };
}
