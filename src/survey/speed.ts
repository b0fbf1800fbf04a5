/** Measures how quick and how distant a server is. Only reads. */

import { ifFailed } from '../client/command.ts';
import { KeyList } from '../client/key-list.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Clock } from '../core/clock.ts';

export interface Speed {
  /** The time of one PING among many in a request. It stands for the speed of the server's machine. */
  readonly pingMs: number;
  readonly roundTripMs: number;
}

/** That of a server in the same data centre. */
export const usualSpeed: Speed = { pingMs: 0.0004, roundTripMs: 0.2 };

/** The request fits into the first window of a connection, and keeps the server busy for a fraction of a millisecond. */
const pings = 600;
const tries = 5;
/** Beside a long round trip, so short a time cannot be measured well. */
const widestFactor = 8;

export async function measureSpeed(client: NodeClient, clock: Clock): Promise<Speed> {
  const many = KeyList.of(Array<Buffer>(pings).fill(Buffer.from('x'))).ask(['PING', '']);
  const quickest = { one: Number.POSITIVE_INFINITY, many: Number.POSITIVE_INFINITY };
  for (let count = 0; count < tries; count++) {
    for (const [name, command] of [
      ['one', ['PING']],
      ['many', many],
    ] as const) {
      const startMs = clock.monotonicMs();
      const replies = await client.pipeline([command], { repeatable: true }).catch(ifFailed(undefined));
      if (replies === undefined) return usualSpeed;
      quickest[name] = Math.min(quickest[name], clock.monotonicMs() - startMs);
    }
  }
  const pingMs = (quickest.many - quickest.one) / pings;
  const [least, most] = [usualSpeed.pingMs / 2, usualSpeed.pingMs * widestFactor];
  return { pingMs: Math.min(most, Math.max(least, pingMs)), roundTripMs: quickest.one };
}
