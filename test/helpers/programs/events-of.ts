import { expect } from 'vitest';
import type { TribEvent } from '../../../src/index.ts';

/** Runs an operation of the library to its end. */
export async function eventsOf(operation: AsyncIterable<TribEvent>): Promise<TribEvent[]> {
  const events: TribEvent[] = [];
  for await (const event of operation) events.push(event);
  return events;
}

/** Expects an error with this code, whose message contains `reason`. */
export function expectRejection(
  work: Promise<unknown>,
  code: string,
  reason: string | RegExp,
): Promise<void> {
  const message =
    typeof reason === 'string' ? expect.stringContaining(reason) : expect.stringMatching(reason);
  return expect(work).rejects.toMatchObject({ code, message });
}

/** Like `expectRejection`, for work that is not asynchronous. */
export function expectThrown(work: () => unknown, code: string, reason: string): void {
  expect(work).toThrow(expect.objectContaining({ code, message: expect.stringContaining(reason) }));
}
