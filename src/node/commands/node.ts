/**
 * Interfaces of the node for commands. `DataNode` is for data commands; `CommandNode` adds what the dispatcher
 * needs. The node.ts of each higher folder adds more; node-parts.ts implements all of them.
 */
import type { Clock } from '../../core/clock.ts';
import type { Random } from '../../core/random.ts';
import type { Config } from '../config/config.ts';
import type { Log } from '../config/log.ts';
import type { Stats } from '../config/stats.ts';
import type { Database } from '../keyspace/database.ts';
import type { Eviction } from '../keyspace/eviction.ts';
import type { Hasher } from '../keyspace/hasher.ts';
import type { Context } from './dispatch/context.ts';
import type { Dispatcher } from './dispatch/dispatcher.ts';
import type { KeyWaiters } from './dispatch/key-waiters.ts';
import type { QueuedCommand, Session } from './dispatch/session.ts';
import type { SlotUsage } from './dispatch/slot-usage.ts';
import type { WriteStream } from './dispatch/write-stream.ts';
import type { AnyCommandRow } from './table/row.ts';
import type { Command, CommandTable } from './table/table.ts';

export interface DataNode {
  /** Tells which release's behaviour applies. */
  readonly commands: Pick<CommandTable, 'has' | 'answersAs' | 'release'>;
  readonly config: Config;
  readonly log: Log;
  readonly random: Random;
  readonly stats: Stats;
  /** By index; in a cluster only database 0, unless cluster-databases is set. */
  readonly databases: readonly Database[];
  /** Hashes the members of collections. Keys have a separate hasher. */
  readonly memberHasher: Hasher;
  readonly keyWaiters: KeyWaiters;
  readonly propagation: WriteStream;
  readonly replication: { readonly role: 'master' | 'replica' };
  /** Undefined unless cluster-enabled is set. */
  readonly cluster: object | undefined;
  readonly persistence: { readonly skipChecksum: boolean };
  /** True while a data set is loaded from disk or from a master. */
  readonly loading: boolean;
}

/** A Sentinel has no data and only the commands with the flag `sentinel`. */
export type NodeMode = 'standalone' | 'cluster' | 'sentinel';

export interface CommandNode extends DataNode {
  readonly mode: NodeMode;
  readonly clock: Clock;
  readonly commands: CommandTable;
  readonly dispatch: Dispatcher;
  readonly eviction: Eviction;
  readonly acl: AccessRules;
  readonly clientEviction: { readonly limitBytes: number; run(requester?: Session): boolean };
  readonly tracking: KeyTracking;
  readonly slotUsage: SlotUsage;
  readonly scripts: ScriptCalls;
  readonly persistence: PersistenceState;
  readonly replication: ReplicationState;
  readonly cluster: ClusterRouting | undefined;
  /** Logs the reason and exits with code 1. */
  fatal(reason: string): void;
}

/** Context for commands about transactions and about commands. */
export type CommandContext = Context<CommandNode>;

/** ACL checks. They return error texts with their codes. */
interface AccessRules {
  readonly requiresAuth: boolean;
  refusal(client: Session, command: Command, argv: readonly string[]): string | undefined;
  refusalInExec(client: Session, command: Command, argv: readonly string[]): string | undefined;
}

/** Client-side caching. */
export interface KeyTracking {
  readonly clientCount: number;
  readonly keyCount: number;
  readonly prefixCount: number;
  recordReads(client: Session, row: AnyCommandRow, argv: readonly string[]): void;
  touched(key: string, author: Session | undefined): void;
  flushed(): void;
  sendPending(client: Session): void;
  enforceLimit(): void;
}

export interface ScriptCalls {
  /** The suspended script, if any. */
  readonly busy: { readonly refusal: string } | undefined;
  /** Flags of EVAL or FCALL with these arguments, as declared by the script (bits of table.ts). */
  evalBits(argv: readonly string[], bits: number, bySha: boolean): number;
  functionBits(argv: readonly string[], bits: number): number;
}

interface PersistenceState {
  readonly skipChecksum: boolean;
  readonly loading: boolean;
  /** Error text for clients' writes after a failed save. */
  readonly refusal: string | undefined;
  /** Reports that the master writes despite `refusal`. */
  masterWrites(): void;
}

export interface ReplicationState {
  readonly role: 'master' | 'replica';
  /** Undefined for a master. */
  readonly master: { readonly host: string; readonly port: number } | undefined;
  readonly linkUp: boolean;
  readonly loading: boolean;
  readonly asyncLoading: boolean;
  readonly replicas: readonly { readonly state: string; readonly lagSeconds: number }[];
  /** The last bytes of the replication backlog, for the log. */
  latestBacklog(): string | undefined;
}

/** Cluster redirection. Returns encoded errors: MOVED, ASK, TRYAGAIN, CROSSSLOT, CLUSTERDOWN. */
export interface ClusterRouting {
  route(client: Session, commands: readonly QueuedCommand[], writes: boolean): string | undefined;
  routeKey(client: Session, command: QueuedCommand, key: string, writes: boolean): string | undefined;
  redirectBlocked(client: Session, key: string, writes: boolean): string | undefined;
}
