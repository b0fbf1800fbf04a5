/** Temporary folders of tests. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach } from 'vitest';

const made: string[] = [];

/** Makes an empty folder, which is removed after the test file. */
export function tempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'trib-test-'));
  made.push(dir);
  return dir;
}

/** Gives each test of the surrounding block an empty folder. The result returns it, or a path in it. */
export function useTempDir(): (...names: string[]) => string {
  let dir = '';
  beforeEach(() => {
    dir = tempDir();
  });
  return (...names) => join(dir, ...names);
}

export function removeTempDirs(): void {
  for (const dir of made.splice(0)) rmSync(dir, { recursive: true, force: true });
}
