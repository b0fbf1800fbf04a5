import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type BatchRecord, copyOf, readRecords, writeRecord } from '../../src/move/journal/batch-records.ts';
import { RecordFile, RecordsInMemory } from '../../src/move/journal/record-file.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';

/** This value looks like a record, and must never be read as one. */
const forged = Buffer.from('\n{"sent":[{"id":7}]}\n');
const copies = [
  copyOf(Buffer.from([0xff, 0x0a, 0x00]), forged, 0),
  copyOf(Buffer.alloc(0), Buffer.alloc(70_000, 0xfe), 1_800_000_000_000),
];
const records: BatchRecord[] = [
  { batches: [{ id: 0, slot: 1, database: 0, keys: copies }] },
  {
    batches: [{ id: 1, slot: 2, database: 0, keys: copies.slice(0, 1) }],
    sent: [{ id: 0, keys: copies.slice(1) }],
  },
  { sent: [{ id: 1, keys: [], hasFailed: true }] },
];

async function read(store: RecordFile<object> | RecordsInMemory<object>): Promise<BatchRecord[]> {
  const all: BatchRecord[] = [];
  for await (const record of readRecords(store, 'run-id')) all.push(record);
  return all;
}

function written(): RecordFile<object> {
  const file = new RecordFile(join(tempDir(), 'journal.copies'));
  for (const record of records) writeRecord(file, record);
  file.close();
  return file;
}

it('keeps the bytes of copies as they are, in a file and in memory', async () => {
  const [file, memory] = [written(), new RecordsInMemory()];
  for (const record of records) writeRecord(memory, record);
  expect([await read(file), await read(memory)]).toEqual([records, records]);
  expect(file.bytes).toBeLessThan(141_000);
});

it.each([
  ['is cut short', (bytes: Buffer, at: number) => bytes.subarray(0, at)],
  [
    'has another number in its line',
    (bytes: Buffer) => bytes.fill('3', bytes.indexOf('"slot":2') + 7, bytes.indexOf('"slot":2') + 8),
  ],
  ['has lost its line', (bytes: Buffer, at: number) => bytes.fill(0, at - 40, at)],
])('reads only the records before one that %s', async (_, damage) => {
  const file = written();
  const bytes = readFileSync(file.path);
  writeFileSync(file.path, damage(bytes, bytes.lastIndexOf(forged)));
  expect([await read(file), file.isWhole]).toEqual([records.slice(0, 1), false]);
});

it('skips a record whose copies are damaged, and reads on', async () => {
  const file = written();
  const bytes = readFileSync(file.path);
  writeFileSync(file.path, bytes.fill(0, bytes.lastIndexOf(forged), bytes.lastIndexOf(forged) + 1));
  expect([await read(file), file.isWhole]).toEqual([[records[0], records[2]], false]);
});

it('reads the copies in base64 that trib wrote up to 1.0.0', async () => {
  const path = join(tempDir(), 'journal.copies');
  writeFileSync(path, '{"batches":[{"id":0,"slot":1,"database":0,"keys":[["YQ==","AAE=",5]]}]}\n');
  const keys = [copyOf(Buffer.from('a'), Buffer.from([0, 1]), 5)];
  expect(await read(new RecordFile(path))).toEqual([{ batches: [{ id: 0, slot: 1, database: 0, keys }] }]);
});
