/**
 * Compares the addresses at which the nodes list each other. Pure.
 *
 * Without cluster-announce-ip, a node lists a peer at the address from which its PINGs come, and itself at the one at which
 * it got its last MEET. Each node gives clients its own list. Source: cluster_legacy.c nodeUpdateAddressIfNeeded.
 */

import { groupBy } from '../../core/collections.ts';
import { isLoopback } from '../../protocol/text/addresses.ts';
import { ipFamily, isPrivate, isRoutable, sharedBits } from '../../protocol/text/ips.ts';
import { serverHas } from '../../protocol/text/server-replies.ts';
import { isFailing } from '../model/merge.ts';
import {
  answeringNodes,
  type ClusterNode,
  distinctViews,
  lineIn,
  type NodeView,
  type Topology,
  viewsOf,
} from '../model/topology.ts';
import { dataPortOf, type Network } from './endpoints.ts';
import { loopbackSourceFault, otherNetworkFault, type PathFault, pathEndOf } from './paths.ts';

export type Listing = Pick<NodeView, 'id' | 'lines' | 'kind'>;

/** Undefined unless the link works: any other address may be outdated. */
export function listedIp(view: Listing, id: string): string | undefined {
  const line = lineIn(view, id);
  return line?.linkState === 'connected' && !isFailing(line) && line.ip !== '' ? line.ip : undefined;
}

/** The address at which peers are connected to a node. Of several, the one that the node lists itself. */
export function knownIp(views: readonly Listing[], id: string): string | undefined {
  const own = views.find((view) => view.id === id);
  const ips = byFrequency(ipsAtPeers(views, id));
  const usable = ips.some(isRoutable) ? ips.filter(isRoutable) : ips;
  return usable.find((ip) => own !== undefined && ip === listedIp(own, id)) ?? usable[0];
}

export interface AddressMismatch {
  readonly node: ClusterNode;
  /** Its address in the network of most nodes. */
  readonly ip: string;
  /** The views that list another one. */
  readonly strays: readonly NodeView[];
  /** A setting of one of them that causes it, if settings were queried. */
  readonly fault: PathFault | undefined;
}

/** The nodes that are listed at several addresses. */
export function addressMismatches(topology: Topology): AddressMismatch[] {
  const views = comparable(viewsOf(topology));
  const distinct = distinctViews(views);
  const nodes = answeringNodes(topology);
  const disputed = nodes.filter(
    ({ id }) => new Set(distinct.flatMap((view) => listedIp(view, id) ?? [])).size > 1,
  );
  if (disputed.length === 0) return [];
  // The node's own line decides between addresses that are equally frequent.
  const ipsOf = ({ id, ip }: ClusterNode): string[] =>
    byFrequency(ipsAtPeers(views, id).sort((a, b) => Number(b === ip) - Number(a === ip))).filter(isRoutable);
  const usual = nodes.flatMap((node) => ipsOf(node).slice(0, 1));
  const areAllTranslated = nodes.every((node) => !ipsOf(node).includes(node.ip));
  return disputed.flatMap((node) => {
    const candidates = ipsOf(node);
    const votes = usual.flatMap((voter) => nearest(candidates, voter) ?? []);
    const [ip] = byFrequency([...candidates, ...votes]);
    if (ip === undefined) return [];
    const strays = views.filter((view) => (listedIp(view, node.id) ?? ip) !== ip);
    // Behind NAT, only the node itself sees its inner address.
    const isBehindNat =
      strays.every(({ id }) => id === node.id) &&
      !isLoopback(node.ip) &&
      (areAllTranslated || (isPrivate(node.ip) && ipFamily(ip) === 4 && !isPrivate(ip)));
    const [fault] = strays.flatMap((view) => {
      const end = view.id === node.id ? undefined : pathEndOf({ address: view.address, view });
      return (end && otherNetworkFault(end, listedIp(view, node.id) ?? '', ip)) ?? [];
    });
    return isBehindNat ? [] : [{ node, ip, strays, fault: bindFault(topology, [node]) ?? fault }];
  });
}

/** A setting that gives clients a wrong address of a member, if settings were queried. */
export function addressFault(topology: Topology): PathFault | undefined {
  return (
    bindFault(topology, listedAtLoopback(topology)) ??
    addressMismatches(topology).find(({ fault }) => fault)?.fault
  );
}

/** The views of the other nodes that are connected to this one at a loopback address. */
export function peersOverLoopback(topology: Topology, { id }: ClusterNode): NodeView[] {
  return viewsOf(topology).filter((view) => view.id !== id && isLoopback(listedIp(view, id) ?? ''));
}

/** The bind that makes peers list these nodes at a loopback address: their own, or that of the peer to which they connect back. */
export function bindFault(topology: Topology, nodes: readonly ClusterNode[]): PathFault | undefined {
  const ids = new Set(
    nodes.flatMap((node) => peersOverLoopback(topology, node).flatMap(({ id }) => [node.id, id])),
  );
  return loopbackSourceFault(topology.nodes.flatMap((node) => (ids.has(node.id) && pathEndOf(node)) || []));
}

/** The members that some nodes list at a loopback address, unless the whole cluster is on loopback. */
export function listedAtLoopback(topology: Topology): ClusterNode[] {
  if (!topology.nodes.some(({ ip }) => isRoutable(ip))) return [];
  const views = distinctViews(viewsOf(topology));
  return topology.nodes.filter(({ id }) => views.some((view) => isLoopback(listedIp(view, id) ?? '')));
}

/** Valkey can list other addresses to IPv6 clients than to IPv4 clients. */
function comparable(views: readonly NodeView[]): NodeView[] {
  const [family] = byFrequency(views.map(({ address }) => ipFamily(address.host)));
  const usual = views.filter(({ brand, address }) => brand !== 'valkey' || ipFamily(address.host) === family);
  const sharesAddress = (view: NodeView): boolean =>
    view.lines.some(({ id, ip }) => usual.some((other) => listedIp(other, id) === ip));
  return views.filter((view) => usual.includes(view) || sharesAddress(view));
}

function ipsAtPeers(views: readonly Listing[], id: string): string[] {
  return views.flatMap((view) => (view.id === id ? [] : (listedIp(view, id) ?? [])));
}

function nearest(ips: readonly string[], to: string): string | undefined {
  return ips.toSorted((a, b) => sharedBits(b, to) - sharedBits(a, to))[0];
}

/** Each value once, the most frequent first. */
function byFrequency<T>(values: readonly T[]): T[] {
  return [...groupBy(values, (value) => value)]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([one]) => one);
}

/** True for a replica that uses another address than the one at which its bus reaches its master. Valkey can hide that one. */
export function usesFormerAddress(view: NodeView): boolean {
  const masterId = lineIn(view, view.id)?.masterId ?? '';
  const [ip, used] = [listedIp(view, masterId), view.replication.source];
  // A bundled node behind mapped ports lists the address for clients too.
  const isMapped = serverHas(view, 'announces-mapped-ports') && used?.port !== lineIn(view, masterId)?.port;
  return view.brand !== 'valkey' && !isMapped && ip !== undefined && (used?.host ?? ip) !== ip;
}

/**
 * True if a replica connects to another port than the one that its master uses for replication. This needs
 * the settings of both nodes, because CLUSTER NODES lists the port for trib, which can be the TLS port or a
 * port for clients.
 */
export function usesFormerPort(
  view: NodeView,
  own: Network | undefined,
  ofMaster: Network | undefined,
): boolean {
  const master = lineIn(view, lineIn(view, view.id)?.masterId ?? '');
  const used = view.replication.source;
  if (serverHas(view, 'announces-mapped-ports') || used === undefined || master === undefined) return false;
  const port = dataPortOf(ofMaster, own?.replication ?? 'plain', master.port);
  return listedIp(view, master.id) !== undefined && used.port !== port && used.port !== master.port;
}
