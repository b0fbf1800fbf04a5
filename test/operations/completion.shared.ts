/** What the tests of completion.*test.ts share. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import { trib } from '../helpers/programs/run.ts';

export let dir: string;
export const scripts = new Map<string, string>();

export function useSetUp(): void {
  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'trib-completion-'));
    for (const shell of ['bash', 'zsh', 'fish']) {
      const { code, stdout } = await trib(['completion', shell]);
      expect(code).toBe(0);
      scripts.set(shell, stdout);
      writeFileSync(join(dir, shell), stdout);
    }
  });
  afterAll(() => rmSync(dir, { recursive: true, force: true }));
}
