/** Starts the processes of a local cluster and waits until all of them reply. If one fails, stops the others. */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../core/clock.ts';
import { inChunks } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { removeFolder } from '../core/platform/files.ts';
import { freePorts, portsFrom } from '../core/ports.ts';
import type { Random } from '../core/random.ts';
import type { Credentials } from '../protocol/text/addresses.ts';
import { type Engine, programOf } from './engine.ts';
import { passwordDirectives } from './password.ts';
import {
  prepareNodeProcess,
  type StartedNode,
  stopProcesses,
  type WaitingNode,
  waitUntilReady,
} from './process.ts';
import type { LocalCluster, LocalNode } from './state.ts';
import { type ClusterTls, type Directives, listenDirectives } from './tls.ts';

export interface StartRequest {
  readonly engine: Engine;
  /** Path of a redis-server or valkey-server. Default: redis-server from the PATH. */
  readonly program?: string | undefined;
  readonly count: number;
  /** 0: use random free ports. */
  readonly firstPort: number;
  /** An existing folder, in which each node gets its own. */
  readonly dir: string;
  readonly nodeTimeoutMs: number;
  readonly directives: Directives;
  /** The password of the nodes. Undefined: none. */
  readonly credentials?: Credentials | undefined;
  /** Undefined: no TLS. */
  readonly tls?: ClusterTls | undefined;
  /** For servers outside a cluster, which have configuration files so that Sentinels can change their roles. */
  readonly file?: ConfigFile | undefined;
  /** Returns the text of nodes.conf for each port. Undefined: the nodes are not in a cluster yet. */
  readonly formed?: ((ports: readonly number[]) => ReadonlyMap<number, string>) | undefined;
  /** Gets the names of the folders before they are created, so that none is forgotten if this program is killed. */
  readonly onFolders?: ((names: readonly string[]) => void) | undefined;
}

interface ConfigFile {
  readonly text: (port: number) => string;
  readonly isSentinel: boolean;
}

export type RunningNode = LocalNode & StartedNode;

type PreparedNode = LocalNode & WaitingNode;

/** A cluster that serves clients. */
export interface Up {
  readonly cluster: LocalCluster;
  readonly processes: readonly RunningNode[];
}

function configFileOf(isSentinel: boolean): string {
  return isSentinel ? 'sentinel.conf' : 'redis.conf';
}

/** How often to retry with new random ports if another program takes one before the node does. */
const maxPortAttempts = 5;

/**
 * Starts `count` nodes. Before each of them runs, calls `onStart` with all processes so far, so that the caller can save
 * them: none is forgotten if this program is killed. Throws a TribError if a port is taken or a node ends, after it has removed
 * all nodes and called `onStart` with none.
 */
export async function startNodes(
  request: StartRequest,
  clock: Clock,
  random: Random,
  onStart: (nodes: readonly RunningNode[]) => void = () => {},
): Promise<RunningNode[]> {
  for (let attempt = 1; ; attempt++) {
    const ports =
      request.firstPort === 0
        ? await freePorts(request.count, random)
        : await portsFrom(request.firstPort, request.count, request.file === undefined);
    const nodes: PreparedNode[] = [];
    request.onFolders?.(ports.map(String).filter((name) => !existsSync(join(request.dir, name))));
    const nodesConf = request.formed?.(ports);
    try {
      for (const port of ports) {
        const node = prepareNewNode(request, port, nodesConf?.get(port));
        nodes.push(node);
        onStart(nodes);
        node.run();
      }
      await waitUntilAllReady(request, nodes, clock);
      return nodes;
    } catch (error) {
      await stopProcesses(nodes, clock);
      for (const { dir } of nodes) removeFolder(join(request.dir, dir));
      onStart([]);
      const portTaken = error instanceof TribError && /listening|in use/i.test(error.message);
      if (request.firstPort !== 0 || !portTaken || attempt === maxPortAttempts) throw error;
    }
  }
}

/** The settings of a node, apart from its port. */
export type NodeRequest = Omit<StartRequest, 'count' | 'firstPort'>;

/**
 * Restarts nodes on their ports and in their folders. Calls `onStart` with all processes before they run. If one of them
 * ends, stops the others, leaves their files unchanged and throws a TribError.
 */
export async function restartNodes(
  request: NodeRequest,
  former: readonly LocalNode[],
  clock: Clock,
  onStart: (nodes: readonly RunningNode[]) => void,
): Promise<RunningNode[]> {
  const nodes: PreparedNode[] = [];
  try {
    for (const node of former) nodes.push(prepareNode(request, node));
    onStart(nodes);
    for (const node of nodes) node.run();
    await waitUntilAllReady(request, nodes, clock);
    return nodes;
  } catch (error) {
    await stopProcesses(nodes, clock);
    throw error;
  }
}

async function waitUntilAllReady(
  { dir, credentials, tls }: NodeRequest,
  nodes: readonly RunningNode[],
  clock: Clock,
): Promise<void> {
  await Promise.all(
    nodes.map((node) => {
      // Sentinels have no password of their own.
      const access = {
        credentials: node.sentinel === undefined ? credentials : undefined,
        tls: tls?.settings,
      };
      return waitUntilReady(node, node.port, join(dir, node.dir), clock, access);
    }),
  );
}

/** Creates the folder of the node. An existing one is never used, because it could belong to the user. */
function prepareNewNode(request: NodeRequest, port: number, nodesConf: string | undefined): PreparedNode {
  const dir = String(port);
  const path = join(request.dir, dir);
  if (existsSync(path)) {
    throw new TribError('failed', `${path} already exists; the node needs that path.`, {
      hint: 'Choose another folder with --dir, or another --port.',
    });
  }
  mkdirSync(path, { mode: 0o700 });
  try {
    const { file } = request;
    if (nodesConf !== undefined) writeFileSync(join(path, 'nodes.conf'), nodesConf, { mode: 0o600 });
    if (file !== undefined)
      writeFileSync(join(path, configFileOf(file.isSentinel)), file.text(port), { mode: 0o600 });
    return prepareNode(request, { port, dir, sentinel: file?.isSentinel || undefined });
  } catch (error) {
    removeFolder(path);
    throw error;
  }
}

/** A node with a configuration file in its folder gets nothing else. */
function prepareNode(
  request: NodeRequest,
  { port, dir, sentinel }: Omit<LocalNode, 'pid' | 'startId'>,
): PreparedNode {
  const program = programOf(request.engine, request.program);
  const path = join(request.dir, dir);
  const file = configFileOf(sentinel === true);
  if (existsSync(join(path, file))) {
    const command = [...program, file, ...(sentinel ? ['--sentinel'] : [])];
    return { ...prepareNodeProcess(command, path), port, dir, sentinel };
  }
  const input = request.credentials && passwordDirectives(request.credentials);
  const command = [...program, ...(input === undefined ? [] : ['-']), ...clusterArguments(request, port)];
  return { ...prepareNodeProcess(command, path, input), port, dir };
}

/** Unless a directive enables persistence, the node only writes nodes.conf. */
function clusterArguments({ tls, nodeTimeoutMs, directives }: NodeRequest, port: number): string[] {
  const all: Directives = [
    ...listenDirectives(port, tls?.files),
    ['cluster-enabled', 'yes'],
    ['cluster-node-timeout', String(nodeTimeoutMs)],
    ['save', ''],
    ['appendonly', 'no'],
    // By default, a master waits five seconds for more replicas before it sends the first snapshot.
    ['repl-diskless-sync-delay', '0'],
    ...directives,
  ];
  return all.flatMap(([name, value]) => (name === 'save' ? saveArguments(value) : [`--${name}`, value]));
}

/** Redis 6 ignores save points in one argument, and takes only one pair at a time. */
function saveArguments(value: string): string[] {
  const words = value.trim().split(/\s+/);
  return inChunks(words, 2).flatMap((pair) => ['--save', ...pair]);
}
