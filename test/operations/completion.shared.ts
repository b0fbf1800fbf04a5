/** What the tests of completion.*test.ts share. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect } from 'vitest';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { trib } from '../helpers/programs/run.ts';

export let dir: string;
export const scripts = new Map<string, string>();

export function useSetUp(): void {
  beforeAll(async () => {
    dir = tempDir();
    for (const shell of ['bash', 'zsh', 'fish']) {
      const { code, stdout } = await trib(['completion', shell]);
      expect(code).toBe(0);
      scripts.set(shell, stdout);
      writeFileSync(join(dir, shell), stdout);
    }
  });
}
