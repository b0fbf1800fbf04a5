import { appendFileSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Ledger } from '../../src/sync/proof/ledger.ts';
import { LedgerPart } from '../../src/sync/proof/ledger-part.ts';
import {
  type Circumstances,
  editedState,
  mayBeEvicted,
  mayHaveBeenEvicted,
  stateOf,
  verdictOn,
} from '../../src/sync/proof/verdict.ts';
import type { Copy } from '../../src/transfer/copy-difference.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';

const name = { db: 0, key: 'a' };
const gone: Copy = { object: undefined, expireAtMs: -1 };
const quiet: Circumstances = {
  ...{ nowMs: 1_000_000, isReported: false },
  ...{ mayBeOlder: false, mayBeGone: false, areEditsOwn: false, mayBeShifted: true },
};

function text(value: string, expireAtMs = -1): Copy {
  return { object: { type: 0, body: Buffer.from([value.length, ...Buffer.from(value)]) }, expireAtMs };
}

function newFolder(): string {
  const dir = tempDir();
  return dir;
}

function write(ledger: Ledger, copy: Copy, isConfirmed = true, key = name): void {
  ledger.record(key, stateOf(copy));
  if (isConfirmed) ledger.confirm();
  ledger.nextRound();
}

function verdict(ledger: Ledger, copy: Copy | undefined, circumstances: Partial<Circumstances> = {}): string {
  return verdictOn(copy, ledger.historyOf([name], 'all')[0] ?? [], { ...quiet, ...circumstances });
}

it('accepts the last confirmed value and later ones, and older ones only after lost writes', () => {
  const ledger = new Ledger(undefined);
  expect([verdict(ledger, gone), verdict(ledger, text('x'))]).toEqual(['own', 'foreign']);
  write(ledger, text('old'));
  write(ledger, text('confirmed'));
  write(ledger, text('sent'), false);
  const copies = [text('sent'), text('confirmed'), text('old'), text('other'), gone];
  expect(copies.map((copy) => verdict(ledger, copy))).toEqual([
    'own',
    'own',
    'foreign',
    'foreign',
    'foreign',
  ]);
  const lost = { mayBeOlder: true, mayBeGone: true };
  expect(copies.map((copy) => verdict(ledger, copy, lost))).toEqual(['own', 'own', 'own', 'foreign', 'own']);
  expect(ledger.historyOf([name], 'state')[0]).toHaveLength(2);
});

it('explains an expiry and the shift by MIGRATE, but not EXPIRE or PERSIST', () => {
  const ledger = new Ledger(undefined);
  write(ledger, text('x', 2_000_000));
  expect([verdict(ledger, gone), verdict(ledger, gone, { nowMs: 2_000_000 })]).toEqual(['foreign', 'own']);
  expect(verdict(ledger, text('x', 2_000_300))).toBe('own');
  expect(verdict(ledger, text('x', 2_000_300), { mayBeShifted: false })).toBe('foreign');
  expect(verdict(ledger, text('x', 2_000_300), { isReported: true })).toBe('foreign');
  expect([verdict(ledger, text('x', 3_000_000)), verdict(ledger, text('x'))]).toEqual(['foreign', 'foreign']);
});

it('needs other evidence for a key that was edited, or is too large to read', () => {
  const ledger = new Ledger(undefined);
  write(ledger, text('x'));
  expect(verdict(ledger, undefined)).toBe('unknown');
  ledger.record(name, editedState(false));
  expect(verdict(ledger, text('xy'))).toBe('unknown');
  expect(verdict(ledger, text('xy'), { areEditsOwn: true })).toBe('own');
  expect(verdict(ledger, text('xy'), { areEditsOwn: true, isReported: true })).toBe('foreign');
});

it('opens its files after a crash in the middle of an entry', () => {
  const dir = newFolder();
  const first = new Ledger(dir);
  write(first, text('one'));
  first.save();
  for (const file of readdirSync(dir)) appendFileSync(join(dir, file), 'torn');
  const second = new Ledger(dir, first.state);
  write(second, text('two'), false);
  second.save();
  const third = new Ledger(dir, second.state);
  expect(['one', 'two', 'three'].map((value) => verdict(third, text(value)))).toEqual([
    'own',
    'own',
    'foreign',
  ]);
});

it.each([true, false])('stays small while one key keeps changing (in files: %s)', (isSaved) => {
  const dir = newFolder();
  const ledger = new Ledger(isSaved ? dir : undefined);
  const idle = Array.from({ length: 200 }, (_, index) => ({ db: 0, key: `idle${index}` }));
  for (const key of idle) write(ledger, text('idle'), true, key);
  for (let count = 0; count < 70_000; count++) write(ledger, text(String(count)));
  ledger.save();
  ledger.compact();
  expect(ledger.historyOf([name], 'all')[0]?.length).toBeLessThan(1000);
  expect(verdict(ledger, text('69999'))).toBe('own');
  expect(ledger.historyOf(idle, 'state').every(({ length }) => length === 1)).toBe(true);
  expect(readdirSync(dir).reduce((sum, file) => sum + statSync(join(dir, file)).size, 0)).toBeLessThan(
    50_000,
  );
});

it('finds a key without reading a whole part again, also after entries have moved', () => {
  const part = new LedgerPart(join(tempDir(), 'part'), true);
  const ids = Array.from({ length: 50_000 }, (_, index) => index * 179_424_673_123);
  for (const id of ids) {
    const at = part.add();
    part.unsaved.setFloat64(at, id);
  }
  part.save();
  const visitedFor = (id: number): number[] => {
    const visited: number[] = [];
    part.backwards((view, at) => visited.push(view.getFloat64(at)) > 0, [id]);
    return visited;
  };
  for (const first of [0, 7000]) {
    part.filter((view, at) => view.getFloat64(at) >= (ids[first] ?? 0));
    visitedFor(1);
    for (const id of ids.filter((_, index) => index >= first && index % 1000 === 999)) {
      const visited = visitedFor(id);
      expect(visited.includes(id)).toBe(true);
      expect(visited.length).toBeLessThan(20_000);
    }
  }
});

it('keeps apart the keys of two databases whose first bytes differ by a few bits', () => {
  const ledger = new Ledger(undefined);
  write(ledger, text('x'), true, { db: 0, key: '1:7' });
  expect(ledger.historyOf([{ db: 1, key: '2:7' }], 'all')).toEqual([[]]);
});

it('finds the keys of other databases in a ledger of 0.7', () => {
  const dir = newFolder();
  const old = new Ledger(dir, { name: 'ab', round: 0, unconfirmed: [] });
  write(old, text('x'), true, { db: 1, key: 'key' });
  old.save();
  // The ID of that key in 0.7.0.
  const [file = ''] = readdirSync(dir).filter((each) => statSync(join(dir, each)).size > 0);
  expect(readFileSync(join(dir, file)).readDoubleBE()).toBe(8690486927559288);
  expect(new Ledger(dir, old.state).historyOf([{ db: 1, key: 'key' }], 'all')[0]).toHaveLength(1);
});

it.each([
  ['deleted', gone],
  ['stored without an expiry', text('lasting')],
])('An eviction under volatile-lru explains the report of an expiring key that was %s since', (_, copy) => {
  const evictions = { any: 1, lasting: 0 };
  const historyAfter = (first: Copy) => {
    const ledger = new Ledger(undefined);
    write(ledger, first);
    ledger.record(name, stateOf(copy));
    ledger.confirm();
    return ledger.historyOf([name], 'state')[0] ?? [];
  };
  const history = historyAfter(text('expiring', 2e12));
  expect(mayHaveBeenEvicted(history, evictions)).toBe(true);
  // It explains neither a later absence, nor the report of a key that never had an expiry.
  expect(mayBeEvicted(history, evictions)).toBe(false);
  expect(mayHaveBeenEvicted(historyAfter(text('first')), evictions)).toBe(false);
});
