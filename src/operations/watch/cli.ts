/** Runs `trib watch`: shows the cluster on the terminal, or as lines of JSON, until a key or a signal ends it. */

import { seedsOf } from '../../cli/seeds.ts';
import type { OpenSession, Session } from '../../cli/session.ts';
import { exitCodes } from '../../core/errors.ts';
import { draw } from './draw.ts';
import { eventLine, stateLine } from './json-line.ts';
import type { LoggedEvent } from './run/changes.ts';
import type { WatchState } from './run/state.ts';
import { watch } from './run/watch.ts';
import { Screen } from './screen.ts';

export interface WatchFlags {
  /** Seconds. */
  readonly interval: number;
  readonly once: boolean;
}

const signals = {
  SIGINT: exitCodes.interrupted,
  SIGTERM: exitCodes.terminated,
  SIGHUP: exitCodes.terminated,
} as const;

/** Matches one key: an escape sequence or a character. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: keys of a terminal begin with one.
const keysIn = /\x1b[[O][0-9;]*[A-Za-z~]|[\s\S]/g;

export async function runWatch(
  words: readonly string[],
  flags: WatchFlags,
  openSession: OpenSession,
): Promise<void> {
  const seeds = seedsOf(words);
  const session = await openSession(seeds);
  const end = new AbortController();
  const onSignal = (name: NodeJS.Signals): void => {
    process.exitCode = signals[name as keyof typeof signals];
    end.abort();
  };
  for (const name of Object.keys(signals)) process.on(name, onSignal);
  const canDraw = session.isTerminal && process.env['TERM'] !== 'dumb';
  const isOnce = flags.once || (session.mode === 'human' && !canDraw);
  const states = watch({
    seeds,
    credentials: session.credentials,
    tls: session.tls,
    client: session.client,
    signal: end.signal,
    checksFirst: isOnce,
    intervalMs: flags.interval * 1000,
  });
  try {
    if (session.mode !== 'human') await writeLines(states, session, isOnce, end);
    else if (isOnce) await writeOnce(states, session);
    else await showLive(states, session, end);
  } finally {
    for (const name of Object.keys(signals)) process.off(name, onSignal);
  }
}

async function writeOnce(states: AsyncIterable<WatchState>, session: Session): Promise<void> {
  for await (const state of states) {
    const frame = { width: session.width, height: Number.POSITIVE_INFINITY, scroll: 0, isLive: false };
    session.write(
      `${draw(state, frame, session.paint)
        .lines.map((line) => line.trimEnd())
        .join('\n')}\n`,
    );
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

async function showLive(
  states: AsyncIterable<WatchState>,
  { paint }: Session,
  end: AbortController,
): Promise<void> {
  let state: WatchState | undefined;
  let [scroll, maxScroll] = [0, 0];
  const show = (): void => {
    if (state === undefined) return;
    const { width, height } = screen;
    const drawing = draw(state, { width, height, scroll, isLive: true }, paint);
    maxScroll = drawing.maxScroll;
    screen.show(drawing.lines);
  };
  const scrollBy = (rows: number): void => {
    scroll = Math.max(0, Math.min(maxScroll, scroll + rows));
    show();
  };
  const onKey = (key: string): void => {
    switch (key) {
      case 'q':
      case 'Q':
        end.abort();
        break;
      case '\x03':
        process.exitCode = exitCodes.interrupted;
        end.abort();
        break;
      case '\x1b[A':
      case '\x1bOA':
      case 'k':
        scrollBy(-1);
        break;
      case '\x1b[B':
      case '\x1bOB':
      case 'j':
        scrollBy(1);
        break;
      case '\x1b[5~':
        scrollBy(-10);
        break;
      case '\x1b[6~':
      case ' ':
        scrollBy(10);
        break;
    }
  };
  const screen = new Screen(process, {
    key: (keys) => {
      for (const [key] of keys.matchAll(keysIn)) onKey(key);
    },
    resize: show,
  });
  try {
    for await (state of states) {
      // Errors before the first state stay on the normal screen.
      screen.open();
      show();
    }
  } finally {
    screen.close();
  }
}
