/** Reads the batches that an attempt has sent with MIGRATE, by joining their records. */

import type { Batch, JournalKey, MoveAttempt } from '../../losses/evidence/records.ts';
import { type Answered, type Begun, parseCopies, readRecords, type StoredBatches } from './batch-records.ts';

interface Merged extends Begun, Answered, Pick<Batch, 'begunMs' | 'answeredMs'> {}

/**
 * Yields the batches of an attempt in the order in which the source executed them, and then those without a reply.
 * Throws system errors.
 */
export async function* readBatches(attempt: MoveAttempt, store: StoredBatches): AsyncGenerator<Batch> {
  let position = 0;
  for await (const batch of merged(attempt, store)) {
    const { slot, database, hasFailed, from, to, begunMs, answeredMs } = batch;
    const isAnswered = answeredMs !== undefined;
    const all = keysOf(batch);
    yield {
      ...{ attemptId: attempt.id, slot, database, position, keys: all },
      isSent: isAnswered && hasFailed !== true,
      // A batch without a reply gets no closing reading, because the source may still send its keys at any time.
      ...(attempt.isContinued === true
        ? { to: attempt.target }
        : { begunMs, answeredMs, from, to: isAnswered ? to : undefined }),
    };
    position += all.length;
  }
}

function keysOf({ raw, keys, names = [], stayed = [] }: Merged): readonly JournalKey[] {
  if (stayed === 'all') return [];
  const all =
    (raw && parseCopies(raw)) ?? keys ?? names.map((name) => ({ name: Buffer.from(name, 'latin1') }));
  const staying = new Set(stayed);
  return staying.size === 0 ? all : all.filter(({ name }) => !staying.has(name.latin1Slice()));
}

/** Joins the records of each batch. Keeps only those in flight in memory. */
async function* merged(attempt: MoveAttempt, store: StoredBatches): AsyncGenerator<Merged> {
  const [unanswered, unclosed] = [new Map<number, Merged>(), new Map<number, Merged>()];
  const update = (id: number, change: object): void => {
    for (const batches of [unanswered, unclosed]) {
      const batch = batches.get(id);
      if (batch !== undefined) batches.set(id, { ...batch, ...change });
    }
  };
  const answer = (outcome: Answered, answeredMs: number): void => {
    const batch = unanswered.get(outcome.id);
    if (batch === undefined) return;
    const raw = outcome.raw ? { ...batch.raw, ...outcome.raw } : batch.raw;
    unanswered.delete(outcome.id);
    unclosed.set(outcome.id, { ...batch, ...outcome, raw, answeredMs });
  };
  for await (const { atMs, batches = [], opened, sent = [], closed } of readRecords(
    store,
    attempt.target.runId,
  )) {
    for (const batch of batches) unanswered.set(batch.id, { ...batch, begunMs: atMs });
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
