import { afterAll, afterEach, beforeAll, beforeEach } from 'vitest';

interface Stoppable {
  stop(): Promise<unknown>;
}

/** Starts servers for the tests of the surrounding block, and stops them afterwards. The result returns them. */
export function useStarted<T extends Stoppable>(
  start: () => Promise<T>,
  per: 'block' | 'test' = 'block',
): () => T {
  let started: T;
  (per === 'block' ? beforeAll : beforeEach)(async () => {
    started = await start();
  });
  (per === 'block' ? afterAll : afterEach)(() => started?.stop());
  return () => started;
}

/** Stops those that have been started, in order. */
export async function stopEach(...all: readonly (Stoppable | undefined)[]): Promise<void> {
  for (const each of all) await each?.stop();
}
