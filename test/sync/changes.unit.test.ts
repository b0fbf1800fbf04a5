import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { Changes } from '../../src/sync/changes.ts';
import { KeepingUp, type Rates } from '../../src/sync/keeping-up.ts';
import type { KeyName } from '../../src/transfer/write/entries.ts';
import { useTempDir } from '../helpers/data/temp-dirs.ts';

const path = useTempDir();
const names = Array.from({ length: 1000 }, (_, at) => ({ db: (at % 3) - 1, key: `\0\xff"\n${at}` }));
const sorted = (some: readonly KeyName[]): string[] => some.map(({ db, key }) => `${db} ${key}`).sort();

/** Its memory holds about 100 names. */
function smallChanges(warnings: string[] = []): Changes {
  const changes = new Changes(path('state'), (message) => warnings.push(message), 7100);
  onTestFinished(() => changes.close());
  return changes;
}

function takeAll(changes: Changes): KeyName[][] {
  const rounds: KeyName[][] = [];
  for (; changes.keyCount > 0; changes.confirm()) rounds.push(changes.takeKeys());
  return rounds;
}

it('returns spilled names in portions, and leaves no file', () => {
  const changes = smallChanges();
  changes.addOverdue(names);
  expect(readdirSync(path('state'))).toEqual([]);
  const rounds = takeAll(changes);
  expect(sorted(rounds.flat())).toEqual(sorted(names));
  expect(Math.max(...rounds.map(({ length }) => length))).toBeLessThan(220);
  expect([changes.rescan, changes.spilled]).toEqual([undefined, []]);
});

it('merges most repetitions of a spilled name', () => {
  const changes = smallChanges();
  for (let times = 0; times < 5; times++) changes.addOverdue(names);
  expect(takeAll(changes).flat().length).toBeLessThan(1500);
});

it('keeps the slots and the age of spilled names until their last round is confirmed', () => {
  const changes = smallChanges();
  changes.addOverdue(names, 5);
  while (changes.keyCount > 0) changes.takeKeys();
  changes.addOverdue(names, 9);
  expect(changes.spilled.map(({ sinceMs }) => sinceMs)).toEqual([5, 9]);
  expect(names.slice(0, 800).every(({ key }) => changes.spilled[0]?.sweep.has(keySlot(key)))).toBe(true);
  changes.confirm();
  changes.close();
  expect(changes.spilled.map(({ sinceMs }) => sinceMs)).toEqual([9]);
});

it('falls back to slots, with a warning, while the folder cannot be written', () => {
  writeFileSync(path('state'), '');
  const warnings: string[] = [];
  const changes = smallChanges(warnings);
  changes.addOverdue(names.slice(0, 250));
  expect(warnings).toEqual([]);
  changes.addOverdue(names);
  expect(warnings[0]).toContain('--state-dir');
  const kept = new Set(changes.takeKeys().map(({ key }) => key));
  expect(kept.size).toBeLessThan(320);
  expect(names.every(({ key }) => kept.has(key) || changes.rescan?.copy.has(keySlot(key)))).toBe(true);
  rmSync(path('state'));
  changes.addOverdue(names);
  expect(changes.keyCount).toBe(names.length);
});

it.each<[string, number, (second: number) => number, number]>([
  ['a source that is faster', 0, () => 150, 1],
  ['a backlog that shrinks', 1e6, () => 90, 0],
  ['a burst', 0, (second) => (second > 5 && second < 25 ? 5000 : 10), 0],
  ['a source that is faster twice', 0, (second) => (second % 150 < 60 ? 150 : 20), 2],
])('compares 100 copies a second with %s', (_, keyCount, changedIn, reports) => {
  const counts = { added: 0, keyCount };
  const reported: Rates[] = [];
  const keepingUp = new KeepingUp(counts, (rates) => reported.push(rates));
  for (let second = 0; second < 300; second++) {
    keepingUp.begin(100, second * 1000);
    counts.added += changedIn(second);
    counts.keyCount = Math.max(0, counts.keyCount + changedIn(second) - 100);
    keepingUp.advance(100, (second + 1) * 1000);
  }
  expect(reported).toEqual(Array(reports).fill({ changed: 150, copied: 100 }));
});
