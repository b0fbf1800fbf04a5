/** Defines what a command does differently when it runs in the place of `redis-cli --cluster`. */
import type { Judge } from '../../cluster/judge.ts';

export interface Dialect {
  /** Gives findings the severity that they have for the other program. */
  readonly judge: Judge;
  /** The other program's words for a failure with this message, if it has any. */
  refusalFor(message: string): Refusal | undefined;
}

export interface Refusal {
  readonly text: string;
  readonly stream: 'stdout' | 'stderr';
}
