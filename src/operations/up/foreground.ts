/** Starts a local cluster, shows it and, without --detach, stops it after a signal. */

import { once } from 'node:events';
import { resolve } from 'node:path';
import { onSignals, type SignalName, signalCodes } from '../../cli/process/interrupts.ts';
import type { Session } from '../../cli/session.ts';
import { writeWarning } from '../../cli/views/marks.ts';
import type { Output } from '../../cli/views/output.ts';
import { writeResult } from '../../cli/views/result.ts';
import { viewFor } from '../../cli/views/view.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { advice } from '../../core/advice.ts';
import { systemClock } from '../../core/clock.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { down } from '../../local/down.ts';
import { boundIps } from '../../local/listening.ts';
import { removeIfEmpty, withLock } from '../../local/lock.ts';
import { findNameIp } from '../../local/name-ip.ts';
import { refuseUserName } from '../../local/password.ts';
import { isRunning } from '../../local/process.ts';
import type { RunningNode, Up } from '../../local/start.ts';
import { defaultDir, engineName, ensureDir, type LocalCluster, sentinelsIn } from '../../local/state.ts';
import { stepStarted } from '../create/lines.ts';
import { checkListening, hasProtectedMode } from './address-flags.ts';
import { takesDirectives } from './kept-directives.ts';
import { downText, localClusterData, upText } from './lines.ts';
import { clusterToContinue, mayChangeAddress } from './restart.ts';
import { type UpRequest, up } from './run.ts';
import type { UpSummary } from './summary.ts';

export interface UpSettings extends Omit<UpRequest, 'dir' | 'ownsDir' | 'credentials'> {
  readonly dir: string | undefined;
  readonly detach: boolean;
  /** Names of the flags that were given, as opposed to defaults. */
  readonly insisted: ReadonlySet<string>;
}

/** The summary replaces the plan and the check. */
const output: Output = { findings: 'hidden', pipe: { planned: () => [], stepStarted } };

export function folderOf({ dir }: Pick<UpSettings, 'dir'>): string {
  return dir === undefined ? defaultDir() : resolve(dir);
}

export async function startAndShow(session: Session, flags: UpSettings): Promise<void> {
  const dir = folderOf(flags);
  const { credentials } = session.connection;
  if (credentials?.username !== undefined) refuseUserName(credentials.username);
  const ownsDir = ensureDir(dir);
  const stopping = new AbortController();
  // The reason of the abort is the name of the first signal.
  const stopListening = onSignals((name) => stopping.abort(name));
  const { signal } = stopping;
  try {
    const startMs = systemClock.monotonicMs();
    const startOrContinue = async () => {
      const former = clusterToContinue({ ...flags, dir });
      if (former !== undefined) refuseOtherLayout(dir, former, flags);
      const listening = { bind: flags.bind ?? former?.bind, announce: flags.announce ?? former?.announce };
      const hasSentinels = (former?.masterName ?? flags.sentinels) !== undefined;
      const hasPassword = (former?.password ?? credentials) !== undefined;
      const directives = [...(former?.directives ?? []), ...flags.directives];
      for (const text of await checkListening(listening, { hasSentinels, hasPassword, directives }))
        writeWarning(text, session);
      const onlyLoopback = !hasPassword && hasProtectedMode(directives);
      const nameIp = onlyLoopback ? undefined : await findNameIp(listening);
      const detach = flags.detach || belongsToOtherRun(former);
      const { nodeTimeoutMs } = flags.insisted.has('node-timeout') ? flags : (former?.kept ?? flags);
      const request = { ...flags, dir, ownsDir, credentials, nodeTimeoutMs, nameIp };
      return { ...(await start(session, request, signal)), detach };
    };
    const made = await withLock(dir, startOrContinue, signal);
    const tookMs = systemClock.monotonicMs() - startMs;
    const stop = made.detach
      ? advice`trib down ${flags.dir === undefined && !process.env['TRIB_DIR'] ? [] : ['--dir', dir]}`
      : 'Ctrl-C';
    const { cluster, topology, group } = made;
    const summary = { dir, cluster, topology, group, tookMs, down: stop };
    if (session.mode === 'human') session.print(await upText(summary, session));
    else
      writeResult(session, 'up', {
        ok: true,
        changed: made.changed,
        ...localClusterData(dir, made.cluster),
      });
    if (made.detach) for (const node of made.processes) node.release();
    else await runUntilSignal(session, dir, made.processes, signal);
  } catch (error) {
    // A signal during the start: the nodes are stopped already.
    if (!(error instanceof TribError) || error.code !== 'interrupted') throw error;
    session.printError(error.text);
    process.exitCode = exitCodeAfter(signal);
  } finally {
    stopListening();
    if (ownsDir) removeIfEmpty(dir);
  }
}

/**
 * True if another run has started nodes that are still running. This run then returns as soon as the cluster
 * is ready, because Ctrl-C must not stop nodes that it has not started.
 */
function belongsToOtherRun(former: LocalCluster | undefined): boolean {
  return former !== undefined && former.starting === undefined && former.nodes.some(isRunning);
}

async function start(
  session: Session,
  request: UpRequest,
  signal: AbortSignal,
): Promise<Up & Pick<UpSummary, 'topology' | 'group'>> {
  if (session.mode === 'human' && !session.isQuiet) {
    const line = headline(request);
    session.print(session.paint('bold', session.isTerminal ? line : `>>> ${line}`));
  }
  const view = session.mode === 'json' ? undefined : await viewFor(session, output);
  let topology: Topology = { seed: { host: '127.0.0.1', port: request.firstPort }, nodes: [] };
  let group: UpSummary['group'];
  try {
    const events = up(request, signal);
    for (;;) {
      const { value, done } = await events.next();
      if (done === true) return { ...value, topology, group };
      if (value.type === 'checked') topology = value.topology;
      if (value.type === 'group-checked') group = value.group;
      view?.show(value);
      if (value.type === 'note' && value.severity === 'warning' && view === undefined)
        session.printError(value.message);
    }
  } finally {
    view?.pause();
  }
}

/** Refuses flags that differ from the settings of an existing cluster, which cannot change. */
function refuseOtherLayout(dir: string, former: LocalCluster, { insisted, ...flags }: UpSettings): void {
  const { nodes, kept, masterName, starting } = former;
  const { nodeTimeoutMs, replicas = flags.replicas } = kept ?? former.inMemory ?? flags;
  // A half-made cluster lacks some of its nodes.
  const isComplete = starting === undefined;
  const sentinels = sentinelsIn(nodes).length;
  const differs = {
    sentinel: masterName === undefined,
    sentinels: isComplete && flags.sentinels !== sentinels,
    masters: masterName !== undefined || (isComplete && flags.masters !== nodes.length / (replicas + 1)),
    replicas: flags.replicas !== replicas,
    port: nodes.length > 0 && flags.firstPort !== 0 && flags.firstPort !== nodes[0]?.port,
    engine: engineName(flags) !== engineName(former),
    keep: kept === undefined,
    bind: String(boundIps(flags)) !== String(boundIps(former)),
    announce: flags.announce !== former.announce && !mayChangeAddress(former),
    'plain-port': nodes
      .slice(0, 1)
      .some(
        ({ plainPort }) => plainPort === undefined || ![0, plainPort].includes(flags.firstPlainPort ?? 0),
      ),
    'node-timeout': flags.nodeTimeoutMs !== nodeTimeoutMs && !takesDirectives(former),
  };
  const other = Object.entries(differs).find(([name, isOther]) => isOther && insisted.has(name));
  if (other === undefined) return;
  throw new TribError('usage', `--${other[0]} differs from the setting of the cluster in ${dir}.`, {
    hint: 'Omit the flag to go on with that cluster, or choose another --dir for a new one.',
  });
}

function headline(request: UpRequest): string {
  const former = clusterToContinue(request);
  if (former !== undefined) {
    const ended = former.nodes.filter((node) => !isRunning(node)).length;
    const nodes = `the ${counted(former.nodes.length, 'node')} (${engineName(former)}) in ${request.dir}`;
    if (ended === 0) return `Checking ${nodes}`;
    return `Restarting ${ended === former.nodes.length ? '' : `${ended} of `}${nodes}`;
  }
  if (request.sentinels !== undefined) {
    const servers = request.replicas === 0 ? 'a master' : `a master, ${counted(request.replicas, 'replica')}`;
    return `Starting ${servers} and ${counted(request.sentinels, 'Sentinel')} (${engineName(request)}) in ${request.dir}`;
  }
  const count = request.masters * (request.replicas + 1);
  return `Starting ${counted(count, 'node')} (${engineName(request)}) in ${request.dir}`;
}

/** Waits for a signal and reports nodes that exit meanwhile. Then stops the cluster. */
async function runUntilSignal(
  session: Session,
  dir: string,
  processes: readonly RunningNode[],
  signal: AbortSignal,
): Promise<void> {
  const reported = new Set<number>();
  const watch = systemClock.every(100, () => {
    for (const { port, ended } of processes) {
      const how = ended();
      if (how === undefined || reported.has(port)) continue;
      reported.add(port);
      session.printError(`The node on port ${port} has exited (${how}).`);
    }
  });
  if (!signal.aborted) await once(signal, 'abort');
  watch.cancel();
  const ended = await down(dir);
  if (session.mode === 'human') session.print(downText(dir, ended));
  process.exitCode = exitCodeAfter(signal);
}

function exitCodeAfter({ reason = 'SIGINT' }: AbortSignal): number {
  return signalCodes[reason as SignalName];
}
