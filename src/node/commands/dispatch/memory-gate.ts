/**
 * Evicts keys before a command if memory exceeds maxmemory. Rejects commands that may need
 * memory if eviction fails.
 * Source: Redis server.c processCommand, "Handle the maxmemory directive".
 */

import type { CommandNode } from '../node.ts';
import { type Command, flagBits } from '../table/table.ts';
import type { Session } from './session.ts';

export const OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";

/** Commands that a transaction does not queue, by full name. Queueing needs memory. */
const notQueued: ReadonlySet<string> = new Set(['exec', 'discard', 'quit', 'reset']);

/** True if the commands of this client pass `memoryRefusal`. */
export function hasMemoryLimit({ eviction }: CommandNode, session: Session): boolean {
  return eviction.limited || session.simulated?.state === 'out of memory';
}

/** `bits` are the command's flags, or for EXEC those of all queued commands. */
export function memoryRefusal(
  { eviction }: CommandNode,
  session: Session,
  command: Command,
  bits: number,
): string | undefined {
  const outOfMemory = session.simulated?.state === 'out of memory' || eviction.makeRoom() === 'failed';
  const wouldBeQueued = session.queue !== undefined && !notQueued.has(command.fullName);
  if (outOfMemory && (wouldBeQueued || (bits & flagBits.denyoom) !== 0)) return OUT_OF_MEMORY;
  // Store the result, because the script's own memory must not affect which commands it may call.
  eviction.outOfMemory = outOfMemory;
  return undefined;
}
