/** Defines the records of the batches that an attempt sends with MIGRATE, and their form in the journal. */

import * as v from 'valibot';
import { inChunks } from '../../core/collections.ts';
import type { Reading } from '../../protocol/text/history.ts';
import type { RecordStore } from './record-file.ts';
import { type Batch, type JournalKey, readingSchema } from './records.ts';

/** A key with its DUMP payload, and when it expires by the clock of this machine; 0 for never. */
export type KeyCopy = Required<JournalKey>;

/** Names in latin1, or copies. */
export interface Contents {
  readonly id: number;
  readonly names?: readonly string[] | undefined;
  readonly keys?: readonly KeyCopy[] | undefined;
}

export interface Begun extends Contents, Pick<Batch, 'from' | 'to'> {
  readonly slot: number;
  readonly database: number;
}

interface Read {
  readonly ids: readonly number[];
  readonly reading: Reading;
}

/** What one request to the servers has added to its batches. The fields apply in this order. */
export interface BatchRecord {
  readonly atMs?: number | undefined;
  readonly batches?: readonly Begun[] | undefined;
  readonly opened?: Read | undefined;
  /** The batches whose MIGRATE has a reply. An entry lists its keys again if they differ from the recorded ones. */
  readonly sent?: readonly (Contents & { readonly hasFailed?: boolean | undefined })[] | undefined;
  readonly closed?: Read | undefined;
}

/**
 * The names and payloads of copies are attached to their record as raw bytes. In place of `keys`, the record has `sizes`,
 * with three numbers for each key: the length of its name, that of its payload, and its expiry.
 */
type Stored = v.InferOutput<ReturnType<typeof storedSchema>>;

export type StoredBatches = RecordStore<object>;

function storedSchema() {
  const [number, text] = [v.number(), v.string()];
  const contents = {
    id: number,
    names: v.optional(v.array(text)),
    sizes: v.optional(v.array(number)),
    /** Up to trib 1.0.0, a copy was its name and payload in base64, and its expiry. */
    keys: v.optional(v.array(v.tuple([text, text, number]))),
  };
  const ofOlder = { replicationId: v.optional(text), fromOffset: v.optional(number) };
  const read = v.optional(v.object({ ids: v.array(number), reading: readingSchema() }));
  return v.object({
    atMs: v.optional(number),
    batches: v.optional(v.array(v.object({ ...contents, ...ofOlder, slot: number, database: number }))),
    opened: read,
    sent: v.optional(v.array(v.object({ ...contents, hasFailed: v.optional(v.boolean()) }))),
    closed: read,
  });
}

/** Throws system errors. */
export function writeRecord(store: StoredBatches, record: BatchRecord): void {
  const attached: Buffer[] = [];
  const detach = (contents: Contents): object => {
    if (contents.keys === undefined) return contents;
    const sizes: number[] = [];
    for (const { name, copy } of contents.keys) {
      attached.push(name, copy.payload);
      sizes.push(name.length, copy.payload.length, copy.expireAtMs);
    }
    return { ...contents, keys: undefined, sizes };
  };
  store.append({ ...record, batches: record.batches?.map(detach), sent: record.sent?.map(detach) }, attached);
}

/** Throws system errors. */
export async function* readRecords(store: StoredBatches, targetRunId: string): AsyncGenerator<BatchRecord> {
  const schema = storedSchema();
  for await (const { fields, attached } of store.records()) {
    const { success, output } = v.safeParse(schema, fields);
    if (success) yield converted(output, attached, targetRunId);
  }
}

/** Converts a record of any release to the current format. `runId` is that of the target. */
function converted({ batches, sent, ...others }: Stored, attached: Buffer, runId: string): BatchRecord {
  let position = 0;
  const take = (bytes = 0): Buffer => {
    position += bytes;
    return attached.subarray(position - bytes, position);
  };
  const attach = <Entry extends NonNullable<Stored['sent']>[number]>({ sizes, keys, ...entry }: Entry) => {
    const copies = sizes
      ? inChunks(sizes, 3).map(([name, payload, expireAtMs = 0]) =>
          copyOf(take(name), take(payload), expireAtMs),
        )
      : keys?.map(([name, payload, expireAtMs]) =>
          copyOf(Buffer.from(name, 'base64'), Buffer.from(payload, 'base64'), expireAtMs),
        );
    return copies === undefined ? entry : { ...entry, keys: copies };
  };
  const begun = batches?.map(({ replicationId, fromOffset, ...batch }): Begun => {
    if (replicationId === undefined || fromOffset === undefined) return attach(batch);
    // trib 0.4 stored the target's offset before the batch in the batch itself, and none after it.
    const from = { runId, replicationId, offset: fromOffset };
    return { ...attach(batch), from, to: { ...from, offset: Number.POSITIVE_INFINITY } };
  });
  return { ...others, batches: begun, sent: sent?.map(attach) };
}

export function copyOf(name: Buffer, payload: Buffer, expireAtMs: number): KeyCopy {
  return { name, copy: { payload, expireAtMs } };
}
