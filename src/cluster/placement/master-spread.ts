/**
 * Chooses the master of each shard so that masters are spread evenly over zones, then over hosts, with the fewest
 * failovers. Pure.
 *
 * Promoting replicas on emptier hosts one by one is not enough: a host may only get a master if a third passes one on. So
 * this is a minimum-cost flow from shards through hosts to zones, in which a place with n masters costs n squared. Each
 * shard is added along the cheapest path, which may move shards that were placed before.
 */

import { groupBy, sumOf } from '../../core/collections.ts';
import { isUp } from '../model/node-state.ts';
import { whyBehind } from '../model/readiness.ts';
import { type ClusterNode, inOrder, replicasOf, slotHolders, type Topology } from '../model/topology.ts';
import { tolerableLagBytes } from '../outages/copies.ts';
import { zoneKey } from './zone-names.ts';

export type PlaceKind = 'host' | 'zone';

/** For comparisons: all spellings of a zone give the same text. Empty if the node has no zone. */
export function placeOf(node: ClusterNode, kind: PlaceKind): string {
  const name = nameOfPlace(node, kind);
  return kind === 'zone' ? zoneKey(name) : name;
}

/** The places of the nodes in order, each in the spelling of its first node. */
export function namesOfPlaces(nodes: readonly ClusterNode[], kind: PlaceKind): string[] {
  const groups = groupBy(nodes, (node) => placeOf(node, kind));
  return Array.from(groups, ([place, [first]]) => place && nameOfPlace(first, kind)).sort();
}

/** For output: a zone keeps the node's own spelling. */
export function nameOfPlace({ address, ip, view, zone }: ClusterNode, kind: PlaceKind): string {
  // The seed may have been given by another name of its host, such as localhost.
  return kind === 'zone' ? (zone ?? view?.zone ?? '') : ip || address.host;
}

/** Kinds of places that distinguish the nodes: with a single host, or without zones, there is no choice. */
export function kindsOfPlaces(nodes: readonly ClusterNode[]): PlaceKind[] {
  return (['host', 'zone'] as const).filter((kind) => {
    const places = new Set(nodes.map((node) => placeOf(node, kind)));
    return places.size > 1 && !places.has('');
  });
}

/** False while a master is away or has open slots, which both commands with --spread refuse. */
export function canSpread(topology: Topology): boolean {
  return slotHolders(topology).every(
    (node) => isUp(node) && node.migrating.length + node.importing.length === 0,
  );
}

/** The failovers that are worth advising. */
export function advisedPromotions(topology: Topology): Promotion[] {
  return kindsOfPlaces(topology.nodes).length > 0 && canSpread(topology) ? spreadingPromotions(topology) : [];
}

export interface Promotion {
  readonly master: ClusterNode;
  readonly replica: ClusterNode;
}

/** A shard and the nodes that may be its master; at least one. */
export interface Choice {
  readonly master: ClusterNode;
  readonly candidates: readonly ClusterNode[];
}

/** Replicas to which the master can hand over without a long pause of its writes. */
export function fitReplicas(topology: Topology, master: ClusterNode): ClusterNode[] {
  const goal = (master.view?.replication.offset ?? 0) - tolerableLagBytes;
  return replicasOf(topology, master.id).filter(
    (node) =>
      isUp(node) && node.suspectedBy.length === 0 && whyBehind(node.view, master.id, goal) === undefined,
  );
}

/** False for a replica with cluster-replica-no-failover. */
export function isElectable({ flags }: ClusterNode): boolean {
  return !flags.includes('nofailover');
}

/** Empty if no failover improves the distribution. */
export function spreadingPromotions(topology: Topology): Promotion[] {
  return choosePromotions(
    inOrder(topology)
      .filter(({ slotCount }) => slotCount > 0)
      .map((master) => ({
        master,
        candidates: [master, ...fitReplicas(topology, master).filter(isElectable)],
      })),
  );
}

interface Zone {
  readonly hosts: Map<string, Host>;
}

interface Host {
  readonly zone: Zone;
  /** The shards whose master is here so far, each with that node. */
  readonly masters: Map<Choice, ClusterNode>;
}

/** A way to give a place one more master: the changes that it takes. */
interface Path {
  readonly place: Host | Zone;
  readonly cost: number;
  readonly changes: readonly { readonly choice: Choice; readonly node: ClusterNode }[];
}

type HostOf = (node: ClusterNode) => Host;

export function choosePromotions(choices: readonly Choice[]): Promotion[] {
  const hostOf = hostsOf(choices);
  const chosen = new Map<Choice, ClusterNode>();
  for (const added of choices) {
    for (const { choice, node } of cheapestPath(added, hostOf, choices.length + 1)?.changes ?? []) {
      hostOf(chosen.get(choice) ?? node).masters.delete(choice);
      hostOf(node).masters.set(choice, node);
      chosen.set(choice, node);
    }
  }
  return [...chosen].flatMap(([{ master }, replica]) => (replica === master ? [] : [{ master, replica }]));
}

/** Zones count only if every candidate has one. */
function hostsOf(choices: readonly Choice[]): HostOf {
  const hasZones = choices.every(({ candidates }) =>
    candidates.every((node) => placeOf(node, 'zone') !== ''),
  );
  const zones = new Map<string, Zone>();
  return (node) => {
    // Otherwise each host is a zone of its own, which keeps the search for a path local.
    const [zoneName, hostName] = [placeOf(node, hasZones ? 'zone' : 'host'), placeOf(node, 'host')];
    const zone = zones.getOrInsertComputed(zoneName, () => ({ hosts: new Map() }));
    return zone.hosts.getOrInsertComputed(hostName, () => ({ zone, masters: new Map() }));
  };
}

/** Bellman-Ford. A failover costs 1; `hostWeight` exceeds the cost of all failovers together. */
function cheapestPath(added: Choice, hostOf: HostOf, hostWeight: number): Path | undefined {
  const best = new Map<Host | Zone, Path>();
  const queue: Path[] = [];
  const reach = (place: Host | Zone, cost: number, changes: Path['changes']): void => {
    if (cost >= (best.get(place)?.cost ?? Number.POSITIVE_INFINITY)) return;
    const path = { place, cost, changes };
    best.set(place, path);
    queue.push(path);
  };
  const reachCandidates = (choice: Choice, cost: number, changes: Path['changes']): void => {
    for (const node of choice.candidates)
      reach(hostOf(node), cost + Number(node !== choice.master), [...changes, { choice, node }]);
  };
  reachCandidates(added, 0, []);
  for (const { place, cost, changes } of queue) {
    if ('hosts' in place) {
      for (const host of place.hosts.values())
        if (host.masters.size > 0) reach(host, cost - hostWeight * (2 * host.masters.size - 1), changes);
    } else {
      reach(place.zone, cost + hostWeight * (2 * place.masters.size + 1), changes);
      for (const [choice, node] of place.masters)
        reachCandidates(choice, cost - Number(node !== choice.master), changes);
    }
  }
  const ends = [...best].flatMap(([place, path]) =>
    'hosts' in place ? [{ path, masters: sumOf(place.hosts.values(), (host) => host.masters.size) }] : [],
  );
  return ends.sort((a, b) => a.masters - b.masters || a.path.cost - b.path.cost)[0]?.path;
}
