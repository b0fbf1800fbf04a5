import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { oneAhead } from '../../src/core/interleave.ts';

async function* numbers(log: string[], failsAt = -1): AsyncGenerator<number, void> {
  try {
    for (let number = 0; number < 3; number++) {
      log.push(`begin ${number}`);
      await setImmediate();
      if (number === failsAt) throw new Error(`no ${number}`);
      log.push(`end ${number}`);
      yield number;
    }
  } finally {
    log.push('closed');
  }
}

describe('oneAhead', () => {
  it('works on the next value, and on no later one', async () => {
    const log: string[] = [];
    for await (const number of oneAhead(numbers(log))) {
      await setImmediate().then(() => setImmediate());
      log.push(`used ${number}`);
    }
    expect(log.join()).toBe('begin 0,end 0,begin 1,end 1,used 0,begin 2,end 2,used 1,closed,used 2');
  });

  it('throws an error after the values before it', async () => {
    const values = oneAhead(numbers([], 1));
    expect((await values.next()).value).toBe(0);
    await setImmediate().then(() => setImmediate());
    await expect(values.next()).rejects.toThrow('no 1');
  });

  it.each([
    [-1, 'begin 0,end 0,begin 1,end 1,closed'],
    [1, 'begin 0,end 0,begin 1,closed'],
  ])(
    'leaves no work and no error behind when the caller stops (failure at %i)',
    async (failsAt, expected) => {
      const log: string[] = [];
      for await (const _ of oneAhead(numbers(log, failsAt))) break;
      expect(log.join()).toBe(expected);
    },
  );
});
