/**
 * Models a group: Sentinels, the masters that they watch, and the replicas. An immutable snapshot of what each of them
 * reported. If Sentinels disagree about a master, the highest config epoch decides, as it does among them.
 */

import type { Pause } from '../cluster/model/topology.ts';
import type { Users } from '../cluster/settings/acl-users.ts';
import { minBy } from '../core/collections.ts';
import { joinText, type Text } from '../core/text.ts';
import { type Address, byAddress, formatAddress, mention, sameAddress } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';

/** A Sentinel in the list of another one. */
export interface ListedSentinel {
  readonly id: string;
  readonly address: Address;
  readonly flags: readonly string[];
}

/** A master or replica in the list of a Sentinel. */
export interface ListedServer {
  readonly address: Address;
  readonly flags: readonly string[];
  /** The run ID in its last INFO, and the age of that reply. Undefined if the Sentinel has had none. */
  readonly seen?: { readonly runId: string; readonly agoMs: number } | undefined;
  /** Milliseconds since it last answered a PING of the Sentinel. */
  readonly silentMs: number;
  /** The Sentinel knows this replica without listing it, so trib has taken it from the master. */
  readonly isUnannounced?: true;
}

/** What one Sentinel reports about one master. */
export interface MasterView extends ListedServer {
  readonly name: string;
  readonly configEpoch: number;
  readonly quorum: number;
  readonly downAfterMs: number;
  readonly failoverTimeoutMs: number;
  readonly parallelSyncs: number;
  /** Without the Sentinel itself. */
  readonly sentinels: readonly ListedSentinel[];
  readonly replicas: readonly ListedServer[];
  /** True if the Sentinel counts more replicas than it lists, as it does with `replica-announced no`. */
  readonly hidesReplicas?: boolean;
}

export interface SentinelView {
  readonly version: string;
  /** INFO's run_id, which identifies the process. */
  readonly runId: string;
  /** True while the Sentinel distrusts its clock and takes no action. */
  readonly tilt: boolean;
  readonly masters: readonly MasterView[];
}

export interface SentinelNode {
  /** SENTINEL MYID; "" if neither the Sentinel nor another one reports it. */
  readonly id: string;
  readonly address: Address;
  readonly view: SentinelView | undefined;
  /** Why it does not answer; undefined if it does. */
  readonly silence: string | undefined;
}

/** What a master or replica reports about itself. */
export interface ServerView {
  readonly runId: string;
  readonly role: 'master' | 'replica';
  /** For a replica: its master as it reports it. */
  readonly master: Address | undefined;
  readonly linkUp: boolean | undefined;
  /** -1 if it has had no link since it started. */
  readonly linkDownSeconds: number | undefined;
  /** True while a replica receives a full synchronization. */
  readonly syncing: boolean;
  /** True while the server reads its data from disk and refuses clients. */
  readonly loading: boolean;
  readonly offset: number | undefined;
  /** ID of the history that it replicates: the same for a master and all servers below it. */
  readonly replicationId: string | undefined;
  /** The history that it had before this one, and the first offset that is not part of it. */
  readonly former?: { readonly replicationId: string; readonly endOffset: number } | undefined;
  readonly uptimeSeconds?: number | undefined;
  /** replica-priority; 0: never promoted. */
  readonly priority: number | undefined;
  readonly keyCount: number;
  readonly version: string;
  readonly brand: 'redis' | 'valkey';
  /** Undefined if CONFIG is denied. Passwords are replaced by numbers. */
  readonly settings: ReadonlyMap<string, string> | undefined;
  /** Undefined if ACL LIST is denied. Hashes are replaced by numbers. */
  readonly users?: Users | undefined;
  /** The INFO of a master, in a check. */
  readonly info?: InfoFields | undefined;
  /** Present if a check has found that it holds writes. */
  readonly pause?: Pause | undefined;
  /** True if a check has waited without success for a connected replica to apply what its master had. */
  readonly isStalled?: boolean | undefined;
}

export interface Server {
  /** Its run ID, by its own report or else that of the Sentinels; "" if unknown. */
  readonly id: string;
  readonly address: Address;
  /** Its role according to the Sentinels. */
  readonly role: 'master' | 'replica';
  readonly view: ServerView | undefined;
  readonly silence: string | undefined;
  /** Nothing listens at its address. */
  readonly isRefused?: boolean;
}

export interface WatchedMaster {
  readonly name: string;
  readonly configEpoch: number;
  readonly master: Server;
  /** By address. */
  readonly replicas: readonly Server[];
}

export interface Group {
  /** The Sentinel at which the survey began. */
  readonly seed: Address;
  /** The seed first, then by address. */
  readonly sentinels: readonly SentinelNode[];
  /** By name. */
  readonly masters: readonly WatchedMaster[];
}

/** The answers of servers, by address. */
export type ServerAnswers = ReadonlyMap<string, Pick<Server, 'view' | 'silence' | 'isRefused'>>;

/** A Sentinel that answered, with its view of one master. */
export interface Watcher {
  readonly sentinel: SentinelNode;
  readonly view: MasterView;
}

export function nameOf({ address }: { readonly address: Address }): string {
  return formatAddress(address);
}

export function namesOf(nodes: readonly { readonly address: Address }[]): Text {
  return joinText(nodes.map(mention), ', ');
}

export function serversOf({ master, replicas }: WatchedMaster): readonly Server[] {
  return [master, ...replicas];
}

/** Sentinels that answer and watch the master. */
export function watchersOf({ sentinels }: Pick<Group, 'sentinels'>, name: string): Watcher[] {
  return sentinels.flatMap((sentinel) => {
    const view = sentinel.view?.masters.find((master) => master.name === name);
    return view === undefined ? [] : [{ sentinel, view }];
  });
}

export function sentinelsOf(watchers: readonly Watcher[]): SentinelNode[] {
  return watchers.map(({ sentinel }) => sentinel);
}

/** The view with the highest config epoch. */
export function latestView(watchers: readonly Watcher[]): MasterView | undefined {
  return minBy(watchers, ({ view }) => -view.configEpoch)?.view;
}

/** What all these Sentinels report about all their masters. */
export function masterViewsOf(sentinels: readonly SentinelNode[]): MasterView[] {
  return sentinels.flatMap(({ view }) => view?.masters ?? []);
}

/** Addresses of the masters and replicas in these views, each once. */
export function listedServers(views: readonly MasterView[]): Address[] {
  const listed = views.flatMap((master) => [master, ...master.replicas]);
  return [...new Map(listed.map(({ address }) => [formatAddress(address), address])).values()];
}

/** The latest that any Sentinel has heard from the server at an address. */
export function lastSeen(sentinels: readonly SentinelNode[], address: Address): ListedServer['seen'] {
  return masterViewsOf(sentinels)
    .flatMap((master) => [master, ...master.replicas])
    .flatMap((listed) => (sameAddress(listed.address, address) && listed.seen) || [])
    .sort((a, b) => a.agoMs - b.agoMs)[0];
}

export function groupOf(seed: Address, given: readonly SentinelNode[], answers: ServerAnswers): Group {
  const isSeed = ({ address }: SentinelNode): boolean => sameAddress(address, seed);
  const others = given.filter((sentinel) => !isSeed(sentinel)).sort(byAddress);
  const sentinels = [...given.filter(isSeed), ...others];
  const names = new Set(masterViewsOf(sentinels).map(({ name }) => name));
  const masters = [...names].sort().flatMap((name) => masterOf(name, sentinels, answers) ?? []);
  return { seed, sentinels, masters };
}

function masterOf(
  name: string,
  sentinels: readonly SentinelNode[],
  answers: ServerAnswers,
): WatchedMaster | undefined {
  const watchers = watchersOf({ sentinels }, name);
  const latest = latestView(watchers);
  if (latest === undefined) return undefined;
  const server = (address: Address, role: Server['role']): Server => {
    const answer = answers.get(formatAddress(address)) ?? { view: undefined, silence: 'it was not queried' };
    return { id: answer.view?.runId ?? lastSeen(sentinels, address)?.runId ?? '', address, role, ...answer };
  };
  const replicas = listedServers(watchers.map(({ view }) => view)).filter(
    (address) => formatAddress(address) !== formatAddress(latest.address),
  );
  return {
    name,
    configEpoch: latest.configEpoch,
    master: server(latest.address, 'master'),
    replicas: replicas.map((address) => server(address, 'replica')).sort(byAddress),
  };
}
