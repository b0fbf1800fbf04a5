/** Makes the events of an operation awaitable. Nothing starts, and no promise exists, until a program awaits or reads them. */

import { TribError } from '../core/errors.ts';
import type { ShownEvent } from '../events/shown-events.ts';

/** An operation that starts when you await it for its result, or read its events with `for await`. */
export interface Operation<Result> extends AsyncGenerator<ShownEvent, void>, Promise<Result> {}

/** `run` is told whether a loop reads its events. `result` is called after their end, and may throw. */
export function awaitable<Result>(
  run: (isIterated: boolean) => AsyncGenerator<ShownEvent, void>,
  result: () => Result,
): Operation<Result> {
  let promise: Promise<Result> | undefined;
  let isLooping = false;
  let endOfLoop: (() => Result) | undefined;

  async function* loop(): AsyncGenerator<ShownEvent, void> {
    if (promise !== undefined)
      throw new TribError('usage', 'This operation is awaited already, so a loop cannot read its events.', {
        hint: 'Read the events first, and await the operation after the loop.',
      });
    [isLooping, endOfLoop] = [true, result];
    try {
      yield* run(true);
    } catch (error) {
      endOfLoop = () => {
        throw error;
      };
      throw error;
    } finally {
      isLooping = false;
    }
  }

  async function runToEnd(): Promise<Result> {
    if (endOfLoop !== undefined) return endOfLoop();
    for await (const _ of run(false));
    return result();
  }

  function settled(): Promise<Result> {
    // An await in the body of the loop would otherwise wait for ever for the end of that loop.
    if (isLooping)
      return Promise.reject(
        new TribError('usage', 'A loop is reading the events of this operation. Await it after the loop.'),
      );
    promise ??= runToEnd();
    return promise;
  }

  const methods: Pick<Promise<Result>, 'then' | 'catch' | 'finally'> = {
    // biome-ignore lint/suspicious/noThenProperty: This is what makes an operation awaitable.
    then: (onResult, onError) => settled().then(onResult, onError),
    catch: (onError) => settled().catch(onError),
    finally: (onEnd) => settled().finally(onEnd),
  };
  // A generator has the tag that the type of a promise asks for, although its own type does not say so.
  return Object.assign(loop(), methods) as Operation<Result>;
}
