/** The folder where trib keeps its compiled code. */

import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { tempDir } from '../helpers/data/temp-dirs.ts';

it('is given to Node.js', () => {
  const home = tempDir();
  spawnSync(process.execPath, [join(import.meta.dirname, '../../bin/run.js'), 'completion', 'bash'], {
    env: { ...process.env, XDG_CACHE_HOME: home, NODE_DISABLE_COMPILE_CACHE: undefined },
  });
  expect(readdirSync(join(home, 'trib'), { recursive: true }).length).toBeGreaterThan(1);
});
