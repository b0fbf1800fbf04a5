/** The processes of a test cluster and their folder. Both end with the test process. */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../core/clock.ts';
import { removeFolder } from '../../core/platform/files.ts';
import { systemRandom } from '../../core/random.ts';
import { childEnvironment } from '../../local/child-environment.ts';
import { packageProgram } from '../../local/engine.ts';
import { LOG_FILE } from '../../local/node-log.ts';
import { killProcesses } from '../../local/process.ts';
import { type NodeRequest, type RunningNode, restartNodes, startNodes } from '../../local/start.ts';
import { Access, type Secrets } from '../access.ts';

/** Files that a node keeps when it starts without its data. */
const keptFiles: ReadonlySet<string> = new Set(['nodes.conf', LOG_FILE]);

export class Processes {
  readonly access: Access;
  readonly #request: NodeRequest;
  readonly #guard: ChildProcess;
  /** The latest process of each node. */
  started: readonly RunningNode[] = [];

  private constructor(request: NodeRequest, secrets: Secrets) {
    // In a process group of its own, so that Ctrl-C in the terminal does not end it.
    this.#guard = spawn(
      process.execPath,
      [packageProgram('dist', 'programs', 'test-guard.cjs'), request.dir],
      {
        detached: true,
        windowsHide: true,
        env: childEnvironment(process.env),
        stdio: ['pipe', 'ignore', 'ignore'],
      },
    );
    this.#guard.unref();
    // Without a guard, `stop` still removes everything.
    this.#guard.on('error', () => {});
    this.#guard.stdin?.on('error', () => {});
    // After the guard, which removes the folder even if this process ends now.
    try {
      mkdirSync(request.dir, { mode: 0o700 });
      this.access = new Access(secrets, request.dir);
    } catch (error) {
      this.#guard.stdin?.end();
      throw error;
    }
    this.#request = { ...request, credentials: this.access.credentials, tls: this.access.tls };
  }

  /** Starts `count` nodes on free ports. On failure, nothing is left. */
  static async start(request: Omit<NodeRequest, 'dir'>, secrets: Secrets, count: number): Promise<Processes> {
    const dir = join(tmpdir(), `trib-testing-${systemRandom.hex(16)}`);
    const processes = new Processes({ ...request, dir }, secrets);
    try {
      const all = { ...processes.#request, count, firstPort: 0 };
      processes.started = await startNodes(all, systemClock, systemRandom, (prepared) =>
        processes.#guardAll(prepared.slice(-1)),
      );
      return processes;
    } catch (error) {
      await processes.stop();
      throw error;
    }
  }

  /** Restarts a node that has ended, in its folder. */
  async restart(former: RunningNode, withData: boolean, withNodesConf: boolean): Promise<void> {
    const dir = join(this.#request.dir, former.dir);
    if (!withNodesConf) rmSync(join(dir, 'nodes.conf'), { force: true });
    if (!withData)
      for (const name of readdirSync(dir)) if (!keptFiles.has(name)) removeFolder(join(dir, name));
    await restartNodes(this.#request, [former], systemClock, (nodes) => {
      this.#guardAll(nodes);
      this.started = this.started.flatMap((node) => (node === former ? nodes : node));
    });
  }

  async stop(): Promise<void> {
    await killProcesses(this.started, systemClock);
    removeFolder(this.#request.dir);
    this.#guard.stdin?.end();
  }

  /** Tells the guard which processes to end with this one. */
  #guardAll(nodes: readonly RunningNode[]): void {
    for (const { pid, startId } of nodes) this.#guard.stdin?.write(`${JSON.stringify({ pid, startId })}\n`);
  }
}
