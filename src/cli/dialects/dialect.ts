/** Defines what a command does differently when it runs in the place of `redis-cli --cluster`. */
import type { Judge } from '../../cluster/findings/judge-findings.ts';
import type { TribError } from '../../core/errors.ts';

export interface CliDialect {
  /** Gives findings the severity that they have for the other program. */
  readonly judge: Judge;
  /** --cluster-yes was given. */
  readonly isApproved: boolean;
  /** -d: separates the elements of a reply. */
  readonly delimiter?: string | undefined;
  /** -4 and -6: which address of a host name is used, and so sent in CLUSTER MEET. */
  readonly addressOrder?: 'ipv4first' | 'ipv6first' | undefined;
  /** -x and -X: the bytes of the argument from standard input, which need not be text. `at` counts from the end, as -1. */
  readonly input?: { readonly at: number; readonly bytes: Buffer };
  /** About options that it ignores too, although they seem to matter. */
  readonly warnings?: readonly string[];
  /** The other program's words for this failure, if it has any. */
  refusalFor(error: TribError): Refusal | undefined;
}

export interface Refusal {
  readonly text: string;
  /** trib's own message begins with these words. */
  readonly isOwn: boolean;
  readonly stream: 'stdout' | 'stderr';
}
