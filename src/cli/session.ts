/**
 * The session of a run: output mode, terminal, and connection settings for the nodes. Only this module inspects the
 * terminal.
 */

import { systemClock } from '../core/clock.ts';
import { escapeJsonControls } from '../core/escape.ts';
import { asLines } from '../core/render.ts';
import type { Text } from '../core/text.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import type { Access } from './access/connection.ts';
import type { CliDialect } from './dialects/dialect.ts';
import { areStreamsJoined, documentText, writeError } from './process/standard-streams.ts';
import type { CommandLog } from './verbose/command-log.ts';
import { ShownNames } from './views/shown-names.ts';
import { type Paint, paintFor, printable, type Signs, signsFor } from './views/style.ts';

export type OutputMode = 'human' | 'json' | 'events';

export interface Session extends Access {
  readonly mode: OutputMode;
  /** On the monotonic clock. */
  readonly startMs: number;
  /** Only warnings, errors and the result are shown. */
  readonly isQuiet: boolean;
  /** Only with --verbose. */
  readonly commandLog?: CommandLog | undefined;
  /** The output goes to a terminal. */
  readonly isTerminal: boolean;
  /** Input and output are terminals, so prompts work. */
  readonly canAsk: boolean;
  readonly paint: Paint;
  readonly signs: Signs;
  /** Columns of the terminal. */
  readonly width: number;
  /** Rows of the terminal. */
  readonly height: number;
  /** Only on a terminal. */
  readonly names?: ShownNames | undefined;
  /** Only with --cluster. */
  readonly dialect?: CliDialect | undefined;
  /** Writes each text as whole lines. */
  print(...texts: readonly Text[]): void;
  printError(...texts: readonly Text[]): void;
  /** Escapes control characters, except the colours of `paint`. */
  write(text: string): void;
  /** For what scripts get from a pipe byte for byte: the replies of `trib call`, and text that is escaped already. */
  writeData(text: string): void;
  writeError(text: string): void;
}

export const usualWidth = 80;
const usualHeight = 24;
/** Output is never laid out for fewer columns. */
const minWidth = 40;

/** For errors that occur before the flags are parsed. */
export function modeOfWords(argv: readonly string[]): OutputMode {
  const end = argv.indexOf('--');
  const words = end < 0 ? argv : argv.slice(0, end);
  return words.includes('--json') ? 'json' : words.includes('--events') ? 'events' : 'human';
}

/** Returns the `canAsk` of a session, for a question that comes before it. */
export function canAskIn(mode: OutputMode): boolean {
  return mode === 'human' && process.stdout.isTTY === true && process.stdin.isTTY === true;
}

export function processSession(
  {
    mode,
    colour,
    isQuiet,
    commandLog,
  }: Pick<Session, 'mode' | 'isQuiet' | 'commandLog'> & { readonly colour: boolean },
  access: Access,
  dialect?: CliDialect,
): Session {
  const { stdout, env } = process;
  // Some CI systems and containers report 0 columns. A spinner would fill their logs.
  const isTerminal = mode === 'human' && stdout.isTTY === true && stdout.columns !== 0;
  const writeText = (text: string): void =>
    write(mode === 'human' ? printable(text) : escapeJsonControls(text));
  const names = isTerminal ? new ShownNames() : undefined;
  return {
    names,
    mode,
    startMs: systemClock.monotonicMs(),
    isQuiet,
    isTerminal,
    canAsk: canAskIn(mode),
    paint: paintFor(isTerminal, colour, env),
    signs: signsFor(env),
    width: Math.max(minWidth, stdout.columns || usualWidth),
    height: stdout.rows || usualHeight,
    ...access,
    commandLog,
    connection: {
      ...access.connection,
      client: {
        ...access.connection.client,
        onRequest: commandLog?.onRequest,
        onSurvey: names?.learn.bind(names),
      },
    },
    dialect,
    print: (...texts) => writeText(asLines(texts)),
    printError: (...texts) => writeError(asLines(texts)),
    write: writeText,
    writeData: (text) => write(stdout.isTTY ? printable(text) : text),
    writeError,
  };
}

/** Standard output ends in the middle of a line, as in a row of dots. */
let isLineOpen = false;

/** Writes whole lines to standard error. The spinner makes room for them by itself. */
export function writeLog(lines: string): void {
  writeError(isLineOpen && areStreamsJoined() ? `\n${lines}` : lines);
  isLineOpen = false;
}

function write(text: string): void {
  const { stdout } = process;
  // Thousands of slots may change owners at once: buffer their lines into one write. Not on a terminal, where the
  // spinner writes to the same stream.
  if (!stdout.isTTY && stdout.writableCorked === 0) {
    stdout.cork();
    process.nextTick(() => stdout.uncork());
  }
  stdout.write(text);
  isLineOpen = !text.endsWith('\n');
}

/** Names the cluster behind a profile or a default: "Cluster: @prod (10.0.0.1:6379), from TRIB_CLUSTER" */
export function writeCluster({ cluster, mode, isQuiet, printError }: Session): void {
  const { seeds, profile, origin } = cluster;
  if (mode !== 'human' || isQuiet || seeds[0] === undefined) return;
  const address = formatAddress(seeds[0]);
  const name = profile === undefined ? address : `@${profile.name} (${address})`;
  printError(`Cluster: ${name}${origin === 'TRIB_CLUSTER' ? ', from TRIB_CLUSTER' : ''}`);
}

/** Writes the result for --json, or as one line for --events. */
export function writeJson(session: Session, document: unknown): void {
  session.write(`${session.mode === 'json' ? documentText(document) : JSON.stringify(document)}\n`);
}

/** Writes the line with which redis-cli begins, for scripts that read a pipe. */
export function writeHeadline(session: Session, text: string): void {
  if (session.mode === 'human' && !session.isTerminal && !session.isQuiet) session.print(`>>> ${text}`);
}

/** False for pipes and for the command lines of redis-cli, whose output scripts may read. */
export function hasOwnScreens({ isTerminal, dialect }: Pick<Session, 'isTerminal' | 'dialect'>): boolean {
  return isTerminal && dialect === undefined;
}
