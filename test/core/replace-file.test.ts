import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { writeWhole } from '../../src/cli/files/plan-store.ts';
import { thisSystem } from '../../src/core/platform/system.ts';
import { replaceFile } from '../../src/core/replace-file.ts';

const onUnix = it.skipIf(process.platform === 'win32');

function oldFile(): { dir: string; file: string } {
  const dir = fs.mkdtempSync(join(tmpdir(), 'trib-replace-'));
  onTestFinished(() => {
    vi.restoreAllMocks();
    fs.rmSync(dir, { recursive: true });
  });
  fs.writeFileSync(join(dir, 'file'), 'old');
  return { dir, file: join(dir, 'file') };
}

onUnix('A saved plan is synced before the rename, and its folder after it', () => {
  const { file } = oldFile();
  const seen: string[] = [];
  vi.spyOn(fs, 'fsyncSync').mockImplementation(() => void seen.push(`file ${fs.readFileSync(file)}`));
  vi.spyOn(thisSystem, 'fsync').mockImplementation(() => void seen.push(`folder ${fs.readFileSync(file)}`));
  writeWhole(file, 'new');
  expect(seen).toEqual(['file old', 'folder new']);
});

onUnix('A temporary file of a killed process does not pass on its mode', () => {
  const { dir, file } = oldFile();
  fs.writeFileSync(`${file}.part`, 'left over', { mode: 0o644 });
  replaceFile(file, 'new');
  expect([fs.readFileSync(file, 'utf8'), fs.statSync(file).mode & 0o777]).toEqual(['new', 0o600]);
  expect(fs.readdirSync(dir)).toEqual(['file']);
});

onUnix('A short write keeps the old file, and leaves no other', () => {
  const { dir, file } = oldFile();
  const module = join(import.meta.dirname, '../../src/core/replace-file.ts');
  const code = "require(process.argv[1]).replaceFile(process.argv[2], 'x'.repeat(5000))";
  const limited = ['-c', 'ulimit -f 1; exec "$@"', 'sh', process.execPath, '-e', code, module, file];
  expect(spawnSync('sh', limited, { encoding: 'utf8' }).stderr).toContain('EFBIG');
  expect([fs.readFileSync(file, 'utf8'), fs.readdirSync(dir)]).toEqual(['old', ['file']]);
});
