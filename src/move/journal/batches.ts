/** Defines the records of the batches that an attempt sends with MIGRATE, and reads them. */
import * as v from 'valibot';
import { tryParseJson } from '../../core/schema.ts';
import type { Reading } from '../../protocol/text/history.ts';
import type { RecordStore } from './record-file.ts';
import type { Batch, JournalKey } from './records.ts';
import { type MoveAttempt, readingSchema } from './records.ts';

/** The name and the DUMP payload in base64, and when it expires by the clock of this machine; 0 for never. */
export type KeyCopy = readonly [key: string, payload: string, expireAtMs: number];

/** Names in latin1, or copies. */
export interface Contents {
  readonly id: number;
  readonly names?: readonly string[] | undefined;
  readonly keys?: readonly KeyCopy[] | undefined;
}

export interface Begun extends Contents {
  readonly slot: number;
  readonly database: number;
  /** The opening reading, as trib 0.4 wrote it. It took no closing one. */
  readonly replicationId?: string | undefined;
  readonly fromOffset?: number | undefined;
}

interface Read {
  readonly ids: readonly number[];
  readonly reading: Reading;
}

/** One line of the file: what one request to the servers has added to its batches. The fields apply in this order. */
export interface BatchRecord {
  readonly atMs?: number | undefined;
  readonly batches?: readonly Begun[] | undefined;
  readonly opened?: Read | undefined;
  /** The batches whose MIGRATE has a reply. An entry lists its keys again if they differ from the recorded ones. */
  readonly sent?: readonly (Contents & { readonly hasFailed?: boolean | undefined })[] | undefined;
  readonly closed?: Read | undefined;
}

function batchSchema(): v.GenericSchema<unknown, BatchRecord> {
  const [number, text] = [v.number(), v.string()];
  const contents = {
    id: number,
    names: v.optional(v.array(text)),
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

interface Merged extends Begun, Pick<Batch, 'begunMs' | 'answeredMs' | 'from' | 'to'> {
  readonly hasFailed?: boolean | undefined;
}

/**
 * Yields the batches of an attempt in the order in which the source executed them, and then those without a reply.
 * Throws system errors.
 */
export async function* readBatches(
  attempt: MoveAttempt,
  store: RecordStore<BatchRecord>,
): AsyncGenerator<Batch> {
  let position = 0;
  for await (const { slot, database, names, keys, hasFailed, from, to, ...times } of merged(attempt, store)) {
    const isAnswered = times.answeredMs !== undefined;
    const all = keys?.map(copyOf) ?? names?.map((name) => ({ name: Buffer.from(name, 'latin1') })) ?? [];
    yield {
      ...{ legId: attempt.id, slot, database, position, keys: all },
      isSent: isAnswered && hasFailed !== true,
      // A batch without a reply gets no closing reading, because the source may still send its keys at any time.
      ...(attempt.isContinued === true
        ? { to: attempt.target }
        : { begunMs: times.begunMs, answeredMs: times.answeredMs, from, to: isAnswered ? to : undefined }),
    };
    position += all.length;
  }
}

function copyOf([name, payload, expireAtMs]: KeyCopy): JournalKey {
  return { name: Buffer.from(name, 'base64'), copy: { payload: Buffer.from(payload, 'base64'), expireAtMs } };
}

/** Joins the records of each batch. Keeps only those in flight in memory. */
async function* merged(attempt: MoveAttempt, store: RecordStore<BatchRecord>): AsyncGenerator<Merged> {
  const schema = batchSchema();
  const [unanswered, unclosed] = [new Map<number, Merged>(), new Map<number, Merged>()];
  const update = (id: number, change: object): void => {
    for (const batches of [unanswered, unclosed]) {
      const batch = batches.get(id);
      if (batch !== undefined) batches.set(id, { ...batch, ...change });
    }
  };
  const answer = (outcome: Contents, answeredMs: number): void => {
    const batch = unanswered.get(outcome.id);
    if (unanswered.delete(outcome.id))
      unclosed.set(outcome.id, { ...(batch as Merged), ...outcome, answeredMs });
  };
  for await (const line of store.lines()) {
    const { atMs, batches = [], opened, sent = [], closed } = tryParseJson(line, schema) ?? {};
    for (const batch of batches)
      unanswered.set(batch.id, { ...batch, ...readingsOfOlder(batch, attempt), begunMs: atMs });
    for (const id of opened?.ids ?? []) update(id, { from: opened?.reading });
    for (const outcome of sent) answer(outcome, atMs ?? Number.POSITIVE_INFINITY);
    for (const id of closed?.ids ?? []) update(id, { to: closed?.reading });
    yield* takeClosed(unclosed);
  }
  yield* unclosed.values();
  yield* unanswered.values();
}

function* takeClosed(batches: Map<number, Merged>): Generator<Merged> {
  for (const [id, batch] of batches) {
    if (batch.to === undefined) return;
    batches.delete(id);
    yield batch;
  }
}

function readingsOfOlder(
  { replicationId, fromOffset }: Begun,
  { target }: MoveAttempt,
): Pick<Batch, 'from' | 'to'> {
  if (replicationId === undefined || fromOffset === undefined) return {};
  const from = { runId: target.runId, replicationId, offset: fromOffset };
  return { from, to: { ...from, offset: Number.POSITIVE_INFINITY } };
}
