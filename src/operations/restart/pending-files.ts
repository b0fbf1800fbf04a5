/**
 * Records beside the saved plans for which node a command was started, and as which process; never the
 * command itself.
 */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { NodeToRestart, PendingRestarts } from '../../context/restart-options.ts';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { startIdOf, stillRuns } from '../../core/platform/processes.ts';
import { isWindows } from '../../core/platform/shell.ts';
import { quoted } from '../../core/shell-words.ts';

const hasPosixShell = !isWindows;

export class PendingFiles implements PendingRestarts {
  readonly #dir: string | undefined;

  constructor(dir: string | undefined) {
    this.#dir = dir;
  }

  /**
   * Shell code to put before the command. It waits for a line, which trib sends after `add`, and then marks the record. So
   * whenever trib is killed, a command has run only if its record is marked.
   */
  get prologue(): string {
    if (!hasPosixShell || this.#dir === undefined) return '';
    const file = `${quoted(this.#dir)}/"$TRIB_NODE_ID".restarting`;
    return `read -r _ || exit; echo ' started' 2>/dev/null >>${file}; `;
  }

  add({ id, runId }: NodeToRestart, pid: number): void {
    this.#withFile(id, (file) => {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      writeFileSync(file, `${runId} ${pid} ${startIdOf(pid) ?? ''}`, { mode: 0o600 });
    });
  }

  find(nodeId: string): ReturnType<PendingRestarts['find']> {
    const line = this.#withFile(nodeId, (file) => readFileSync(file, 'utf8'));
    if (line === undefined) return undefined;
    const [runId = '', pid, startId = '', mark] = line.split(' ');
    if (stillRuns(Number(pid), startId)) return { runId, pid: Number(pid) };
    return mark === undefined && hasPosixShell ? undefined : { runId, pid: undefined };
  }

  remove(nodeId: string): void {
    this.#withFile(nodeId, rmSync);
  }

  /**
   * Undefined if the file is missing or cannot be used; the runner warns about a folder that cannot be
   * written.
   */
  #withFile<T>(nodeId: string, use: (file: string) => T): T | undefined {
    const dir = this.#dir;
    return dir === undefined ? undefined : unlessSystemError(() => use(join(dir, `${nodeId}.restarting`)));
  }
}
