/** Runs `trib up`: starts the cluster and, without --detach, stops it after a signal. */

import { resolve } from 'node:path';
import type { Session } from '../../cli/session.ts';
import type { Output } from '../../cli/views/output.ts';
import { counted } from '../../cli/views/terminal/text.ts';
import { viewFor } from '../../cli/views/view.ts';
import type { Topology } from '../../cluster/topology.ts';
import { systemClock } from '../../core/clock.ts';
import { exitCodes, TribError } from '../../core/errors.ts';
import { systemRandom } from '../../core/random.ts';
import { down } from '../../local/down.ts';
import { refuseUserName } from '../../local/password.ts';
import type { RunningNode, Up } from '../../local/start.ts';
import { defaultDir } from '../../local/state.ts';
import { stepStarted } from '../create/lines.ts';
import { downText, localClusterData, type UpSummary, upText } from './lines.ts';
import { type UpRequest, up } from './run.ts';
import { keptCluster } from './run-again.ts';

export interface UpFlags extends Omit<UpRequest, 'dir' | 'credentials'> {
  readonly dir: string | undefined;
  readonly detach: boolean;
  /** Names of the flags that were given, as opposed to defaults. */
  readonly insisted: ReadonlySet<string>;
}

/** The summary replaces the plan and the check. */
const output: Output = { findings: 'hidden', pipe: { planned: () => [], stepStarted } };

const endings = { SIGINT: exitCodes.interrupted, SIGTERM: exitCodes.terminated, SIGHUP: 129 } as const;
type Ending = keyof typeof endings;

export async function runUp(session: Session, flags: UpFlags): Promise<void> {
  const dir = flags.dir === undefined ? defaultDir() : resolve(flags.dir);
  const { credentials } = session;
  if (credentials?.username !== undefined) refuseUserName(credentials.username);
  refuseOtherLayout(dir, flags);
  const signals = new Endings();
  try {
    const startMs = systemClock.monotonicMs();
    const made = await start(session, { ...flags, dir, credentials }, signals.abort.signal);
    const tookMs = systemClock.monotonicMs() - startMs;
    const stop = flags.detach ? `trib down${flags.dir === undefined ? '' : ` --dir ${dir}`}` : 'Ctrl-C';
    const { cluster, topology, group } = made;
    const summary = { dir, cluster, topology, group, tookMs, down: stop };
    if (session.mode === 'human') session.write(await upText(summary, session));
    if (session.mode === 'json') {
      session.write(
        `${JSON.stringify({ ok: true, ...localClusterData(dir, made.cluster) }, undefined, 2)}\n`,
      );
    }
    if (flags.detach) for (const node of made.processes) node.release();
    else await runUntilSignal(session, dir, made.processes, signals);
  } catch (error) {
    // A signal during the start: the nodes are stopped already.
    if (!(error instanceof TribError) || error.code !== 'interrupted') throw error;
    session.writeError(`${error.message}\n`);
    process.exitCode = endings[signals.ending ?? 'SIGINT'];
  } finally {
    signals.close();
  }
}

async function start(
  session: Session,
  request: UpRequest,
  signal: AbortSignal,
): Promise<Up & Pick<UpSummary, 'topology' | 'group'>> {
  if (session.mode === 'human') {
    const line = headline(request);
    session.write(`${session.paint('bold', session.isTerminal ? line : `>>> ${line}`)}\n`);
  }
  const view = session.mode === 'json' ? undefined : await viewFor(session, output);
  let topology: Topology = { seed: { host: '127.0.0.1', port: request.firstPort }, nodes: [] };
  let group: UpSummary['group'];
  try {
    const events = up(request, { clock: systemClock, random: systemRandom }, { signal });
    for (;;) {
      const { value, done } = await events.next();
      if (done === true) return { ...value, topology, group };
      if (value.type === 'checked') topology = value.topology;
      if (value.type === 'group-checked') group = value.group;
      view?.show(value);
    }
  } finally {
    view?.pause();
  }
}

/** Refuses flags that differ from the settings of a kept cluster, which cannot change. */
function refuseOtherLayout(dir: string, { insisted, ...flags }: UpFlags): void {
  const former = keptCluster(dir);
  const { nodes, engine, kept, masterName } = former ?? {};
  if (nodes === undefined || kept === undefined) return;
  const { nodeTimeoutMs, replicas = flags.replicas } = kept;
  const sentinels = nodes.filter(({ sentinel }) => sentinel === true).length;
  const differs = {
    sentinel: masterName === undefined,
    sentinels: flags.sentinels !== sentinels,
    masters: masterName !== undefined || flags.masters !== nodes.length / (replicas + 1),
    replicas: flags.replicas !== replicas,
    port: flags.firstPort !== 0 && flags.firstPort !== nodes[0]?.port,
    engine: flags.engine !== engine,
    'node-timeout': flags.nodeTimeoutMs !== nodeTimeoutMs,
  };
  const other = Object.entries(differs).find(([name, isOther]) => isOther && insisted.has(name));
  if (other === undefined) return;
  throw new TribError('usage', `--${other[0]} differs from the setting of the cluster in ${dir}.`, {
    hint: 'Omit the flag to restart that cluster, or choose another --dir for a new one.',
  });
}

function headline(request: UpRequest): string {
  const former = keptCluster(request.dir);
  if (former !== undefined)
    return `Restarting the ${former.nodes.length} nodes (${former.engine}) in ${request.dir}`;
  if (request.sentinels !== undefined) {
    const servers = request.replicas === 0 ? 'a master' : `a master, ${counted(request.replicas, 'replica')}`;
    return `Starting ${servers} and ${counted(request.sentinels, 'Sentinel')} (${request.engine}) in ${request.dir}`;
  }
  const count = request.masters * (request.replicas + 1);
  return `Starting ${count} nodes (${request.engine}) in ${request.dir}`;
}

/** Waits for a signal and reports nodes that exit meanwhile. Then stops the cluster. */
async function runUntilSignal(
  session: Session,
  dir: string,
  processes: readonly RunningNode[],
  signals: Endings,
): Promise<void> {
  const reported = new Set<number>();
  const watch = systemClock.every(100, () => {
    for (const { port, ended } of processes) {
      const how = ended();
      if (how === undefined || reported.has(port)) continue;
      reported.add(port);
      session.writeError(`The node on port ${port} has exited (${how}).\n`);
    }
  });
  const ending = await signals.received;
  watch.cancel();
  const ended = await down(dir, systemClock);
  if (session.mode === 'human') session.write(downText(dir, ended));
  process.exitCode = endings[ending];
}

/** The signals that end `trib up`. */
class Endings {
  readonly abort = new AbortController();
  readonly received: Promise<Ending>;
  ending: Ending | undefined;
  readonly #listeners: (readonly [Ending, () => void])[];

  constructor() {
    let onSignal: (ending: Ending) => void = () => {};
    this.received = new Promise((resolvePromise) => {
      onSignal = resolvePromise;
    });
    const names = Object.keys(endings) as Ending[];
    this.#listeners = names.map((name) => {
      const listener = (): void => {
        this.ending ??= name;
        this.abort.abort();
        onSignal(name);
      };
      process.on(name, listener);
      return [name, listener] as const;
    });
  }

  close(): void {
    for (const [name, listener] of this.#listeners) process.off(name, listener);
  }
}
