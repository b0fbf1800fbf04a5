/** Defines the facts that the rules of the preflight judge. */

import type { NodeClient } from '../client/node-client.ts';
import type { PathFault } from '../cluster/addresses/paths.ts';
import type { DataFiles } from '../cluster/checks/data-files.ts';
import type { IndexGap, ModuleHost } from '../cluster/checks/search-indexes.ts';
import type { ClusterNode, NodeView, Topology } from '../cluster/model/topology.ts';
import type { Users } from '../cluster/settings/acl-users.ts';
import type { Setup } from '../cluster/settings/setup.ts';
import type { OperationOptions } from '../context/options.ts';
import type { Remedy } from '../core/advice.ts';
import type { Text } from '../core/text.ts';
import type { Copying } from '../move/migrate/copy-budget.ts';
import type { NodeRef, Plan, Step } from '../plan/plan.ts';
import type { Prediction } from '../plan/predict-roles.ts';
import type { StepOf } from '../plan/steps/kinds.ts';
import type { End, Way } from '../plan/steps/step-kind.ts';
import type { CompactionRule } from '../protocol/modules/compaction.ts';
import type { Modules } from '../protocol/modules/loaded.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import type { ServerVersion } from '../protocol/text/server-replies.ts';
import type { LeftoverKeys } from '../survey/leftover-keys.ts';
import type { DeniedCommand } from '../survey/probe-rights.ts';
import type { RewriteRisk } from '../survey/rewrite-risk.ts';

export interface Facts {
  readonly plan: Plan;
  readonly topology: Topology;
  /** The nodes that the plan wipes first, as they are now. `topology` has them as they are afterwards. */
  readonly wiped?: readonly NodeView[];
  readonly options: OperationOptions;
  readonly flows: readonly Flow[];
  readonly denials: readonly Denial[];
  /** Whose atomic migration moves the slots; undefined if MIGRATE does. */
  readonly dialect: ServerVersion['brand'] | undefined;
  /** True if the masters could migrate the slots atomically, also if the plan uses MIGRATE for its copies. */
  readonly offersAtomic?: boolean;
  /** Set if some moves keep copies of their keys. */
  readonly copying?: Copying | undefined;
  readonly outlook: Outlook;
  readonly setups?: SetupFacts | undefined;
  readonly joiningNodes?: readonly JoiningNodeFacts[];
  /** The users with which applications are logged in to the masters. Only asked if a node may lack one. */
  readonly usersInUse?: readonly string[];
  readonly rewriteRisks?: readonly RewriteRisk[];
  readonly dataFiles?: readonly DataFiles[];
  /** A replica that is removed or gets another master while clients read from it. */
  readonly readReplica?: { readonly name: string; readonly isRemoved: boolean } | undefined;
  readonly modules?: ModuleFacts;
  readonly brokenPaths?: readonly BrokenPath[];
  readonly fragileStreams?: readonly FragileStreams[];
  readonly unreadableStreams?: readonly UnreadableStreams[];
  readonly oldLettuce?: OldLettuce | undefined;
  readonly endedSubscriptions?: readonly EndedSubscriptions[];
  readonly largeSlots?: readonly LargeSlot[];
  readonly leftovers?: Leftovers;
  /** Replicas that change their shard, and that the plan cannot bar from elections meanwhile. */
  readonly unheld?: readonly NodeRef[];
  /** Nodes that may follow a last slot to a master whose data they cannot read, and that the plan cannot pin. */
  readonly unreadable?: readonly { readonly node: NodeRef; readonly target: NodeRef }[];
  readonly misplaced?: readonly MisplacedKeys[];
}

/** A master that gives away its last slot, and has keys of other slots. `keys`: undefined if they cannot be counted. */
export interface MisplacedKeys {
  readonly master: ClusterNode;
  readonly keys: number | undefined;
}

/** A source with streams that an atomic migration would harm. `example`: undefined if trib could not look for them. */
export interface FragileStreams {
  readonly source: string;
  /** "trimmed": they have consumer groups, and have lost messages. "emptied": they may have a node without entries. */
  readonly kind: 'trimmed' | 'emptied';
  readonly example?: Buffer;
}

/** A source with a stream that would crash its target. `example`: undefined if trib could not look at all of them. */
export interface UnreadableStreams {
  readonly source: Server;
  readonly target: Server;
  readonly example: Buffer | undefined;
}

/** The address of one client with Lettuce before 7, and of the node that lists it. */
export interface OldLettuce {
  readonly node: string;
  readonly client: string;
}

/** A node that will unsubscribe clients from shard channels. `isCertain`: false if the slots of its channels are unknown. */
export interface EndedSubscriptions {
  readonly node: string;
  readonly isCertain: boolean;
}

/** A slot whose atomic migration would block its source for `blockMs`, at least half the node timeout. */
export interface LargeSlot {
  readonly source: string;
  readonly slot: number;
  readonly keys: number;
  readonly blockMs: number;
  /** A sentence on why MIGRATE does not move it instead; undefined if it does. */
  readonly obstacle: string | undefined;
}

/** The keys that the targets of an atomic migration have in its slots. */
export interface Leftovers {
  readonly found: readonly LeftoverKeys[];
  /** The names of the targets that could not be asked. */
  readonly uncounted: readonly string[];
}

/** A connection between servers that cannot be made. */
export interface BrokenPath extends Omit<PathFault, 'remedy'> {
  /** A text is a sentence without its full stop. */
  readonly remedy: Text | Remedy;
  /** "A cannot replicate B" */
  readonly effect: Text;
  /** False if the plan can finish without it. */
  readonly isNeeded: boolean;
  readonly onlyFor?: Purpose;
}

/** About a plan that changes settings or users. */
export interface SetupFacts {
  readonly step: StepOf<'set-config' | 'copy-users'>;
  readonly targets: readonly Setup[];
  /** With the other nodes, if the change concerns logins. */
  readonly all: readonly Setup[];
  /** The new value of a password, as an ACL rule. */
  readonly password: string;
}

/** About a node that has yet to join, or that an earlier run has added and that has restarted since. */
export interface JoiningNodeFacts {
  readonly setup: Setup;
  /** That of the member which it should be like. */
  readonly model: Setup;
  /** It was changed at run time, as by a copy that was killed. Only asked for `copySetup`. */
  readonly isUnsaved?: boolean;
  readonly isMember?: boolean;
}

export interface ModuleFacts {
  /** The servers that send keys, and, if they have search indexes, the masters that get them. */
  readonly sources: readonly ModuleHost[];
  readonly targets: readonly ModuleHost[];
  readonly gaps: readonly IndexGap[];
  /** Indexes whose masters all leave the cluster or become replicas. */
  readonly lostIndexes: readonly string[];
  readonly followers: readonly Follower[];
}

/** A replica of a master with modules. */
export interface Follower {
  readonly master: ModuleHost;
  readonly replica: ModuleHost;
  /** True if the plan makes it one; otherwise the plan gives its master keys. */
  readonly isNew: boolean;
}

/** The cluster after the plan. */
export interface Outlook extends Prediction {
  /** min-replicas-to-write of the masters that lose replicas, by ID. */
  readonly minReplicas: ReadonlyMap<string, number>;
}

/** A server that sends or receives keys. */
export interface Server {
  /** "" for the source of an import. */
  readonly id: string;
  readonly address: Address;
  /** "127.0.0.1:7000" */
  readonly name: string;
  /** Includes the statistics of commands. */
  readonly info: InfoFields;
  readonly loadedModules: Modules;
  /** Undefined if CONFIG is denied. */
  readonly settings: ReadonlyMap<string, string> | undefined;
  /** Both are false if CONFIG is denied. */
  readonly hasPassword: boolean;
  readonly lacksMasterauth: boolean;
  /** Undefined if ACL LIST is denied. */
  readonly users: Users | undefined;
  /** The code of each function library by name. */
  readonly libraries: ReadonlyMap<string, string> | 'unsupported' | 'unknown';
  /** True if it moves slots, has consumers of streams, and runs a release that MIGRATE then crashes. */
  readonly hasFatalConsumers?: boolean;
  /** lazyfree-lazy-server-del. Only asked of a Valkey that migrates atomically; undefined if CONFIG is denied. */
  readonly deletesLazily?: boolean | undefined;
}

/** Keys that one step gives to one node. */
export interface Route {
  readonly step: Step;
  readonly way: Way;
  /** Undefined for files, and for a master that does not answer. */
  readonly source: Server | undefined;
  readonly target: Server;
}

export interface Load {
  readonly keys: number;
  /** Those of database 0, if slots move. */
  readonly keysBySlot?: ReadonlyMap<number, number> | undefined;
  /** Estimated growth of the target's memory; undefined if it was not estimated. */
  readonly bytes: number | undefined;
  /** True if the source refuses MEMORY USAGE, so that `bytes` rests on the average size of its keys. */
  readonly hidesSizes?: boolean;
  /**
   * Counts the keys that the target can evict and their former master could not, by that master's policy. The
   * entry for undefined counts the keys of files that record no policy. Only files that were read have this.
   */
  readonly exposedKeys?: ReadonlyMap<string | undefined, number>;
  /** Keys that may be too large for one command to the target. */
  readonly largeKeys: readonly LargeKey[];
  /** Some of the keys. */
  readonly sample: readonly Buffer[];
}

export interface LargeKey {
  readonly key: Buffer;
  readonly bytes: number;
  /** False if `bytes` is the size in memory, because the key is too large to serialize it for a test. */
  readonly isPayload: boolean;
}

/** Something that the source has or may have, and the target cannot read. */
export type Mismatch =
  /** "older snapshot": the master writes an older format for this replica, as long as its data allows that. */
  | { readonly kind: 'format' | 'unknown format' | 'unknown types' | 'older snapshot' }
  | { readonly kind: 'databases'; readonly databases: readonly number[] }
  | { readonly kind: 'modules'; readonly modules: readonly string[] }
  /**
   * Keys of a sync that the target cannot hold. For "hash", `keys` counts the hashes with expiring fields in
   * the whole source. For other types it is estimated from the sample.
   */
  | { readonly kind: 'unholdable'; readonly type: string; readonly keys: number }
  | { readonly kind: 'untested types'; readonly types: readonly string[] }
  /** `type`: "hash" for one whose fields expire, otherwise a type of one of the modules. */
  | {
      readonly kind: 'key';
      readonly key: Buffer;
      readonly type: string;
      readonly modules: readonly string[];
    };

/** The rules of the time series on a route. */
export interface Compactions {
  readonly rules: readonly CompactionRule[];
  /** Why there may be more. `losesRules`: the source has series, and will not tell their rules later either. */
  readonly unread?: { readonly reason: string; readonly losesRules: boolean };
}

export interface Flow extends Route, Load {
  readonly mismatches?: readonly Mismatch[];
  /** Undefined if the source lacks the module. */
  readonly compactions?: Compactions | undefined;
}

/** A command that the plan needs and a server refuses. */
export interface Denial extends DeniedCommand {
  /** Set if the plan can do without the command. */
  readonly onlyFor?: Purpose | undefined;
}

/** "fallback": MIGRATE, after the servers have refused an atomic migration. */
export type Purpose = 'atomic migration' | 'copies' | 'fallback' | 'saving' | 'transactions';

/** `purpose` names a connection of its own. */
export type Connect = (end: End, purpose?: string) => NodeClient;

/** Identifies a server, also one outside the cluster. */
export function keyOfEnd({ id, address }: End): string {
  return id || formatAddress(address);
}

export type WithSource<R extends Route> = R & { readonly source: Server };

export function hasSource<R extends Route>(route: R): route is WithSource<R> {
  return route.source !== undefined;
}

/** True if the target is a master that the step writes keys to. */
export function isWritten({ way }: Route): boolean {
  return way === 'migrate' || way === 'atomic' || way === 'import' || way === 'restore' || way === 'sync';
}

/** The sources and targets, each once. */
export function serversOf(routes: readonly Route[]): Server[] {
  return [...new Set(routes.flatMap(({ source, target }) => [source ?? target, target]))];
}
