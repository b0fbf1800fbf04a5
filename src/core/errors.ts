/**
 * Defines TribError and the exit codes.
 * An error message tells the operator what happened, on which node, and what to do. It never contains a password.
 */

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

export interface TribErrorOptions {
  /** What the operator can do about it: a sentence that is printed below the message. */
  readonly hint?: string | undefined;
  readonly cause?: unknown;
}

export class TribError extends Error {
  override readonly name = 'TribError';
  readonly code: ErrorCode;
  readonly hint: string | undefined;

  constructor(code: ErrorCode, message: string, options: TribErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.hint = options.hint;
  }

  get exitCode(): number {
    return exitCodes[this.code];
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
