/**
 * Creates a local cluster, or a master with replicas and Sentinels: its folder, its processes and the cluster itself. Saves each process as soon as it is
 * started, so that `trib down` finds it even if this program is killed.
 */

import { join } from 'node:path';
import type { Clock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import type { Random } from '../../core/random.ts';
import { removeCluster } from '../../local/down.ts';
import type { Engine } from '../../local/engine.ts';
import { formedCluster } from '../../local/formed.ts';
import { passwordNote } from '../../local/password.ts';
import { isRunning } from '../../local/process.ts';
import { type RunningNode, startNodes, type Up } from '../../local/start.ts';
import {
  addressOf,
  ensureDir,
  type LocalCluster,
  readState,
  savedNode,
  writeState,
} from '../../local/state.ts';
import {
  makeTlsFiles,
  readTls,
  requireNoTlsFolder,
  type TlsChoice,
  testTls,
  tlsFilesOf,
} from '../../local/tls.ts';
import type { Credentials } from '../../protocol/text/addresses.ts';
import type { Finished, TribEvent } from '../../runtime/events.ts';
import { note } from '../../runtime/events.ts';
import type { OperationOptions } from '../../runtime/options.ts';
import { create } from '../create/run.ts';
import { clusterToContinue, persistenceDirectives, restartCluster, untilServing } from './run-again.ts';
import { MASTER_NAME, startGroup, untilGroupReady } from './run-group.ts';

export interface UpRequest {
  readonly masters: number;
  /** Per master. */
  readonly replicas: number;
  /** Number of Sentinels that watch one master and its replicas. Undefined: start a cluster. */
  readonly sentinels?: number | undefined;
  readonly firstPort: number;
  readonly engine: Engine;
  /** The server's name on the PATH, or its path. Default: redis-server. */
  readonly program?: string | undefined;
  /** Accept a cluster that runs already, and finish one that is half made. */
  readonly ifNotExists: boolean;
  /** This run has created the folder. */
  readonly ownsDir: boolean;
  /** The caller holds its lock. */
  readonly dir: string;
  readonly nodeTimeoutMs: number;
  /** Persist the data with append only files, and keep it when the cluster is stopped. */
  readonly keep: boolean;
  /** The password of the nodes, and its user. Undefined: none. */
  readonly credentials: Credentials | undefined;
  /** Undefined: no TLS. */
  readonly tls: TlsChoice | undefined;
}

/** Options of the operations; credentials and TLS are part of the request. */
export type UpOptions = Omit<OperationOptions, 'credentials' | 'tls'>;

/**
 * Creates a cluster, or restarts the ended nodes of the one in the folder. Yields events, and returns when all nodes agree on all
 * 16384 slots and serve clients, and all replicas are connected. On failure, removes everything it created and throws
 * a TribError.
 */
export async function* up(
  request: UpRequest,
  tools: { readonly clock: Clock; readonly random: Random },
  options: UpOptions = {},
): AsyncGenerator<TribEvent, Up> {
  const { dir, credentials } = request;
  const former = clusterToContinue(request);
  if (former !== undefined) {
    const ownsDir = former.ownsDir || request.ownsDir;
    const continued = yield* restartCluster(request, { ...former, ownsDir }, tools.clock, options);
    if (continued !== undefined) return continued;
    yield note('The cluster was half made and has no keys, so it is made anew.');
    await removeCluster(dir, readState(dir) ?? former, tools.clock);
  }
  requireNoCluster(dir);
  // Check the user's files before creating anything.
  if (request.tls === 'made') requireNoTlsFolder(dir);
  else if (request.tls !== undefined) await testTls(request.tls);
  const settings = { nodeTimeoutMs: request.nodeTimeoutMs, replicas: request.replicas };
  const base: Omit<LocalCluster, 'nodes'> = {
    version: 1,
    engine: request.engine,
    startedAtMs: tools.clock.nowMs(),
    program: request.program,
    ownsDir: ensureDir(dir) || request.ownsDir || former?.ownsDir === true,
    ...(request.sentinels === undefined ? {} : { masterName: MASTER_NAME }),
    ...(request.keep ? { kept: settings } : { inMemory: settings }),
    ...(credentials === undefined ? {} : { password: passwordNote(credentials, request.keep) }),
    ...(request.tls === undefined ? {} : { tls: request.tls }),
  };
  const directives = request.keep ? persistenceDirectives : [];
  let saved: LocalCluster = { ...base, nodes: [], starting: [] };
  const save = (change: Partial<LocalCluster>): LocalCluster => {
    saved = { ...saved, ...change };
    writeState(dir, saved);
    return saved;
  };
  const write = (processes: readonly RunningNode[]) => save({ nodes: processes.map(savedNode) });
  const onFolders = (starting: readonly string[]) => save({ starting });
  const count = request.masters * (request.replicas + 1);
  try {
    if (request.tls === 'made') {
      write([]);
      await makeTlsFiles(dir, tools.clock, tools.random);
    }
    const tls = request.tls && readTls(tlsFilesOf(dir, request.tls));
    if (request.sentinels !== undefined) {
      const groupRequest = { ...request, sentinels: request.sentinels, directives, tls, onFolders };
      const processes = await startGroup(groupRequest, tools.clock, tools.random, write);
      yield* untilGroupReady(processes, { ...options, credentials, tls: tls?.settings });
      return { cluster: save({ starting: undefined }), processes };
    }
    const formed =
      request.engine === 'bundled'
        ? (ports: readonly number[]) => formedCluster(ports, request.replicas, tools.random)
        : undefined;
    const nodeRequest = { ...request, count, directives, tls, formed, onFolders };
    const processes = await startNodes(nodeRequest, tools.clock, tools.random, write);
    const nodes = processes.map(addressOf);
    const access = { credentials, tls: tls?.settings };
    const events =
      formed === undefined
        ? create({ ...options, ...access, nodes, replicas: request.replicas, waitServing: true })
        : untilServing(nodes, { ...options, ...access });
    for await (const event of events) {
      yield event.type === 'finished' ? { ...event, operation: 'create' } : event;
      if (event.type === 'finished') requireSuccess(event);
    }
    return { cluster: save({ starting: undefined }), processes };
  } catch (error) {
    const cluster = readState(dir);
    if (cluster !== undefined) await removeCluster(dir, cluster, tools.clock);
    throw error;
  }
}

function requireSuccess({ outcome, ok }: Finished): void {
  if (outcome === 'interrupted')
    throw new TribError('interrupted', 'Interrupted: the new cluster was removed.');
  if (!ok)
    throw new TribError('failed', 'The cluster was created, but its check found errors, so it was removed.');
}

/** A folder holds one cluster. Even if its nodes have ended, its files must be removed by `trib down`. */
function requireNoCluster(dir: string): void {
  const cluster = readState(dir);
  if (cluster === undefined) return;
  const first = cluster.nodes[0];
  const running = cluster.nodes.some(isRunning);
  throw new TribError(
    'failed',
    running
      ? `A cluster is already running from ${dir}${first === undefined ? '' : `, at 127.0.0.1:${first.port}`}.`
      : `${join(dir, 'cluster.json')} describes a cluster that is no longer running.`,
    {
      hint: `Remove it with: trib down --dir ${dir}${running ? '; or use another --dir.' : ''}\nTo go on with that cluster, add --if-not-exists.`,
    },
  );
}
