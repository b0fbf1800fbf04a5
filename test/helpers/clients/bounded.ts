/** Limits the time and memory that malicious input can cost the node, which runs in the test's process. */
import { expect } from 'vitest';

export interface Bounds {
  /** Choose a limit far above the time on a busy machine, but far below that of a superlinear algorithm. */
  readonly withinMs: number;
  /** Maximum growth of the memory in use. */
  readonly heldMiB: number;
}

/** Runs `work` and fails if it exceeds the limits. */
export async function bounded<T>({ withinMs, heldMiB }: Bounds, work: () => Promise<T>): Promise<T> {
  const held = (): number => {
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  };
  const heldBefore = held();
  const startedMs = performance.now();
  const result = await work();
  expect(performance.now() - startedMs, 'milliseconds').toBeLessThan(withinMs);
  expect((held() - heldBefore) / 2 ** 20, 'MiB held').toBeLessThan(heldMiB);
  return result;
}
