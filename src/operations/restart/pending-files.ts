/** Records beside the journal for which node a command was started, and as which process; never the command itself. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolder } from '../../core/make-folder.ts';
import { startIdOf, stillRuns } from '../../core/platform.ts';
import type { NodeToRestart, PendingRestarts } from '../../runtime/restarts.ts';

export class PendingFiles implements PendingRestarts {
  readonly #dir: string | undefined;

  constructor(dir: string | undefined) {
    this.#dir = dir;
  }

  add({ id, runId }: NodeToRestart, pid: number): void {
    this.#withFile(id, (file) => {
      makeFolder(dirname(file));
      writeFileSync(file, `${runId} ${pid} ${startIdOf(pid) ?? ''}`, { mode: 0o600 });
    });
  }

  find(nodeId: string): ReturnType<PendingRestarts['find']> {
    const line = this.#withFile(nodeId, (file) => readFileSync(file, 'utf8'));
    if (line === undefined) return undefined;
    const [runId = '', pid, startId = ''] = line.split(' ');
    return { runId, pid: pid !== undefined && stillRuns(Number(pid), startId) ? Number(pid) : undefined };
  }

  remove(nodeId: string): void {
    this.#withFile(nodeId, rmSync);
  }

  /** Undefined if the file is missing or cannot be used; the journal warns about a folder that cannot be written. */
  #withFile<T>(nodeId: string, use: (file: string) => T): T | undefined {
    if (this.#dir === undefined) return undefined;
    try {
      return use(join(this.#dir, `${encodeURIComponent(nodeId)}.restarting`));
    } catch {
      return undefined;
    }
  }
}
