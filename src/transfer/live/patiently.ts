/** Repeats work that failed because a master was unavailable. */
import { TribError } from '../../core/errors.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { type Context, Interrupted } from '../../runtime/context.ts';
import { ReplicasBehind } from '../../runtime/guards/stops.ts';
import { Patience } from '../migrate/patience.ts';

/** Shorter failures are normal while slots move. */
const reportAfterMs = 500;

export function isTemporary(error: unknown): error is TribError {
  if (!(error instanceof TribError) || error instanceof ReplicasBehind) return false;
  return error.code === 'connect' || error.code === 'timeout';
}

/** Throws the last error after `joinTimeoutMs`, any other error at once, and Interrupted. `node` is for the event. */
export async function patiently<T>(
  { clock, emit, signal, joinTimeoutMs }: Context,
  node: Address,
  work: (isRepeated: boolean) => Promise<T>,
): Promise<T> {
  for (let patience: Patience | undefined; signal?.aborted !== true; await patience.pause()) {
    try {
      return await work(patience !== undefined);
    } catch (error) {
      patience ??= new Patience(clock);
      if (!isTemporary(error) || patience.isOver(joinTimeoutMs)) throw error;
      if (patience.waitedMs > reportAfterMs) emit({ type: 'retrying', node, reason: error.message });
    }
  }
  throw new Interrupted();
}
