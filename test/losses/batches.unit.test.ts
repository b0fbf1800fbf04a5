import { describe, expect, it } from 'vitest';
import type { Batch, Found } from '../../src/losses/evidence/records.ts';
import {
  type Activity,
  type CopyUse,
  judgeCount,
  judgeKeys,
  type Sighting,
  Survivors,
  useOfCopy,
} from '../../src/losses/judge/batches.ts';
import type { Fate, ShardChange } from '../../src/protocol/text/history.ts';
import { changeOf, fateOfWrites } from '../../src/protocol/text/history.ts';

const at = (offset: number, replicationId = 'old') => ({ runId: 'run', replicationId, offset });
const info = (fields: Record<string, string>) => new Map(Object.entries(fields));
const promoted = info({
  run_id: 'other',
  master_replid: 'new',
  master_replid2: 'old',
  second_repl_offset: '101',
});
const former = (role: string, offset: string) =>
  info({ run_id: 'run', role, master_replid: 'old', master_repl_offset: offset });
const restarted = (keys: string, aof = '0') =>
  info({
    run_id: 'other',
    rdb_last_load_keys_loaded: keys,
    rdb_last_load_keys_expired: '0',
    aof_enabled: aof,
  });
const cut: ShardChange = { is: 'promoted', cut: { replicationId: 'old', offset: 100 } };
const silent = { former: undefined };

it.each([
  ['the same master', former('master', '500'), undefined, { is: 'unchanged' }],
  [
    'one that has got its first replica',
    info({ run_id: 'run', master_replid: 'new' }),
    undefined,
    { is: 'unchanged' },
  ],
  ['a promoted replica', promoted, silent, cut],
  [
    'one whose master has handed over',
    promoted,
    { former: former('slave', '100') },
    { is: 'failed over as planned' },
  ],
  ['one whose master has written more', promoted, { former: former('slave', '150') }, cut],
  ['one whose master can still write', promoted, { former: former('master', '100') }, cut],
  [
    'one that was told to replace a master which has restarted since',
    new Map([...promoted, ['cmdstat_cluster|failover', 'calls=1,usec=9']]),
    { former: restarted('5') },
    { ...cut, is: 'changed more than once' },
  ],
  ['one that has restarted since', restarted('5'), silent, { is: 'changed more than once' }],
  [
    'the same master after a failback',
    new Map([...promoted, ['run_id', 'run']]),
    undefined,
    { ...cut, is: 'changed more than once' },
  ],
  ['a master that has loaded a snapshot', promoted, undefined, { ...cut, is: 'restarted' }],
  ['one whose snapshot has no offset', restarted('5'), undefined, { is: 'restarted without history' }],
  ['one that has started without data', restarted('0'), undefined, { is: 'restarted empty' }],
  ['one that is still loading', new Map([...restarted('0'), ['loading', '1']]), undefined, { is: 'gone' }],
  [
    'one that has loaded an append only file',
    restarted('0', '1'),
    undefined,
    { is: 'restarted without history' },
  ],
])('knows how much %s has kept', (_, master, replaced, change) => {
  expect(changeOf(at(0), master, replaced)).toEqual(change);
});

it.each([
  ['ends at the cut', at(50), at(100), 'kept'],
  ['ends right after it', at(50), at(101), 'unknown'],
  ['has no closing reading', at(99), undefined, 'unknown'],
  ['was closed only after a restart', { ...at(500, 'earlier'), runId: 'earlier' }, at(0), 'unknown'],
  ['begins at the cut', at(100), at(150), 'lost'],
  ['is of another stream, before the cut', at(10, 'other'), at(20, 'other'), 'unknown'],
  ['is of another stream, beyond the cut', at(110, 'other'), at(120, 'other'), 'unknown'],
])('judges a batch that %s', (_, from, to, fate) => {
  expect(fateOfWrites({ from, to }, cut)).toBe(fate);
});

const removals = (may: boolean) => ({
  mayHaveRemoved: may,
  mayHaveRemovedOnSource: may,
  mayHaveRemovedSince: may,
});
const idle: Activity = { ...removals(false), hasWrites: false, sinceFailure: 'nothing' };
const deleting: Activity = { ...removals(true), hasWrites: true, sinceFailure: 'deletions' };
const writing: Activity = { ...deleting, sinceFailure: 'writes' };

it('takes no key for a survivor that may be an old copy', () => {
  const reloaded = sighting(['absent', 'present', 'same'], { isReloaded: true, mayHaveOldCopies: true });
  const survivors = new Survivors();
  survivors.add(reloaded);
  expect(judgeKeys(reloaded, survivors)).toEqual(['unknown', 'unknown', 'kept']);
});

function sighting(found: Found[], given: Partial<Sighting> = {}, batch: Partial<Batch> = {}): Sighting {
  return {
    ...{ found, fate: 'unknown', activity: deleting, isServed: true, isOfFailedRun: true, isReloaded: false },
    batch: { attemptId: 'a', slot: 1, database: 0, position: 0, keys: [], isSent: true, ...batch },
    ...given,
  };
}

it.each<[string, Found, Partial<Sighting>, Partial<Batch>, string]>([
  ['is absent where nothing removes keys', 'absent', { activity: idle }, {}, 'lost'],
  ['may have been deleted', 'absent', {}, {}, 'unknown'],
  ['is absent beyond the cut', 'absent', { fate: 'lost' }, {}, 'lost'],
  ['may have been deleted on its source', 'absent', { fate: 'lost' }, { isSent: false }, 'unknown'],
  [
    'is absent from a target that may have saved no key',
    'absent',
    { fate: 'lost', mayHaveSavedEmpty: true },
    {},
    'unknown',
  ],
  ['is absent from a slot that its target has dropped', 'absent', { isDropped: true }, {}, 'lost'],
  ['has stayed on its source', 'on the source', { fate: 'lost' }, {}, 'kept'],
  ['is there', 'present', {}, {}, 'kept'],
  ['may have been created anew', 'present', { activity: writing }, {}, 'unknown'],
  ['is there, out of the reach of clients', 'present', { activity: writing, isServed: false }, {}, 'kept'],
  ['is from an older snapshot', 'present', { fate: 'lost', isReloaded: true, activity: idle }, {}, 'lost'],
  ['cannot be looked up', 'unseen', { activity: idle }, {}, 'unknown'],
])('judges a key that %s', (_, found, given, batch, fate) => {
  expect(judgeKeys(sighting([found], given, batch), new Survivors())).toEqual([fate]);
});

it.each<[string, Found, Fate, Partial<Sighting>, CopyUse]>([
  ['this run has seen being lost', 'absent', 'lost', { isWatched: true }, 'put back'],
  ['may have been deleted', 'absent', 'unknown', { isWatched: true }, 'set aside'],
  ['was lost earlier, and may have been deleted since', 'absent', 'lost', {}, 'set aside'],
  ['was lost earlier, beside clients that delete nothing', 'absent', 'lost', { activity: idle }, 'put back'],
  ['was lost earlier, out of the reach of clients', 'absent', 'lost', { isServed: false }, 'put back'],
  ['others have moved since', 'absent', 'lost', { isWatched: true, isOutOfHand: true }, 'withhold'],
  ['a client may have created anew', 'present', 'unknown', {}, 'compare'],
])('decides on the copy of a key that %s', (_, found, fate, given, use) => {
  expect(useOfCopy(found, fate, sighting([found], given))).toBe(use);
});

describe('a surviving key', () => {
  const fatesOf = (judged: Sighting, ...others: Sighting[]): string => {
    const survivors = new Survivors();
    for (const one of [judged, ...others]) survivors.add(one);
    return judgeKeys(judged, survivors).join(' ');
  };
  const absent = sighting(['absent'], {}, { begunMs: 10, answeredMs: 20 });

  it('acquits only the keys before it', () => {
    expect(fatesOf(sighting(['absent', 'same', 'absent']))).toBe('kept kept unknown');
  });

  it('proves nothing if it may have arrived after the restart', () => {
    expect(fatesOf(absent, sighting(['same'], { isOfFailedRun: false }, { position: 1 }))).toBe('unknown');
  });

  it('acquits a batch of another connection only if that was answered before', () => {
    const later = (begunMs: number) => sighting(['same'], {}, { attemptId: 'b', position: 5, begunMs });
    expect([fatesOf(absent, later(15)), fatesOf(absent, later(21))]).toEqual(['unknown', 'kept']);
  });

  it('needs others beside it if clients have written since', () => {
    const equal = (count: number) =>
      sighting(Array(count).fill('same'), { activity: writing }, { position: 1 });
    expect([fatesOf(absent, equal(7)), fatesOf(absent, equal(8))]).toEqual(['unknown', 'kept']);
  });
});

it.each([
  ['all keys are there', 'unknown', 10, idle, 'kept'],
  ['keys are missing on an idle cluster', 'unknown', 6, idle, 'lost'],
  ['clients may have deleted the missing keys', 'unknown', 6, deleting, 'unknown'],
  ['the successor has never received them', 'lost', 0, deleting, 'lost'],
  ['new keys may hide a loss', 'unknown', 12, writing, 'unknown'],
  ['keys are missing that were not at risk', 'kept', 6, idle, 'kept'],
] as const)('judges a count if %s', (_, ofReadings, found, activity, fate) => {
  expect(judgeCount({ keys: 10 }, ofReadings, found, activity).fate).toBe(fate);
});
