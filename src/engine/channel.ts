/** Connects concurrent tasks with one consumer: tasks emit events, and one loop consumes them in order of arrival. */
import { outcomeIgnored } from '../core/expected-errors.ts';

export class Channel<Event> {
  readonly #waiting: Event[] = [];
  #wake = (): void => {};
  readonly #onHandled: (() => void)[] = [];
  #isClosed = false;

  readonly emit = (event: Event): void => {
    this.#waiting.push(event);
    this.#wake();
  };

  /** Resolves when the consumer has handled all events so far, or has left. */
  readonly handled = async (): Promise<void> => {
    if (this.#isClosed) return;
    this.#wake();
    await new Promise<void>((resolve) => this.#onHandled.push(resolve));
  };

  close(): void {
    this.#isClosed = true;
    this.#reportHandled();
  }

  /** Yields the emitted events until `task` has ended. Returns its result or throws its error. */
  async *until<Result>(task: Promise<Result>): AsyncGenerator<Event, Result> {
    let hasEnded = false;
    // An error must not count as unhandled while events before it are still being consumed.
    void outcomeIgnored(task).then(() => {
      hasEnded = true;
      this.#wake();
    });
    while (!hasEnded || this.#waiting.length > 0) {
      if (this.#waiting.length === 0) {
        this.#reportHandled();
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
      for (const event of this.#waiting.splice(0)) yield event;
    }
    return task;
  }

  #reportHandled(): void {
    for (const resolve of this.#onHandled.splice(0)) resolve();
  }
}
