/** Starts Sentinels of any engine on free ports, each with its own sentinel.conf, and servers that they watch. */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type RunningNode, startNode } from '../../../src/node/node.ts';
import { RawConnection } from '../clients/raw-connection.ts';
import { programOf, type TestEngine } from './engines.ts';
import { killChild } from './node-process.ts';
import { freePort, until } from './servers.ts';
import { type Standalone, startStandalone } from './standalone.ts';

export interface TestSentinel {
  readonly engine: TestEngine;
  readonly port: number;
  readonly client: RawConnection;
  /** The bundled node, if this is one. */
  readonly node: RunningNode | undefined;
  /** The text of its sentinel.conf. */
  file(): string;
  log(): string;
  /** The reply of a SENTINEL subcommand that returns one instance, as fields by name. */
  instance(...args: readonly string[]): Promise<Record<string, string>>;
  stop(): Promise<void>;
}

/** `lines`: the text of sentinel.conf without its port and folder. */
export async function startSentinel(engine: TestEngine, lines: readonly string[]): Promise<TestSentinel> {
  const dir = mkdtempSync(join(tmpdir(), 'trib-sentinel-'));
  mkdirSync(join(dir, 'data'));
  const file = join(dir, 'sentinel.conf');
  const logFile = join(dir, 'log');
  const port = await freePort();
  const own = [`port ${port}`, 'bind 127.0.0.1', `dir ${join(dir, 'data')}`, `logfile ${logFile}`];
  writeFileSync(file, [...own, ...lines, ''].join('\n'));
  let node: RunningNode | undefined;
  let child: ChildProcess | undefined;
  let client: RawConnection | undefined;
  const stop = async (): Promise<void> => {
    client?.close();
    await node?.close();
    await killChild(child);
    rmSync(dir, { recursive: true, force: true });
  };
  try {
    if (engine === 'bundled') node = await startNode({ argv: [file, '--sentinel'] });
    else child = spawn(programOf(engine), [file, '--sentinel'], { stdio: 'ignore' });
    await until(async () => {
      client = await RawConnection.open(port).catch(() => undefined);
      return client !== undefined;
    }, 'the Sentinel to reply');
    const opened = client ?? (await RawConnection.open(port));
    return {
      ...{ engine, port, node, client: opened, stop },
      file: () => readFileSync(file, 'utf8'),
      log: () => readFileSync(logFile, 'utf8'),
      async instance(...args) {
        const reply = await opened.call('SENTINEL', ...args);
        if (!Array.isArray(reply)) throw new Error(`SENTINEL ${args.join(' ')}: ${reply}`);
        const words = reply.map(String);
        return Object.fromEntries(
          words.flatMap((word, index) => (index % 2 === 0 ? [[word, words[index + 1] ?? '']] : [])),
        );
      },
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** A master, its replicas and the Sentinels that watch it as "mymaster". */
export interface SentinelGroup extends AsyncDisposable {
  readonly sentinels: readonly TestSentinel[];
  /** Those that are running; the first one was the master at the start. */
  readonly servers: readonly Standalone[];
  /** The port of the master, as each Sentinel reports it. */
  masterPorts(): Promise<number[]>;
  /** Stops the master and returns the port of its successor, when all Sentinels agree on it. */
  failOver(): Promise<number>;
  stop(): Promise<void>;
}

export interface GroupOptions {
  readonly servers: readonly TestEngine[];
  readonly sentinels: readonly TestEngine[];
  /** Directives for all servers, as command-line arguments. */
  readonly directives?: readonly string[];
}

/** Starts a group with a quorum of 2, and waits until all Sentinels know each other and the replicas. */
export async function startGroup(options: GroupOptions): Promise<SentinelGroup> {
  const [first = 'bundled', ...others] = options.servers;
  const own = options.directives ?? [];
  const master = await startStandalone(first, own);
  const replicaOf = ['--replicaof', '127.0.0.1', String(master.port), '--repl-diskless-sync-delay', '0'];
  let servers = [
    master,
    ...(await Promise.all(others.map((engine) => startStandalone(engine, [...own, ...replicaOf])))),
  ];
  // Otherwise Sentinels find the replicas only with their second INFO, after 10 seconds.
  await until(async () => Number(await master.info('connected_slaves')) === others.length, 'the replicas');
  const lines = [
    `sentinel monitor mymaster 127.0.0.1 ${master.port} 2`,
    'sentinel down-after-milliseconds mymaster 1000',
    'sentinel failover-timeout mymaster 10000',
  ];
  const sentinels = await Promise.all(options.sentinels.map((engine) => startSentinel(engine, lines)));
  await until(async () => {
    const states = await Promise.all(sentinels.map((sentinel) => sentinel.instance('MASTER', 'mymaster')));
    return states.every(
      (state) =>
        Number(state['num-other-sentinels']) === sentinels.length - 1 &&
        Number(state['num-slaves']) === others.length,
    );
  }, 'the Sentinels to find each other');
  const masterPorts = (): Promise<number[]> =>
    Promise.all(
      sentinels.map(async ({ client }) => {
        const reply = await client.text('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster');
        return Number(reply.split(',')[1]);
      }),
    );
  const stop = async (): Promise<void> => {
    await Promise.all([...sentinels, ...servers].map((each) => each.stop()));
  };
  return {
    sentinels,
    get servers() {
      return servers;
    },
    masterPorts,
    async failOver() {
      const [port = 0] = await masterPorts();
      const failed = servers.find((server) => server.port === port);
      servers = servers.filter((server) => server !== failed);
      await failed?.stop();
      let chosen = port;
      await until(async () => {
        const ports = await masterPorts();
        chosen = ports[0] ?? port;
        return ports.every((each) => each !== port && each === chosen);
      }, 'the Sentinels to agree on a new master');
      return chosen;
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}
