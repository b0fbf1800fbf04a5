import type { TribEvent } from '../../../src/index.ts';

/** Runs an operation of the library to its end. */
export async function eventsOf(operation: AsyncIterable<TribEvent>): Promise<TribEvent[]> {
  const events: TribEvent[] = [];
  for await (const event of operation) events.push(event);
  return events;
}
