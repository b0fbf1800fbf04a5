/**
 * Holds what a run has learned since it began, and what no server would tell it again. Each field has one writer,
 * which its comment names; test/house/state.unit.test.ts checks that. Everybody else only reads.
 */

import { replicationIdOf } from '../protocol/text/history.ts';
import type { InfoFields } from '../protocol/text/info.ts';

export class Learned {
  /** The IDs of the masters whose failover this run has followed. Writer: engine/failovers/master-tracker.ts. */
  readonly replaced = new Set<string>();
  /**
   * The replication IDs of the masters that were replaced while they were cut off from the cluster.
   * Writer: engine/failovers/master-tracker.ts.
   */
  readonly cutOff = new Set<string>();
  /** The IDs of the nodes to which the plan moves no keys. Writer: engine/failovers/master-tracker.ts. */
  readonly nonTargets = new Set<string>();
  /**
   * The run ID and key count of each target, by node ID, when the keys of the latest plan were counted.
   * Writer: engine/account/late-restarts.ts.
   */
  readonly countedTargets = new Map<string, { readonly runId: string; readonly keys: number }>();
  /**
   * The IDs of the nodes that have moved since the earlier run of a repeated command, by their former addresses.
   * Writer: engine/requests/resume-earlier.ts.
   */
  readonly formerHolders = new Map<string, string>();
  /** The monotonic time at which the keys that the plan deletes were counted. Writer: operations/delete-keys/run.ts. */
  keysCountedMs: number | undefined;
  /** The job ID of the sync that this run takes over from. Its lock is no obstacle. Writer: operations/sync/prepare.ts. */
  predecessor: string | undefined;

  /** Returns undefined for a master that does not know yet that it was replaced, because its keys no longer count. */
  unlessCutOff(info: InfoFields | undefined): InfoFields | undefined {
    return this.cutOff.has(replicationIdOf(info) ?? '') ? undefined : info;
  }

  /** True for a node that has no keys while it has no slots. A replaced master without slots returns as such a node. */
  expectsNoKeys(id: string): boolean {
    return this.nonTargets.has(id) || this.replaced.has(id);
  }
}
