/** What the tests of newer-files.*test.ts share. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';

export let dir = '';

export const put = (file: Buffer): void => writeFileSync(join(dir, 'dump.rdb'), file);

export function useSetUp(): void {
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'trib-newer-'));
  });
  afterEach(() => rmSync(dir, { recursive: true, force: true }));
}
