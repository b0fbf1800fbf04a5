/** Defines what an operator has asked for, and what a run knows when it compares that with the cluster. */

import type { Topology } from '../../cluster/model/topology.ts';
import type { Text } from '../../core/text.ts';
import type { SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { NodeRef, Plan } from '../plan.ts';

/**
 * The request of each operation that has one, with its nodes resolved. If trib chooses the result itself, the
 * cluster is compared with the plan instead.
 */
export interface Requests {
  readonly reshard:
    | { readonly target: NodeRef; readonly sourceIds: readonly string[]; readonly slots: number }
    | { readonly target: NodeRef; readonly ranges: readonly SlotRange[] };
  readonly rebalance: {
    /** Every master that takes part. */
    readonly weights: readonly { readonly node: NodeRef; readonly weight: number }[];
    readonly thresholdPercent: number;
  };
  readonly drain: { readonly node: NodeRef };
  readonly 'del-node': { readonly nodeId: string; readonly withReplicas: boolean };
  readonly scale: { readonly added: readonly NodeRef[]; readonly removedIds: readonly string[] };
  readonly 'add-node': {
    readonly node: NodeRef;
    readonly as: 'master' | 'replica';
    readonly masterId: string | undefined;
  };
  readonly 'replace-node': { readonly oldId: string; readonly node: NodeRef };
  /** The nodes of the file that were members before the run. The plan has the others. */
  readonly topology: { readonly members: readonly NodeRef[] };
  readonly replicate: { readonly node: NodeRef; readonly master: NodeRef };
  readonly failover:
    | { readonly replica: NodeRef }
    | { readonly place: string; readonly nodeIds: readonly string[] };
}

/** A request with the name of its operation. */
export type ResolvedRequest = {
  readonly [Operation in keyof Requests]: { readonly operation: Operation } & Requests[Operation];
}[keyof Requests];

/** A run whose steps are done. */
export interface EndedRun {
  /** The plan, which names the masters as they are in `before`. */
  readonly plan: Plan;
  /** The slots that an earlier run of the request has moved. */
  readonly movedEarlier: SlotSet;
  readonly before: Topology;
  readonly after: Topology;
}

/** A part of a request that does not hold. */
export interface Unmet {
  /** A sentence that says what is missing. */
  readonly what: Text;
  /** A sentence with the command that finishes it. */
  readonly how: Text;
}
