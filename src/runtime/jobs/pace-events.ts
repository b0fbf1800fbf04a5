/** Inserts an event into those of an operation whenever its pace changes. */
import type { TribEvent } from '../events.ts';
import type { Pace } from '../pace.ts';

/** Requests the next event only after the previous one was consumed. */
export async function* withPaceChanges(
  events: AsyncGenerator<TribEvent, void>,
  pace: Pace,
): AsyncGenerator<TribEvent, void> {
  let isChanged = false;
  let wake = (): void => {};
  pace.onChange = () => {
    isChanged = true;
    wake();
  };
  try {
    for (;;) {
      let next: IteratorResult<TribEvent, void> | undefined;
      let failure: { readonly error: unknown } | undefined;
      events
        .next()
        .then(
          (result) => {
            next = result;
          },
          (error: unknown) => {
            failure = { error };
          },
        )
        .then(() => wake());
      for (;;) {
        if (isChanged) {
          isChanged = false;
          yield { type: 'paced', ...pace.limits };
        } else if (failure !== undefined) throw failure.error;
        else if (next !== undefined) break;
        else {
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
        }
      }
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    pace.onChange = () => {};
    await events.return();
  }
}
