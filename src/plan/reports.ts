/** Defines what trib reports as data: the preflight and the account of a plan, and differences from a topology file. */
import type { Address } from '../protocol/text/addresses.ts';

export interface Preflight {
  readonly results: readonly RuleResult[];
  /** For each node that receives keys or becomes a master. */
  readonly memory: readonly MemoryEstimate[];
}

export interface RuleResult {
  /** Name of the rule: "room". */
  readonly rule: string;
  /** "unknown": a fact could not be read. Only "refused" prevents the work. */
  readonly outcome: 'passed' | 'note' | 'warning' | 'unknown' | 'refused';
  readonly message: string;
  /** What the operator can do about it. */
  readonly remedy?: string;
}

export interface MemoryEstimate {
  /** "127.0.0.1:7000" */
  readonly node: string;
  readonly usedBytes: number;
  /** Use after the plan; null if it was not estimated. */
  readonly estimatedBytes: number | null;
  /** maxmemory; null: no limit. */
  readonly limitBytes: number | null;
}

/** Numbers of keys; null if a number cannot be known. */
export interface Account {
  readonly sent: number;
  /** On the targets at the end. Includes what clients have added and deleted meanwhile. */
  readonly found: number | null;
  /** By the targets during the operation. */
  readonly evicted: number;
  readonly leftOnSource: number | null;
  /** Escaped names of keys that were in flight when their target failed, and that the cluster does not have. */
  readonly missing: readonly string[];
}

export type DifferenceKind =
  /** A node of the layout is not in the cluster. */
  | 'missing'
  /** A node of the cluster is not in the layout. */
  | 'extra'
  /** The node is in the cluster but does not answer. */
  | 'unreachable'
  | 'role'
  /** The node is a replica of another master. */
  | 'master'
  /** The node has more or fewer slots than its weight requires. */
  | 'slots';

export interface Difference {
  readonly kind: DifferenceKind;
  readonly node: Address;
  /** A sentence. */
  readonly message: string;
}

export interface Comparison {
  readonly differences: readonly Difference[];
  /** Weak points of the layout itself: a sentence each. */
  readonly notes: readonly string[];
}
