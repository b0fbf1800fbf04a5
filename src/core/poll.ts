/** The two ways to wait: `poll` for a condition, and `retry` for work that throws temporary errors. */
import { type Clock, delay } from './clock.ts';
import { Interrupted } from './errors.ts';

export interface Attempt {
  /** 1 for the first attempt. */
  readonly count: number;
  /** Time since the start or the last `renew`, at the moment it is read. */
  readonly elapsedMs: number;
  /** Records progress: the timeout and the pauses begin anew. */
  readonly renew: () => void;
}

/** `pauses`: how many there were since the start or the last `renew`. */
type Pause = (pauses: number, elapsedMs: number) => number;

export interface Polling<Answer> {
  readonly clock: Clock;
  /** Default: none. */
  readonly timeoutMs?: number | ((answer: Answer) => number);
  /** Only an attempt that began after the timeout is the last one, so that one slow attempt cannot use up the time. */
  readonly triesAfterTimeout?: boolean;
  /** Ends the wait between two attempts. The first is always made. */
  readonly signal?: AbortSignal | undefined;
  readonly pauseMs?: number | Pause;
  /** Default: until the answer is truthy. */
  readonly until?: (answer: Answer, attempt: Attempt) => boolean;
  /** Awaited before each pause. */
  readonly onWait?: (answer: Answer, attempt: Attempt) => unknown;
  /** If given, a wait that fails throws: this error after the timeout, and Interrupted after the signal. */
  readonly giveUp?: (answer: Answer, elapsedMs: number) => unknown;
}

export function growing(firstMs: number, longestMs: number, factor = 2): Pause {
  return (pauses) => Math.min(firstMs * factor ** pauses, longestMs);
}

export const defaultPauseMs = growing(10, 100, 1.5);

/** Repeats `ask` until its answer is the wanted one, the time is over or the signal comes. Returns the last answer. */
export async function poll<Answer>(
  ask: (attempt: Attempt) => Answer | Promise<Answer>,
  polling: Polling<NoInfer<Answer>>,
): Promise<Answer> {
  const { clock, signal, until = Boolean, onWait, giveUp } = polling;
  for (const attempt = new Attempts(clock); ; attempt.count++) {
    const beganMs = clock.monotonicMs();
    const answer = await ask(attempt);
    if (until(answer, attempt)) return answer;
    const leftMs = attempt.leftMs(polling, answer, beganMs);
    if (leftMs > 0 && !signal?.aborted) {
      await onWait?.(answer, attempt);
      await attempt.pause(polling.pauseMs, leftMs);
      if (!signal?.aborted) continue;
    }
    if (giveUp === undefined) return answer;
    throw signal?.aborted ? new Interrupted() : giveUp(answer, attempt.elapsedMs);
  }
}

export interface Retrying<Failure> extends Omit<Polling<Failure>, 'until'> {
  readonly isTemporary: (error: unknown) => error is Failure;
}

/** Repeats `work` while it throws temporary errors. After the timeout, throws the last one unless `giveUp` has another. */
export async function retry<Result, Failure>(
  work: (attempt: Attempt) => Promise<Result>,
  { isTemporary, giveUp = (error) => error, ...polling }: Retrying<Failure>,
): Promise<Result> {
  let done: { readonly result: Result } | undefined;
  const failureOf = async (attempt: Attempt): Promise<Failure | undefined> => {
    try {
      done = { result: await work(attempt) };
      return undefined;
    } catch (error) {
      if (isTemporary(error)) return error;
      throw error;
    }
  };
  // The callbacks are only called with failures.
  const limits = { ...polling, giveUp } as Polling<Failure | undefined>;
  await poll(failureOf, { ...limits, until: () => done !== undefined });
  return done?.result as Result;
}

class Attempts implements Attempt {
  count = 1;
  readonly #clock: Clock;
  #sinceMs: number;
  #pauses = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sinceMs = clock.monotonicMs();
  }

  get elapsedMs(): number {
    return this.#clock.monotonicMs() - this.#sinceMs;
  }

  readonly renew = (): void => {
    this.#sinceMs = this.#clock.monotonicMs();
    this.#pauses = 0;
  };

  leftMs<Answer>(polling: Polling<Answer>, answer: Answer, beganMs: number): number {
    const { timeoutMs = Number.POSITIVE_INFINITY, triesAfterTimeout } = polling;
    const usedMs = triesAfterTimeout ? beganMs - this.#sinceMs : this.elapsedMs;
    return (typeof timeoutMs === 'number' ? timeoutMs : timeoutMs(answer)) - usedMs;
  }

  async pause(pauseMs: number | Pause = defaultPauseMs, leftMs: number): Promise<void> {
    const wantedMs = typeof pauseMs === 'number' ? pauseMs : pauseMs(this.#pauses++, this.elapsedMs);
    if (wantedMs > 0) await delay(this.#clock, Math.min(wantedMs, Math.ceil(leftMs)));
  }
}
