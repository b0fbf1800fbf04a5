/**
 * Makes a folder with those above it. The recursive mkdir of Node.js never returns where the system answers ENOENT for a folder
 * whose parent exists, as /proc does.
 */
import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { codeOf } from './file-errors.ts';

/** Returns the outermost folder that was made; undefined when all were there. Throws what the system says. */
export function makeFolder(dir: string, mode = 0o700): string | undefined {
  const missing: string[] = [];
  for (let at = dir; !existsSync(at) && dirname(at) !== at; at = dirname(at)) missing.push(at);
  for (const folder of missing.toReversed()) {
    try {
      mkdirSync(folder, { mode });
    } catch (error) {
      // Another process may have made it; a broken link is found out by the next one.
      if (codeOf(error) !== 'EEXIST' || !existsSync(folder)) throw error;
    }
  }
  return missing.at(-1);
}
