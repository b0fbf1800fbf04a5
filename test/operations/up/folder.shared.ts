/** Gives each test of `trib up` a folder, and stops what the test has left running there. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';

export let parent: string;
export let dir: string;

export function useSetUp(): void {
  beforeEach(() => {
    parent = mkdtempSync(join(tmpdir(), 'trib-test-'));
    dir = join(parent, 'cluster');
  });
  afterEach(async () => {
    if (existsSync(dir)) await trib(['down', '--dir', dir, '--purge']);
    rmSync(parent, { recursive: true, force: true });
  });
}
