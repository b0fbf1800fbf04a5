import { describe, expect, it } from 'vitest';
import { Interrupted } from '../../src/core/errors.ts';
import { type Attempt, growing, poll, retry } from '../../src/core/poll.ts';
import { VirtualClock } from '../../src/core/virtual-clock.ts';

/** Every pause passes at once. `timed` records when each attempt begins. */
function scene() {
  const clock = new VirtualClock();
  const after = clock.after.bind(clock);
  clock.after = (delayMs, fn) => {
    queueMicrotask(() => clock.advance(delayMs));
    return after(delayMs, fn);
  };
  const times: number[] = [];
  const timed =
    <T>(ask: (attempt: Attempt) => T) =>
    async (attempt: Attempt) => {
      times.push(clock.monotonicMs());
      return ask(attempt);
    };
  return { clock, times, timed };
}

describe('poll', () => {
  it('returns the first wanted answer, after growing pauses', async () => {
    const { clock, times, timed } = scene();
    const ask = timed(({ count }) => count);
    expect(await poll(ask, { clock, pauseMs: growing(10, 30), until: (count) => count === 5 })).toBe(5);
    expect(times).toEqual([0, 10, 30, 60, 90]);
  });

  it('returns the last answer at the timeout, and announces only real waits', async () => {
    const { clock, times, timed } = scene();
    const waits: number[] = [];
    const onWait = (count: number) => waits.push(count);
    const ask = timed(({ count }) => count);
    expect(await poll(ask, { clock, timeoutMs: 25, pauseMs: 10, until: () => false, onWait })).toBe(4);
    expect(times).toEqual([0, 10, 20, 25]);
    expect(waits).toEqual([1, 2, 3]);
  });

  it.each([
    [false, 1],
    [true, 2],
  ])('with triesAfterTimeout %s, makes %i attempts if one uses up the time', async (triesAfterTimeout, n) => {
    const { clock, times, timed } = scene();
    const slow = timed(() => clock.advance(100));
    await poll(slow, { clock, timeoutMs: 50, triesAfterTimeout });
    expect(times).toHaveLength(n);
  });

  it('starts nothing after the signal, and throws only with giveUp', async () => {
    const { clock, times, timed } = scene();
    const stop = new AbortController();
    clock.after(0, () => stop.abort());
    const never = timed(() => false);
    const polling = { clock, signal: stop.signal };
    expect(await poll(never, polling)).toBe(false);
    expect(times).toHaveLength(1);
    await expect(poll(never, { ...polling, giveUp: () => new Error() })).rejects.toBeInstanceOf(Interrupted);
    await expect(poll(never, { clock, timeoutMs: 5, giveUp: () => new Error('late') })).rejects.toThrow(
      'late',
    );
  });
});

describe('retry', () => {
  const isTemporary = (error: unknown): error is RangeError => error instanceof RangeError;

  it('returns the result, also an undefined one', async () => {
    const { clock, times, timed } = scene();
    const work = timed(({ count }) => {
      if (count < 3) throw new RangeError();
    });
    expect(await retry(work, { clock, pauseMs: 10, isTemporary })).toBeUndefined();
    expect(times).toEqual([0, 10, 20]);
  });

  it('throws other errors at once', async () => {
    const { clock, times, timed } = scene();
    const work = timed(() => Promise.reject(new TypeError()));
    await expect(retry(work, { clock, isTemporary })).rejects.toBeInstanceOf(TypeError);
    expect(times).toEqual([0]);
  });

  it('throws the last error after the timeout, which progress renews with the pauses', async () => {
    const { clock, times, timed } = scene();
    const work = timed(({ count, renew }) => {
      if (count === 3) renew();
      throw new RangeError(`attempt ${count}`);
    });
    const retrying = retry(work, { clock, timeoutMs: 70, pauseMs: growing(10, 1000), isTemporary });
    await expect(retrying).rejects.toThrow('attempt 6');
    expect(times).toEqual([0, 10, 30, 40, 60, 100]);
  });
});
