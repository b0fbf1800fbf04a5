/**
 * The session of a run: output mode, terminal, and connection settings for the nodes. Only this module inspects the
 * terminal.
 */
import type { Access } from './connection.ts';
import type { Dialect } from './dialects/dialect.ts';
import { writeError } from './standard-streams.ts';
import { type Paint, paintFor, type Signs, signsFor } from './style.ts';

export type OutputMode = 'human' | 'json' | 'events';

export interface Session extends Access {
  readonly mode: OutputMode;
  /** The output goes to a terminal. */
  readonly isTerminal: boolean;
  /** Input and output are terminals, so prompts work. */
  readonly canAsk: boolean;
  readonly paint: Paint;
  readonly signs: Signs;
  /** Columns of the terminal. */
  readonly width: number;
  /** Only with --cluster. */
  readonly dialect?: Dialect | undefined;
  write(text: string): void;
  writeError(text: string): void;
}

const usualWidth = 80;
/** Output is never laid out for fewer columns. */
const minWidth = 40;

/** For errors that occur before the flags are parsed. */
export function modeOfWords(argv: readonly string[]): OutputMode {
  const end = argv.indexOf('--');
  const words = end < 0 ? argv : argv.slice(0, end);
  return words.includes('--json') ? 'json' : words.includes('--events') ? 'events' : 'human';
}

export function processSession(
  mode: OutputMode,
  colour: boolean,
  access: Access,
  dialect?: Dialect,
): Session {
  const { stdin, stdout, env } = process;
  const hasTerminal = mode === 'human' && stdout.isTTY === true;
  // Some CI systems and containers report 0 columns. A spinner would fill their logs.
  const isTerminal = hasTerminal && stdout.columns !== 0;
  return {
    mode,
    isTerminal,
    canAsk: hasTerminal && stdin.isTTY === true,
    paint: paintFor(isTerminal, colour, env),
    signs: signsFor(env),
    width: Math.max(minWidth, stdout.columns || usualWidth),
    ...access,
    dialect,
    write: (text) => {
      // Thousands of slots may change owners at once: buffer their lines into one write. Not on a terminal, where the
      // spinner writes to the same stream.
      if (!stdout.isTTY && stdout.writableCorked === 0) {
        stdout.cork();
        process.nextTick(() => stdout.uncork());
      }
      stdout.write(text);
    },
    writeError,
  };
}

/** Writes the result for --json, or as one line for --events. */
export function writeJson(session: Session, document: unknown): void {
  session.write(`${JSON.stringify(document, undefined, session.mode === 'json' ? 2 : 0)}\n`);
}

/** Writes the line with which redis-cli begins, for scripts that read a pipe. */
export function writeHeadline(session: Session, text: string): void {
  if (session.mode === 'human' && !session.isTerminal) session.write(`>>> ${text}\n`);
}
