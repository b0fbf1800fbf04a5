/** Merges the views of all nodes into one topology. Pure: the survey collects the views. */
import { formatRanges } from '../../protocol/slots/slot-set.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import {
  type ClusterNode,
  countSlots,
  distinctViews,
  hasAddress,
  lineIn,
  type NodeView,
  nodeById,
  type Silence,
  silentFor,
  type Topology,
  whySilent,
} from './topology.ts';

/** True for a node of the cluster, false for a handshake in progress. */
export function isSettled(line: NodeLine): boolean {
  return !line.flags.includes('handshake');
}

/** The line of a view about a node, unless that is only a handshake. */
export function settledLineIn(view: NodeView | undefined, id: string): NodeLine | undefined {
  const line = view && lineIn(view, id);
  return line !== undefined && isSettled(line) ? line : undefined;
}

/** True if the node that sent this line suspects the peer or considers it failed. */
export function isFailing({ flags }: NodeLine): boolean {
  return flags.includes('fail') || flags.includes('fail?');
}

/** Addresses of the nodes that the views list, by ID. The first view that has an address wins. */
export function knownAddresses(views: readonly NodeView[]): Map<string, Address> {
  const addresses = new Map<string, Address>();
  for (const { lines } of distinctViews(views)) {
    for (const line of lines) {
      if (!isSettled(line) || line.flags.includes('noaddr') || line.port === 0) continue;
      const host = line.ip === '' ? line.hostname : line.ip;
      if (host !== '' && !addresses.has(line.id)) addresses.set(line.id, { host, port: line.port });
    }
  }
  return addresses;
}

/** Views come in the order in which the nodes were queried, the seed first. */
export function mergeViews(
  seed: Address,
  views: readonly NodeView[],
  silences: readonly Silence[] = [],
): Topology {
  const viewOf = new Map(views.map((view) => [view.id, view]));
  const silenceAt = new Map(silences.map((silence) => [formatAddress(silence.address), silence]));
  const ids = new Set(views.slice(0, 1).map(({ id }) => id));
  for (const { lines } of distinctViews(views))
    for (const line of lines) if (isSettled(line)) ids.add(line.id);

  const suspectedBy = suspicions(views);
  const nodes = [...ids].flatMap((id) => {
    const line = lineOf(id, viewOf.get(id), views);
    return line === undefined
      ? []
      : [clusterNode(line, viewOf.get(id), views, suspectedBy.get(id) ?? [], silenceAt)];
  });
  return { seed, nodes };
}

/** Replaces the views of a topology. Nodes keep their zones, and those that did not answer the reason. */
export function withViews(topology: Topology, views: readonly NodeView[]): Topology {
  const silences = topology.nodes.flatMap((node) => {
    const { address, silence, silenceKind: kind, refusal, loadedPercent } = node;
    return silence === undefined ? [] : [{ address, reason: whySilent(node), kind, refusal, loadedPercent }];
  });
  const nodes = mergeViews(topology.seed, views, silences).nodes.map((node) => {
    const zone = nodeById(topology, node.id)?.zone;
    return zone === undefined ? node : { ...node, zone };
  });
  return { ...topology, nodes };
}

/** What the node reports about itself, or else the newest report of another: one that was cut off may miss a promotion. */
function lineOf(id: string, own: NodeView | undefined, views: readonly NodeView[]): NodeLine | undefined {
  if (own !== undefined) return lineIn(own, id);
  const lines = distinctViews(views).flatMap((view) => lineIn(view, id) ?? []);
  const [newest, ...others] = lines.sort((a, b) => b.configEpoch - a.configEpoch);
  if (newest === undefined || newest.slots.length === 0) return newest;
  // A failover takes the slots of a master without changing its epoch.
  const emptied = others.find(
    ({ configEpoch, slots }) => configEpoch === newest.configEpoch && slots.length === 0,
  );
  return emptied !== undefined && hasSuccessor(newest, views) ? emptied : newest;
}

/** True if a node that answers claims the same slots with a higher epoch. */
function hasSuccessor({ slots, configEpoch }: NodeLine, views: readonly NodeView[]): boolean {
  return views.some((view) => {
    const own = lineIn(view, view.id);
    return (
      own !== undefined && own.configEpoch > configEpoch && formatRanges(own.slots) === formatRanges(slots)
    );
  });
}

function clusterNode(
  line: NodeLine,
  view: NodeView | undefined,
  views: readonly NodeView[],
  suspectedBy: readonly string[],
  silenceAt: ReadonlyMap<string, Silence>,
): ClusterNode {
  const address = view?.address ?? { host: line.ip === '' ? line.hostname : line.ip, port: line.port };
  // A node may not know its own address yet; nodes that met it do.
  const ip = line.ip || (views.map((other) => lineIn(other, line.id)?.ip).find(Boolean) ?? '');
  const silence = view === undefined ? silenceAt.get(formatAddress(address)) : undefined;
  const refusal = view?.loadedPercent === undefined ? silence?.refusal : 'loading';
  return {
    id: line.id,
    address,
    ip,
    // Hostnames are not gossiped, so a peer that has had no ping from a dead node lacks it.
    hostname:
      view === undefined
        ? line.hostname || (views.map((other) => lineIn(other, line.id)?.hostname).find(Boolean) ?? '')
        : line.hostname,
    busPort: line.busPort,
    role: line.flags.includes('slave') ? 'replica' : 'master',
    masterId: line.masterId,
    flags: line.flags.filter((flag) => flag !== 'myself'),
    slots: line.slots,
    slotCount: countSlots(line.slots),
    migrating: line.migrating,
    importing: line.importing,
    configEpoch: line.configEpoch,
    suspectedBy,
    view,
    ...(view === undefined ? silentFor(silence?.reason ?? notAsked) : { silence: undefined }),
    ...(silence?.kind !== undefined && { silenceKind: silence.kind }),
    ...(silence?.certificate !== undefined && { expiredCertificate: silence.certificate }),
    ...(refusal !== undefined && { refusal, loadedPercent: (view ?? silence)?.loadedPercent }),
  };
}

/** Nodes that flag each node as failing, by ID. */
function suspicions(views: readonly NodeView[]): Map<string, string[]> {
  const suspectedBy = new Map<string, string[]>();
  if (!distinctViews(views).some(({ lines }) => lines.some(isFailing))) return suspectedBy;
  for (const view of views) {
    for (const line of view.lines) {
      if (line.id !== view.id && isFailing(line))
        suspectedBy.getOrInsertComputed(line.id, () => []).push(view.id);
    }
  }
  return suspectedBy;
}

const notAsked = 'its address is unknown';

/** True if a node was left out although it has an address, as by a survey of given nodes only. */
export function isPartial({ nodes }: Topology): boolean {
  return nodes.some((node) => node.silence === notAsked && hasAddress(node));
}
