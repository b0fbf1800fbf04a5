/** The options that have the names of the commands' flags. flag-options.ts turns them into those of the operations. */

import type { Condition } from '../cluster/model/readiness.ts';
import type { BalanceUnit, MoveOptions } from '../plan/plan.ts';
import type { Address } from '../protocol/text/addresses.ts';

/** A server: "host:port" as on the command line, `{ host, port }`, or a node of `trib/testing`. */
export type Server = string | Address;
/** One or more servers. A string may list several, with commas. */
export type Servers = Server | readonly Server[];
/** A member of the cluster: like a server, or by its ID, an ID prefix, its name or its port. */
export type Member = Server | number;
export type Members = Member | readonly Member[];
/** A number in the unit of its flag, or a string such as "500ms", "5s" or "2m". */
export type Duration = number | string;

/** `Options` with the members of `Flags` in place of its own. */
export type Taking<Options, Flags> = Options extends unknown
  ? Flags extends unknown
    ? Omit<Options, keyof Flags> & Flags
    : never
  : never;

export interface CommonFlags {
  /** How long a connection may take to open; a number is in seconds. */
  readonly connectTimeout?: Duration | undefined;
  /** Like `joinTimeoutMs`; a number is in milliseconds. */
  readonly joinTimeout?: Duration | undefined;
  /** How long the replicas of a target may stay behind; a number is in milliseconds. */
  readonly replicaTimeout?: Duration | undefined;
  /** How long a node that leaves may go on redirecting its clients; a number is in seconds. */
  readonly redirectTime?: Duration | undefined;
  /** First wait this long for nodes to start; a number is in seconds. */
  readonly waitForNodes?: Duration | undefined;
  /** The largest share of a busy master's time that trib takes, in percent. */
  readonly maxLoad?: number | undefined;
}

export interface PlanFlags {
  /** The file in which the plan is saved before the first change. */
  readonly plan?: string | undefined;
}

export interface RateFlags {
  /** The most keys in a second. */
  readonly rate?: number | undefined;
}

export interface MoveFlags
  extends PlanFlags,
    RateFlags,
    Partial<Pick<MoveOptions, 'pipeline' | 'replace' | 'bigKeys' | 'engine'>> {
  /** The timeout of MIGRATE; a number is in milliseconds. */
  readonly timeout?: Duration | undefined;
  /** The limit on the time of one batch of keys; a number is in milliseconds. */
  readonly maxPause?: Duration | undefined;
}

export interface MeasureFlags {
  /** How long the load is measured; a number is in seconds. */
  readonly measure?: Duration | undefined;
}

export interface RoleFlags {
  /** Only the masters. */
  readonly masters?: boolean | undefined;
  /** Only the replicas. */
  readonly replicas?: boolean | undefined;
}

export interface CreateFlags extends PlanFlags {
  /** The empty nodes. The first ones become masters, as far as their hosts allow. */
  readonly nodes: Servers;
  /** True: also wait until every replica is connected. False: return before the cluster accepts writes. */
  readonly wait?: boolean | undefined;
  /** With `ifNotExists`: a name whose records are all nodes. */
  readonly rejoin?: Server | undefined;
}

export interface AddNodeFlags extends PlanFlags {
  /** The empty node that joins. */
  readonly newNode: Server;
  /** Add it as a replica. */
  readonly replica?: boolean | undefined;
  /** The master of that replica. Default: one with the fewest replicas. */
  readonly masterId?: Member | undefined;
}

export interface ScaleFlags extends MoveFlags {
  /** The empty nodes that form new shards. */
  readonly add?: Servers | undefined;
  /** The masters whose shards leave. */
  readonly remove?: Members | undefined;
}

export interface DrainFlags extends MoveFlags {
  /** The master that gives up its slots. */
  readonly node: Member;
  /** A function that chooses the master, in place of `node`. */
  readonly request?: undefined;
}

export interface DelNodeFlags extends MoveFlags {
  /** The node that leaves. */
  readonly node: Member;
  /** First move its slots to the other masters. */
  readonly drain?: boolean | undefined;
  /** Remove its replicas too. */
  readonly withReplicas?: boolean | undefined;
  /** A function that chooses the node, in place of `node`. */
  readonly request?: undefined;
}

export interface RebalanceFlags extends MoveFlags, MeasureFlags {
  /** The weights of masters: "NODE=NUMBER", several of those, or an object. The others have 1. */
  readonly weight?: string | readonly string[] | Readonly<Record<string, number>> | undefined;
  /** What to distribute evenly. Default: slots. */
  readonly by?: BalanceUnit | undefined;
  /** By how many percent a master may differ from its share. */
  readonly threshold?: number | undefined;
  /** Include masters without slots. */
  readonly useEmptyMasters?: boolean | undefined;
}

export interface FailoverFlags extends PlanFlags {
  /** The replica to promote. */
  readonly replica?: Member | undefined;
  /** Promote it without its master. */
  readonly force?: boolean | undefined;
  /** Also promote it without the votes of the other masters. */
  readonly takeover?: boolean | undefined;
  /** The host or zone whose masters hand over. */
  readonly awayFrom?: string | undefined;
  /** Spread the masters over hosts and zones. */
  readonly spread?: boolean | undefined;
  /** With Sentinels: the name of the master. */
  readonly master?: string | undefined;
  /** A function that chooses the replica, in place of these options. */
  readonly request?: undefined;
}

export interface FixFlags extends MoveFlags {
  /** Also look for keys on masters that do not own their slots. */
  readonly searchMultipleOwners?: boolean | undefined;
  /** Repair although masters are unreachable. */
  readonly fixWithUnreachableMasters?: boolean | undefined;
  /** Also repair slots that another tool seems to be moving. */
  readonly fixMovingSlots?: boolean | undefined;
}

export interface WaitFlags {
  /** The conditions. Default: "ok". */
  readonly for?: Condition | readonly Condition[] | undefined;
  /** How long to wait; a number is in milliseconds. Default: 60 s. */
  readonly timeout?: Duration | undefined;
  /** The same in milliseconds. */
  readonly timeoutMs?: number | undefined;
}

/** The source of a copy, as `from` or as `source`. */
export type SourceFlags<Source> =
  | {
      /** The source, as on the command line. */
      readonly from: Source;
      /** Another name for `from`. */
      readonly source?: undefined;
    }
  | {
      /** Another name for `from`. */
      readonly source: Source;
    };

export interface SyncFlags extends RateFlags {
  /** End once the target has caught up. */
  readonly once?: boolean | undefined;
  /** End by stopping the writes on the source. */
  readonly cutover?: boolean | undefined;
  /** How long the cutover may hold up writes; a number is in milliseconds. */
  readonly cutoverTimeout?: Duration | undefined;
}

export interface VerifyFlags {
  /** How long a key may differ; a number is in milliseconds. */
  readonly maxLag?: Duration | undefined;
  /** How far the expiries of a key may be apart; a number is in milliseconds. */
  readonly ttlTolerance?: Duration | undefined;
}

export interface RestoreFlags extends PlanFlags {
  /** Only these slots, such as "100-200,5000". */
  readonly range?: string | undefined;
  /** A file that lists them. */
  readonly rangeFile?: string | undefined;
}

export interface RestartFlags extends PlanFlags {
  /** How long a restart may take; a number is in seconds. */
  readonly restartTimeout?: Duration | undefined;
}

export interface ReplaceFlags extends PlanFlags {
  /** The node that leaves. */
  readonly oldNode: Member;
  /** The empty node that takes its place. */
  readonly newNode: Server;
  /** A function that chooses the node that leaves, in place of `oldNode`. */
  readonly oldId?: undefined;
}
