/** Replaces the result of a query that a caller can do without. */
import { ReplyError } from '../client/command.ts';
import { TribError } from '../core/errors.ts';

/** For `catch`: returns `fallback` if the server refused or did not answer, and rethrows any other error. */
export function ifFailed<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof TribError || error instanceof ReplyError) return fallback;
    throw error;
  };
}
