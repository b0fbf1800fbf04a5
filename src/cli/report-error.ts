/**
 * Reports a failure with a hint on standard error, or as JSON with --json and --events. Never prints a stack trace or
 * a password.
 */

import { type ErrorCode, exitCodes, messageOf, TribError } from '../core/errors.ts';
import { escapeJsonControls } from '../core/escape.ts';
import { messageWithAccess, plainMessage, type Sides } from './advised-access.ts';
import type { Dialect } from './dialects/dialect.ts';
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
}

const maxUnexpectedLength = 300;

const fieldsOfErrors = new WeakMap<TribError, object | undefined>();

/** Returns the error, whose JSON document then has these fields too. */
export function withFields(error: unknown, fields: object | undefined): unknown {
  if (error instanceof TribError) fieldsOfErrors.set(error, fields);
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
    return { code, message: clean(message), hint: hint && clean(hint), fields: fieldsOfErrors.get(error) };
  }
  // inquirer throws this after Ctrl-C in a prompt.
  if (error instanceof Error && error.name === 'ExitPromptError') {
    return { code: 'interrupted', message: 'Nothing was changed.', hint: undefined };
  }
  // Further lines can be a stack or source code.
  const [line = ''] = redact(messageOf(error), secrets).trim().split('\n', 1);
  const message = `Unexpected error: ${line.slice(0, maxUnexpectedLength)}`;
  return { code: 'failed', message, hint: undefined };
}

/** Prints the failure and sets the exit code. */
export async function reportFailure(failure: Failure, mode: OutputMode, dialect?: Dialect): Promise<void> {
  const exitCode = exitCodes[failure.code];
  process.exitCode = exitCode;
  if (mode !== 'human') return writeFailureData(failure, mode, exitCode);
  if (dialect !== undefined) writeRefusal(failure, dialect);
  const [message, hint] = [plainMessage(failure.message), failure.hint && plainMessage(failure.hint)];
  if (process.stderr.isTTY === true && process.stderr.columns !== 0) {
    const { failureLines } = await import('./views/terminal/failure.ts');
    writeError(`${failureLines(failure.code, failure.message, failure.hint).join('\n')}\n`);
  } else {
    writeError(`${message}\n${hint === undefined ? '' : `${hint}\n`}`);
  }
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
