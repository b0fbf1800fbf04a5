/** Defines the options common to all operations. */

import type { ClientOptions } from '../client/options.ts';
import type { TlsSettings } from '../client/tls.ts';
import type { Topology } from '../cluster/model/topology.ts';
import type { Zones } from '../cluster/model/zones.ts';
import type { Clock } from '../core/clock.ts';
import type { Random } from '../core/random.ts';
import type { Plan, SafetyOptions } from '../plan/plan.ts';
import type { CopySetup } from '../plan/steps/copy-setup.ts';
import type { Address, Credentials } from '../protocol/text/addresses.ts';
import type { Pace } from '../throttle/pace.ts';
import type { RestartMeans } from './restart-options.ts';

export interface OperationOptions extends SafetyOptions, RestartMeans {
  /** The user and password for the nodes. They override those of a URL in `seeds`. */
  readonly credentials?: Credentials | undefined;
  /** The user and password for the source of `importKeys`, `sync` or `verify`. */
  readonly sourceCredentials?: Credentials | undefined;
  /** TLS settings for the source of `sync` or `verify`, or false for no TLS. Default: those of `tls`. */
  readonly sourceTls?: TlsSettings | false | undefined;
  /** TLS settings for the nodes. Default: no TLS, unless a seed is a rediss:// URL. */
  readonly tls?: TlsSettings | undefined;
  /** Settings of the connections to the nodes, such as timeouts and a proxy. */
  readonly client?: Partial<ClientOptions>;
  /** The source of time and timers, for tests. Default: the system clock. */
  readonly clock?: Clock;
  /** The source of random numbers, for tests. Default: that of the system. */
  readonly random?: Random;
  /** Interrupts the operation, which finishes the work in progress and starts nothing new. */
  readonly signal?: AbortSignal | undefined;
  /** Run a plan that discards keys which no remaining node would have. A saved plan does not keep this. */
  readonly allowDataLoss?: boolean | undefined;
  /** Proceed although nodes will refuse clients, as a new master without their user does. */
  readonly allowDowntime?: boolean | undefined;
  /**
   * Declares that no nodes share a data file, even if they report the same path on one host. A saved plan
   * does not keep this.
   */
  readonly separateVolumes?: boolean | undefined;
  /**
   * Copy the users and settings of the cluster to joining nodes. A function gets a description of each copy,
   * and decides.
   */
  readonly copySetup?:
    | boolean
    | ((copies: readonly string[], steps: readonly CopySetup[]) => Promise<boolean>)
    | undefined;
  /** For a plan that changes a secret setting: the new value, which no plan contains. */
  readonly secretValue?: string | undefined;
  /** Plan the operation, and stop before the first change. */
  readonly dryRun?: boolean;
  /** Called with the plan before any change. Resolve to false to decline it. Default: the plan runs. */
  readonly approve?: ((plan: Plan, topology: Topology) => Promise<boolean>) | undefined;
  /**
   * Saves the plan before its first effect, or the plan of a dry run if requested. Returns the file name if it should
   * be reported.
   */
  readonly savePlan?: ((plan: Plan) => Promise<string | undefined>) | undefined;
  /**
   * The folder where a move keeps the copies of its keys, and records what it has sent. Default: the folder that the
   * commands use. If all nodes are bundled, the copies stay in memory, unless `durable` is set.
   */
  readonly journalDir?: string | undefined;
  /**
   * The most space that the copies of moved keys may take. Default: the larger of 1 GiB and a quarter of the targets'
   * data, but at most half of the free space; in memory, 32 MiB.
   */
  readonly maxCopyBytes?: number | undefined;
  /**
   * How long nodes may take to know each other, to agree and to serve clients. Default: 60 s, and no limit
   * while a copy or a load advances.
   */
  readonly joinTimeoutMs?: number | undefined;
  /** @internal Pauses or throttles running moves. Each operation needs its own. */
  readonly pace?: Pace | undefined;
}

/** For operations on an existing cluster. */
export interface SeededOptions extends OperationOptions {
  /** Nodes of the cluster, tried in order. */
  readonly seeds: readonly Address[];
}

/** For operations whose target may be a single server. */
export interface TargetOptions extends SeededOptions {
  /** The target is a single server without cluster mode, which is the only seed. */
  readonly standalone?: boolean | undefined;
}

/** For operations that show zones, or choose nodes by them. */
export interface ZonedOptions extends SeededOptions {
  /** Overrides the zones that the servers report. Its addresses are only compared, never contacted. */
  readonly zones?: Zones | undefined;
}
