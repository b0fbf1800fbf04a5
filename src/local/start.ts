/** Starts the processes of a local cluster and waits until all of them reply. If one fails, stops the others. */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { removeFolder } from '../core/platform/files.ts';
import {
  BUS_PORT_OFFSET,
  freePorts,
  highestPort,
  isPortFree,
  otherPortHint,
  portsFrom,
} from '../core/ports.ts';
import type { Random } from '../core/random.ts';
import type { Credentials } from '../protocol/text/addresses.ts';
import { busWaiver } from './bus-protection.ts';
import type { Directives } from './directives.ts';
import { configArguments, configText, isConfidential, lastValue } from './directives.ts';
import { type Engine, programOf } from './engine.ts';
import type { Listening } from './listening.ts';
import { announceInCluster, boundIps, hostOfNodes, listenDirectives } from './listening.ts';
import { passwordDirectives } from './password.ts';
import {
  prepareNodeProcess,
  type StartedNode,
  stopProcesses,
  type WaitingNode,
  waitUntilReady,
} from './process.ts';
import type { LocalCluster, LocalNode } from './state.ts';
import type { ClusterTls } from './tls.ts';

export interface StartRequest extends Listening {
  readonly engine: Engine;
  /** Path of a redis-server or valkey-server. Default: redis-server from the PATH. */
  readonly program?: string | undefined;
  readonly count: number;
  /** 0: use random free ports. */
  readonly firstPort: number;
  /** The same for ports without TLS, beside those with it. Undefined: none. */
  readonly firstPlainPort?: number | undefined;
  /** An existing folder, in which each node gets its own. */
  readonly dir: string;
  readonly nodeTimeoutMs: number;
  readonly directives: Directives;
  /** Further directives of single nodes of a cluster, by their port. */
  readonly ownDirectives?: ReadonlyMap<number, Directives> | undefined;
  /** The text of ACL_FILE. Each new node gets its own, because ACL SAVE replaces it. */
  readonly aclText?: string | undefined;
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

export const ACL_FILE = 'users.acl';

interface ConfigFile {
  readonly text: (port: number) => string;
  readonly isSentinel: boolean;
}

export type RunningNode = LocalNode & StartedNode;

type PreparedNode = LocalNode & WaitingNode;

/** A cluster that serves clients. */
export interface Up {
  /** False if all its processes were running already. */
  readonly changed: boolean;
  readonly cluster: LocalCluster;
  readonly processes: readonly RunningNode[];
}

export function configFileOf(isSentinel: boolean): string {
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
    const { ports, plainPorts } = await choosePorts(request, random);
    const nodes: PreparedNode[] = [];
    request.onFolders?.(ports.map(String).filter((name) => !existsSync(join(request.dir, name))));
    const nodesConf = request.formed?.(ports);
    try {
      for (const [at, port] of ports.entries()) {
        const node = prepareNewNode(request, { port, plainPort: plainPorts[at] }, nodesConf?.get(port));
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
      const portTaken = error instanceof TribError && error.reason === 'port-taken';
      if (!portTaken || attempt === maxPortAttempts) throw error;
      if (request.firstPort !== 0)
        throw new TribError('failed', error.text, { hint: otherPortHint, cause: error });
    }
  }
}

async function choosePorts(request: StartRequest, random: Random) {
  const { count, firstPort, firstPlainPort, file } = request;
  const [host] = boundIps(request);
  const free = await freePorts(
    count * [firstPort, firstPlainPort].filter((first) => first === 0).length,
    random,
  );
  const ports =
    firstPort === 0 ? free.splice(0, count) : await portsFrom(firstPort, count, file === undefined, host);
  if (!firstPlainPort) return { ports, plainPorts: free };
  const plainPorts = ports.map((_, at) => firstPlainPort + at);
  for (const port of plainPorts) {
    const isOwn = ports.includes(port) || ports.includes(port - BUS_PORT_OFFSET);
    if (isOwn || port > highestPort || !(await isPortFree(port, host)))
      throw new TribError(
        'failed',
        `The plain port ${port} is ${isOwn ? 'needed for TLS' : 'not available'}.`,
        {
          reason: isOwn || port > highestPort ? 'invalid-input' : 'port-taken',
          hint: 'Choose another --plain-port, or --plain-port 0 for free ones.',
        },
      );
  }
  return { ports, plainPorts };
}

type Ports = Pick<LocalNode, 'port' | 'plainPort'>;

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
function prepareNewNode(
  request: NodeRequest,
  { port, plainPort }: Ports,
  nodesConf: string | undefined,
): PreparedNode {
  const dir = String(port);
  const path = join(request.dir, dir);
  if (existsSync(path)) {
    throw new TribError('failed', `${path} already exists; the node needs that path.`, {
      hint: 'Choose another folder with --dir, or another --port.',
    });
  }
  mkdirSync(path, { mode: 0o700 });
  try {
    const { file, aclText } = request;
    if (aclText !== undefined) writeFileSync(join(path, ACL_FILE), aclText, { mode: 0o600 });
    if (nodesConf !== undefined) writeFileSync(join(path, 'nodes.conf'), nodesConf, { mode: 0o600 });
    if (file !== undefined)
      writeFileSync(join(path, configFileOf(file.isSentinel)), file.text(port), { mode: 0o600 });
    return prepareNode(request, { port, plainPort, dir, sentinel: file?.isSentinel || undefined });
  } catch (error) {
    removeFolder(path);
    throw error;
  }
}

/** A node with a configuration file in its folder gets nothing else. */
function prepareNode(
  request: NodeRequest,
  { port, plainPort, dir, sentinel }: Omit<LocalNode, 'pid' | 'startId'>,
): PreparedNode {
  const program = programOf(request.engine, request.program);
  const path = join(request.dir, dir);
  const file = configFileOf(sentinel === true);
  const node = { host: request.bind && hostOfNodes(request), port, plainPort, dir };
  if (existsSync(join(path, file))) {
    const command = [...program, file, ...(sentinel ? ['--sentinel'] : [])];
    return { ...prepareNodeProcess(command, path), ...node, sentinel };
  }
  const input = loginText(request) + configText(request.directives.filter(isConfidential));
  const command = [...program, ...(input === '' ? [] : ['-']), ...clusterArguments(request, node)];
  return { ...prepareNodeProcess(command, path, input), ...node };
}

/** The lines of redis.conf for the password of the nodes. */
export function loginText({ credentials, directives }: NodeRequest): string {
  // Servers with an ACL file take users only from there.
  const isDefined = (user: string): boolean =>
    Boolean(lastValue(directives, 'aclfile')) ||
    directives.some(([name, first]) => name === 'user' && first === user);
  return credentials ? passwordDirectives(credentials, isDefined) : '';
}

/** Unless a directive enables persistence, the node only writes nodes.conf. */
function clusterArguments(request: NodeRequest, { port, plainPort }: Ports): string[] {
  const { engine, tls, nodeTimeoutMs, directives } = request;
  const [program = ''] = programOf(engine, request.program);
  return configArguments([
    ...listenDirectives(port, tls?.files, request, plainPort),
    ...announceInCluster(request),
    ['cluster-enabled', 'yes'],
    ...(engine === 'bundled' || tls ? [] : busWaiver(program, request, directives)),
    ['cluster-node-timeout', String(nodeTimeoutMs)],
    ['save', ''],
    ['appendonly', 'no'],
    // By default, a master waits five seconds for more replicas before it sends the first snapshot.
    ['repl-diskless-sync-delay', '0'],
    ...directives.filter((directive) => !isConfidential(directive)),
    ...(request.ownDirectives?.get(port) ?? []),
  ]);
}
