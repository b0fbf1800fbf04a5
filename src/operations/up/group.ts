/**
 * Starts a master with its replicas, and Sentinels that watch them. All have configuration files, in which Sentinels
 * save who is the master, so a restarted server keeps its role.
 */

import type { ClientPool } from '../../client/pool.ts';
import { withPool } from '../../context/open-pool.ts';
import type { OperationOptions } from '../../context/options.ts';
import type { Clock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import type { Random } from '../../core/random.ts';
import type { TribEvent } from '../../events/events.ts';
import type { Directives } from '../../local/directives.ts';
import { configText } from '../../local/directives.ts';
import type { Listening } from '../../local/listening.ts';
import { announceIp, hostOfNodes, listenDirectives } from '../../local/listening.ts';
import { sentinelPasswordLines } from '../../local/password.ts';
import { loginText, type RunningNode, type StartRequest, startNodes } from '../../local/start.ts';
import { addressOf, type LocalNode, sentinelsIn } from '../../local/state.ts';
import { askLocalServer } from '../../survey/sentinels.ts';
import { check } from '../check/run.ts';
import { wait } from '../wait/run.ts';
import { type Findings, failedCheck } from './failed-check.ts';

/** The name that the documentation of Redis uses, and clients have in their examples. */
export const MASTER_NAME = 'mymaster';

/** Distance between the usual ports of Redis and its Sentinels, 6379 and 26379. */
export const SENTINEL_PORT_OFFSET = 20_000;

/** When a start is complete. The time is long enough for an election and for loading large data sets. */
export const readiness = { for: ['ok', 'converged', 'replicas'], timeoutMs: 60_000 } as const;

export interface GroupRequest extends Omit<StartRequest, 'count' | 'file'> {
  readonly replicas: number;
  readonly sentinels: number;
}

/** Calls `onStart` with all processes so far after each start. On failure, the caller stops them. */
export async function startGroup(
  request: GroupRequest,
  clock: Clock,
  random: Random,
  onStart: (nodes: readonly RunningNode[]) => void,
): Promise<RunningNode[]> {
  const { firstPort, replicas, sentinels, credentials, tls } = request;
  const nodes: RunningNode[] = [];
  const start = async (
    count: number,
    port: number,
    textOf: (port: number) => string,
    isSentinel = false,
  ): Promise<void> => {
    if (count === 0) return;
    const file = { text: textOf, isSentinel };
    const known = [...nodes];
    const part = { ...request, count, firstPort: firstPort === 0 ? 0 : port, file };
    nodes.push(...(await startNodes(part, clock, random, (started) => onStart([...known, ...started]))));
  };
  await start(1, firstPort, (port) => serverFile(request, port));
  const masterPort = nodes[0]?.port ?? 0;
  await start(
    replicas,
    firstPort + 1,
    (port) => `${serverFile(request, port)}replicaof ${hostOfNodes(request)} ${masterPort}\n`,
  );
  // A Sentinel asks the master for its replicas at its start, and then only every ten seconds.
  await withPool({ credentials, tls: tls?.settings, clock }, (pool) => untilConnected(pool, nodes.slice(1)));
  const textOfSentinel = (port: number): string => sentinelFile(request, port, masterPort);
  await start(sentinels, firstPort + SENTINEL_PORT_OFFSET, textOfSentinel, true);
  return nodes;
}

async function untilConnected(pool: ClientPool, replicas: readonly RunningNode[]): Promise<void> {
  const findUnlinked = async (): Promise<number | undefined> => {
    for (const node of replicas)
      if ((await askLocalServer(pool, addressOf(node))).linkUp !== true) return node.port;
    return undefined;
  };
  await poll(findUnlinked, {
    clock: pool.clock,
    timeoutMs: readiness.timeoutMs,
    pauseMs: 10,
    until: (port) => port === undefined,
    giveUp: (port) => new TribError('timeout', `The replica on port ${port} did not connect to its master.`),
  });
}

/** Yields events until all nodes know each other and all replicas are in sync, then those of a check. */
export async function* untilGroupReady(
  nodes: readonly LocalNode[],
  options: OperationOptions,
): AsyncGenerator<TribEvent, void> {
  const seeds = sentinelsIn(nodes).map(addressOf);
  // Ctrl-C takes effect when the start is complete.
  const waiting = wait({ ...options, signal: undefined, seeds, ...readiness });
  for await (const event of waiting) if (event.type !== 'finished') yield event;
  let findings: Findings = [];
  for await (const event of check({ ...options, seeds })) {
    if (event.type === 'group-checked') {
      findings = event.findings;
      yield event;
    }
    if (event.type === 'finished' && !event.ok)
      throw failedCheck('The servers and Sentinels were started, but their check found errors.', findings);
  }
}

function serverFile(request: GroupRequest, port: number): string {
  const common: Directives = [
    ...listenDirectives(port, request.tls?.files, request),
    ...announceIp(request, 'replica-announce-ip'),
    ['save', ''],
    ['repl-diskless-sync-delay', '0'],
    ...request.directives,
  ];
  return loginText(request) + configText(common);
}

type SentinelSettings = Pick<GroupRequest, 'tls' | 'nodeTimeoutMs' | 'credentials' | 'sentinels'> & Listening;

/** The configuration file of a new Sentinel. */
export function sentinelFile(
  { tls, nodeTimeoutMs, credentials, sentinels, ...listening }: SentinelSettings,
  port: number,
  masterPort: number,
): string {
  const quorum = Math.floor(sentinels / 2) + 1;
  return [
    configText([
      ...listenDirectives(port, tls?.files, listening),
      ...announceIp(listening, 'sentinel announce-ip'),
    ]),
    `sentinel monitor ${MASTER_NAME} ${hostOfNodes(listening)} ${masterPort} ${quorum}\n`,
    `sentinel down-after-milliseconds ${MASTER_NAME} ${nodeTimeoutMs}\n`,
    credentials === undefined ? '' : sentinelPasswordLines(MASTER_NAME, credentials),
  ].join('');
}
