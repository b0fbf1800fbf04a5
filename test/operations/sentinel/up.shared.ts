/** What the tests of up.*test.ts share. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';

let parent: string;
export let dir: string;

export function useSetUp(): void {
  beforeEach(() => {
    parent = mkdtempSync(join(tmpdir(), 'trib-test-'));
    dir = join(parent, 'group');
  });
  afterEach(async () => {
    if (existsSync(join(dir, 'cluster.json'))) await trib(['down', '--dir', dir, '--purge']);
    rmSync(parent, { recursive: true, force: true });
  });
}
