import { expect, it } from 'vitest';
import type { ClientPool } from '../../src/client/pool.ts';
import type { MoveAttempt } from '../../src/losses/evidence/records.ts';
import { Journal } from '../../src/move/journal/journal.ts';
import { recordTransfers } from '../../src/move/recovery/old-copies.ts';

it('A run that stops leaves its unclaimed slots for the next one to check', async () => {
  const target = { id: 'b', runId: 'run', replicationId: '', offset: 0 };
  const attempt = { id: 'one', source: { id: 'a' }, target, engine: 'migrate' } as MoveAttempt;
  const pool = { at: () => ({ callAllOrFail: async () => ['run_id:run'] }) } as unknown as ClientPool;
  const journal = new Journal();
  journal.record(attempt, [{ slot: 7, keys: 3 }]);
  journal.recordUnclaimed([{ first: 7, last: 7 }]);
  await recordTransfers(journal, pool);
  expect([...journal.stateOf(attempt).unclaimed]).toEqual([7]);
});
