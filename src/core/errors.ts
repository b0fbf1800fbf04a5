/**
 * Defines TribError and the exit codes.
 * An error message tells the operator what happened, on which node, and what to do. It never contains a password.
 */

import { type Hint, type HintPart, hintText, nothingChanged, partsOf } from './hint.ts';
import type { Reason } from './reasons.ts';

/** Process exit codes by kind of failure. 130 and 143 are the shell's codes for SIGINT and SIGTERM. */
export const exitCodes = {
  ok: 0,
  /** Problems were found, or the operation failed. */
  failed: 1,
  /** The command line is wrong, or a value is missing and there is no terminal to prompt on. */
  usage: 2,
  /** No node is reachable. */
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
  readonly cause?: unknown;
}

export class TribError extends Error {
  override readonly name = 'TribError';
  readonly code: ErrorCode;
  readonly reason: Reason;
  readonly node: string | undefined;
  readonly hint: string | undefined;
  readonly #hint: Hint | undefined;
  readonly #unchanged: boolean;

  constructor(code: ErrorCode, message: string, options: TribErrorOptions = {}) {
    const { hint, cause, unchanged = false } = options;
    super(message, cause === undefined ? undefined : { cause });
    const inner = cause instanceof TribError ? cause : undefined;
    this.code = code;
    this.reason = options.reason ?? (inner?.code === code ? inner.reason : usualReasons[code]);
    this.node = options.node ?? inner?.node;
    this.#hint = hint;
    this.#unchanged = unchanged;
    const text = hint === undefined ? undefined : hintText(hint);
    this.hint = unchanged ? `${nothingChanged} ${text ?? ''}`.trim() : text;
  }

  get exitCode(): number {
    return exitCodes[this.code];
  }

  /** The hint, without the sentence that nothing was changed. */
  get parts(): HintPart[] {
    return partsOf(this.#hint);
  }

  /** The options of an error that wraps this one, and keeps what it says. */
  get asCause(): TribErrorOptions {
    return { hint: this.#hint, unchanged: this.#unchanged, cause: this };
  }
}

/** Thrown when the operator interrupts a wait. No TribError, so that nothing takes it for the failure of a node. */
export class Interrupted extends Error {
  override readonly name = 'Interrupted';
}

/** Returns the message of any thrown value, without a stack. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function isCausedBy(error: unknown, kinds: readonly (new (...args: never[]) => Error)[]): boolean {
  if (!(error instanceof Error)) return false;
  return kinds.some((kind) => error instanceof kind) || isCausedBy(error.cause, kinds);
}
