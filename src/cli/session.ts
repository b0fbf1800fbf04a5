/**
 * The session of a run: output mode, terminal, and connection settings for the nodes. Only this module inspects the
 * terminal.
 */
import type { ClientOptions } from '../client/node-client.ts';
import type { TlsSettings } from '../client/tls.ts';
import type { Credentials, Endpoint } from '../protocol/text/addresses.ts';
import type { Dialect } from './dialects/dialect.ts';
import { writeError } from './standard-streams.ts';
import { type Paint, paintFor, type Signs, signsFor } from './style.ts';

export type OutputMode = 'human' | 'json' | 'events';

export interface Session {
  readonly mode: OutputMode;
  /** The output goes to a terminal. */
  readonly isTerminal: boolean;
  /** Input and output are terminals, so prompts work. */
  readonly canAsk: boolean;
  readonly paint: Paint;
  readonly signs: Signs;
  /** Columns of the terminal. */
  readonly width: number;
  readonly credentials: Credentials | undefined;
  /** For the source of an import. */
  readonly sourceCredentials: Credentials | undefined;
  /** Undefined for connections without TLS. */
  readonly tls: TlsSettings | undefined;
  /** Overrides the defaults for connections to nodes. */
  readonly client: Partial<ClientOptions>;
  /** Connection flags of this run, for command lines that trib suggests. They never contain a password. */
  readonly accessWords: readonly string[];
  /** Only with --cluster. */
  readonly dialect?: Dialect | undefined;
  write(text: string): void;
  writeError(text: string): void;
}

/** Creates the session for the given nodes. Opens no connection. */
export type OpenSession = (endpoints: readonly Endpoint[]) => Promise<Session>;

export interface SessionOptions {
  readonly mode: OutputMode;
  readonly colour: boolean;
  readonly credentials: Credentials | undefined;
  readonly sourceCredentials: Credentials | undefined;
  readonly tls: TlsSettings | undefined;
  readonly client: Partial<ClientOptions>;
  readonly accessWords: readonly string[];
  readonly dialect: Dialect | undefined;
}

const usualWidth = 80;
/** Output is never laid out for fewer columns. */
const minWidth = 40;

export function processSession({ mode, colour, ...access }: SessionOptions): Session {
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
