/**
 * Models a cluster: an immutable snapshot of the views of all nodes. A node's own report decides its role, slots and
 * epoch; the reports of other nodes are kept, so that disagreements can be found.
 */

import { groupBy } from '../../core/collections.ts';
import { rendered } from '../../core/render.ts';
import { shortId } from '../../core/short-id.ts';
import { joinText, type Text } from '../../core/text.ts';
import type { Modules } from '../../protocol/modules/loaded.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { type Address, byAddress, isLoopback, mention } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import type { NodeLine, OpenSlot } from '../../protocol/text/nodes.ts';
import type { SlotMigration } from '../../protocol/text/slot-migrations.ts';
import type { Validity } from '../../protocol/text/validity.ts';
import type { Users } from '../settings/acl-users.ts';

/** What one node reported. */
export interface NodeView {
  readonly id: string;
  /** Address at which it was queried. */
  readonly address: Address;
  /** Set if that is a name for the IP address that it announces. */
  readonly isNameOfOwnIp?: true;
  /** Its CLUSTER NODES. */
  readonly lines: readonly NodeLine[];
  /** The same object for views whose lines differ only in ping times and in which node is "myself". */
  readonly kind?: object | undefined;
  /** Its cluster_state: "fail" if it refuses clients. */
  readonly state: 'ok' | 'fail';
  readonly currentEpoch: number;
  /** Keys in all databases. */
  readonly keyCount: number;
  /** Those of them that can expire, and the keys that have expired since its start. A detached replica keeps expired keys. */
  readonly expiry?: { readonly volatile: number; readonly expired: number };
  /** The keys that have neither expired nor moved away. Counted only on a detached replica that seems to have more than its master. */
  readonly liveKeys?: number | undefined;
  /** Counted only if its role does not tell which slots its keys belong to. */
  readonly keysBySlot?: ReadonlyMap<number, number>;
  /** Why `keysBySlot` is missing although it is needed. */
  readonly countFailure?: string;
  /** used_memory and maxmemory (0: no limit), if they were queried. */
  readonly memory?: { readonly usedBytes: number; readonly maxBytes: number } | undefined;
  /** Present while it loads a data set. */
  readonly loadedPercent?: number | undefined;
  readonly uptimeSeconds?: number | undefined;
  /** Seconds since each node that it flags as failing last answered, by ID; without those that never answered it. */
  readonly failedSeconds?: ReadonlyMap<string, number> | undefined;
  /** For a replica: true if the link to its master is up. */
  readonly masterLinkUp: boolean | undefined;
  readonly replication: Replication;
  readonly statistics?: Statistics;
  /** How many shard channels have subscribers on it. */
  readonly shardChannels?: number | undefined;
  readonly version: string;
  /** Brand of the server; Redis unless INFO names another. */
  readonly brand?: 'redis' | 'valkey' | undefined;
  /** INFO's run_id, which changes with each start of the server. */
  readonly runId?: string | undefined;
  /** A bundled node, which reports a version of Redis. */
  readonly isBundled?: true;
  /** Its availability zone (setting availability-zone of Valkey), or "". */
  readonly zone: string;
  /** The IDs of the replicas in its CLUSTER SLOTS. Only a wait for the condition "listed" asks for them. */
  readonly listedReplicaIds?: readonly string[];
  /** Settings that should be the same on all nodes, if they were queried. Passwords are replaced by numbers. */
  readonly settings: ReadonlyMap<string, string> | undefined;
  /** The port at which it has shown trib a certificate that is valid only for servers. */
  readonly serverOnlyAt?: number | undefined;
  /** The dates of the TLS certificate that it has shown trib, or of an authority that expires sooner. */
  readonly certificate?: Validity | undefined;
  /** Its ACL users, queried together with the settings. */
  readonly users?: Users | undefined;
  /** Its INFO, queried together with the settings. */
  readonly info?: InfoFields | undefined;
  /** Its modules; empty unless the settings were queried. */
  readonly modules?: Modules;
  /** Present if a check has found that it holds writes. */
  readonly pause?: Pause | undefined;
  /** Atomic slot migrations in progress, if they were queried and the server supports them. */
  readonly migrations?: readonly MeasuredMigration[] | undefined;
}

/** A migration with its progress, if its source reports it. */
export interface MeasuredMigration extends SlotMigration {
  /** Keys in its slots. */
  readonly keys?: number | undefined;
  readonly keysSent?: number | undefined;
}

/** Counted since the start of a server, or its last CONFIG RESETSTAT. */
export interface Statistics {
  /** Those that it has received in elections. */
  readonly votes: number;
  /** The partial resynchronizations that it has refused. */
  readonly refusedResyncs: number;
}

/** A CLIENT PAUSE. */
export interface Pause {
  /** Undefined if the server does not report it. */
  readonly leftMs?: number;
}

export interface Replication {
  /** Bytes of the replication stream that it has written (master) or applied (replica). */
  readonly offset: number | undefined;
  /** True while a replica receives a full synchronization. */
  readonly syncing: boolean;
  /** True while a replica of this master awaits or receives one. */
  readonly isCopying?: boolean;
  /** How many replicas do. */
  readonly copies?: number;
  /** Seconds since a replica last received data from its master. */
  readonly silentSeconds: number | undefined;
  /** Replication ID: names the history to which the offset belongs. */
  readonly id?: string | undefined;
  /** The history that the present one continues, and the offset at which they part. */
  readonly former?: { readonly id: string; readonly offset: number } | undefined;
  /** The address from which a replica replicates. */
  readonly source?: Address | undefined;
  /** Seconds since a replica lost its link; -1 if it has had none since it started. */
  readonly downSeconds?: number | undefined;
}

/** Why a node that runs does not serve trib. "denied": the login. "stale": a replica replies MASTERDOWN. */
export type Refusal = 'loading' | 'busy' | 'max-clients' | 'denied' | 'protected' | 'stale' | 'not-clustered';

/** A node that did not answer or refused. */
export interface Silence {
  readonly address: Address;
  /** The reason, for an operator. */
  readonly reason: Text;
  /**
   * "no-reply": it has accepted the connection. "displaced": another node uses its address. "tls": it counts
   * as denied, but a certificate was refused and no login was tried. "no-pong": it does not answer the PINGs
   * of its peers either.
   */
  readonly kind?: 'no-reply' | 'no-pong' | 'displaced' | 'tls' | undefined;
  readonly refusal?: Refusal | undefined;
  readonly loadedPercent?: number | undefined;
  /** The dates of its TLS certificate, if that has expired. */
  readonly certificate?: Validity | undefined;
}

export interface ClusterNode {
  readonly id: string;
  /** Address at which trib reaches it. */
  readonly address: Address;
  /** Its address inside the cluster, or "" if unknown. */
  readonly ip: string;
  readonly hostname: string;
  /** Its cluster-announce-human-nodename, if that was queried. */
  readonly humanName?: string | undefined;
  /**
   * Its zone as the operator has given it or, if the node does not answer, as a peer reports it.
   * `nameOfPlace` also considers the zone that the node reports itself.
   */
  readonly zone?: string | undefined;
  readonly busPort: number;
  readonly role: 'master' | 'replica';
  readonly masterId: string | undefined;
  /** Without "myself"; for the flags that other nodes gave it (fail, fail?) see `suspectedBy`. */
  readonly flags: readonly string[];
  readonly slots: readonly SlotRange[];
  readonly slotCount: number;
  readonly migrating: readonly OpenSlot[];
  readonly importing: readonly OpenSlot[];
  readonly configEpoch: number;
  /** IDs of the nodes that flag it as failing. */
  readonly suspectedBy: readonly string[];
  readonly view: NodeView | undefined;
  readonly silence: string | undefined;
  /** @internal The same before it was rendered, if it has parts. `whySilent` reads it. */
  readonly silenceText?: Text;
  readonly silenceKind?: Silence['kind'];
  /** The dates of its TLS certificate, if trib could not ask it because that has expired. */
  readonly expiredCertificate?: Validity | undefined;
  /** Newer servers tell their view while they load, so a node may have both. */
  readonly refusal?: Refusal | undefined;
  readonly loadedPercent?: number | undefined;
}

export interface Topology {
  /** The node at which the survey began. */
  readonly seed: Address;
  /** The seed first, then in the order of the seed's CLUSTER NODES, then nodes that only others know. */
  readonly nodes: readonly ClusterNode[];
  /** Nodes that are no members, at the address of a member or at one that the operator listed. */
  readonly outsiders?: readonly ClusterNode[];
  /** The operator's other addresses that led to further nodes. */
  readonly listed?: readonly Address[];
  /** The operator's other addresses at which nothing answers, if the seed knows no other node. */
  readonly unanswered?: readonly Address[];
  /** The operator has said that no nodes share a data file. */
  readonly separateVolumes?: true;
}

export function countSlots(ranges: readonly SlotRange[]): number {
  return ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}

/** The seed first, then by address: the order of CLUSTER NODES has no meaning. */
export function inOrder({ nodes: [seed, ...others] }: Topology): ClusterNode[] {
  return seed === undefined ? [] : [seed, ...others.sort(byAddress)];
}

export function mastersOf(topology: Topology): ClusterNode[] {
  return topology.nodes.filter((node) => node.role === 'master');
}

/** Masters that have slots. */
export function slotHolders(topology: Topology): ClusterNode[] {
  return mastersOf(topology).filter(({ slotCount }) => slotCount > 0);
}

export function answeringNodes(topology: Topology): ClusterNode[] {
  return topology.nodes.filter(({ view }) => view !== undefined);
}

const replicasByMaster = new WeakMap<Topology['nodes'], Map<string | undefined, ClusterNode[]>>();

export function replicasOf({ nodes }: Topology, masterId: string): ClusterNode[] {
  const index = replicasByMaster.getOrInsertComputed(nodes, () => groupBy(nodes, (node) => node.masterId));
  return [...(index.get(masterId) ?? [])];
}

const nodesById = new WeakMap<Topology['nodes'], ReadonlyMap<string, ClusterNode>>();

export function nodeById({ nodes }: Topology, id: string): ClusterNode | undefined {
  const index = nodesById.getOrInsertComputed(
    nodes,
    () => new Map(nodes.toReversed().map((node) => [node.id, node])),
  );
  return index.get(id);
}

/** Positions of lines by ID: lineIn runs once per node and view. */
const indexes = new WeakMap<object, ReadonlyMap<string, number>>();

export function lineIn(view: Pick<NodeView, 'lines' | 'kind'>, id: string): NodeLine | undefined {
  const index = indexes.getOrInsertComputed(
    view.kind ?? view,
    () => new Map(view.lines.map(({ id }, at) => [id, at])),
  );
  const at = index.get(id);
  return at === undefined ? undefined : view.lines[at];
}

/** The address that a node announces to its peers; undefined if it does not know it yet. */
export function announcedBy(view: NodeView): Address | undefined {
  const own = lineIn(view, view.id);
  const host = own?.ip || own?.hostname;
  return own === undefined || !host ? undefined : { host, port: own.port };
}

/** True if trib has reached the node under the hostname that it announces. */
export function isAtOwnHostname(view: NodeView): boolean {
  return lineIn(view, view.id)?.hostname === view.address.host;
}

/** Where a node runs: its announced address if trib reaches it through a port on loopback, else the one that trib uses. */
export function homeAddressOf({ address, view }: Pick<ClusterNode, 'address' | 'view'>): Address {
  const announced = view && announcedBy(view);
  return announced !== undefined && isLoopback(address.host) && !isLoopback(announced.host)
    ? announced
    : address;
}

/** The first view of each kind. In a healthy cluster of 1000 nodes that is one. */
export function distinctViews(views: readonly NodeView[]): NodeView[] {
  return [...new Map(views.toReversed().map((view) => [view.kind ?? view, view])).values()].reverse();
}

export function viewsOf(topology: Topology): NodeView[] {
  return topology.nodes.flatMap(({ view }) => (view === undefined ? [] : [view]));
}

type Named = Pick<ClusterNode, 'address'> & Partial<Pick<ClusterNode, 'id'>>;

/** Returns the words that `mention` has for a node, for a command, a key or JSON. */
export function nameOfNode(node: Named): string {
  return mention(node).words;
}

/** @internal Returns the `silence` of a node as a text. It is empty for a node that answers. */
export function whySilent({ silence = '', silenceText }: Pick<ClusterNode, 'silence' | 'silenceText'>): Text {
  return silenceText ?? silence;
}

/** @internal Returns the fields of a node that does not answer for this reason. */
export function silentFor(reason: Text): Pick<ClusterNode, 'silence' | 'silenceText'> {
  return { silence: rendered(reason), ...(typeof reason !== 'string' && { silenceText: reason }) };
}

/** False for a node that others list without an address. */
export function hasAddress({ address }: Pick<ClusterNode, 'address'>): boolean {
  return address.host !== '' && address.port > 0;
}

export function namesOf(nodes: readonly Named[]): Text {
  return joinText(nodes.map(mention), ', ');
}

/** The address of a node by ID, or a short ID if the topology lacks it. */
export function nameOfId(topology: Topology, id: string): string {
  const node = nodeById(topology, id);
  return node === undefined ? shortId(id) : nameOfNode(node);
}

/** The master of each slot by the masters' own reports; the greatest epoch wins. Undefined: unassigned. */
export function slotOwners(topology: Topology): (ClusterNode | undefined)[] {
  const owners: (ClusterNode | undefined)[] = new Array(SLOT_COUNT).fill(undefined);
  // The winner comes last: of masters with the same epoch, that is the one listed first.
  const masters = mastersOf(topology).sort((a, b) => b.configEpoch - a.configEpoch);
  for (const node of masters.reverse()) {
    for (const { first, last } of node.slots) owners.fill(node, first, last + 1);
  }
  return owners;
}

/** ID of each slot's owner as one node sees it. */
export function ownersSeenBy({ lines }: Pick<NodeView, 'lines'>): (string | undefined)[] {
  const owners: (string | undefined)[] = new Array(SLOT_COUNT).fill(undefined);
  for (const { id, slots } of lines) {
    for (const { first, last } of slots) owners.fill(id, first, last + 1);
  }
  return owners;
}

/** Canonical form of slots and owners: equal for views that agree about slots. */
export function slotSignature(lines: readonly NodeLine[]): string {
  return lines
    .filter((line) => line.slots.length > 0)
    .map((line) => `${line.id}:${line.slots.map(({ first, last }) => `${first}-${last}`).join(',')}`)
    .sort()
    .join('|');
}

export function allAgreeAboutSlots(views: readonly NodeView[]): boolean {
  return new Set(distinctViews(views).map((view) => slotSignature(view.lines))).size <= 1;
}
