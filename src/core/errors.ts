/**
 * Defines TribError and the exit codes.
 * An error message tells the operator what happened, on which node, and what to do. It never contains a password.
 */

import { type Hint, hintText, nothingChanged, type Remedy, remediesOf } from './advice.ts';
import type { DataState } from './data-state.ts';
import { type NextCommand, nextCommands } from './next.ts';
import { type Reason, reasons } from './reasons.ts';
import { rendered } from './render.ts';
import { foreign } from './secrets.ts';
import { sentences, type Text } from './text.ts';

/** Process exit codes by kind of failure. 130 and 143 are the shell's codes for SIGINT and SIGTERM. */
export const exitCodes = {
  ok: 0,
  /** Problems were found, or the operation failed. */
  failed: 1,
  /** The command line is wrong, or a value is missing and there is no terminal to prompt on. */
  usage: 2,
  /** A needed node or proxy is unreachable, or a connection broke. */
  connect: 3,
  /** Authentication, authorisation or TLS failed. */
  auth: 4,
  /** Refused as unsafe, or because the plan no longer fits the cluster. */
  unsafe: 5,
  /** Timed out waiting for the cluster. */
  timeout: 6,
  interrupted: 130,
  terminated: 143,
} as const;

export type ErrorCode = Exclude<keyof typeof exitCodes, 'ok'>;

const usualReasons: Readonly<Record<ErrorCode, Reason>> = {
  failed: 'failed',
  usage: 'invalid-input',
  connect: 'unreachable',
  auth: 'access-denied',
  unsafe: 'refused',
  timeout: 'timed-out',
  interrupted: 'interrupted',
  terminated: 'interrupted',
};

export interface TribErrorOptions {
  /** What the operator can do about it. It is printed below the message. */
  readonly hint?: Hint | undefined;
  /** Default: that of a cause with the same code, or else the usual one of the code. */
  readonly reason?: Reason | undefined;
  /** The node in question: its address, or the word that was to name it. Default: that of the cause. */
  readonly node?: string | undefined;
  /** The refused work has not begun, and the hint begins by saying so. */
  readonly unchanged?: boolean | undefined;
  /** Something has changed, although no event of the run shows that. Default: as for the cause. */
  readonly changed?: boolean | undefined;
  /** For a refusal that repeats what an earlier run has found. Default: as for the cause. */
  readonly data?: DataState | undefined;
  readonly cause?: unknown;
}

/** What a run had done when an error ended it. */
export interface RunEnd {
  readonly changed: boolean;
  /** The same request would do nothing twice. */
  readonly mayBeRepeated: boolean;
  readonly data?: DataState | undefined;
}

/** The error that operations throw. `code` is the kind of failure, and `hint` says what to do. */
export class TribError extends Error {
  override readonly name = 'TribError';
  /** The kind of failure, such as "usage" or "unsafe". `exitCodes` maps it to an exit code. */
  readonly code: ErrorCode;
  /** The cause of the failure, more specific than `code`, such as "unknown-node". */
  readonly reason: Reason;
  /** The node that the failure concerns, if any. */
  readonly node: string | undefined;
  /** Advice on what to do, for a person. */
  readonly hint: string | undefined;
  /** True if the run has changed something, or may have. */
  changed: boolean;
  /** True if the cause may pass, and running the operation again cannot do anything twice. */
  retryable: boolean;
  /** Whether keys were lost. Only the failure of a move sets it. */
  data: DataState | undefined;
  /** @internal The message, with its lines and commands as data. */
  readonly text: Text;
  /** @internal The hint as data, without the sentence that nothing was changed. */
  readonly remedies: readonly Remedy[];
  readonly #unchanged: boolean;

  constructor(code: ErrorCode, message: Text, options: TribErrorOptions = {}) {
    const { hint, cause, unchanged = false } = options;
    super(rendered(message), cause === undefined ? undefined : { cause });
    const inner = cause instanceof TribError ? cause : undefined;
    this.code = code;
    this.reason = options.reason ?? (inner?.code === code ? inner.reason : usualReasons[code]);
    this.node = options.node === undefined ? inner?.node : foreign(options.node);
    this.text = message;
    this.remedies = remediesOf(hint);
    this.#unchanged = unchanged;
    this.hint = rendered(wholeHint(this)) || undefined;
    this.changed = options.changed ?? inner?.changed ?? false;
    this.data = options.data ?? inner?.data;
    this.retryable = this.#mayPass && (!this.changed || inner?.retryable === true);
  }

  get #mayPass(): boolean {
    return reasons[this.reason].passes && this.data?.state !== 'lost' && this.data?.state !== 'unknown';
  }

  /** Adds the outcome of the whole run to this error: whether it changed something and may be repeated. */
  after({ changed, mayBeRepeated, data }: RunEnd): this {
    this.changed ||= changed;
    this.data = data ?? this.data;
    this.retryable = this.#mayPass && mayBeRepeated;
    return this;
  }

  /** The advised commands. They are for a person to review. */
  get next(): NextCommand[] {
    return nextCommands(this.text, this.remedies);
  }

  /** The exit code of the command for this error. */
  get exitCode(): number {
    return exitCodes[this.code];
  }

  /** The options of an error that wraps this one, and keeps what it says. */
  get asCause(): TribErrorOptions {
    return { hint: this.remedies, unchanged: this.#unchanged, cause: this };
  }
}

/** @internal Returns the hint as one text, which may begin by saying that nothing was changed. */
export function wholeHint({ remedies, asCause }: TribError): Text {
  return sentences(asCause.unchanged ? nothingChanged : '', hintText(remedies));
}

/** Thrown when the operator interrupts a wait. No TribError, so that nothing takes it for the failure of a node. */
export class Interrupted extends Error {
  override readonly name = 'Interrupted';
}

/** Returns the message of any thrown value, without a stack. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Like `messageOf`, for a message that quotes the error and keeps its lines and commands. */
export function textOfError(error: unknown): Text {
  return error instanceof TribError ? error.text : messageOf(error);
}

export function isCausedBy(error: unknown, kinds: readonly (new (...args: never[]) => Error)[]): boolean {
  if (!(error instanceof Error)) return false;
  return kinds.some((kind) => error instanceof kind) || isCausedBy(error.cause, kinds);
}
