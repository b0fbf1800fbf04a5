/** Discards the errors that a caller expects, and no others. For errors of servers, see `ifFailed` in client/command.ts. */
import { TribError } from './errors.ts';
import { codeOf } from './file-errors.ts';

/** Throws the error again unless the operating system has reported it. */
export function expectSystemError(error: unknown): void {
  if (error instanceof TribError || codeOf(error) === '') throw error;
}

/** Undefined if a system call fails. */
export function unlessSystemError<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    expectSystemError(error);
    return undefined;
  }
}

/** For `catch`: the value that stands for a failed system call. */
export function ifSystemError<const T>(value: T): (error: unknown) => T {
  return (error) => {
    expectSystemError(error);
    return value;
  };
}

/** Resolves when the work has ended. For work whose error another caller gets, or that has failed after another error. */
export async function outcomeIgnored(work: Promise<unknown> | undefined): Promise<void> {
  await Promise.allSettled([work]);
}
