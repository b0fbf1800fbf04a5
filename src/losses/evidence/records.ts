/** Defines what a move records ahead of its work, so that it or a later run can tell what a failure has cost. Pure. */

import * as v from 'valibot';
import type { Statistics } from '../../cluster/model/topology.ts';
import type { Text } from '../../core/text.ts';
import { fieldSchemas } from '../../plan/field-schemas.ts';
import type { NodeRef } from '../../plan/plan.ts';
import type { FailureReport } from '../../plan/reports.ts';
import { checks, failureCauses } from '../../plan/reports.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import type { Reading } from '../../protocol/text/history.ts';
import type { ServerVersion } from '../../protocol/text/server-replies.ts';
import { hintSchema, messageSchema, storedText } from './stored-advice.ts';

/** A server process as trib saw it at one moment, for comparison after a failure. */
export interface ServerStats extends NodeRef, Reading {
  /** The requests so far by command, and the expired and evicted keys. They show later whether clients have changed any key. */
  readonly counters: Readonly<Record<string, number>>;
  /** See `transfersOf`. Undefined if they are unknown. */
  readonly transfers?:
    | {
        readonly sent: number;
        readonly failed?: number | undefined;
        readonly received: number;
        readonly atomic?: number | undefined;
      }
    | undefined;
  /** The path of its RDB file, if CONFIG GET is allowed. */
  readonly file?: string | undefined;
}

/** One attempt to move slots between two masters. Its batches are in a file of their own (batches.ts). */
export interface MoveAttempt {
  readonly id: string;
  /** "durable": with MIGRATE, and a copy of each batch. */
  readonly engine: 'migrate' | 'durable' | 'atomic';
  readonly begunMs: number;
  readonly source: ServerStats;
  readonly target: ServerStats;
  readonly sourceReplicas: readonly NodeRef[];
  readonly targetReplicas: readonly ServerStats[];
  /** The attempt was judged after a failure. `target` is the master since then, which had all its remaining keys at that reading. */
  readonly isContinued?: boolean | undefined;
  /** True for a roll-back: its target owns the slots, and its source imports them. */
  readonly isReturn?: boolean | undefined;
}

/** What a master of a move had when the plan began. */
export interface MasterInventory extends NodeRef, Reading {
  readonly keys: number;
  readonly slots: readonly SlotRange[];
  readonly replicas: readonly NodeRef[];
  /** The election statistics of the master, and of those replicas that have answered. */
  readonly statistics?: readonly (Statistics & Pick<ServerStats, 'id' | 'runId'>)[] | undefined;
  /** True in a roll-back: this master imports the slots, and `keys` includes those on their owner. */
  readonly isReturn?: boolean | undefined;
}

/**
 * The key count of a slot. The replication offsets are those of the attempt's target, and are set only if the journal
 * lacks the names of sent keys: after an atomic migration, or once it has dropped them.
 */
export interface SlotRecord {
  readonly slot: number;
  /** Counted before they were sent. */
  readonly keys: number;
  /** An offset at which the target had none of the unnamed keys yet. */
  readonly fromOffset?: number | undefined;
  /** An offset at which it had all of them. */
  readonly toOffset?: number | undefined;
}

interface Dump {
  readonly payload: Buffer;
  /** By the clock of this machine; 0 for never. */
  readonly expireAtMs: number;
}

export interface JournalKey {
  readonly name: Buffer;
  /** Set if the move keeps copies. */
  readonly copy?: Dump;
}

export interface Batch {
  readonly attemptId: string;
  readonly slot: number;
  readonly database: number;
  /** How many keys of its attempt come before it. */
  readonly position: number;
  readonly keys: readonly JournalKey[];
  /** The target has acknowledged all its keys. */
  readonly isSent: boolean;
  readonly begunMs?: number | undefined;
  readonly answeredMs?: number | undefined;
  /** The opening and closing readings of the target: before it had any of the keys, and after it had all. */
  readonly from?: Reading | undefined;
  readonly to?: Reading | undefined;
}

/**
 * "on the source": it has not left, or is an old copy. "same": equal to its copy. "elsewhere": it has left the source, but is
 * not on the target. "unseen": the node has refused to tell.
 */
export type Found = 'on the source' | 'expired' | 'same' | 'present' | 'elsewhere' | 'absent' | 'unseen';

/** An atomic migration whose end has not been judged yet. */
export interface HandOver extends Pick<MoveAttempt, 'source' | 'sourceReplicas'> {
  /** The migration's ID on both servers. Until a reply has given trib that ID, the ID of the attempt. */
  readonly id: string;
  /** True until that reply. The record then refers to the latest migration of these slots. */
  readonly isUnanswered?: boolean | undefined;
  readonly brand: ServerVersion['brand'];
  readonly slots: readonly SlotRange[];
  readonly target: NodeRef;
  /** A run has seen it stall, or has lost sight of it. Then only a source that lists it as complete clears it. */
  readonly isInDoubt?: boolean | undefined;
}

/** A key that its source has kept after a broken MIGRATE, and that the target may have too. The name is in latin1. */
export type Leftover = readonly [database: number, name: string];

/** A verdict, with the words in which the operator gets it. */
export interface LossReport extends FailureReport {
  /** Escaped names of some of the keys. */
  readonly names: readonly string[];
  readonly message: Text;
  readonly hint: Text;
}

/** The files call an attempt "leg". */
export type JournalRecord =
  /** Replaces an earlier record of this attempt. */
  | { readonly type: 'leg'; readonly leg: MoveAttempt }
  /** Replaces earlier records of these masters. */
  | { readonly type: 'holdings'; readonly holdings: readonly MasterInventory[] }
  /** Replaces earlier records of these slots. */
  | { readonly type: 'slots'; readonly legId: string; readonly slots: readonly SlotRecord[] }
  /** The source had let go of these slots, but the target did not claim them. */
  | { readonly type: 'unclaimed'; readonly slots: readonly SlotRange[] }
  /** The target is about to take these slots after MIGRATE. */
  | { readonly type: 'taking'; readonly slots: readonly SlotRange[] }
  /** The file with the attempt's batches has at least this size. 0: its batches were dropped, and it begins anew. */
  | { readonly type: 'batches'; readonly legId: string; readonly bytes: number }
  /** The journal lacks records: its disk was full, or it was rebuilt from a file of batches. */
  | { readonly type: 'incomplete' }
  /** Replaces earlier records of this slot. */
  | { readonly type: 'leftovers'; readonly slot: number; readonly keys: readonly Leftover[] }
  /** Replaces an earlier record of this migration. */
  | { readonly type: 'hand-over'; readonly handOver: HandOver }
  | { readonly type: 'hand-over-ended'; readonly id: string }
  /** The keys of the attempt before this position must not be put back again. */
  | { readonly type: 'put-back'; readonly legId: string; readonly position: number }
  /** The keys of the attempt are accounted for, and as safe as any others. */
  | { readonly type: 'ended'; readonly legId: string }
  /** The same for slots. Only trib 0.4 wrote this. */
  | { readonly type: 'settled'; readonly slots: readonly SlotRange[] }
  | { readonly type: 'damage'; readonly damage: LossReport }
  /** Keys of these slots had moved before any run of this journal. */
  | { readonly type: 'unjournaled'; readonly slots: readonly SlotRange[] }
  /** The operator has been told of all losses so far. */
  | { readonly type: 'reported' };

export function readingSchema() {
  const { text, count } = fieldSchemas();
  return v.object({ runId: text, replicationId: v.optional(text, ''), offset: v.optional(count, 0) });
}

/** Returns a report as files keep it. */
export function storedLossReport(report: LossReport): object {
  return { ...report, message: storedText(report.message), hint: storedText(report.hint) };
}

export function lossReportSchema(): v.GenericSchema<unknown, LossReport> {
  const { text, texts, count, slots } = fieldSchemas();
  return v.object({
    is: v.pipe(
      text,
      v.transform((is): LossReport['is'] => (is === 'lost' ? is : 'unknown')),
    ),
    keys: count,
    slots,
    names: v.optional(texts, []),
    // trib 0.5 wrote these only in words.
    cause: v.fallback(v.picklist(failureCauses), 'target-failed'),
    checked: v.fallback(v.array(v.picklist(checks)), []),
    message: messageSchema(),
    hint: hintSchema(),
  });
}

export function inventorySchema(): v.GenericSchema<unknown, MasterInventory> {
  const { text, flag, count, node, nodes, slots } = fieldSchemas();
  const server = { ...node.entries, ...readingSchema().entries };
  return v.object({
    ...{ ...server, keys: count, slots, replicas: nodes, isReturn: v.optional(flag) },
    statistics: v.optional(v.array(v.object({ id: text, runId: text, votes: count, refusedResyncs: count }))),
  });
}

/** Also reads the records of trib 0.4. `begunMs`: when the file was begun. */
export function recordSchema(begunMs: number): v.GenericSchema<unknown, JournalRecord> {
  const { text, flag, count, node, nodes, slots } = fieldSchemas();
  const server = { ...node.entries, ...readingSchema().entries };
  const stats = v.object({
    ...server,
    counters: v.record(text, count),
    transfers: v.optional(
      v.object({ sent: count, failed: v.optional(count), received: count, atomic: v.optional(count) }),
    ),
    file: v.optional(text),
  });
  const attempt = v.pipe(
    v.object({
      id: text,
      engine: v.picklist(['migrate', 'durable', 'atomic']),
      begunMs: v.optional(count, begunMs),
      ...{ source: stats, target: stats, sourceReplicas: nodes, targetReplicas: v.array(stats) },
      isContinued: v.optional(flag),
      isReturn: v.optional(flag),
      replicationId: v.optional(text),
    }),
    v.transform(({ replicationId, target, ...rest }) => ({
      ...rest,
      target: { ...target, replicationId: replicationId ?? target.replicationId },
    })),
  );
  const slot = v.object({
    slot: count,
    keys: count,
    fromOffset: v.optional(count),
    toOffset: v.optional(count),
  });
  const handOver = v.object({
    ...{ id: text, brand: v.picklist(['redis', 'valkey']), slots },
    ...{ source: stats, sourceReplicas: nodes, target: node },
    ...{ isInDoubt: v.optional(flag), isUnanswered: v.optional(flag) },
  });
  return v.variant('type', [
    v.object({ type: v.literal('leg'), leg: attempt }),
    v.object({ type: v.literal('holdings'), holdings: v.array(inventorySchema()) }),
    v.object({ type: v.literal('slots'), legId: text, slots: v.array(slot) }),
    v.object({ type: v.literal('unclaimed'), slots }),
    v.object({ type: v.literal('taking'), slots }),
    v.object({ type: v.literal('batches'), legId: text, bytes: count }),
    v.object({ type: v.literal('incomplete') }),
    v.object({ type: v.literal('leftovers'), slot: count, keys: v.array(v.tuple([count, v.string()])) }),
    v.object({ type: v.literal('hand-over'), handOver }),
    v.object({ type: v.literal('hand-over-ended'), id: text }),
    v.object({ type: v.literal('put-back'), legId: text, position: count }),
    v.object({ type: v.literal('ended'), legId: text }),
    v.object({ type: v.literal('settled'), slots }),
    v.object({ type: v.literal('unjournaled'), slots }),
    v.object({ type: v.literal('damage'), damage: lossReportSchema() }),
    v.object({ type: v.literal('reported') }),
  ]);
}

export function attemptsIn(records: readonly JournalRecord[]): MoveAttempt[] {
  return records.flatMap((record) => (record.type === 'leg' ? record.leg : []));
}

/** Returns the latest inventory of each master. */
export function inventoriesIn(records: readonly JournalRecord[]): MasterInventory[] {
  const all = records.flatMap((record) => (record.type === 'holdings' ? record.holdings : []));
  return [...new Map(all.map((inventory) => [inventory.id, inventory])).values()];
}

/** Returns the hand-overs that have not ended. */
export function handOversIn(records: readonly JournalRecord[]): HandOver[] {
  const open = new Map<string, HandOver>();
  for (const record of records) {
    if (record.type === 'hand-over') open.set(record.handOver.id, record.handOver);
    if (record.type === 'hand-over-ended') open.delete(record.id);
  }
  return [...open.values()];
}

/** The members of both shards. */
export function membersOf({ source, target, sourceReplicas, targetReplicas }: MoveAttempt): NodeRef[] {
  return [source, target, ...sourceReplicas, ...targetReplicas];
}

/** All verdicts so far, reported or not. */
export function lossReportsIn(records: readonly JournalRecord[]): LossReport[] {
  return records.flatMap((record) => (record.type === 'damage' ? record.damage : []));
}
