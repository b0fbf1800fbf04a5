import { expect } from 'vitest';

/** Runs an operation to its end. */
export async function eventsOf<Event>(operation: AsyncIterable<Event>): Promise<Event[]> {
  const events: Event[] = [];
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
