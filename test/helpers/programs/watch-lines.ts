/** Owns the running of `trib watch` for its lines of JSON. */
import { type RunOptions, signalled } from './run.ts';

/** Runs `trib watch` until `enough` says so of the lines so far; then SIGTERM. */
export async function watchUntil(
  words: readonly string[],
  enough: (lines: readonly string[]) => boolean | Promise<boolean>,
  options: RunOptions = {},
): Promise<{ readonly code: number | null; readonly lines: readonly string[] }> {
  const lines: string[] = [];
  const isEnough = async (stdout: string): Promise<boolean> => {
    for (const line of stdout.split('\n').slice(lines.length, -1)) {
      lines.push(line);
      if (await enough(lines)) return true;
    }
    return false;
  };
  const { code } = await signalled(['watch', ...words], 'SIGTERM', isEnough, options);
  return { code, lines };
}
