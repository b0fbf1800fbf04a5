/** For tests that need signals, process groups, sh, Unix sockets, file modes or symbolic links. */
import { it } from 'vitest';

export const hasPosix = process.platform !== 'win32';

/** Like `it`. The title says why it is skipped on Windows. */
export function itOnPosix(title: string, test: () => unknown): void {
  it.runIf(hasPosix)(`${title} (needs POSIX)`, test);
}
