/** Starts and stops 50 clusters in one process; TRIB_CLUSTERS=1000 sets another number. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { tempDir } from '../helpers/data/temp-dirs.ts';

const rounds = Number(process.env['TRIB_CLUSTERS'] ?? 50);
/** Rounds until caches are filled. */
const warmUp = Math.min(100, rounds / 2);

interface Remains {
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** MiB after garbage collection. */
  readonly heapBefore: number;
  readonly heapAfter: number;
  readonly files: readonly string[];
}

it(`${rounds} clusters leave no timer, socket, file or memory behind`, {
  timeout: 3_600_000,
}, async () => {
  const dir = tempDir();
  const program = join(import.meta.dirname, 'start-and-stop.mjs');
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--expose-gc', program, String(rounds), String(warmUp)],
    { env: { ...process.env, TMPDIR: dir, TEMP: dir } },
  );
  const { before, after, heapBefore, heapAfter, files } = JSON.parse(stdout) as Remains;
  expect(after).toEqual(before);
  expect(files).toEqual([]);
  expect(heapAfter).toBeLessThan(heapBefore * 1.2);
});
