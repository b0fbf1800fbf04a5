/** Owns the running of `trib watch` for its lines of JSON. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { tribScript } from './run.ts';

/** Runs `trib watch` until `enough` says so of the lines so far; then SIGTERM. */
export async function watchUntil(
  words: readonly string[],
  enough: (lines: readonly string[]) => boolean | Promise<boolean>,
): Promise<{ readonly code: number | null; readonly lines: readonly string[] }> {
  const child = spawn(process.execPath, [tribScript, 'watch', ...words], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    lines.push(line);
    if (await enough(lines)) break;
  }
  child.kill('SIGTERM');
  return { code: await ended, lines };
}
