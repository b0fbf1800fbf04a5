/**
 * Asks nodes whether their peers answer PINGs, because a link that is being opened is listed as connected.
 */

import type { NodeClient } from '../client/node-client.ts';
import { infoNumber } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { fetchNodes } from './cluster-nodes.ts';

const overdueMs = 2000;
/** Gossip tells the time of a PONG in whole seconds, and the nodes are not asked at the same instant. */
const toleranceMs = 1000;

export interface Pings {
  readonly lines: readonly NodeLine[];
  /** The time on the node that was asked. */
  readonly nowMs: number;
}

/** Queries the node again, because the views of a survey share their ping times. Throws a TribError. */
export async function askPings(client: NodeClient): Promise<Pings> {
  const [lines, info] = await Promise.all([fetchNodes(client), client.info('server')]);
  // Redis 6.0 does not tell its time.
  const nowMs = Math.max(
    (infoNumber(info, 'server_time_usec') ?? 0) / 1000,
    ...lines.map((line) => line.pongReceivedMs),
  );
  return { lines, nowMs };
}

/** True if the node that was asked has waited too long for a PONG of this one. */
export function isOverdue(pings: Pings, id: string): boolean {
  return waitedMs(pings, id) > overdueMs;
}

/**
 * True if a PING to the node is overdue, and no peer has had a PONG since. One broken link is not enough.
 */
export function ignoresPings(pingsOfPeers: readonly Pings[], id: string): boolean {
  const longestMs = Math.max(...pingsOfPeers.map((pings) => waitedMs(pings, id)));
  const hasLaterPong = ({ lines, nowMs }: Pings): boolean =>
    lines.some((line) => line.id === id && nowMs - line.pongReceivedMs < longestMs - toleranceMs);
  return longestMs > overdueMs && !pingsOfPeers.some(hasLaterPong);
}

function waitedMs({ lines, nowMs }: Pings, id: string): number {
  const sentMs = lines.find((line) => line.id === id)?.pingSentMs ?? 0;
  return sentMs > 0 ? nowMs - sentMs : 0;
}
