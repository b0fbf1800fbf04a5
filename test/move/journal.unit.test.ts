import { existsSync, readdirSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { MoveAttempt } from '../../src/losses/evidence/records.ts';
import { JournalFolder } from '../../src/move/journal/folder.ts';
import { Journal } from '../../src/move/journal/journal.ts';
import { RecordFile } from '../../src/move/journal/record-file.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';

const leg = { id: 'first', engine: 'durable' } as MoveAttempt;

async function afterFailedWrite() {
  const folder = new JournalFolder(tempDir());
  const path = folder.pathOfRun(2, 'own');
  const journal = new Journal({ folder, path });
  await journal.takeOver([
    { path: folder.pathOfRun(1, 'left'), records: [{ type: 'leg', leg }], seen: new Map() },
  ]);
  journal.fail(Object.assign(new Error('full'), { code: 'ENOSPC', errno: -28, syscall: 'write' }));
  return { journal, folder, path };
}

it('closes an inherited journal that cannot be written, and leaves it to the next run', async () => {
  const close = vi.spyOn(RecordFile.prototype, 'close');
  onTestFinished(() => close.mockRestore());
  const { journal, folder, path } = await afterFailedWrite();
  journal.close({ isReported: true, isPlanDone: false });
  expect(close.mock.contexts).toContainEqual(expect.objectContaining({ path }));
  expect(readdirSync(folder.dir)).toEqual(['2.ended..own.incomplete.evidence']);
});

it('deletes it when the move is done', async () => {
  const { journal, path } = await afterFailedWrite();
  journal.end(leg);
  journal.close({ isReported: true, isPlanDone: true });
  expect(existsSync(path)).toBe(false);
});
