/**
 * Creates a local cluster, or a master with replicas and Sentinels: its folder, its processes and the cluster itself. Saves each process as soon as it is
 * started, so that `trib down` finds it even if this program is killed.
 */

import { join } from 'node:path';
import { advice, asAlternative, withFlag } from '../../core/advice.ts';
import { systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { systemRandom } from '../../core/random.ts';
import { say } from '../../core/text.ts';
import { type Finished, note, type TribEvent } from '../../events/events.ts';
import { savedDirectives } from '../../local/directives.ts';
import { removeCluster } from '../../local/down.ts';
import { formedCluster } from '../../local/formed.ts';
import { announcedName, boundIps, hostOfNodes, LOOPBACK } from '../../local/listening.ts';
import { denialInLog } from '../../local/node-log.ts';
import { passwordNote } from '../../local/password.ts';
import { isRunning } from '../../local/process.ts';
import { type RunningNode, type StartRequest, startNodes, type Up } from '../../local/start.ts';
import {
  addressOf,
  ensureDir,
  type LocalCluster,
  readState,
  savedNode,
  writeState,
} from '../../local/state.ts';
import { makeTlsFiles, readTls, requireNoTlsFolder, testTls, tlsFilesOf } from '../../local/tls.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { create } from '../create/run.ts';
import { type Findings, failedCheck } from './failed-check.ts';
import { MASTER_NAME, startGroup, untilGroupReady } from './group.ts';
import {
  type ClusterRequest,
  clusterToContinue,
  persistenceDirectives,
  restartCluster,
  untilServing,
} from './restart.ts';

export interface UpRequest
  extends ClusterRequest,
    Pick<StartRequest, 'engine' | 'program' | 'firstPort' | 'firstPlainPort'> {
  readonly masters: number;
  /** Number of Sentinels that watch one master and its replicas. Undefined: start a cluster. */
  readonly sentinels?: number | undefined;
  /** This run has created the folder. */
  readonly ownsDir: boolean;
  /** Persist the data with append only files, and keep it when the cluster is stopped. */
  readonly keep: boolean;
}

/**
 * Creates a cluster, or restarts the ended nodes of the one in the folder. Yields events, and returns when all nodes agree on all
 * 16384 slots and serve clients, and all replicas are connected. On failure, removes everything it created and throws
 * a TribError.
 */
export async function* up(request: UpRequest, signal: AbortSignal): AsyncGenerator<TribEvent, Up> {
  const { dir } = request;
  const former = clusterToContinue(request);
  if (former !== undefined) {
    const ownsDir = former.ownsDir || request.ownsDir;
    const continued = yield* restartCluster(request, { ...former, ownsDir }, signal);
    if (continued !== undefined) return continued;
    yield note('The cluster was half made and has no keys, so it is made anew.');
    await removeCluster(dir, readState(dir) ?? former);
  }
  const ended = endedCluster(dir);
  if (ended !== undefined) {
    yield note('The former cluster has ended and was started without --keep, so it is made anew.');
    await removeCluster(dir, ended);
  }
  // Check the user's files before creating anything.
  if (request.tls === 'made') requireNoTlsFolder(dir);
  else if (request.tls !== undefined) await testTls(request.tls);
  const ownsDir = ensureDir(dir) || request.ownsDir || (former ?? ended)?.ownsDir === true;
  let saved = firstState({ ...request, ownsDir });
  const save = (change: Partial<LocalCluster>): void => {
    saved = { ...saved, ...change };
    writeState(dir, saved);
  };
  try {
    const processes = yield* startNew(request, signal, save);
    save({ starting: undefined });
    return { cluster: saved, processes, changed: true };
  } catch (error) {
    const cluster = readState(dir);
    const denial = cluster?.nodes.map((node) => denialInLog(join(dir, node.dir))).find(Boolean);
    if (cluster !== undefined) await removeCluster(dir, cluster);
    throw error instanceof TribError && error.code === 'timeout' ? afterRemoval(error, denial) : error;
  }
}

/** Replaces the advice to wait longer. */
function afterRemoval(cause: TribError, denial: string | undefined): TribError {
  const why =
    denial === undefined
      ? ''
      : say` A master has refused its replica: ${denial}\nThe user of the replicas needs its password, and +psync +replconf +ping.`;
  return new TribError('timeout', cause.text, { hint: say`The nodes were removed.${why}`, cause });
}

function firstState(request: UpRequest): LocalCluster {
  const { engine, program, ownsDir, nodeTimeoutMs, replicas, keep, credentials, tls } = request;
  const settings = { nodeTimeoutMs, replicas };
  return {
    version: 1,
    engine,
    startedAtMs: systemClock.nowMs(),
    program,
    ownsDir,
    masterName: request.sentinels === undefined ? undefined : MASTER_NAME,
    ...(keep ? { kept: settings } : { inMemory: settings }),
    password: credentials && passwordNote(credentials, keep),
    tls,
    bind: request.bind,
    announce: request.announce,
    nameIp: request.nameIp,
    directives: savedDirectives(request.directives),
    nodes: [],
    starting: [],
  };
}

/** Returns the processes when they are ready. On failure, the caller removes what `save` was told of. */
async function* startNew(
  request: UpRequest,
  signal: AbortSignal,
  save: (change: Partial<LocalCluster>) => void,
): AsyncGenerator<TribEvent, RunningNode[]> {
  const { dir, credentials, replicas, sentinels } = request;
  const onStart = (processes: readonly RunningNode[]): void => save({ nodes: processes.map(savedNode) });
  if (request.tls === 'made') {
    onStart([]);
    const hosts = new Set([...boundIps(request), request.announce ?? LOOPBACK, request.nameIp ?? LOOPBACK]);
    await makeTlsFiles(
      dir,
      systemClock,
      systemRandom,
      [...hosts].filter((host) => host !== LOOPBACK),
    );
  }
  const tls = request.tls && readTls(tlsFilesOf(dir, request.tls));
  const access = { signal, credentials, tls: tls?.settings };
  const directives = [...(request.keep ? persistenceDirectives : []), ...request.directives];
  const common = {
    ...request,
    directives,
    tls,
    onFolders: (starting: readonly string[]) => save({ starting }),
  };
  if (sentinels !== undefined) {
    const processes = await startGroup({ ...common, sentinels }, systemClock, systemRandom, onStart);
    yield* untilGroupReady(processes, access);
    return processes;
  }
  // Nodes learn names and second ports from each other, so they must have met before clients are redirected.
  const formed =
    request.engine === 'bundled' &&
    request.firstPlainPort === undefined &&
    announcedName(request) === undefined
      ? (ports: readonly number[]) => formedCluster(ports, replicas, systemRandom, hostOfNodes(request))
      : undefined;
  const count = request.masters * (replicas + 1);
  const processes = await startNodes({ ...common, count, formed }, systemClock, systemRandom, onStart);
  const nodes = processes.map(addressOf);
  const events =
    formed === undefined
      ? create({ ...access, nodes, replicas, waitServing: true, allowFewMasters: true })
      : untilServing(nodes, access);
  let findings: Findings = [];
  for await (const event of events) {
    if (event.type === 'checked') findings = event.findings;
    yield event.type === 'finished' ? { ...event, operation: 'create' } : event;
    if (event.type === 'finished') requireSuccess(event, findings);
  }
  return processes;
}

function requireSuccess({ outcome, ok }: Finished, findings: Findings): void {
  if (outcome === 'interrupted')
    throw new TribError('interrupted', 'Interrupted: the new cluster was removed.');
  if (!ok)
    throw failedCheck('The cluster was created, but its check found errors, so it was removed.', findings);
}

/** Returns a cluster of which only files without kept data are left, as after a reboot. Throws for any other. */
function endedCluster(dir: string): LocalCluster | undefined {
  const cluster = readState(dir);
  if (cluster === undefined) return undefined;
  const first = cluster.nodes[0];
  const running = cluster.nodes.some(isRunning);
  if (!running && cluster.kept === undefined) return cluster;
  throw new TribError(
    'failed',
    running
      ? say`A cluster is already running from ${dir}${first === undefined ? '' : say`, at ${mention(addressOf(first))}`}.`
      : `${join(dir, 'cluster.json')} describes a cluster that is no longer running.`,
    {
      hint: [
        {
          text: say`${cluster.kept ? 'Stop' : 'Remove'} it with: ${advice`trib down --dir ${dir}`}${running ? '; or use another --dir.' : ''}`,
          ...(cluster.kept === undefined && { discards: 'its keys' }),
        },
        asAlternative(withFlag('To go on with that cluster, add --if-not-exists.', '--if-not-exists')),
      ],
    },
  );
}
