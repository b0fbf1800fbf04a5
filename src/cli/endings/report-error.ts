/**
 * Reports a failure with a hint on standard error, or as JSON with --json and --events. Never prints a stack trace or
 * a password.
 */

import { nothingChanged } from '../../core/advice.ts';
import { messageOf, type RunEnd, TribError, wholeHint } from '../../core/errors.ts';
import { escapeJsonControls } from '../../core/escape.ts';
import { plainText, remediesFor, rendered, textFor } from '../../core/render.ts';
import { shortestSecret } from '../../core/secrets.ts';
import { joinText } from '../../core/text.ts';
import { seeCluster } from '../../engine/outcome/shortfall.ts';
import { readerOf, type Sides } from '../access/advised-access.ts';
import type { CliDialect } from '../dialects/dialect.ts';
import { areStreamsJoined, documentText, writeError } from '../process/standard-streams.ts';
import type { OutputMode, Session } from '../session.ts';
import { eventHead } from '../views/event-head.ts';
import { printable } from '../views/style.ts';
import type { RunState } from './ending.ts';
import { arrange } from './ending.ts';

export interface Failure {
  readonly error: TribError;
  /** Further fields of the JSON document. */
  readonly fields?: object | undefined;
  /** Present if the command changes a cluster. */
  readonly state?: RunState | undefined;
}

const maxUnexpectedLength = 300;

type Details = Pick<Failure, 'fields' | 'state'> & { readonly end?: RunEnd | undefined };

const detailsOfErrors = new WeakMap<Error, Details>();

/** Returns the error, whose report then has these too. */
export function withReportDetails(error: unknown, details: Details): unknown {
  if (error instanceof Error) detailsOfErrors.set(error, details);
  return error;
}

/** Converts a thrown value to a failure, and adds the access of this run to the commands that it advises. */
export function failureOf(thrown: unknown, secrets: readonly string[], sides?: Sides): Failure {
  const { end, ...details } = (thrown instanceof Error && detailsOfErrors.get(thrown)) || {};
  const known = thrown instanceof TribError ? thrown : fromUnknown(thrown, secrets, details);
  const error = sides === undefined ? known : errorWithAccess(known, sides);
  if (end !== undefined) error.after(end);
  const isRefusal = error.code === 'unsafe' && error.asCause.unchanged;
  const { fields, state = isRefusal ? { data: nothingChanged, keyNames: [] } : undefined } = details;
  if (isClosedPrompt(thrown)) return { error };
  // A refusal can repeat what an earlier run has found about the data. The run's own summary is taken from its state,
  // because the error has it only as a string, in which a terminal cannot shorten names and lists.
  const summary = end?.data === undefined ? error.data?.summary : undefined;
  const isEarlier = state !== undefined && summary !== undefined && summary !== rendered(state.data);
  return { error, fields, state: isEarlier ? { ...state, data: summary } : state };
}

function errorWithAccess(error: TribError, sides: Sides): TribError {
  const reader = readerOf(sides);
  const hint = remediesFor(reader, error.remedies);
  return new TribError(error.code, textFor(reader, error.text), { ...error.asCause, hint });
}

/** inquirer throws this after Ctrl-C in a prompt. */
function isClosedPrompt(thrown: unknown): boolean {
  return thrown instanceof Error && thrown.name === 'ExitPromptError';
}

/** Nobody has removed the `secrets` from its text. */
function fromUnknown(thrown: unknown, secrets: readonly string[], { state }: Details): TribError {
  if (isClosedPrompt(thrown)) return new TribError('interrupted', nothingChanged);
  // Further lines can be a stack or source code.
  const [line = ''] = redact(messageOf(thrown), secrets).trim().split('\n', 1);
  return new TribError('failed', `Unexpected error: ${line.slice(0, maxUnexpectedLength)}`, {
    reason: 'unexpected',
    hint: state && [seeCluster('HOST:PORT')],
  });
}

/** Prints the failure and sets the exit code. */
export async function reportFailure(
  failure: Failure,
  mode: OutputMode,
  dialect?: CliDialect,
  names?: Session['names'],
): Promise<void> {
  const { error, state } = failure;
  const { code, exitCode, text, remedies } = error;
  process.exitCode = exitCode;
  if (mode !== 'human') return writeFailureData(failure, mode, exitCode);
  if (dialect !== undefined) writeRefusal(error, dialect);
  const { writeEnding, writeMessage } = await import('./write.ts');
  const mark = code === 'interrupted' ? undefined : 'error';
  if (state === undefined) writeMessage(joinText([text, wholeHint(error) || []].flat()), mark, names);
  else
    writeEnding(
      arrange(
        text,
        process.stderr.isTTY ? remedies.flatMap((remedy) => remedy.brief ?? remedy) : remedies,
        state.data,
        error.reason,
      ),
      state.keyNames,
      mark,
      names,
    );
}

/** Ends the output of --json or --events. */
export function writeFailureData(failure: Failure, mode: 'json' | 'events', exitCode: number): void {
  const { code, text, hint, reason, node, retryable, next, data, changed } = failure.error;
  const texts = { message: plainText(text), hint: hint && plainText(wholeHint(failure.error)) };
  const error = { code, exitCode, ...texts, reason, node, retryable, next, data };
  const json =
    mode === 'json'
      ? documentText({ ok: false, changed, error, ...failure.fields })
      : JSON.stringify({ ...eventHead(), type: 'failed', changed, ...error });
  process.stdout.write(`${escapeJsonControls(json)}\n`);
}

/** Prints the dialect's words for the failure, unless trib's message would repeat them in the same place. */
function writeRefusal(error: TribError, dialect: CliDialect): void {
  const refusal = dialect.refusalFor(error);
  if (refusal === undefined || (refusal.isOwn && areStreamsJoined())) return;
  if (refusal.stream === 'stdout') process.stdout.write(printable(`${refusal.text}\n`));
  else writeError(`${refusal.text}\n`);
}

function redact(text: string, secrets: readonly string[]): string {
  return secrets
    .filter(({ length }) => length >= shortestSecret)
    .reduce((clean, secret) => clean.replaceAll(secret, '***'), text);
}
