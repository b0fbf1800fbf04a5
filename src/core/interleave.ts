/** Lets several generators work at once, each at most one value ahead of the caller. */
import { outcomeIgnored } from './expected-errors.ts';

/** Takes their values in turn. If the caller stops or one throws, this waits for the others, so that no work goes on. */
export async function* interleave<T>(sources: readonly AsyncGenerator<T, void>[]): AsyncGenerator<T, void> {
  const start = (values: AsyncGenerator<T, void>) => {
    const next = values.next();
    void outcomeIgnored(next);
    return { values, next };
  };
  const running = sources.map(start);
  try {
    for (let first = running.shift(); first !== undefined; first = running.shift()) {
      const { done, value } = await first.next;
      if (done === true) continue;
      running.push(start(first.values));
      yield value;
    }
  } finally {
    await Promise.all(sources.map((values) => values.return()));
  }
}

/** Lets a generator work on its next value while the caller uses the present one. */
export function oneAhead<T>(values: AsyncGenerator<T, void>): AsyncGenerator<T, void> {
  return interleave([values]);
}
