/** Defines what a move records ahead of its work, so that it or a later run can tell what a failure has cost. Pure. */
import * as v from 'valibot';
import { fieldSchemas } from '../../plan/field-schemas.ts';
import type { NodeRef } from '../../plan/plan.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';

/** One run of a server. */
export interface Witness extends NodeRef {
  readonly runId: string;
  /** The requests so far by command, and the expired and evicted keys. They show later whether clients have changed keys. */
  readonly counters: Readonly<Record<string, number>>;
  /** The path of its RDB file, if it has told it. */
  readonly file?: string | undefined;
}

/** A part of a move during which neither master has restarted or was replaced. */
export interface Leg {
  readonly id: string;
  /** "durable": with MIGRATE, and a copy of each batch. */
  readonly engine: 'migrate' | 'durable' | 'atomic';
  readonly source: Witness;
  readonly target: Witness;
  /** The stream of the target to which the offsets belong. */
  readonly replicationId: string;
  readonly sourceReplicas: readonly NodeRef[];
  readonly targetReplicas: readonly Witness[];
}

/** What a master of a move had when the plan began. */
export interface Holding extends NodeRef {
  readonly runId: string;
  readonly keys: number;
  readonly slots: readonly SlotRange[];
  readonly replicas: readonly NodeRef[];
}

export interface SlotEvidence {
  readonly slot: number;
  /** Counted before they were sent. */
  readonly keys: number;
  /** An offset of the target before it had any of them. Undefined until the slot is open. */
  readonly fromOffset?: number | undefined;
  /** An offset at which it had all of them. */
  readonly toOffset?: number | undefined;
}

/** What a failure has cost, or may have. */
export interface Damage {
  /** "missing": keys are missing, but clients may have deleted them. "doubt": none is, but clients may have created them anew. */
  readonly is: 'lost' | 'missing' | 'doubt';
  readonly keys: number;
  readonly slots: readonly SlotRange[];
  readonly message: string;
  readonly hint: string;
}

export type EvidenceRecord =
  | { readonly type: 'leg'; readonly leg: Leg }
  /** Replaces earlier records of these masters. */
  | { readonly type: 'holdings'; readonly holdings: readonly Holding[] }
  /** Replaces earlier records of these slots. */
  | { readonly type: 'slots'; readonly legId: string; readonly slots: readonly SlotEvidence[] }
  /** The keys of these slots are accounted for, and as safe as any others. */
  | { readonly type: 'settled'; readonly slots: readonly SlotRange[] }
  | { readonly type: 'damage'; readonly damage: Damage }
  /** The operator has been told of all damage so far. */
  | { readonly type: 'reported' };

export function recordSchema(): v.GenericSchema<unknown, EvidenceRecord> {
  const { text, count, node, nodes, slots } = fieldSchemas();
  const witness = v.object({
    ...node.entries,
    runId: text,
    counters: v.record(text, count),
    file: v.optional(text),
  });
  const holding = v.object({ ...node.entries, runId: text, keys: count, slots, replicas: nodes });
  const ends = { source: witness, target: witness, sourceReplicas: nodes, targetReplicas: v.array(witness) };
  const slot = v.object({
    slot: count,
    keys: count,
    fromOffset: v.optional(count),
    toOffset: v.optional(count),
  });
  const damage = v.object({
    is: v.picklist(['lost', 'missing', 'doubt']),
    keys: count,
    slots,
    message: text,
    hint: text,
  });
  return v.variant('type', [
    v.object({
      type: v.literal('leg'),
      leg: v.object({
        id: text,
        engine: v.picklist(['migrate', 'durable', 'atomic']),
        replicationId: text,
        ...ends,
      }),
    }),
    v.object({ type: v.literal('holdings'), holdings: v.array(holding) }),
    v.object({ type: v.literal('slots'), legId: text, slots: v.array(slot) }),
    v.object({ type: v.literal('settled'), slots }),
    v.object({ type: v.literal('damage'), damage }),
    v.object({ type: v.literal('reported') }),
  ]);
}
