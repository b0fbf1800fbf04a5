/** Gives each test of `trib up` a folder, and stops what the test has left running there. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { trib } from '../../helpers/programs/run.ts';

export let parent: string;
export let dir: string;

export function useSetUp(): void {
  beforeEach(() => {
    parent = tempDir();
    dir = join(parent, 'cluster');
  });
  afterEach(async () => {
    if (existsSync(dir)) await trib(['down', '--dir', dir, '--purge']);
  });
}
