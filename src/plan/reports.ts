/** Defines what trib reports as data: the preflight and the account of a plan, the state of a sync, and differences. */
import type { Remedy } from '../core/advice.ts';
import type { Reason } from '../core/reasons.ts';
import type { Text } from '../core/text.ts';
import type { ValueDifference } from '../protocol/rdb/difference.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import type { Address } from '../protocol/text/addresses.ts';

/** Estimates of what a plan carries between nodes. */
export interface Cost {
  /** "move": keys change their master. "copy": the plan moves none, but nodes copy the data of a master. */
  readonly of: 'move' | 'copy';
  readonly keys: number;
  /** In memory. */
  readonly bytes: number;
  /** The plan may also take half or twice as long, unless it is paced. */
  readonly durationMs: number;
  /** Set if a rate limit decides how long it takes. */
  readonly isPaced?: true;
}

export interface Preflight {
  readonly results: readonly PreflightResult[];
  /** For each node that receives keys or becomes a master. */
  readonly memory: readonly MemoryEstimate[];
}

export interface PreflightResult {
  /** Name of the rule: "room". The preflight adds it to what a rule returns. */
  readonly rule?: string;
  /** "unknown": a fact could not be read. Only "refused" prevents the work. */
  readonly outcome: 'passed' | 'note' | 'warning' | 'unknown' | 'refused';
  readonly message: Text;
  /** For terminals: the message of a note with a shorter list of nodes, if that is long. */
  readonly summary?: Text;
  /** What the operator can do about it. */
  readonly remedies?: readonly Remedy[];
  /** The reason of the error after a refusal, if it is not that of the rule. */
  readonly reason?: Reason;
  /** Marks a note that most moves have. Terminals show these short sentences together. */
  readonly brief?: string;
  /** What is unknown, without the node. People see one warning for each such fact of a rule. */
  readonly fact?: string;
  /** Only if a fact is unknown because a node denies a command. */
  readonly denied?: DeniedCheck;
}

export interface DeniedCheck {
  readonly node: string;
  /** "ACL LIST" */
  readonly command: string;
  /** What was not checked: "ACL users". */
  readonly subject: string;
  /** A sentence on what trib assumes instead. */
  readonly assumption?: string;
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
  /** Present if the INFO of a target does not report evictions, so that `evicted` may be too low. */
  readonly evictionsUnknown?: true;
  /** Present if sources have evicted keys meanwhile, of any slot. */
  readonly evictedOnSource?: number;
  readonly leftOnSource: number | null;
  /** Only for a sync of all keys, whose `sent` counts a key each time it changes. */
  readonly onSource?: number;
  /** Escaped names of lost keys: those in flight when their target failed, or those of a sample. */
  readonly missing: readonly string[];
  /** Present if a failure during a move has cost keys: how many are missing, and in which slots. */
  readonly lost?: number;
  readonly lostSlots?: readonly SlotRange[];
  /** Present if trib cannot tell whether keys were lost: the reason. */
  readonly doubt?: Text;
  /** Set if the counts add nothing to the verdict. It only steers the screen, and is left out of JSON and the library. */
  readonly isPlain?: true;
  /** Present if anything is lost or in doubt. */
  readonly failures?: readonly FailureReport[];
  /** What earlier runs of the same move have reported. */
  readonly earlierFailures?: readonly FailureReport[];
  /** Present if the plan has stopped, and the keys of these masters could not be checked. */
  readonly unchecked?: readonly string[];
  /** Present if the move of these slots had begun without a journal on this machine. Keys that had moved are not checked. */
  readonly unjournaledSlots?: readonly SlotRange[];
  /** Present if the operation has not failed and trib has found no loss: says so, and why the counts differ. */
  readonly verdict?: string;
}

/** Why a warning leaves the state of the data unknown. */
export type Doubt =
  | 'no-journal'
  | 'unchecked-target'
  | 'emptied-target'
  | 'shard-given-up'
  | 'hidden-keys'
  | 'late-keys'
  | 'two-masters';

export const failureCauses = [
  'target-failed',
  'keys-on-former-target',
  'keys-on-former-replica',
  'slots-without-owner',
  'master-restarted',
  'master-silent',
  'late-election',
  'open-election',
  'undone-election',
  'unseen-election',
  'late-import',
  'late-hand-over',
  'count-differs',
  'not-counted',
  'not-replicated',
  'evicted',
] as const;

/** What trib has compared: replication offsets, keys by name, numbers of keys, the servers' lists of migrations, or their roles. */
export const checks = ['offsets', 'names', 'counts', 'migrations', 'roles'] as const;
export type Check = (typeof checks)[number];

/** What one failure has cost. */
export interface FailureReport {
  readonly is: 'lost' | 'unknown';
  readonly cause: (typeof failureCauses)[number];
  /** Empty if they are not known. */
  readonly slots: readonly SlotRange[];
  /** How many are lost, or for "unknown" are missing. */
  readonly keys: number;
  readonly checked: readonly Check[];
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
  readonly message: Text;
}

export interface Comparison {
  readonly differences: readonly Difference[];
  /** Weak points of the layout itself: a sentence each. */
  readonly notes: readonly Text[];
}

export interface SyncProgress {
  /** "comparing": the keys of both sides. */
  readonly phase: 'copying' | 'comparing' | 'following' | 'cutover';
  /** Keys in this run; one that changes counts each time. */
  readonly written: number;
  readonly deleted: number;
  /** Keys of the first copy; null if unknown, and afterwards. */
  readonly total: number | null;
  /** Keys that the source has now; null with a pattern, or if unknown. */
  readonly onSource: number | null;
  /** Changed keys that wait for the next round. */
  readonly waiting: number;
  /** Keys that the target cannot hold. */
  readonly refused: number;
  /** Set while a node of the source has yet to begin the snapshot that trib has asked for. */
  readonly awaitsSnapshot?: true;
  /** The target has all writes that are older; null during a full copy. */
  readonly lagMs: number | null;
}

/** What the writes of a source that is no cluster have shown, for the keys of a sync. Names of keys are escaped. */
export interface SourceUsage {
  readonly writes: number;
  /** Uses of keys of several slots, with the keys of the first one. `MULTI` stands for transactions and scripts. */
  readonly crossSlot: readonly {
    readonly command: string;
    readonly count: number;
    readonly keys: readonly string[];
  }[];
  /** Writes to other databases than 0, with the key of the first one. */
  readonly databases: readonly { readonly database: number; readonly count: number; readonly key: string }[];
}

export interface SyncResult {
  readonly written: number;
  readonly deleted: number;
  /** True if it continued an earlier run. */
  readonly isContinued: boolean;
  /** Present if trib could not follow the source, so that the copy may lack writes made during the run. */
  readonly unfollowed?: true;
  /** Present if the sync has ended because another one has taken over for a cutover. */
  readonly handedOver?: true;
  readonly cutover: {
    /** From the pause of the source until the target was complete; null if an earlier run did the cutover. */
    readonly stoppedMs: number | null;
    /** The command line that releases the source, if the sync was started from one. */
    readonly release?: string;
  } | null;
}

export interface DataDifference {
  /** Of a library, or of a key: escaped, and followed by its database unless that is 0. */
  readonly name: string;
  readonly kind:
    | 'missing'
    | 'extra'
    | 'ttl'
    | 'rules'
    | ValueDifference
    | `library-${'missing' | 'extra' | 'code'}`;
}

/** What a comparison has read. */
export type ComparedWith = (
  | { readonly kind: 'server' | 'cluster'; readonly masters: readonly string[] }
  | { readonly kind: 'backup' | 'file'; readonly path: string }
) & {
  /** Present if only one database was compared: its number on the source, and on the target. */
  readonly fromDb?: number;
  readonly toDb?: number;
};

/** Each list has at most 10,000 entries. */
export interface Verification {
  readonly comparedWith?: ComparedWith;
  /** A sentence, if the patterns match none of the keys of either side. */
  readonly unmatched?: string;
  /** Keys that were compared. SCAN may return a key twice. */
  readonly keys: number;
  readonly differenceCount: number;
  /** The number of differences of each kind that occurs; absent if there are none. */
  readonly differenceKinds?: { readonly [Kind in DataDifference['kind']]?: number };
  readonly differences: readonly DataDifference[];
  /** Keys that kept changing on both sides, and were never seen equal. */
  readonly changingCount: number;
  readonly changing: readonly string[];
  /** Keys whose bytes differ, which proves nothing for their type; absent if there are none. `keys` leaves them out. */
  readonly uncomparedCount?: number;
  readonly uncompared?: readonly string[];
  /** Keys of a backup outside the slots of their file, which were not compared; absent if there are none. */
  readonly strayKeys?: number;
  /** Keys of a backup that have expired by the clock of the target, and were not compared; absent if there are none. */
  readonly expiredKeys?: number;
  /**
   * Keys that masters of the source with an eviction policy have evicted since their start. Absent if there
   * are none, or if no key is only on the target.
   */
  readonly evictedOnSource?: number;
}
