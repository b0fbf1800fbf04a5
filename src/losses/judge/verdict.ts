/** Defines a verdict: what one failure has cost, as data. words.ts makes sentences of it. */

import type { Text } from '../../core/text.ts';
import type { FailureReport } from '../../plan/reports.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { ShardChange } from '../../protocol/text/history.ts';
import type { HandOver, MasterInventory, MoveAttempt } from '../evidence/records.ts';
import type { KeyFates } from './key-fates.ts';

/** What trib has seen of the failure of a target. */
export interface TargetFailure {
  readonly attempt: MoveAttempt;
  readonly change: ShardChange;
  /** Its present master, or the source if it is gone. */
  readonly master: NodeRef;
  readonly fates: KeyFates;
  /** The keys that a restarted source has of the affected slots, although it does not own them. */
  readonly oldCopies: number;
  /** Describes each file with copies that was left for the operator. */
  readonly files: readonly Text[];
}

type Cause =
  | { readonly cause: 'target-failed' | 'keys-on-former-target'; readonly failure: TargetFailure }
  | { readonly cause: 'keys-on-former-replica'; readonly failure: TargetFailure; readonly holder: NodeRef }
  | { readonly cause: 'slots-without-owner'; readonly attempt: MoveAttempt; readonly hasCopies: boolean }
  | {
      readonly cause: 'master-restarted' | 'master-silent';
      readonly master: MasterInventory;
      readonly isReplaced?: boolean;
      /** The masters whose files may still have its keys. */
      readonly sources?: readonly NodeRef[];
    }
  | { readonly cause: ElectionCause; readonly master: NodeRef; readonly replica: NodeRef }
  | {
      readonly cause: 'late-import' | 'late-hand-over';
      readonly handOver: HandOver;
      /** The source says that it has ended its pause of writes. */
      readonly isSeen?: boolean;
    };

type ElectionCause = Extract<FailureReport['cause'], `${string}-election`>;

export type FailureVerdict = FailureReport &
  Cause & {
    /** Escaped names of some of the keys. */
    readonly names?: readonly string[];
  };

/**
 * Builds the verdict for an election in which two nodes may have served the same slots. It is "unknown", because no
 * server shows which writes that has cost.
 */
export function doubtOfElection(
  cause: ElectionCause,
  {
    master,
    replica,
    slots,
  }: { readonly master: NodeRef; readonly replica: NodeRef; readonly slots: readonly SlotRange[] },
): FailureVerdict {
  return {
    is: 'unknown',
    cause,
    slots: SlotSet.fromRanges(slots).ranges(),
    keys: 0,
    checked: ['roles'],
    master,
    replica,
  };
}
