/**
 * Reports a failure with a hint on standard error, or as JSON with --json and --events. Never prints a stack trace or
 * a password.
 */

import { type ErrorCode, exitCodes, messageOf, TribError } from '../core/errors.ts';
import { escapeJsonControls } from '../core/escape.ts';
import { nothingChanged } from '../core/hint.ts';
import { messageWithAccess, plainMessage, type Sides } from './advised-access.ts';
import type { Dialect } from './dialects/dialect.ts';
import { seeCluster } from './endings/completed.ts';
import type { RunState } from './endings/ending.ts';
import { arrange } from './endings/ending.ts';
import { eventHead } from './event-head.ts';
import type { OutputMode } from './session.ts';
import { areStreamsJoined, documentText, writeError } from './standard-streams.ts';
import { printable } from './style.ts';

export interface Failure {
  readonly code: ErrorCode;
  readonly message: string;
  readonly hint: string | undefined;
  /** Further fields of the JSON document. */
  readonly fields?: object | undefined;
  /** Present if the command changes a cluster. */
  readonly state?: RunState | undefined;
}

const maxUnexpectedLength = 300;

type Details = Pick<Failure, 'fields' | 'state'>;

const detailsOfErrors = new WeakMap<Error, Details>();

/** Returns the error, whose report then has these too. */
export function withDetails(error: unknown, details: Details): unknown {
  if (error instanceof Error) detailsOfErrors.set(error, details);
  return error;
}

/** Converts a thrown value to a failure without `secrets`, and adds the access of this run to the commands that it advises. */
export function failureOf(error: unknown, secrets: readonly string[], sides?: Sides): Failure {
  const clean = (text: string): string => {
    const redacted = redact(text, secrets);
    return sides === undefined ? redacted : messageWithAccess(redacted, sides);
  };
  if (error instanceof TribError) {
    const { code, message, hint } = error;
    const isRefusal = code === 'unsafe' && hint?.startsWith(nothingChanged) === true;
    const state = isRefusal ? { data: nothingChanged, progress: [], keyNames: [] } : undefined;
    return { code, message: clean(message), hint: hint && clean(hint), state, ...detailsOfErrors.get(error) };
  }
  // inquirer throws this after Ctrl-C in a prompt.
  if (error instanceof Error && error.name === 'ExitPromptError') {
    return { code: 'interrupted', message: nothingChanged, hint: undefined };
  }
  // Further lines can be a stack or source code.
  const [line = ''] = redact(messageOf(error), secrets).trim().split('\n', 1);
  const message = `Unexpected error: ${line.slice(0, maxUnexpectedLength)}`;
  const state = error instanceof Error ? detailsOfErrors.get(error)?.state : undefined;
  return { code: 'failed', message, hint: state && clean(seeCluster('HOST:PORT')), state };
}

/** Prints the failure and sets the exit code. */
export async function reportFailure(failure: Failure, mode: OutputMode, dialect?: Dialect): Promise<void> {
  const exitCode = exitCodes[failure.code];
  process.exitCode = exitCode;
  if (mode !== 'human') return writeFailureData(failure, mode, exitCode);
  if (dialect !== undefined) writeRefusal(failure, dialect);
  const { writeEnding, writeMessage } = await import('./endings/write.ts');
  const { code, message, hint = '', state } = failure;
  const mark = code === 'interrupted' ? undefined : 'error';
  if (state === undefined) writeMessage(hint === '' ? message : `${message}\n${hint}`, mark);
  else writeEnding(arrange(message, hint, state), state.keyNames, mark);
}

/** Ends the output of --json or --events. */
export function writeFailureData(
  { code, message, hint, fields }: Failure,
  mode: 'json' | 'events',
  exitCode: number,
): void {
  const error = { code, exitCode, message: plainMessage(message), hint: hint && plainMessage(hint) };
  const json =
    mode === 'json'
      ? documentText({ ok: false, error, ...fields })
      : JSON.stringify({ ...eventHead(), type: 'failed', ...error });
  process.stdout.write(`${escapeJsonControls(json)}\n`);
}

/** Prints the dialect's words for the failure, unless trib's message would repeat them in the same place. */
function writeRefusal({ message }: Failure, dialect: Dialect): void {
  const refusal = dialect.refusalFor(message);
  if (refusal === undefined || (message.startsWith(refusal.text) && areStreamsJoined())) return;
  if (refusal.stream === 'stdout') process.stdout.write(printable(`${refusal.text}\n`));
  else writeError(`${refusal.text}\n`);
}

/** Shorter secrets would match ordinary text. */
const shortestSecret = 3;

export function redact(text: string, secrets: readonly string[]): string {
  return secrets
    .filter(({ length }) => length >= shortestSecret)
    .reduce((clean, secret) => clean.replaceAll(secret, '***'), text);
}
