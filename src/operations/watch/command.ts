/** `trib watch`: shows a live view of a cluster. */

import { boolean } from '@oclif/core/flags';
import { readerOf } from '../../cli/access/advised-access.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { localFlags, seconds, volumeFlags } from '../../cli/flags/shared.ts';
import { onSignals } from '../../cli/process/interrupts.ts';
import type { Session } from '../../cli/session.ts';
import { exitCodes } from '../../core/errors.ts';
import { adaptedFor } from '../../events/shown-events.ts';
import { draw } from './draw.ts';
import { eventLine, stateLine } from './json-line.ts';
import { showLive } from './live.ts';
import { watch } from './run.ts';
import type { LoggedEvent } from './sampling/changes.ts';
import type { WatchState } from './sampling/state.ts';

export class Watch extends TribCommand {
  static override group = { name: 'inspect', position: 2 } as const;
  static override summary = 'Show a live view of nodes, load, slot moves, failovers and problems.';
  static override description =
    'Press q to quit, and the arrow keys to scroll the nodes if they do not fit. Without a terminal the view is printed once. --json prints one JSON object for each interval, --events one for each failover, lost node or slot move. Each node spends less time on the watch than on one INFO a second.';
  static override usage = 'watch HOST:PORT';
  static override examples = [
    '<%= config.bin %> watch 127.0.0.1:7000',
    '<%= config.bin %> watch 127.0.0.1:7000 --once',
    '<%= config.bin %> watch 127.0.0.1:7000 --json --interval 10',
  ];
  static override flags = {
    ...localFlags,
    ...volumeFlags,
    interval: seconds({
      summary: 'Time between updates.',
      min: 0.5,
      max: 3600,
      default: 1,
    }),
    once: boolean({ summary: 'Print the view once and exit.' }),
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Watch);
    const session = await this.readingSession(flags, words);
    const end = new AbortController();
    const stopListening = onSignals((name) => {
      process.exitCode = name === 'SIGINT' ? exitCodes.interrupted : exitCodes.terminated;
      end.abort();
    });
    const canDraw = session.isTerminal && process.env['TERM'] !== 'dumb';
    const isOnce = flags.once || (session.mode === 'human' && !canDraw);
    const watched = watch({
      ...session.connection,
      signal: end.signal,
      checksFirst: isOnce,
      intervalMs: flags.interval * 1000,
    });
    const states = withAdvice(watched, session);
    try {
      if (session.mode !== 'human') await writeLines(states, session, isOnce, end);
      else if (isOnce) await writeOnce(states, session);
      else await showLive(states, session, end);
    } finally {
      stopListening();
    }
  }
}

async function* withAdvice(states: AsyncIterable<WatchState>, { sides }: Session): AsyncIterable<WatchState> {
  for await (const state of states)
    yield { ...state, findings: state.findings.map((one) => adaptedFor(readerOf(sides), one)) };
}

async function writeOnce(states: AsyncIterable<WatchState>, session: Session): Promise<void> {
  for await (const state of states) {
    const frame = { width: session.width, height: Number.POSITIVE_INFINITY, scroll: 0, isLive: false };
    const { lines } = draw(state, frame, session.paint, session.names);
    session.print(...lines.map((line) => line.trimEnd()));
    return;
  }
}

async function writeLines(
  states: AsyncIterable<WatchState>,
  { mode, write }: Session,
  isOnce: boolean,
  end: AbortController,
): Promise<void> {
  // The reader of the pipe may exit.
  process.stdout.on('error', () => end.abort());
  let last: LoggedEvent | undefined;
  for await (const state of states) {
    const since = state.events.slice(last === undefined ? 0 : state.events.lastIndexOf(last) + 1);
    last = state.events.at(-1);
    if (mode === 'json') write(`${stateLine(state, since)}\n`);
    else for (const event of since) write(`${eventLine(event)}\n`);
    if (isOnce) return;
  }
}
