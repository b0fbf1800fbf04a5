/** Starts masters, replicas and real Sentinels of any engine on free ports, and stops them. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../../src/core/clock.ts';
import { freePorts } from '../../../src/core/ports.ts';
import { systemRandom } from '../../../src/core/random.ts';
import { isRunning, type StartedNode, stopProcesses } from '../../../src/local/process.ts';
import { RawConnection } from '../clients/raw-connection.ts';
import { programOf, type RealServer } from './engines.ts';
import { until, untilShown } from './servers.ts';
import { startNodeProcess } from './start-process.ts';

export interface LiveGroupOptions {
  /** The first is the master, the others are its replicas. */
  readonly servers?: readonly RealServer[];
  readonly sentinels?: readonly RealServer[];
  readonly quorum?: number;
  readonly downAfterMs?: number;
  /** Password of the servers. The Sentinels have none. */
  readonly password?: string;
  /** Names of the masters. For each there is a set of `servers`. */
  readonly names?: readonly string[];
}

export interface LiveGroup extends AsyncDisposable {
  /** Ports of the servers, the master first. With several masters, one set after the other. */
  readonly servers: readonly number[];
  readonly sentinels: readonly number[];
  /** Address of a port: "127.0.0.1:port". */
  at(port: number | undefined): string;
  /** Sends one command and returns the reply as text. */
  call(port: number | undefined, ...command: readonly string[]): Promise<string>;
  kill(port: number | undefined): Promise<void>;
  /** Starts a killed server or Sentinel again with its files. */
  restart(port: number | undefined): void;
  /** Replaces ports by names that are the same in each run: master, replica-1, sentinel-1. */
  normalise(text: string): string;
  stop(): Promise<void>;
}

/** Processes that a timed-out test has not stopped. They are killed when the test process exits. */
const leftover = new Set<StartedNode>();
process.once('exit', () => {
  for (const node of leftover) if (isRunning(node)) process.kill(node.pid, 'SIGKILL');
});

/** Returns when all Sentinels know each other and all replicas. */
export async function startGroup(options: LiveGroupOptions = {}): Promise<LiveGroup> {
  const {
    servers: engines = ['redis-server', 'redis-server', 'redis-server'],
    sentinels: kinds = ['redis-server', 'redis-server', 'redis-server'],
    quorum = 2,
    downAfterMs = 1000,
    password,
    names = ['mymaster'],
  } = options;
  const dir = mkdtempSync(join(tmpdir(), 'trib-group-'));
  const ports = await freePorts(engines.length * names.length + kinds.length, systemRandom);
  const servers = ports.slice(0, engines.length * names.length);
  const sentinels = ports.slice(servers.length);
  const processes = new Map<number, StartedNode>();
  const commands = new Map<number, readonly string[]>();

  const run = (port: number): void => {
    const node = startNodeProcess(commands.get(port) ?? [], join(dir, String(port)));
    processes.set(port, node);
    leftover.add(node);
  };
  const start = (port: number, program: string, lines: readonly string[], ...words: string[]): void => {
    const folder = join(dir, String(port));
    mkdirSync(folder);
    const file = join(folder, 'server.conf');
    writeFileSync(file, `${[`port ${port}`, 'bind 127.0.0.1', `dir ${folder}`, ...lines].join('\n')}\n`);
    commands.set(port, [program, file, ...words]);
    run(port);
  };
  const call = async (port: number | undefined, ...command: readonly string[]): Promise<string> => {
    using connection = await RawConnection.open(port ?? 0);
    if (password !== undefined && servers.includes(port ?? 0)) await connection.text('AUTH', password);
    return await connection.text(...command);
  };
  const stop = async (): Promise<void> => {
    await stopProcesses([...processes.values()], systemClock, 1000);
    for (const node of processes.values()) leftover.delete(node);
    rmSync(dir, { recursive: true, force: true });
  };

  try {
    const secrets = password === undefined ? [] : [`requirepass ${password}`, `masterauth ${password}`];
    const masters = names.map((_, index) => servers[index * engines.length] ?? 0);
    for (const [index, port] of servers.entries()) {
      const master = masters[Math.floor(index / engines.length)] ?? 0;
      const follows = port === master ? [] : [`replicaof 127.0.0.1 ${master}`];
      const engine = engines[index % engines.length] ?? 'redis-server';
      start(port, programOf(engine), ['save ""', 'repl-diskless-sync-delay 0', ...secrets, ...follows]);
    }
    for (const [index, port] of sentinels.entries()) {
      const watches = names.flatMap((name, at) => [
        `sentinel monitor ${name} 127.0.0.1 ${masters[at]} ${quorum}`,
        `sentinel down-after-milliseconds ${name} ${downAfterMs}`,
        `sentinel failover-timeout ${name} 20000`,
        ...(password === undefined ? [] : [`sentinel auth-pass ${name} ${password}`]),
      ]);
      start(port, programOf(kinds[index] ?? 'redis-server'), watches, '--sentinel');
    }
    for (const port of servers) await untilShown(() => call(port, 'PING').catch(String), 'PONG');
    const status = `slaves=${engines.length - 1},sentinels=${kinds.length}`;
    await until(async () => {
      const infos = await Promise.all(
        sentinels.map((port) => call(port, 'INFO', 'sentinel').catch(() => '')),
      );
      // A line for each master.
      const isKnown = (line: string): boolean => line.includes('status=ok,') && line.includes(status);
      return infos.every((info) => info.split('\n').filter(isKnown).length === names.length);
    }, 'the Sentinels to know each other');
  } catch (error) {
    await stop();
    throw error;
  }

  return {
    servers,
    sentinels,
    at: (port) => `127.0.0.1:${port}`,
    call,
    async kill(port = 0) {
      const node = processes.get(port);
      if (node === undefined) throw new RangeError(`no process on port ${port}`);
      process.kill(node.pid, 'SIGKILL');
      await until(() => !isRunning(node), `the end of process ${node.pid}`);
    },
    restart: (port = 0) => run(port),
    normalise(text) {
      const titles = [
        ...servers.map((port, index) => [port, index === 0 ? 'master' : `replica-${index}`] as const),
        ...sentinels.map((port, index) => [port, `sentinel-${index + 1}`] as const),
      ];
      return titles.reduce((shown, [port, title]) => shown.replaceAll(`127.0.0.1:${port}`, title), text);
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}
