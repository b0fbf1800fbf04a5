/** Gives nodes the zones that the operator has listed, and says where that list does not fit the cluster. Pure. */

import { TribError } from '../../core/errors.ts';
import { foreign } from '../../core/secrets.ts';
import { shortList } from '../../core/short-list.ts';
import { say, type Text } from '../../core/text.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { listNodes } from '../findings/finding.ts';
import { nameOfPlace, placeOf } from '../placement/master-spread.ts';
import { spellingWarnings, zoneKey } from '../placement/zone-names.ts';
import { announcedBy, type ClusterNode, hasAddress, type Topology } from './topology.ts';

/** A `Layout` is such a list. */
export interface Zones {
  readonly nodes: readonly { readonly address: Address; readonly zone?: string | undefined }[];
  /** Where the list comes from, for messages. */
  readonly file?: string | undefined;
}

export function withZones(topology: Topology, zones: Zones | undefined): Topology {
  return zones ? { ...topology, nodes: topology.nodes.map(placerFor(zones)) } : topology;
}

/** The result returns a node with its listed zone, or the same object if it has none. */
export function placerFor(zones: Zones | undefined): (node: ClusterNode) => ClusterNode {
  const zoneAt = new Map(zones?.nodes.map(({ address, zone }) => [keyOf(address), zone]));
  return (node) => {
    const port = ((node.view && announcedBy(node.view)) ?? node.address).port;
    // The hostname comes first: a pod keeps it, while its IP address may pass to another.
    const addresses = [{ host: node.hostname, port }, { host: node.ip, port }, node.address];
    const zone = addresses.map((address) => zoneAt.get(keyOf(address))).find(Boolean);
    return zone ? { ...node, zone } : node;
  };
}

function keyOf({ host, port }: Address): string {
  return `${host.toLowerCase().replace(/^localhost$/, '127.0.0.1')} ${port}`;
}

/** A sentence for each way in which the list does not fit these nodes, and one for differing spellings. */
export function zoneWarnings(nodes: readonly ClusterNode[], zones: Zones | undefined): Text[] {
  const misfits = zones ? [gapIn(nodes.filter(hasAddress), zones), conflictIn(nodes, zones)] : [];
  const names = nodes.map(placerFor(zones)).map((node) => nameOfPlace(node, 'zone'));
  return [...misfits.flatMap((text) => text ?? []), ...spellingWarnings(names)];
}

/** Like `zoneWarnings`, for a new cluster. Several spellings in the list itself got their warning earlier. */
export function newClusterWarnings(nodes: readonly ClusterNode[], zones: Zones | undefined): Text[] {
  const listed = zones?.nodes.map(({ zone = '' }) => zone) ?? [];
  const placed = nodes.map(placerFor(zones));
  const names = placed.map((node) => nameOfPlace(node, 'zone'));
  return [
    ...(spellingWarnings(listed).length > 0 ? [] : spellingWarnings(names)),
    ...(listed.some(zoneKey) ? missingZones(placed) : []),
  ];
}

/** Returns a sentence about the nodes that get no zone from the file or from their server, or none. */
function missingZones(placed: readonly ClusterNode[]): Text[] {
  const missing = placed.filter((node) => placeOf(node, 'zone') === '');
  if (missing.length === 0) return [];
  const names = shortList(missing.map(({ address }) => mention(address)));
  return [
    say`Masters and replicas may be spread badly over the zones, because the topology file has no zone for ${names}.`,
  ];
}

/** For plans that choose nodes by zone. Throws a TribError ("usage") if a node that answers has none. */
export function requireZones(nodes: readonly ClusterNode[], zones: Zones | undefined): void {
  const answering = nodes.filter(({ view }) => view !== undefined);
  const gap = zones && gapIn(answering, zones);
  if (!gap) return;
  throw new TribError('usage', gap, {
    reason: 'invalid-input',
    hint: 'List each node with its zone, by its IP address or the hostname that it announces, and its port.',
  });
}

function gapIn(nodes: readonly ClusterNode[], zones: Zones): Text | undefined {
  const placed = nodes.map(placerFor(zones));
  if (placed.every((node, at) => node === nodes[at]))
    return `No node of this cluster has a zone in ${originOf(zones)}, under its IP address or announced hostname.`;
  const missing = placed.filter((node) => placeOf(node, 'zone') === '');
  if (missing.length === 0) return undefined;
  return say`Zones cannot be compared, because ${originOf(zones)} has none for ${listNodes(missing)}.`;
}

function conflictIn(nodes: readonly ClusterNode[], zones: Zones): Text | undefined {
  const [first, ...others] = nodes
    .map(placerFor(zones))
    .filter((node) => node.view?.zone && zoneKey(node.view.zone) !== placeOf(node, 'zone'));
  if (first?.view === undefined) return undefined;
  const more = others.length === 0 ? '' : say`; it also overrides the zone of ${listNodes(others)}`;
  return say`${mention(first)} reports zone ${foreign(first.view.zone)}, but trib uses ${foreign(nameOfPlace(first, 'zone'))} from ${originOf(zones)}${more}.`;
}

function originOf({ file }: Zones): string {
  return file ?? 'the option "zones"';
}
