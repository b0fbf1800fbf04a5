/** Defines what the caller of a rolling restart supplies, and what its steps share. */

import type { Topology } from '../cluster/model/topology.ts';
import type { Text } from '../core/text.ts';
import type { Failover } from '../plan/steps/failover.ts';
import type { Restart } from '../plan/steps/restart.ts';

export interface NodeToRestart {
  readonly id: string;
  readonly host: string;
  readonly port: number;
  /** The run ID of the process that is to end. */
  readonly runId: string;
}

/**
 * Remembers restarts that were ordered and are not confirmed yet. The cluster does not show them, so without this record
 * a run that continues after a crash could order one again.
 */
export interface PendingRestarts {
  /** `pid`: the process that restarts the node, while it runs. */
  find(nodeId: string): { readonly runId: string; readonly pid: number | undefined } | undefined;
  remove(nodeId: string): void;
}

export interface RestartMeans {
  /** Restarts one node, or orders its restart; throws if that fails. `signal` is aborted after `restartTimeoutMs`. */
  readonly restartNode?: ((node: NodeToRestart, signal: AbortSignal) => Promise<void>) | undefined;
  /** Limit for `restartNode`, and again for the node to return, load its data and catch up. Default: 5 min without progress. */
  readonly restartTimeoutMs?: number | undefined;
  /** @internal A record of unconfirmed restarts, so that a run that continues after a crash restarts no node twice. */
  readonly pendingRestarts?: PendingRestarts | undefined;
}

export const defaultRestartTimeoutMs = 300_000;

export interface Restarts {
  /** The latest survey, which has the present addresses. */
  topology: Topology;
  /** The restarts that an earlier run of the plan has done. */
  readonly earlier: readonly Restart[];
  /** The run IDs of the replicas that are known to have had a full synchronization. */
  readonly copied: Set<string>;
  /** Applies the preflight to a failover and returns its warnings. Throws a TribError if it refuses. */
  vet(step: Failover, topology: Topology): Promise<Text[]>;
}
