import { expect, it } from 'vitest';
import type { FeedState } from '../../src/sync/checkpoint.ts';
import { markOfFeed } from '../../src/sync/proof/source-loss.ts';
import { hasWrites } from '../../src/sync/target.ts';
import type { Shard } from '../../src/transfer/live/shard.ts';

/** A master that has loaded a snapshot with the replication ID "old" and the offset 0. */
const fields = { run_id: 'second', master_replid: 'new', master_replid2: 'old', second_repl_offset: '1' };
const restarted = { info: new Map(Object.entries(fields)) } as Partial<Shard> as Shard;

function feedAt(offset: number): FeedState {
  const read = { id: 'old', offset };
  return { read, copied: { ...read, db: 0 }, runId: 'first', slots: [], keys: 1 };
}

it('A source that was idle until its restart has all that was copied', () => {
  expect(hasWrites(restarted, markOfFeed(feedAt(0)))).toBe(true);
});

it('A source that has loaded an older snapshot does not', () => {
  expect(hasWrites(restarted, markOfFeed(feedAt(30)))).toBe(false);
});

it('The offset 0 proves nothing for a master that may have had no backlog', () => {
  expect(hasWrites(restarted, { id: 'old', offset: 0, runId: 'first', slots: [] })).toBe(false);
});
