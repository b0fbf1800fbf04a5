/** Limits the CPU time and memory that malicious input can cost the node, which runs in the test's process. */
import { expect } from 'vitest';

export interface Bounds {
  /** Of this process, so other programs do not add to it. Choose a limit far below that of a superlinear algorithm. */
  readonly cpuMs: number;
  /** Maximum growth of the memory in use. */
  readonly heldMiB: number;
}

/** Runs `work` and fails if it exceeds the limits. */
export async function bounded<T>({ cpuMs, heldMiB }: Bounds, work: () => Promise<T>): Promise<T> {
  const held = (): number => {
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  };
  const heldBefore = held();
  const cpuBefore = process.cpuUsage();
  const result = await work();
  const { user, system } = process.cpuUsage(cpuBefore);
  expect((user + system) / 1000, 'milliseconds of CPU').toBeLessThan(cpuMs);
  expect((held() - heldBefore) / 2 ** 20, 'MiB held').toBeLessThan(heldMiB);
  return result;
}
