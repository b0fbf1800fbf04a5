/** Connects concurrent tasks with one consumer: tasks emit events, and one loop consumes them in order of arrival. */
import { outcomeIgnored } from '../core/expected-errors.ts';

/** Runs `task` and yields the events that it emits. Returns its result or throws its error. */
export async function* channel<Event, Result>(
  task: (emit: (event: Event) => void) => Promise<Result>,
): AsyncGenerator<Event, Result> {
  let waiting: Event[] = [];
  let wake = (): void => {};
  let ended = false;
  const running = task((event) => {
    waiting.push(event);
    wake();
  }).finally(() => {
    ended = true;
    wake();
  });
  // An error must not count as unhandled while events before it are still being consumed.
  void outcomeIgnored(running);
  for (;;) {
    const events = waiting;
    waiting = [];
    yield* events;
    if (waiting.length > 0) continue;
    if (ended) return running;
    await new Promise<void>((resolve) => {
      wake = resolve;
    });
  }
}
