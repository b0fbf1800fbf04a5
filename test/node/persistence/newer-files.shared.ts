/** What the tests of newer-files.*test.ts share. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';

export let dir = '';

export const put = (file: Buffer): void => writeFileSync(join(dir, 'dump.rdb'), file);

export function useSetUp(): void {
  beforeEach(() => {
    dir = tempDir();
  });
}
