import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import {
  type BatchRecord,
  copyOf,
  parseCopies,
  readRecords,
  writeRecord,
} from '../../src/move/journal/batch-records.ts';
import { RecordFile, RecordsInMemory } from '../../src/move/journal/record-file.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';

/** This value looks like a record, and must never be read as one. */
const forged = Buffer.from('\n{"sent":[{"id":7}]}\n');
const rawOf = (payload: Buffer) => ({
  names: Buffer.from('$3\r\n\xff\n\x00\r\n', 'latin1'),
  times: Buffer.from(':-1\r\n'),
  values: Buffer.concat([Buffer.from(`$${payload.length}\r\n`), payload, Buffer.from('\r\n')]),
  readMs: 1_800_000_000_000,
});
const [small, large] = [rawOf(forged), rawOf(Buffer.alloc(140_000, 0xfe))];
const records: BatchRecord[] = [
  { batches: [{ id: 0, slot: 1, database: 0, raw: small }] },
  { batches: [{ id: 1, slot: 2, database: 0, raw: small }], sent: [{ id: 0, raw: large }] },
  { sent: [{ id: 1, hasFailed: true }] },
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

it('reads the copies that trib 2.0 wrote, with a length for each name and payload', async () => {
  const store = new RecordsInMemory<object>();
  store.append({ batches: [{ id: 0, slot: 1, database: 0, sizes: [1, 2, 5] }] }, [Buffer.from('a\x00\x01')]);
  const keys = [copyOf(Buffer.from('a'), Buffer.from([0, 1]), 5)];
  expect(await read(store)).toEqual([{ batches: [{ id: 0, slot: 1, database: 0, keys }] }]);
});

it('parses raw copies, and leaves out the keys that the server did not have', () => {
  const raw = {
    names: Buffer.from('$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n'),
    times: Buffer.from(':-1\r\n:-2\r\n:70\r\n-ASK 1 127.0.0.1:7001\r\n'),
    values: Buffer.from('$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n$1\r\n4\r\n'),
    readMs: 1000,
  };
  expect(parseCopies(raw)).toEqual([
    copyOf(Buffer.from('a'), Buffer.from('1'), 0),
    copyOf(Buffer.from('c'), Buffer.from('3'), 1070),
  ]);
});
