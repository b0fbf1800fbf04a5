import { expect, it } from 'vitest';
import { ListenError } from '../../src/node/node.ts';
import { startAll, startOnFreePorts } from '../../src/testing/in-process/free-ports.ts';

const taken = new ListenError('Failed listening on port 1 (TCP), aborting.');

/** Fails to start with `error`, except at the attempt `succeedsAt`. */
function attempts(error: Error, succeedsAt: number) {
  const tried: (readonly number[])[] = [];
  let stopped = 0;
  const make = (ports: readonly number[]) => {
    const attempt = tried.push(ports);
    return {
      attempt,
      start: () => (attempt === succeedsAt ? Promise.resolve() : Promise.reject(error)),
      stop: async () => {
        stopped++;
      },
    };
  };
  return { make, tried, stopped: () => stopped };
}

it('starts on other ports if one was taken meanwhile', async () => {
  const { make, tried, stopped } = attempts(taken, 3);
  expect((await startOnFreePorts(2, make)).attempt).toBe(3);
  expect(new Set(tried.map(String)).size).toBe(3);
  expect(stopped()).toBe(2);
});

it.each([
  [taken, 5],
  [new Error('broken'), 1],
])('gives up on %s, and leaves nothing running', async (error, tries) => {
  const { make, tried, stopped } = attempts(error, 0);
  await expect(startOnFreePorts(1, make)).rejects.toBe(error);
  expect([tried.length, stopped()]).toEqual([tries, tries]);
});

it('waits for all nodes when one fails', async () => {
  let hasStarted = false;
  const slow = async (): Promise<void> => {
    await new Promise((resolve) => setImmediate(resolve));
    hasStarted = true;
  };
  const nodes = [{ start: () => Promise.reject(taken) }, { start: slow }];
  await expect(startAll(nodes)).rejects.toBe(taken);
  expect(hasStarted).toBe(true);
});
