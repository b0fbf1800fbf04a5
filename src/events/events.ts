/**
 * Defines the events of a running operation as data. All views show this one stream; --events prints it as NDJSON,
 * one event per line, each with the version of the format.
 */

import type { Finding } from '../cluster/findings/finding.ts';
import type { Topology } from '../cluster/model/topology.ts';
import type { Layout } from '../cluster/placement/layout.ts';
import type { SettingDifference, SetupComparison, UserDifference } from '../cluster/settings/setup-diff.ts';
import type { SlotReport } from '../cluster/slots/slot-report.ts';
import type { DataState } from '../core/data-state.ts';
import type { TribError } from '../core/errors.ts';
import type { NextCommand } from '../core/next.ts';
import type { Reason } from '../core/reasons.ts';
import { joinText, say, type Text } from '../core/text.ts';
import type { BackupManifest } from '../plan/backup-manifest.ts';
import type { MovingSlots } from '../plan/job-reports.ts';
import type { KeyReport, ListedKey } from '../plan/key-reports.ts';
import type { ClientsReport, SlowlogReport, TopReport } from '../plan/load-reports.ts';
import type { Plan, Step } from '../plan/plan.ts';
import type {
  Account,
  Comparison,
  Cost,
  Doubt,
  Preflight,
  SourceUsage,
  SyncProgress,
  SyncResult,
  Verification,
} from '../plan/reports.ts';
import type { NodeRef } from '../plan/steps/step-kind.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import type { GroupFinding } from '../sentinel/finding.ts';
import type { Group } from '../sentinel/group.ts';
import type { KeyLocation } from '../survey/key-location.ts';

/** The version of the format of events. It rises when a field is removed or changes its meaning. */
export const EVENTS_VERSION = 1;

export type TribEvent =
  /** Every node was queried. */
  | { readonly type: 'surveyed'; readonly topology: Topology }
  /** The cluster was checked for problems. */
  | { readonly type: 'checked'; readonly topology: Topology; readonly findings: readonly Finding[] }
  /** All Sentinels of a group, and all masters and replicas that they watch, were queried. */
  | { readonly type: 'group-surveyed'; readonly group: Group }
  /** A group of Sentinels was checked for problems. */
  | { readonly type: 'group-checked'; readonly group: Group; readonly findings: readonly GroupFinding[] }
  /** Sentinels are about to promote a replica. Priorities of replicas may change for a short time. */
  | { readonly type: 'failover-started'; readonly master: string }
  /** The plan was made; nothing has been changed yet. `keysToMove`: only if it moves slots; an estimate. */
  | {
      readonly type: 'planned';
      readonly plan: Plan;
      readonly topology: Topology;
      readonly keysToMove?: number;
      readonly cost?: Cost;
    }
  /** The plan was checked against the state of its nodes. After a refusal the operation throws. */
  | ({ readonly type: 'preflight' } & Preflight)
  /** The plan was written to a file, before its first effect. */
  | { readonly type: 'plan-saved'; readonly file: string }
  /** A step that a failure has called for comes after those of the plan: its `index` is not below their `count`. */
  | { readonly type: 'step-started'; readonly index: number; readonly count: number; readonly step: Step }
  | {
      readonly type: 'step-finished';
      readonly index: number;
      readonly count: number;
      readonly step: Step;
      /** "already": there was nothing left to do. */
      readonly outcome: 'done' | 'already';
    }
  /** Nodes do not all know each other or agree yet. Repeated until they do. */
  | {
      readonly type: 'waiting';
      readonly missing: number;
      readonly example: Text;
      readonly waitsFor?: Text;
    }
  /** Contents of the slots that a source is to give. */
  | {
      readonly type: 'slots-counted';
      readonly source: Address;
      readonly target: Address;
      readonly emptySlots: number;
      readonly fullSlots: number;
      readonly keys: number;
    }
  /** Keys were moved; their slot is still open. */
  | { readonly type: 'keys-moved'; readonly slot: number; readonly keys: number }
  /** The slot belongs to its target, and every master was notified. */
  | {
      readonly type: 'slot-moved';
      readonly slot: number;
      readonly source: Address;
      readonly target: Address;
      readonly keys: number;
    }
  /** A node has a new run ID, has loaded its data and is in sync. `server`: "Redis 8.8.0". */
  | {
      readonly type: 'node-restarted';
      readonly id: string;
      readonly node: Address;
      readonly server: string;
      readonly keys: number;
    }
  /** A temporary failure occurred; the command is repeated. `waitsFor` completes "Waiting for". */
  | {
      readonly type: 'retrying';
      readonly node: Address;
      readonly reason: Text;
      readonly waitsFor?: Text | undefined;
    }
  /** The speed limits of the moves changed, from this terminal or another. null: no limit. */
  | {
      readonly type: 'paced';
      readonly paused: boolean;
      readonly keysPerSecond: number | null;
      readonly maxPauseMs: number | null;
      readonly maxLoadPercent: number;
    }
  /** The masters on which trib now leaves time to other clients; none if it runs at full speed again. */
  | { readonly type: 'giving-way'; readonly nodes: readonly Address[]; readonly maxLoadPercent: number }
  /** The operator interrupted the operation. Work in progress was finished; `left` remains. */
  | {
      readonly type: 'interrupted';
      readonly left: readonly Step[];
      /** Command lines that resume it, if it was started from a command line. */
      readonly continueWith?: readonly string[];
    }
  /** A node's reply to a command of the operator. Bytes that are not valid text are lost. */
  | { readonly type: 'replied'; readonly node: Address; readonly ok: boolean; readonly reply: unknown }
  /**
   * Slots in doubt, with the state and the number of keys on each master. `searched`: all slots were searched for
   * keys.
   */
  | {
      readonly type: 'slots-examined';
      readonly searched: boolean;
      readonly slots: readonly SlotReport[];
    }
  /** Open slots that are being moved at present, which is not a fault. `job`: null if another tool moves them. */
  | { readonly type: 'slots-moving'; readonly moves: readonly MovingSlots[] }
  /** Slots about to be repaired: open, unassigned, or claimed by several masters. */
  | {
      readonly type: 'fixing';
      readonly open: readonly SlotRange[];
      readonly uncovered: readonly SlotRange[];
      readonly claimed: readonly SlotRange[];
    }
  /** Two nodes have different values for the same keys of a slot; nothing was overwritten. Key names are escaped. */
  | {
      readonly type: 'keys-differ';
      readonly slot: number;
      readonly database: number;
      readonly keys: readonly string[];
      /** The node that serves clients comes first. */
      readonly nodes: readonly [Address, Address];
    }
  /** A message to the operator about the operation. */
  | {
      readonly type: 'note';
      readonly severity: 'warning' | 'note';
      readonly message: Text;
      /** Set if keys or writes may be lost, although no account says so. */
      readonly doubt?: Doubt;
      /** Set if keys that clients have deleted can be back in these slots. */
      readonly revivedSlots?: readonly SlotRange[];
      /** Set if this many keys were put back from their copies, which lack later writes. */
      readonly putBack?: number;
      /** @internal Set if this target has not saved the moved keys. */
      readonly unsaved?: Address;
      /** @internal Set if a temporary setting of the plan is still in effect. */
      readonly leavesSetting?: true;
      /** Set if a master of the plan has restarted without a loss that trib could find. */
      readonly restarted?: Address;
      /** Set if a master of the plan has been replaced. */
      readonly failover?: { readonly former: Address; readonly master: Address };
    }
  /** A node starts to send the data of a master for a file. */
  | {
      readonly type: 'file-started';
      readonly file: string;
      readonly node: Address;
      readonly master: Address;
    }
  /** Progress of a long task; `total` is null while unknown. */
  | {
      readonly type: 'progress';
      readonly of: string;
      readonly unit: 'bytes' | 'keys';
      readonly done: number;
      readonly total: number | null;
      /** For an atomic migration: its state, and the bytes of new writes still to send. */
      readonly state?: string;
      readonly remainingBytes?: number;
    }
  /** The file is complete and on disk, but not renamed yet. */
  | {
      readonly type: 'file-saved';
      readonly file: string;
      readonly bytes: number;
      readonly sha256: string;
      readonly rdbVersion: number;
      readonly tookMs: number;
    }
  /** The file is complete and fully parsed; `otherKeys`: keys in databases other than 0. */
  | {
      readonly type: 'file-verified';
      readonly file: string;
      readonly bytes: number;
      readonly sha256: string;
      readonly keys: number;
      readonly otherKeys: number;
      /** Keys outside the file's slots, which the other numbers do not include; absent if there are none. */
      readonly strayKeys?: number;
      readonly functions: number;
    }
  /**
   * The keys of an external server were counted: `keys` in all `databases` to import, and those in `others`, which
   * the cluster does not have.
   */
  | {
      readonly type: 'source-counted';
      readonly source: Address;
      readonly keys: number;
      readonly databases: readonly { readonly db: number; readonly keys: number }[];
      readonly others: readonly { readonly db: number; readonly keys: number }[];
      /** The only database that is imported, if one was chosen. */
      readonly fromDb?: number;
    }
  /** Imported keys were written to a master; `names`, if reported, with non-ASCII bytes escaped. */
  | {
      readonly type: 'keys-written';
      readonly target: Address;
      readonly keys: number;
      readonly names?: readonly string[];
    }
  /** Result of an import; `differing`: keys that existed with other values and were left unchanged. */
  | {
      readonly type: 'keys-settled';
      readonly written: number;
      readonly already: number;
      readonly expired: number;
      readonly differing: readonly string[];
      /** How many of `already` may be the work of a request whose reply was lost; absent if there are none. */
      readonly unconfirmed?: number;
      /** Keys of a restore that exist, and whose bytes do not tell whether they differ; absent if there are none. */
      readonly uncompared?: readonly string[];
      /** Keys whose values the cluster cannot read; absent if there are none. */
      readonly rejected?: readonly string[];
      /** How many keys these lists leave out, since each ends at 100 MB; absent if there are none. */
      readonly unnamed?: number;
      /** Keys outside the slots of their file, which were left out; absent if there are none. */
      readonly strayKeys?: number;
    }
  /** The state of a sync, four times a second. */
  | ({ readonly type: 'sync-progress' } & SyncProgress)
  /** The target of a sync has caught up. */
  | ({ readonly type: 'synced' } & SyncResult)
  /** A sync or its dry run has stopped watching the writes of a source that is no cluster. */
  | ({ readonly type: 'usage-seen' } & SourceUsage)
  /** The source of a cutover accepts writes; `nodes` of it refused them before. */
  | { readonly type: 'source-released'; readonly nodes: number }
  /** The data of a cluster was compared with its source. */
  | ({ readonly type: 'verified' } & Verification)
  /** The folder contains a complete backup. */
  | { readonly type: 'backup-made'; readonly dir: string; readonly manifest: BackupManifest }
  /** The cluster as a topology file describes it. */
  | { readonly type: 'exported'; readonly layout: Layout }
  /** A scan has found these keys. */
  | { readonly type: 'keys-listed'; readonly keys: readonly ListedKey[] }
  /** A scan is complete. */
  | ({ readonly type: 'keys-counted' } & KeyReport)
  /** A batch of keys was deleted. */
  | { readonly type: 'keys-deleted'; readonly keys: number }
  /** This run has stopped deleting, however it ended. The number is not exact after a lost reply or a new master. */
  | {
      readonly type: 'deletion-ended';
      readonly deleted: number;
      readonly isExact: boolean;
      readonly isComplete: boolean;
    }
  /** The commands and new connections of the nodes were measured. */
  | ({ readonly type: 'commands-measured' } & TopReport)
  /** The slow logs of the nodes were read. */
  | ({ readonly type: 'slowlog-read' } & SlowlogReport)
  /** The connections of the nodes were listed. */
  | ({ readonly type: 'clients-listed' } & ClientsReport)
  /** A key was looked up. */
  | { readonly type: 'key-located'; readonly location: KeyLocation }
  /** A cluster was compared with a topology file. */
  | ({ readonly type: 'compared' } & Comparison)
  /** The settings of the nodes were compared. */
  | ({ readonly type: 'settings-compared' } & SetupComparison<SettingDifference>)
  /** The ACL users of the nodes were compared. */
  | ({ readonly type: 'users-compared' } & SetupComparison<UserDifference>)
  /** The keys were counted after the plan had ended, however it ended. */
  | ({ readonly type: 'accounted' } & Account)
  | Finished;

/** The last event of an operation that did not throw. */
export interface Finished {
  readonly type: 'finished';
  readonly operation:
    | Plan['operation']
    | 'check'
    | 'call'
    | 'config-diff'
    | 'acl-diff'
    | 'diff'
    | 'export'
    | 'keys'
    | 'locate'
    | 'top'
    | 'slowlog'
    | 'clients'
    | 'survey'
    | 'wait'
    | 'backup'
    | 'verify';
  /** "planned": only a plan was requested. "declined": the operator did not approve it. */
  readonly outcome: 'done' | 'planned' | 'declined' | 'interrupted';
  /** True if the operation succeeded and found no problem. */
  readonly ok: boolean;
  /** Present if `ifNotExists` or `ifExists` found nothing to do. */
  readonly unchanged?: true;
  /** Whether the run has changed anything. Absent for an operation that only reads. */
  readonly changed?: boolean;
  /** Present after a move. */
  readonly data?: DataState;
  /** As in an error. The command line adds both if a change was interrupted, or has left problems. */
  readonly reason?: Reason;
  readonly next?: readonly NextCommand[];
  /** Number of slots and keys moved. */
  readonly slots: number;
  readonly keys: number;
  readonly tookMs: number;
}

export function note(message: Text): TribEvent {
  return { type: 'note', severity: 'note', message };
}

/** Do not use this for a risk to data or a password, unless it is `unavoidable`: see `warningIfAccepted`. */
export function warning(message: Text): Extract<TribEvent, { type: 'note' }> {
  return { type: 'note', severity: 'warning', message };
}

/** Returns the warning of a risk to data that a flag has accepted, and throws `refusal` otherwise. */
export function warningIfAccepted(isAccepted: boolean | undefined, refusal: TribError): TribEvent {
  if (isAccepted !== true) throw refusal;
  return warning(refusal.text);
}

export function doubtWarning(doubt: Doubt, message: Text): TribEvent {
  return { type: 'note', severity: 'warning', message, doubt };
}

/** `cause`: a sentence that names the slots. `keyLines`: the keys in question, if they are known. */
export function deletedKeysWarning(
  slots: Iterable<number>,
  cause: Text,
  keyLines: readonly Text[] = [],
): Extract<TribEvent, { type: 'note' }> {
  const effect = `If a client has deleted such a key, it can be back${keyLines.length > 0 ? ':' : '.'}`;
  const message = joinText([say`${cause} ${effect}`, ...keyLines]);
  return { type: 'note', severity: 'warning', message, revivedSlots: new SlotSet(slots).ranges() };
}

/** A warning for each node that a report lacks. */
export function leftOut(unavailable: readonly { node: string; reason: Text }[]): TribEvent[] {
  return unavailable.map(({ node, reason }) => warning(say`${mention(node)} is left out. ${reason}`));
}

/** The `of` in the progress of an atomic migration. */
export function nameOfEnds({
  source,
  target,
}: {
  readonly source: Address;
  readonly target: Address;
}): string {
  return `${formatAddress(source)} to ${formatAddress(target)}`;
}

export function keyProgress(of: string, done: number, total: number | null): TribEvent {
  return { type: 'progress', of, unit: 'keys', done, total };
}

/** The last event of an operation that moves nothing. */
export function finishedWithoutMoves(
  operation: Finished['operation'],
  ok: boolean,
  tookMs: number,
): Finished {
  return { type: 'finished', operation, outcome: 'done', ok, slots: 0, keys: 0, tookMs: Math.round(tookMs) };
}

/** The last events of an operation that found the wanted state. */
export function unchanged(operation: Finished['operation'], state: Text, tookMs: number): TribEvent[] {
  return [
    note(say`${state} Nothing was changed.`),
    { ...finishedWithoutMoves(operation, true, tookMs), unchanged: true },
  ];
}

/** No server shows whether it has saved before it stopped, and a count misses writes that came after it. */
export function restartNote(master: NodeRef): TribEvent {
  const message = say`${mention(master)} has restarted meanwhile. Unless it was shut down cleanly, the latest writes of its clients may be lost. trib cannot check those.`;
  return { type: 'note', severity: 'note', message, restarted: master.address };
}
