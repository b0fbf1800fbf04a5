/** Reads the batches that an attempt has sent with MIGRATE, by joining their records. */
import { type Begun, type Contents, readRecords, type StoredBatches } from './batch-records.ts';
import type { Batch, MoveAttempt } from './records.ts';

interface Merged extends Begun, Pick<Batch, 'begunMs' | 'answeredMs'> {
  readonly hasFailed?: boolean | undefined;
}

/**
 * Yields the batches of an attempt in the order in which the source executed them, and then those without a reply.
 * Throws system errors.
 */
export async function* readBatches(attempt: MoveAttempt, store: StoredBatches): AsyncGenerator<Batch> {
  let position = 0;
  for await (const { slot, database, names, keys, hasFailed, from, to, ...times } of merged(attempt, store)) {
    const isAnswered = times.answeredMs !== undefined;
    const all = keys ?? names?.map((name) => ({ name: Buffer.from(name, 'latin1') })) ?? [];
    yield {
      ...{ attemptId: attempt.id, slot, database, position, keys: all },
      isSent: isAnswered && hasFailed !== true,
      // A batch without a reply gets no closing reading, because the source may still send its keys at any time.
      ...(attempt.isContinued === true
        ? { to: attempt.target }
        : { begunMs: times.begunMs, answeredMs: times.answeredMs, from, to: isAnswered ? to : undefined }),
    };
    position += all.length;
  }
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
  const answer = (outcome: Contents, answeredMs: number): void => {
    const batch = unanswered.get(outcome.id);
    if (unanswered.delete(outcome.id))
      unclosed.set(outcome.id, { ...(batch as Merged), ...outcome, answeredMs });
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
