/** Records beside the journal for which node a command was started, and as which process; never the command itself. */
import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeFolder } from '../../core/make-folder.ts';
import { startIdOf, stillRuns } from '../../core/platform.ts';
import type { NodeToRestart, PendingRestarts } from '../../runtime/restarts.ts';

export class PendingFiles implements PendingRestarts {
  readonly #dir: string | undefined;

  constructor(dir: string | undefined) {
    this.#dir = dir;
  }

  /** Appends, so that a crash cannot leave an empty file. The last line counts. */
  add({ id, runId }: NodeToRestart, pid: number | undefined): void {
    const words = pid === undefined ? [runId] : [runId, pid, startIdOf(pid) ?? 'ended'];
    this.#withFile(id, (file) => {
      makeFolder(dirname(file));
      appendFileSync(file, `\n${words.join(' ')}`, { mode: 0o600 });
    });
  }

  find(nodeId: string): ReturnType<PendingRestarts['find']> {
    const line = this.#withFile(nodeId, (file) => readFileSync(file, 'utf8').split('\n').at(-1));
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
