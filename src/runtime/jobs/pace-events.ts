/** Inserts an event into those of an operation whenever its pace changes. */
import type { TribEvent } from '../events.ts';
import type { Pace } from '../pace.ts';

/** Requests the next event only after the previous one was consumed. */
export async function* withPaceChanges(
  events: AsyncGenerator<TribEvent, void>,
  pace: Pace,
): AsyncGenerator<TribEvent, void> {
  const changes: TribEvent[] = [];
  let wake = (): void => {};
  const insert = (event: TribEvent): void => {
    changes.push(event);
    wake();
  };
  const { throttle } = pace;
  pace.onChange = () => insert({ type: 'paced', ...pace.limits });
  throttle.onChange = () =>
    insert({ type: 'giving-way', nodes: throttle.givesWayOn, maxLoadPercent: pace.limits.maxLoadPercent });
  const stopInserting = (): void => {
    pace.onChange = () => {};
    throttle.onChange = () => {};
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
        if (changes.length > 0) yield changes.shift() as TribEvent;
        else if (failure !== undefined) throw failure.error;
        else if (next !== undefined) break;
        else {
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
        }
      }
      if (next.done === true) return;
      // Nothing follows the last event.
      if (next.value.type === 'finished') stopInserting();
      yield next.value;
    }
  } finally {
    stopInserting();
    await events.return();
  }
}
