/** What the tests of saves.*test.ts share. */

import { join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { type Standalone, startStandalone } from '../../helpers/servers/standalone.ts';

export let dir = '';
export let node: Standalone;
export const file = (): string => join(dir, 'dump.rdb');
export const saved = (): Promise<void> => node.untilInfo('rdb_bgsave_in_progress', '0');

export function useSetUp(): void {
  beforeEach(async () => {
    dir = tempDir();
    node = await startStandalone('bundled', ['--dir', dir]);
  });
  afterEach(() => node.stop());
}
