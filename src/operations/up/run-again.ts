/** Restarts a local cluster whose data was kept. Nodes that have ended continue with the files on their disk. */
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { withTools } from '../../engine/with-tools.ts';
import { credentialsFor, requireSamePassword } from '../../local/password.ts';
import { isRunning, stopProcesses } from '../../local/process.ts';
import { type RunningNode, restartNodes, type Up } from '../../local/start.ts';
import { type LocalCluster, type LocalNode, readState, savedNode, writeState } from '../../local/state.ts';
import { testTls, tlsFilesOf } from '../../local/tls.ts';
import type { Address, Credentials } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';
import type { OperationOptions } from '../../runtime/options.ts';
import { checkedParts, checkTopology } from '../check/run.ts';
import { impatient, untilReady } from '../wait/run.ts';
import type { UpOptions, UpRequest } from './run.ts';
import { untilGroupReady } from './run-group.ts';

/** Directives that make a node persist its data. */
export const persistenceDirectives: readonly (readonly [string, string])[] = [['appendonly', 'yes']];

/** Long enough for an election and for loading large data sets. */
const readyTimeoutMs = 60_000;

/** Returns the cluster of a folder if its data was kept and at least one node is not running. */
export function keptCluster(dir: string): LocalCluster | undefined {
  const cluster = readState(dir);
  return cluster?.kept !== undefined && !cluster.nodes.every(isRunning) ? cluster : undefined;
}

/**
 * Restarts the ended nodes and returns when the cluster serves clients. If it does not, stops the restarted nodes and
 * throws a TribError.
 */
export async function* restartCluster(
  { dir, ...given }: Pick<UpRequest, 'dir' | 'credentials' | 'tls'>,
  former: LocalCluster,
  clock: Clock,
  options: UpOptions,
): AsyncGenerator<TribEvent, Up> {
  const credentials = requireSameCredentials(dir, former, given.credentials);
  requireSameTls(dir, former, given.tls);
  const tls = former.tls && (await testTls(tlsFilesOf(dir, former.tls)));
  const running = former.nodes.filter(isRunning);
  const ended = former.nodes.filter((node) => !running.includes(node));
  const { engine, kept } = former;
  const request = {
    engine,
    dir,
    nodeTimeoutMs: kept?.nodeTimeoutMs ?? 0,
    directives: persistenceDirectives,
    credentials,
    tls,
  };
  let cluster = former;
  const started: RunningNode[] = [];
  const restart = async (nodes: readonly LocalNode[]): Promise<void> => {
    const processes = await restartNodes(request, nodes, clock, (prepared) => {
      const now = new Map(prepared.map((node) => [node.port, savedNode(node)]));
      cluster = { ...cluster, nodes: cluster.nodes.map((node) => now.get(node.port) ?? node) };
      writeState(dir, cluster);
    });
    started.push(...processes);
  };
  try {
    await restart(ended.filter(({ sentinel }) => sentinel !== true));
    // Sentinels that start before the master serves would replace it by a replica with older data.
    await restart(ended.filter(({ sentinel }) => sentinel === true));
    if (cluster.masterName !== undefined) {
      yield* untilGroupReady(cluster.nodes, { ...options, credentials, tls: tls?.settings });
      return { cluster, processes: [...running.map(fromEarlierRun), ...started] };
    }
    const seeds = cluster.nodes.map(({ port }) => ({ host: '127.0.0.1', port }));
    const access = { credentials, tls: tls?.settings };
    for await (const event of untilServing(seeds, { ...options, ...access }))
      if (event.type !== 'finished') yield event;
    return { cluster, processes: [...running.map(fromEarlierRun), ...started] };
  } catch (error) {
    await stopProcesses(started, clock);
    throw error;
  }
}

/** Waits until the cluster serves clients and its replicas are connected, then checks it. */
export function untilServing(
  seeds: readonly Address[],
  options: OperationOptions,
): AsyncGenerator<TribEvent, void> {
  return withTools({ ...options, client: impatient(options.client) }, async function* (tools) {
    const startMs = tools.clock.monotonicMs();
    const topology = yield* untilReady(tools, {
      seeds,
      for: ['ok', 'converged', 'replicas'],
      timeoutMs: readyTimeoutMs,
      survey: checkedParts,
    });
    if (topology !== undefined) yield* checkTopology(tools, topology, { seeds }, startMs);
  });
}

/** The password cannot be added or changed: running nodes, and the files of the others, still have the old one. */
function requireSameCredentials(
  dir: string,
  { password }: LocalCluster,
  given: Credentials | undefined,
): Credentials | undefined {
  if (password === undefined) {
    if (given === undefined) return undefined;
    throw new TribError(
      'usage',
      `The cluster in ${dir} was made without a password, which cannot be added now.`,
      {
        hint: 'Leave out --pass and --askpass, and unset REDISCLI_AUTH and VALKEYCLI_AUTH.',
      },
    );
  }
  const credentials = credentialsFor(dir, password, given);
  requireSamePassword(dir, password, credentials);
  return credentials;
}

function requireSameTls(dir: string, { tls }: LocalCluster, given: UpRequest['tls']): void {
  if (given === undefined) return;
  if (tls === undefined) {
    throw new TribError('usage', `The cluster in ${dir} was made without TLS, which cannot be added now.`, {
      hint: 'Leave out --tls.',
    });
  }
  const files = tlsFilesOf(dir, tls);
  if (given === 'made' || isDeepStrictEqual(given, files)) return;
  throw new TribError('usage', `The cluster in ${dir} keeps its own certificate, ${files.cert}.`, {
    hint: 'Leave out --cert, --key and --cacert. To renew the certificate, replace the file.',
  });
}

/** A node that was started by an earlier run of trib, which cannot observe its exit status. */
function fromEarlierRun(node: LocalNode): RunningNode {
  return { ...node, ended: () => (isRunning(node) ? undefined : 'ended'), release: () => {} };
}
