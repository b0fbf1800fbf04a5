/** Defines what a drainer of slots is given: its two nodes, and the journal of its batches. */

import type { Command, Reply } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { BatchWatcher } from '../../context/guards/target-guard.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import type { SlotKeys } from '../../transfer/keys-differ.ts';
import type { Portion } from '../../transfer/migrate/size-guard.ts';
import type { Leftovers } from './leftovers.ts';

/** The nodes between which keys move, and which of them serves the slot. */
export interface DrainEnds {
  readonly source: NodeClient;
  /** Connection to the source for MIGRATE; may be the same. */
  readonly stream: NodeClient;
  readonly target: NodeClient;
  /** Address of the target as seen from the source. */
  readonly targetForSource: Address;
  /** Aborted when nothing is to be retried. */
  readonly lost?: AbortController;
  /**
   * True if the target owns the slot and serves clients. Then nothing is overwritten there; unwanted copies are
   * deleted on the source, which imports the slot.
   */
  readonly targetServes?: boolean;
  /** Throws a TribError, and aborts `lost`, if no more keys may be sent. */
  readonly verify?: () => Promise<void>;
  readonly log?: BatchKeeper | undefined;
  /** Those of the journal, which include earlier attempts. */
  readonly leftovers?: Leftovers;
  /** See `ClusterTiming`. */
  readonly isElectionUrgent?: boolean;
  /** Slots of which the target had no key when the move began. */
  readonly isNewToTarget?: (slot: number) => boolean;
}

/** The outcome of a request, by batch. */
export interface SentBatches {
  /** The replies to MIGRATE. */
  readonly replies: readonly Reply[];
  /** Some of the keys that the slot has left. `stayed`: those of the batch among them. */
  readonly listed: readonly Reply[];
  readonly stayed: readonly (readonly Buffer[])[];
  readonly prior: readonly Reply[];
}

/** Sends the batches of one request. `prior` is pipelined right before them. */
export type SendBatches = (prior?: readonly Command[], watcher?: BatchWatcher) => Promise<SentBatches>;

/** Records the batches that `migrate` sends. */
export interface BatchKeeper {
  during(batches: readonly SlotKeys[], migrate: SendBatches, portion?: Portion): Promise<SentBatches>;
}
