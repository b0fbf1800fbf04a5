/** Runs of `trib sync`: as a process if it is to get a signal, or else in this process, which is cheaper. */
import { exitCodes, TribError } from '../../../src/core/errors.ts';
import { releaseSource, sync } from '../../../src/operations/sync/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import type { Side } from './side.ts';

export type Flag = '--replace-target' | '--allow-data-loss' | '--start-over';

export interface Request {
  readonly mode: 'follow' | '--once' | '--cutover' | '--release';
  readonly source: Side;
  readonly target: Side;
  /** The keys that begin with this; all for "". */
  readonly prefix: string;
  readonly flags: readonly Flag[];
  readonly stateDir: string;
}

export interface Run {
  readonly output: string;
  /** It was not refused at its start. */
  readonly hasBegun: boolean;
  readonly isFollowing: boolean;
  /** Undefined while it runs, null if a signal ended it. */
  readonly code: number | null | undefined;
  signal(name: 'SIGINT' | 'SIGKILL'): void;
}

/** Short, since the writes of the source wait this long after a kill. */
const cutoverTimeoutMs = 4000;

/** The arguments, without the addresses and the folder. */
export function flagsOf({ mode, prefix, flags }: Request): string[] {
  return [
    ...(mode === 'follow' ? [] : [mode]),
    ...(prefix === '' ? [] : ['--match', `${prefix}*`]),
    ...flags,
  ];
}

export function asProcess(request: Request): Run {
  const list = ({ nodes }: Side): string => nodes.map(({ host, port }) => `${host}:${port}`).join();
  const program = startTrib([
    ...['sync', list(request.target), '--from', list(request.source), ...flagsOf(request)],
    ...['--yes', '--state-dir', request.stateDir],
    ...(request.mode === '--cutover' ? ['--cutover-timeout', `${cutoverTimeoutMs}ms`] : []),
  ]);
  let code: Run['code'];
  void program.ended.then((ran) => {
    code = ran.code;
  });
  return {
    get output() {
      return program.stdout + program.stderr;
    },
    get hasBegun() {
      return program.stdout.includes('>>> Sync');
    },
    get isFollowing() {
      return /^Following/m.test(program.stdout);
    },
    get code() {
      return code;
    },
    signal: program.signal,
  };
}

/** Any signal acts as Ctrl-C. */
export function inThisProcess({ mode, source, target, prefix, flags, stateDir }: Request): Run {
  const stop = new AbortController();
  const options = {
    ...{ seeds: target.nodes, source: source.nodes, stateDir, cutoverTimeoutMs, signal: stop.signal },
    until: mode === 'follow' ? 'stopped' : mode === '--once' ? 'caught-up' : 'cutover',
    match: prefix === '' ? undefined : `${prefix}*`,
    replaceTarget: flags.includes('--replace-target'),
    allowDataLoss: flags.includes('--allow-data-loss'),
    startOver: flags.includes('--start-over'),
  } as const;
  const run = {
    ...{ output: '', hasBegun: false, isFollowing: false, code: undefined as Run['code'] },
    signal: () => stop.abort(),
  };
  const play = async (): Promise<number> => {
    let isOk = false;
    for await (const event of mode === '--release' ? releaseSource(options) : sync(options)) {
      if (event.type === 'note') run.output += `${event.message}\n`;
      if (event.type === 'sync-progress') run.hasBegun = true;
      if (event.type === 'sync-progress' && event.phase === 'following') run.isFollowing = true;
      if (event.type === 'synced' && event.cutover?.stoppedMs === null)
        run.output += 'The cutover was complete already.\n';
      if (event.type === 'finished') isOk = event.ok;
    }
    return isOk ? exitCodes.ok : stop.signal.aborted ? exitCodes.interrupted : exitCodes.failed;
  };
  void play()
    .catch((error: Error) => {
      run.output += error instanceof TribError ? `${error.message}\n${error.hint ?? ''}\n` : error.stack;
      return error instanceof TribError ? error.exitCode : exitCodes.failed;
    })
    .then((code) => {
      run.code = code;
    });
  return run;
}
