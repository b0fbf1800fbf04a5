/** Measures how quick the machine of a server is. Only reads. */

import { ifFailed } from '../client/command.ts';
import { KeyList } from '../client/key-list.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Clock } from '../core/clock.ts';

/** The time of one PING among many in a request, on a usual machine. */
export const usualPingMs = 0.0004;

/** The request fits into the first window of a connection, and keeps the server busy for a fraction of a millisecond. */
const pings = 600;
const tries = 5;
/** Beside a long round trip, so short a time cannot be measured well. */
const widestFactor = 8;

export async function measurePingMs(client: NodeClient, clock: Clock): Promise<number> {
  const many = KeyList.of(Array<Buffer>(pings).fill(Buffer.from('x'))).ask(['PING', '']);
  const quickest = { one: Number.POSITIVE_INFINITY, many: Number.POSITIVE_INFINITY };
  for (let count = 0; count < tries; count++) {
    for (const [name, command] of [
      ['one', ['PING']],
      ['many', many],
    ] as const) {
      const startMs = clock.monotonicMs();
      const replies = await client.pipeline([command], { repeatable: true }).catch(ifFailed(undefined));
      if (replies === undefined) return usualPingMs;
      quickest[name] = Math.min(quickest[name], clock.monotonicMs() - startMs);
    }
  }
  const pingMs = (quickest.many - quickest.one) / pings;
  return Math.min(usualPingMs * widestFactor, Math.max(usualPingMs / 2, pingMs));
}
