/** Starts clusters for tests, in this process or as processes of their own. */

import { type AccessOptions, secretsFor } from './access.ts';
import type { TestCluster } from './cluster.ts';
import { InProcessCluster } from './in-process/cluster.ts';
import {
  aBoolean,
  anyConfig,
  aString,
  atLeast,
  aVersion,
  checkOptions,
  oneOf,
  type ServerVersion,
  sharedChecks,
} from './options.ts';
import { ProcessCluster } from './processes/cluster.ts';
import { needsTestProcess } from './processes/node.ts';

/** The options of `startCluster` and `clusterTest`. */
export interface ClusterOptions extends AccessOptions {
  /** The number of masters. Default: 3. */
  readonly masters?: number;
  /** Replicas of each master. Default: 0. */
  readonly replicas?: number;
  /** Empty nodes beside the cluster, to test adding them. With these, `masters` may be 0. Default: 0. */
  readonly spares?: number;
  /** Directives of redis.conf for every node, such as `{ maxmemory: '100mb' }`. */
  readonly config?: Readonly<Record<string, string>>;
  /** "manual": time passes only with `advance`, so that tests need not wait for keys to expire or masters to fail. */
  readonly clock?: 'system' | 'manual';
  /** Refuses commands and arguments that this release of Redis or Valkey does not have. Default: none. */
  readonly version?: ServerVersion;
  /** Runs each node in a process of its own. The methods that simulate faults inside a node then throw. */
  readonly processes?: boolean;
  /**
   * Runs real servers, in processes of their own: the path of a redis-server or valkey-server, or its name on the
   * PATH.
   */
  readonly engine?: string;
}

/**
 * Starts a cluster, by default in this process. Resolves when all slots are served and all replicas are in sync.
 *
 * @example
 * await using cluster = await startCluster({ masters: 3, replicas: 1 });
 * const redis = new Redis.Cluster(cluster.addresses);
 * await cluster.masterOf('user:42').kill(); // its replica takes over
 * await cluster.ready();
 */
export async function startCluster(options: ClusterOptions = {}): Promise<TestCluster> {
  checkClusterOptions(options);
  const { masters = 3, replicas = 0, spares = 0, config = {}, clock = 'system', engine, version } = options;
  const shared = { masters, replicas, spares, config, secrets: await secretsFor(options, config) };
  return hasProcesses(options)
    ? ProcessCluster.start({ ...shared, engine })
    : InProcessCluster.start({ ...shared, clock, version });
}

function hasProcesses({ processes, engine }: ClusterOptions): boolean {
  return processes === true || engine !== undefined;
}

/** Throws a TribError ("usage"). */
export function checkClusterOptions(options: ClusterOptions): void {
  checkOptions(options, {
    masters: atLeast(options.spares ? 0 : 1),
    replicas: atLeast(0),
    spares: atLeast(0),
    ...sharedChecks,
    ...(options.engine !== undefined && { config: anyConfig }),
    clock: oneOf(['system', 'manual'], 'clock'),
    version: aVersion,
    processes: aBoolean,
    engine: aString,
  });
  if (!hasProcesses(options)) return;
  if (options.clock === 'manual') needsTestProcess("clock: 'manual'", 'leave it out');
  if (options.version !== undefined) needsTestProcess('version', 'give the path of that server as engine');
}
