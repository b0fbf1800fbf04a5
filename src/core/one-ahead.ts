/** Lets a generator work on its next value while the caller uses the present one. */
import { outcomeIgnored } from './expected-errors.ts';

/** An error is thrown in its turn. If the caller stops, this waits for the next value, so that no work goes on. */
export async function* oneAhead<T>(values: AsyncGenerator<T, void>): AsyncGenerator<T, void> {
  try {
    for (let next = await values.next(); next.done !== true; ) {
      const coming = values.next();
      void outcomeIgnored(coming);
      yield next.value;
      next = await coming;
    }
  } finally {
    await values.return();
  }
}
