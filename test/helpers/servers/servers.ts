import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../../src/core/clock.ts';
import { freePorts } from '../../../src/core/ports.ts';
import { systemRandom } from '../../../src/core/random.ts';
import { isRunning, stopProcesses } from '../../../src/local/process.ts';
import { type NodeRequest, type RunningNode, restartNodes, startNodes } from '../../../src/local/start.ts';
import { programOf, type TestEngine } from './engines.ts';

export interface Servers extends AsyncDisposable {
  readonly nodes: readonly RunningNode[];
  /** "127.0.0.1:port" of each server, in order. */
  readonly addresses: readonly string[];
  /** Returns the folder of a node. */
  dirOf(index: number): string;
  /** Kills a server with SIGKILL and waits until its process has ended. */
  kill(index: number): Promise<void>;
  /** Stops a server and starts it with its files, as `engine`, and on another port if one is given. */
  restart(index: number, engine: TestEngine, port?: number): Promise<void>;
  /**
   * Stops all servers and restarts them with their files on other ports. Returns the new addresses in order.
   * `whileStopped` may change the files.
   */
  restartElsewhere(whileStopped?: () => Promise<void>): Promise<string[]>;
  stop(): Promise<void>;
}

export interface ServersOptions {
  /** Of the first server; default: free ports. */
  readonly port?: number;
  readonly nodeTimeoutMs?: number;
  readonly directives?: readonly (readonly [string, string])[];
}

/** Servers that a timed-out test has not stopped. They are killed when the test process exits. */
const leftover = new Set<RunningNode>();
process.once('exit', () => {
  for (const node of leftover) if (isRunning(node)) process.kill(node.pid, 'SIGKILL');
});

/** Starts a separate server in cluster mode for each element of `engines`. */
export async function startServers(
  engines: readonly TestEngine[],
  options: ServersOptions = {},
): Promise<Servers> {
  const dir = mkdtempSync(join(tmpdir(), 'trib-test-'));
  const nodes: RunningNode[] = [];
  const stop = async (): Promise<void> => {
    await stopProcesses(nodes, systemClock, 2000);
    for (const node of nodes) leftover.delete(node);
    rmSync(dir, { recursive: true, force: true });
  };
  const requestFor = (engine: TestEngine): NodeRequest => ({
    ...(engine === 'bundled'
      ? { engine: 'bundled' as const }
      : { engine: 'redis-server' as const, program: programOf(engine) }),
    dir,
    nodeTimeoutMs: 5000,
    directives: [],
    ...options,
  });
  try {
    for (let at = 0; at < engines.length;) {
      const engine = engines[at] as TestEngine;
      const others = engines.slice(at).findIndex((other) => other !== engine);
      const count = others < 0 ? engines.length - at : others;
      const firstPort = options.port === undefined ? 0 : options.port + at;
      const request = { ...requestFor(engine), count, firstPort };
      const started = await startNodes(request, systemClock, systemRandom);
      nodes.push(...started);
      for (const node of started) leftover.add(node);
      at += count;
    }
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    nodes,
    addresses: nodes.map(({ port }) => `127.0.0.1:${port}`),
    dirOf: (index) => join(dir, nodes[index]?.dir ?? ''),
    async kill(index) {
      const node = nodes[index];
      if (node === undefined) throw new RangeError(`no server ${index}`);
      process.kill(node.pid, 'SIGKILL');
      await until(() => !isRunning(node), `the end of process ${node.pid}`);
    },
    async restart(index, engine, port) {
      const node = nodes[index];
      if (node === undefined) throw new RangeError(`no server ${index}`);
      await stopProcesses([node], systemClock, 10_000);
      leftover.delete(node);
      await restartNodes(
        requestFor(engine),
        [{ ...node, port: port ?? node.port }],
        systemClock,
        (started) => {
          nodes.splice(index, 1, ...started);
          for (const each of started) leftover.add(each);
        },
      );
    },
    async restartElsewhere(whileStopped) {
      const ports = await freePorts(nodes.length, systemRandom);
      await stopProcesses(nodes, systemClock, 10_000);
      await whileStopped?.();
      const former = nodes.splice(0);
      for (const node of former) leftover.delete(node);
      for (const [index, engine] of engines.entries()) {
        const node = { ...(former[index] as RunningNode), port: ports[index] ?? 0 };
        const [started] = await restartNodes(requestFor(engine), [node], systemClock, () => {});
        if (started === undefined) throw new Error('no server was started');
        nodes.push(started);
        leftover.add(started);
      }
      return nodes.map(({ port }) => `127.0.0.1:${port}`);
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

/** Returns a port that is free, as is its bus port. */
export async function freePort(): Promise<number> {
  const [port = 0] = await freePorts(1, systemRandom);
  return port;
}

/** Polls `condition` every 20 ms until it is true. After `timeoutMs`, throws an error that names `what`. */
export async function until(
  condition: () => boolean | Promise<boolean>,
  what: string,
  timeoutMs = 30_000,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await condition())) {
    if (performance.now() > deadlineMs)
      throw new Error(`timed out after ${timeoutMs} ms waiting for ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/** Waits until what `read` returns contains `part`. */
export function untilShown(read: () => unknown, part: string | RegExp): Promise<void> {
  const isIn = (text: string): boolean => (typeof part === 'string' ? text.includes(part) : part.test(text));
  return until(async () => isIn(String(await read())), `${part} from ${read}`);
}

/** Waits until `read` returns `value`. */
export function untilIs<T>(read: () => Promise<T>, value: T): Promise<void> {
  return until(async () => (await read()) === value, `${value} from ${read}`);
}

/** Waits until what `read` returns no longer contains `part`. */
export function untilGone(read: () => unknown, part: string): Promise<void> {
  return until(async () => !String(await read()).includes(part), `the end of ${part} from ${read}`);
}
