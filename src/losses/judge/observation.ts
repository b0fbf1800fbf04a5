/** Defines what the servers show after a failure. The files `observe-*.ts` collect it, and assess.ts judges it. */

import type { Topology } from '../../cluster/model/topology.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import type { ShardChange } from '../../protocol/text/history.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import type { SlotMigration } from '../../protocol/text/slot-migrations.ts';
import type { HandOver, MasterInventory, MoveAttempt } from '../evidence/records.ts';
import type { TargetFailure } from './verdict.ts';

export type Observation = OfTarget | OfOwners | OfMaster | OfMigration | OfElection;

/** The shard of a target has changed, and the keys that were sent to it have been looked up. */
export interface OfTarget extends TargetFailure {
  readonly of: 'target';
  /**
   * True if the replaced target may rejoin with the keys. Without slots it stays a master, with its memory or append
   * only file.
   */
  readonly mayReturnWithKeys: boolean;
  /**
   * A former replica that may have the missing keys. Elected before it knew all slots of the target, it has stayed a
   * second master.
   */
  readonly holder: NodeRef | undefined;
}

/** Moved slots have no owner, and no master has keys in them, although their target has not failed. */
export interface OfOwners {
  readonly of: 'owners';
  readonly attempt: MoveAttempt;
  readonly slots: readonly number[];
  /** True if this machine has copies of their keys for a later run. */
  readonly hasCopies: boolean;
}

/** A master of the plan has restarted. This is about all its keys, moved or not. */
export interface OfMaster {
  readonly of: 'master';
  readonly before: MasterInventory;
  readonly change: ShardChange;
  readonly hasAppendOnlyFile: boolean;
  /** The plan has given it keys or a role after its last snapshot, or is about to erase the other copy of its keys. */
  readonly isUnsaved: boolean;
  /** The keys in its former slots, wherever they are now. */
  readonly found: number;
  /** The slots that it still owned at the restart. */
  readonly slots: readonly SlotRange[];
}

/** What one end says of an atomic migration. */
export interface MigrationEnd {
  /** Undefined if it has forgotten the migration: after a restart, or when Valkey has become a replica. */
  readonly task: SlotMigration | undefined;
  /** It lists a later migration of some of these slots. */
  readonly isRepeated: boolean;
  readonly lines: readonly NodeLine[];
}

/** An atomic migration whose end has not been judged. An end is undefined if it does not answer, or need not be asked. */
export interface OfMigration {
  readonly of: 'migration';
  readonly handOver: HandOver;
  readonly target: MigrationEnd | undefined;
  readonly source: MigrationEnd | undefined;
  /** This run has seen the source fail over. */
  readonly isSourceReplaced: boolean;
  /** Whether the same process of the source has accepted writes since the attempt began. Undefined if it does not tell. */
  readonly hasSourceWritten: boolean | undefined;
  /** The journal is about to end, so no later look can decide. */
  readonly isLast: boolean;
}

/** The statistics of a shard, which show an election that has come and gone. */
export interface OfElection {
  readonly of: 'election';
  readonly before: MasterInventory;
  readonly topology: Topology;
}
